// The rules of a device and its one-time link.
#include "modules/devices/device.hpp"

#include <catch2/catch.hpp>

#include <crema/devices.hpp>
#include <crema/testing/given_when_then.hpp>

namespace crema::devices::device_test {

using namespace testing;

namespace {

aggregate_fixture<device> none() {
  system_builder s("shop");
  declare(s, {"clerk", "manager"});
  return aggregate_fixture<device>().with_settings(defaults_of(std::move(s).build()));
}

invite_device invitation(const std::string& role = "clerk", const std::string& of_timeline = "first", bool is_for_owner = false) {
  return compose<invite_device>(name_and_role{"Tablet", role}, link_key{"link"}, data_timeline{of_timeline}, is_owner_link{is_for_owner});
}

sign_in_device use_of(const std::string& link, const std::string& of_timeline = "first") {
  return compose<sign_in_device>(link_key{link}, key_digest{"session"}, data_timeline{of_timeline});
}

template <class Event, class Command>
aggregate_fixture<device> after(const aggregate_fixture<device>& before, const Command& command) {
  const auto decided = before.when(command);
  REQUIRE((decided && decided->events.size() == 1));
  return before.followed_by(as<Event>(decided->events.front()));
}

aggregate_fixture<device> invited(bool is_for_owner = false) {
  return after<device_invited>(none(), invitation("clerk", "first", is_for_owner));
}
aggregate_fixture<device> active(bool is_for_owner = false) { return after<device_signed_in>(invited(is_for_owner), use_of("link")); }

}  // namespace

TEST_CASE("device: an invitation needs a declared role and a node that has devices on") {
  for (const auto* const role : {"operator", "clerk, manager", "man"})
    none().when(invitation(role)).then_rejected(rejection_kind::invalid, "role");
  none().when(invitation("manager", "")).then_rejected(rejection_kind::conflict);
  none().when(invitation("manager")).and_after("expiry", std::chrono::hours(1), expire_device_link{});
}

TEST_CASE("device: a link needs its issuer, both when it is made and when it is used") {
  const auto by_device_1 = none().as(principal(principal_kind::device, "1"));
  CHECK(only_ask(by_device_1.when(invitation())).to == 1);
  const auto has_ended = only_answer<issuer_checked>(after<device_revoked>(active(), revoke_device{}).when(check_issuer{}));
  const auto is_active = only_answer<issuer_checked>(active().when(check_issuer{}));
  CHECK_FALSE(only_answer<issuer_checked>(none().when(check_issuer{})).exists);
  by_device_1.with(has_ended).when(invitation()).then_rejected(rejection_kind::conflict);
  by_device_1.with_id(1).when(invitation()).then_rejected(rejection_kind::conflict);
  const auto link = after<device_invited>(by_device_1.with(is_active), invitation()).state;
  CHECK(link.issuers == std::vector<std::int64_t>{1});

  const auto unused = none().followed_by(compose<device_invited>(link));
  CHECK(only_ask(unused.when(use_of("link"))).to == 1);
  unused.with(has_ended).when(use_of("link")).then_rejected(rejection_kind::not_found);
  CHECK(after<device_signed_in>(unused.with(is_active), use_of("link")).state.status == device_status::active);
}

TEST_CASE("device: a link lists the issuers of its issuer, except those that have ended") {
  auto third = active();
  third.state.issuers = {1, 2};
  const auto asked = none().as(principal(principal_kind::device, "3")).with(only_answer<issuer_checked>(third.when(check_issuer{})));
  const auto second_round = asked.when(invitation());
  REQUIRE(second_round->asks.size() == 2);
  CHECK((second_round->asks[0].to == 1 && second_round->asks[1].to == 2));
  const auto answer = [](bool exists) { return compose<issuer_checked>(device_exists{exists}, issuers{}); };
  const auto link = after<device_invited>(asked.with(answer(false)).with(answer(true)), invitation()).state;
  CHECK(link.issuers == std::vector<std::int64_t>{2, 3});
}

TEST_CASE("device: when an issuer ends, its links end, and its devices end if somebody else has revoked it") {
  const auto by_device = [](int id) { return principal(principal_kind::device, std::to_string(id)); };
  const auto ends = [](aggregate_fixture<device> fourth, std::int64_t issuer, const principal& by) {
    fourth.state.issuers = {1, 2, 3};
    return !fourth.with_id(4).as(by).when(compose<revoke_issued_device>(ended_issuer{issuer}))->events.empty();
  };
  const principal idle(principal_kind::timer, "expiry"), user(principal_kind::user, "kim");
  for (const auto& by : {by_device(1), by_device(3), idle, user}) CHECK(ends(invited(), 3, by));
  for (const auto& by : {by_device(1), by_device(9), user}) CHECK(ends(active(), 2, by));
  for (const auto& by : {by_device(2), by_device(3), by_device(4), idle}) CHECK_FALSE(ends(active(), 2, by));
  CHECK_FALSE(ends(invited(), 2, by_device(2)));
  CHECK_FALSE(ends(active(), 9, by_device(1)));
}

TEST_CASE("device: a link works once") {
  CHECK(active().state.key_digest == "session");
  for (const auto* const key : {"link", "session"}) active().when(use_of(key)).then_rejected(rejection_kind::not_found);
}

TEST_CASE("device: a link is rejected if it is wrong or expired or revoked or restored") {
  invited().when(use_of("guess")).then_rejected(rejection_kind::not_found);
  invited().at(invited().state.link_expires_at).when(use_of("link")).then_rejected(rejection_kind::not_found);
  after<device_revoked>(invited(), revoke_device{}).when(use_of("link")).then_rejected(rejection_kind::not_found);
  invited().when(use_of("link", "second")).then_rejected(rejection_kind::not_found);
  none().when(use_of("", "")).then_rejected(rejection_kind::not_found);
}

TEST_CASE("device: only unused links and restored devices are removed without a request") {
  CHECK_FALSE(after<device_revoked>(invited(), expire_device_link{}).exists());
  active().when(expire_device_link{}).then_nothing();
  CHECK_FALSE(after<device_revoked>(invited(true), revoke_owner_link{}).exists());
  invited().when(revoke_owner_link{}).then_nothing();
  active(true).when(revoke_owner_link{}).then_nothing();
  CHECK_FALSE(after<device_revoked>(active(), compose<revoke_restored_device>(data_timeline{"second"})).exists());
  active().when(compose<revoke_restored_device>(data_timeline{"first"})).then_nothing();
}

TEST_CASE("device: it expires 90 days after its last recorded use") {
  constexpr std::chrono::milliseconds limit = std::chrono::days(90), one_ms(1);
  const auto later = [](std::chrono::milliseconds by) { return timestamp{default_time.ms + by.count()}; };
  invited().when(use_of("link")).and_after("expiry", limit, check_idle_device{});
  active().at(later(limit * 4)).when(check_idle_device{}).then({}).and_after("expiry", limit / 100, expire_idle_device{});
  CHECK_FALSE(after<device_revoked>(active().at(later(limit)), expire_idle_device{}).exists());
  active().at(later(limit)).when(note_device_use{}).then_nothing();
  active().at(later(limit / 100 - one_ms)).when(note_device_use{}).then_nothing();
  const auto used = after<device_seen>(active().at(later(limit - one_ms)), note_device_use{});
  used.at(later(limit)).when(expire_idle_device{}).then({}).and_after("expiry", limit - one_ms, check_idle_device{});
}

}  // namespace crema::devices::device_test
