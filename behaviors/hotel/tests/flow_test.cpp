// The whole hotel on a node in virtual time. The final checks of the simulation are in workload.cpp.
#include <catch2/catch.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/testing/test_node.hpp>
#include "behaviors/hotel/alarm.hpp"
#include "behaviors/hotel/book.hpp"
#include "behaviors/hotel/calendar.hpp"
#include "behaviors/hotel/hotel.hpp"
#include "behaviors/hotel/pay.hpp"
#include "tests/behaviors/failing_transactions.hpp"
#include "tests/sim/workloads.hpp"

namespace crema::hotel::flow_test {

using namespace crema::testing;

namespace {

place_booking stay_in_may(std::int32_t from, std::int32_t to) {
  return {std::nullopt, 1, 1000, 10, 20, calendar_date{20210500 + from}, calendar_date{20210500 + to}};
}

}  // namespace

TEST_CASE("hotel: given overlaps are rejected and a booking fails after its payment, then the days are free again") {
  bool fails = true;
  test_node node(with_failing_transaction<place_booking>(hotel(), [&](const given& g) { return fails && g.reply<payment_approved>(); }));
  REQUIRE_FALSE(node.try_create(stay_in_may(5, 8)).ok());
  CHECK(node.events().empty());
  CHECK(node.notifications().empty());
  fails = false;
  const auto id = node.create(stay_in_may(6, 9));
  CHECK_FALSE(node.try_create(stay_in_may(8, 10)).ok());
  node.send(id, cancel_booking{});
  CHECK(node.try_create(stay_in_may(8, 10)).ok());
  node.verify();
}

TEST_CASE("hotel: given the alarm is stopped, when stays are booked and canceled, then each notification is sent once after it starts") {
  test_node node(hotel(), {.settings = {{"rejectOverlaps", false}, {"alarm.prefix", std::string("Hi!")}}});
  node.stop_context("alarm");
  std::map<std::pair<std::int64_t, std::string>, std::vector<std::string>> expected, sent;  // by booking and receiver
  for (std::int64_t id = 1; id <= 3; ++id) {
    node.create(stay_in_may(5, 8));
    expected[{id, "guest 20"}] = {"Hi! Your booking is made", "Hi! Your payment is approved"};
    expected[{id, "host 10"}] = {"Hi! Your room is booked", "Hi! Your room is paid"};
  }
  node.send(2, cancel_booking{});
  node.send(2, cancel_booking{});
  for (const auto* text : {"Hi! Your booking is canceled", "Hi! Your payment is canceled"}) expected[{2, "guest 20"}].emplace_back(text);
  CHECK(node.notifications().empty());
  node.start_context("alarm");
  for (const auto& n : node.notifications()) sent[{n.about_id, n.to}].push_back(n.text);
  CHECK(sent == expected);
  CHECK(node.rows<sent_notification>().size() == 14);
  node.verify();
}

TEST_CASE("hotel: given faults and failing transactions, then the invariants hold for any number of shards") {
  auto workload = sim::workload_of("hotel");
  workload.declare = [] { return with_failing_transaction<place_booking>(hotel()); };
  // Some bookings name no guest or no host, and some share their bookId. A random date seldom lies within a stay, so most changes
  // shorten the latest booking to one night.
  workload.next = [next = workload.next, last_start = std::make_shared<int>()](rng& random, const sim::client_knowledge& known) {
    auto operation = next(random, known);
    if (const auto made = known.made.find("books"); operation.verb == http::method::patch && made != known.made.end() && !random.one_in(4))
      return sim::client_operation{operation.verb, "/books/" + std::to_string(made->second.back()), {{"endDate", *last_start + 1}}};
    if (operation.verb != http::method::post) return operation;
    *last_start = operation.body.at("startDate");
    operation.body["roomId"] = known.some("rooms", random);
    for (const auto* field : {"guestId", "hostId"})
      if (random.one_in(4)) operation.body.erase(field);
    if (random.one_in(2)) operation.body["bookId"] = 7 + random.below(3);
    return operation;
  };
  auto totals = simulate(workload);
  CHECK(totals.cross_shard_commands == std::set<std::string_view>{"send_alarm"});
  CHECK(totals.recorded<book_canceled>() > 20);
  CHECK(totals.recorded<stay_shortened>() > 0);
  CHECK(totals.recorded<booked>() > totals.recorded<book_canceled>() + 20);
  CHECK(totals.failed_transactions > 20);
  CHECK(totals.recorded<payment_approved>() == totals.recorded<booked>());
}

}  // namespace crema::hotel::flow_test
