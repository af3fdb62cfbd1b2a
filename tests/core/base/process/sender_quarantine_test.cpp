#include "core/base/process/sender_quarantine.hpp"

#include <catch2/catch.hpp>

namespace crema::process::sender_quarantine_test {

constexpr auto eve = sender_id::user("eve"), kim = sender_id::user("kim");
constexpr auto minute = sender_quarantine::first_term_ms;
constexpr std::uint64_t paying = 1, brewing = 2;

TEST_CASE("sender quarantine: a term grows with each thread that the sender holds, and shrinks when they return") {
  sender_quarantine all;
  all.add({eve, paying, 1, 1000});
  CHECK((all.refusal(eve, 1000) == minute && all.refusal(eve, 999 + minute) == 1));
  CHECK_FALSE((all.refusal(eve, 1000 + minute) || all.refusal(kim, 1000) || all.bars(eve, paying, 1000)));
  all.add({eve, paying, 2, 2000});
  CHECK(all.refusal(eve, 2000) == 4 * minute);
  CHECK((all.bars(eve, paying, 2000) && !all.bars(eve, brewing, 2000) && !all.bars(eve, paying, 2000 + 4 * minute)));
  for (std::uint64_t step = 3; step <= 40; ++step) all.add({eve, paying, step, 2000});
  CHECK(all.refusal(eve, 2000) == sender_quarantine::term_ms_max);
  for (std::uint64_t step = 1; step <= 40; ++step) all.note_return(paying, step);
  CHECK((all.refusal(eve, 2000) == minute && !all.bars(eve, paying, 2000)));
}

TEST_CASE("sender quarantine: an old offense is forgotten") {
  sender_quarantine all;
  for (const auto at_ms : {std::int64_t{0}, sender_quarantine::remembered_ms}) all.add({eve, paying, 1, at_ms});
  CHECK(all.refusal(eve, sender_quarantine::remembered_ms) == minute);
}

TEST_CASE("sender quarantine: staff and unknown senders are never refused") {
  sender_quarantine all;
  for (const auto sender : {sender_id::staff("till"), sender_id{}}) {
    all.add({sender, paying, 1, 0});
    CHECK_FALSE(all.refusal(sender, 0));
  }
}

TEST_CASE("sender quarantine: the guests at an address are refused only once several keys there have offended") {
  constexpr std::uint64_t wifi = std::uint64_t{1} << 40U;
  sender_quarantine all;
  for (std::uint64_t step = 0; const auto* const key : {"a", "a", "a", "b"}) all.add({sender_id::guest(wifi, key), paying, ++step, 0});
  CHECK((all.refusal(sender_id::guest(wifi, "a"), 0) && !all.refusal(sender_id::guest(wifi, "honest"), 0)));
  all.add({sender_id::guest(wifi, "c"), paying, 9, 0});
  CHECK((all.refusal(sender_id::guest(wifi, "honest"), 0) == minute && !all.refusal(sender_id::guest(2 * wifi, "a"), 0)));
}

TEST_CASE("sender quarantine: a node applies the terms of another for as long as that tells them, whatever their clocks say") {
  sender_quarantine payment, gateway;
  payment.add({eve, paying, 1, 0});
  gateway.set_terms_of("payment", payment.own_terms(10), 5000);
  CHECK((gateway.refusal(eve, 5000) == minute - 10 && gateway.own_terms(5000).empty()));
  gateway.set_terms_of("payment", {}, 5000);
  CHECK_FALSE(gateway.refusal(eve, 5000));
}

}  // namespace crema::process::sender_quarantine_test
