#include "core/base/process/sender_quarantine.hpp"

#include <catch2/catch.hpp>

namespace crema::process::sender_quarantine_test {

constexpr auto eve = sender_id::user("eve"), kim = sender_id::user("kim");
constexpr auto minute = sender_quarantine::period_ms;
constexpr std::uint64_t paying = 1, brewing = 2;

void lose_thread(sender_quarantine& all, sender_id sender, std::uint64_t step, std::int64_t at_ms) {
  all.add(sender, {paying, step, true}, "It did not return.", at_ms);
}
void throw_in(sender_quarantine& all, sender_id sender, std::uint64_t step, std::int64_t at_ms) {
  all.add(sender, {paying, step, false}, "It threw.", at_ms);
}

TEST_CASE("sender quarantine: a rejection ends one minute after the last failure, however many there were") {
  sender_quarantine all;
  lose_thread(all, eve, 1, 1000);
  CHECK(all.rejected_for_ms(eve, 1000) == minute);
  for (std::uint64_t step = 2; step <= 40; ++step) lose_thread(all, eve, step, 2000);
  CHECK((all.rejected_for_ms(eve, 2000) == minute && all.rejected_for_ms(eve, 1999 + minute) == 1));
  CHECK_FALSE((all.rejected_for_ms(eve, 2000 + minute) || all.blocks_step(eve, paying, 2000 + minute)));
  throw_in(all, eve, 41, 2000 + minute);
  CHECK_FALSE(all.rejected_for_ms(eve, 2000 + minute));
}

TEST_CASE("sender quarantine: the sixth step that throws causes a rejection, and the attempts of one step count once") {
  sender_quarantine all;
  for (int attempt = 0; attempt < 10; ++attempt)
    for (std::uint64_t step = 1; step <= sender_quarantine::exceptions_max; ++step) throw_in(all, eve, step, 0);
  CHECK_FALSE(all.rejected_for_ms(eve, 0));
  throw_in(all, eve, 100, minute - 1);
  CHECK((all.rejected_for_ms(eve, minute - 1) == minute && !all.blocks_step(eve, paying, minute)));
}

TEST_CASE("sender quarantine: two fatal failures in a rule bar the sender's waiting steps of that rule") {
  sender_quarantine all;
  lose_thread(all, eve, 1, 0);
  CHECK_FALSE(all.blocks_step(eve, paying, 0));
  lose_thread(all, eve, 2, 0);
  CHECK((all.blocks_step(eve, paying, 0) && !all.blocks_step(eve, brewing, 0) && !all.blocks_step(kim, paying, 0)));
}

TEST_CASE("sender quarantine: staff, unknown senders and other guests at the same address are never rejected") {
  sender_quarantine all;
  for (std::uint64_t key = 0; key < 20; ++key) lose_thread(all, sender_id::guest(7, std::to_string(key)), key, 0);
  CHECK(all.rejected_for_ms(sender_id::guest(7, "0"), 0));
  for (const auto sender : {sender_id::staff("till"), sender_id{}}) lose_thread(all, sender, 1, 0);
  for (const auto sender : {sender_id::staff("till"), sender_id{}, sender_id::guest(7, "honest")})
    CHECK_FALSE((all.rejected_for_ms(sender, 0) || all.blocks_step(sender, paying, 0)));
}

TEST_CASE("sender quarantine: at its limit it counts only the fatal failures of new senders, until others are forgotten") {
  sender_quarantine all;
  const auto is_rejected_after_exceptions = [&](sender_id sender, std::int64_t at_ms) {
    for (std::uint64_t step = 0; step <= sender_quarantine::exceptions_max; ++step) throw_in(all, sender, step, at_ms);
    return all.rejected_for_ms(sender, at_ms).has_value();
  };
  for (std::uint64_t n = 1; n < sender_quarantine::senders_max; ++n) throw_in(all, {2 * n + 1}, 1, 0);
  CHECK(is_rejected_after_exceptions(eve, 0));
  CHECK_FALSE(is_rejected_after_exceptions(kim, 0));
  lose_thread(all, kim, 1, 0);
  CHECK(all.rejected_for_ms(kim, 0));
  CHECK(is_rejected_after_exceptions(sender_id::user("ann"), minute));
}

TEST_CASE("sender quarantine: a node applies the terms of another for as long as that tells them, whatever their clocks say") {
  sender_quarantine payment, gateway;
  lose_thread(payment, eve, 1, 0);
  gateway.set_periods_of("payment", payment.local_periods(10), 5000);
  CHECK((gateway.rejected_for_ms(eve, 5000) == minute - 10 && gateway.local_periods(5000).empty()));
  gateway.set_periods_of("payment", {}, 5000);
  CHECK_FALSE(gateway.rejected_for_ms(eve, 5000));
}

TEST_CASE("sender quarantine: a lift outlasts a late heartbeat, but not the next failure") {
  sender_quarantine payment, gateway;
  lose_thread(payment, eve, 1, 0);
  gateway.set_periods_of("payment", payment.local_periods(0), 0);
  gateway.set_name(eve, "user eve");
  CHECK((gateway.rejections(0).at(0).name == "user eve" && payment.rejections(0).at(0).reason == "It did not return."));
  const auto late = payment.local_periods(3000);
  CHECK((payment.lift(eve, 3001) && gateway.lift(eve, 3001) && !gateway.lift(eve, 3001) && !gateway.lift(kim, 3001)));
  gateway.set_periods_of("payment", late, 3002);
  CHECK((gateway.rejections(3002).empty() && payment.rejections(3002).empty()));
  lose_thread(payment, eve, 2, 4000);
  gateway.set_periods_of("payment", payment.local_periods(4000), 4000);
  CHECK((gateway.rejected_for_ms(eve, 4000) == minute && !payment.blocks_step(eve, paying, 4000)));
}

}  // namespace crema::process::sender_quarantine_test
