// The rounds of a barrier, on written reports. tests/actors/barrier_test.cpp runs it against nodes.
#include "core/queries/barrier.hpp"

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

namespace crema::barrier_rounds_test {

namespace {

const barrier_report idle{.end = 10};
const pending_effect stopped{"message", "drink", "context stopped", {}, true};

bool awaits_followers(const barrier& b) { return !b.probe_for(0).goal.empty(); }

}  // namespace

TEST_CASE("barrier: given a message that moves to a shard which was already probed, then its trace is still awaited") {
  barrier b(2);
  b.complete_round({idle, idle});
  b.complete_round({{.end = 11, .sent = {7}}, idle});
  CHECK_FALSE(awaits_followers(b));
  CHECK(b.pending().size() == 1);
  b.complete_round({{.end = 12}, idle});
  CHECK(b.probe_for(1).goal == std::vector<std::uint64_t>{12, 10});
}

TEST_CASE("barrier: given traces that begin after its second round, then they are not awaited") {
  barrier b(1);
  b.complete_round({{.end = 10, .waiting = {1}}});
  b.complete_round({{.end = 11, .waiting = {3}, .sent = {2}}});
  CHECK_FALSE(awaits_followers(b));
  b.complete_round({{.end = 12, .waiting = {3, 4}, .sent = {4}}});
  CHECK(awaits_followers(b));
}

TEST_CASE("barrier: given a round that lacks a shard or some traces, then that round proves nothing") {
  const auto doubtful =
      GENERATE(report_of_unavailable_shard("shard 1", "It is down."), barrier_report{.end = 10, .lists_all_traces = false});
  barrier b(2);
  b.complete_round({idle, doubtful});
  b.complete_round({idle, idle});
  b.complete_round({idle, doubtful});
  CHECK_FALSE(awaits_followers(b));
  CHECK_FALSE(b.pending().empty());
}

TEST_CASE("barrier: given blocked messages that an operator releases, then their traces are awaited") {
  barrier b(1);
  b.complete_round({{.pending = {stopped}, .end = 10, .waiting = {1}}});
  b.complete_round({{.pending = {stopped}, .end = 11}});
  b.complete_round({{.end = 11, .waiting = {2}}});
  b.complete_round({{.end = 12}});
  CHECK_FALSE(awaits_followers(b));
  b.complete_round({{.end = 12}});
  b.complete_round({{}});
  CHECK(b.has_ended());
  CHECK(b.pending().empty());
}

TEST_CASE("barrier: given a shard whose followers have reached the goal, then its later answers do not matter") {
  barrier b(2);
  b.complete_round({idle, idle});
  b.complete_round({idle, idle});
  b.complete_round({{}, {.pending = {{"view", "mypages", "behind"}}}});
  CHECK_FALSE(b.has_ended());
  b.complete_round({report_of_unavailable_shard("shard 0", {}), {}});
  CHECK(b.has_ended());
  CHECK(b.pending().empty());
}

TEST_CASE("barrier: given a probe and a report, when they travel as JSON, then no member is lost") {
  const auto probe = nlohmann::json(barrier_probe{1, 2, {3, 4}}).get<barrier_probe>();
  CHECK((probe.since == 1 && probe.timers_due_by_ms == 2 && probe.goal == std::vector<std::uint64_t>{3, 4}));
  const auto report = nlohmann::json(barrier_report{{stopped}, 1, 2, {UINT64_MAX}, {4}, false}).get<barrier_report>();
  CHECK((report.end == 1 && report.timers_due_by_ms == 2 && !report.lists_all_traces && report.pending.begin()->is_blocked));
  CHECK((report.waiting.at(0) == UINT64_MAX && report.sent.at(0) == 4 && report.pending.contains(stopped)));
}

}  // namespace crema::barrier_rounds_test
