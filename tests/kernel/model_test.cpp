// Runs the scenarios of the Spin model against the kernel (rig/world.hpp). A failure prints its scenario, its seed and its trace.
#include <algorithm>
#include <catch2/catch.hpp>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "kernel/probes.hpp"
#include "tests/kernel/rig/world.hpp"
#include "tests/support/source_directory.hpp"

namespace crema::kernel::rig::model_test {

std::string text_of_model() {
  std::ostringstream text;
  text << std::ifstream(source_directory() / "docs/internals/adr/0001-transactions.pml").rdbuf();
  return text.str();
}

std::vector<scenario> scenarios_in(const std::string& model) {
  std::istringstream in(model);
  return read_scenarios(in);
}

std::vector<scenario> with_overlap(std::vector<scenario> all) {
  for (auto& s : all) s = s.with_overlap();
  return all;
}

// The model has no overlapping steps, and only two transactions.
std::vector<scenario> scenarios_of_overlap() {
  return with_overlap({
      // Three transactions append to one aggregate: from one other shard, from its own shard, and from two other shards.
      make_scenario("CHAIN", "140240340", "110110110", "1112"),
      make_scenario("LOCAL_CHAIN", "140240340", "110110110", "1111"),
      make_scenario("COMPETING_CHAINS", "140240340", "110110110", "1213"),
      // A request appends to the aggregate at which two transactions have tentative steps.
      make_scenario("OVERTAKING", "130300230", "110100110", "1220"),
      // Each reads what it has appended.
      make_scenario("OWN_READ", "133233", "112112", "1120", {"SEQUENTIAL"}),
      // The older one is rejected after a tentative reply.
      make_scenario("REJECTED_GUESS", "134230", "115110", "1122", {"SEQUENTIAL"}),
      // A revised reply makes the older one change what its successor has read in another shard.
      make_scenario("LATE_LOCK", "134234", "711112", "1112"),
      // One waits for a read lock of its own successor, perhaps after its predecessor has aborted.
      make_scenario("READING_SUCCESSOR", "231130", "212110", "1122"),
      // The older one waits to record a rejection, while the ask that it no longer needs may fail.
      make_scenario("ABANDONED_ASK", "214412", "151212", "2233"),
  });
}

std::vector<scenario> random_scenarios(std::uint64_t count) {
  std::vector<scenario> all;
  while (all.size() < count) all.push_back(random_scenario(all.size()));
  return all;
}

void check_schedules(const std::vector<scenario>& scenarios, std::uint64_t seeds) {
  for (const auto& s : scenarios) {
    std::set<std::string> violations;
    std::uint64_t seed = 0;
    for (; seed < seeds; ++seed) {
      INFO(s.name << ", seed " << seed);  // for a failed assertion of the kernel
      if (violations = world(s, seed).run(); !violations.empty()) break;
    }
    std::string trace;
    if (!violations.empty()) {
      world again(s, seed);
      again.trace = &trace;
      again.run();
    }
    INFO(s.name << ", seed " << seed << "\n" << trace);
    CAPTURE(violations);
    CHECK(violations.empty());
  }
}

// Checks that `run` takes each of these branches.
void check_probes(std::initializer_list<probe> probes, const std::function<void()>& run) {
  for (auto& count : probe_counts) count = 0;
  run();
  for (const auto p : probes) {
    INFO(probe_names.at(static_cast<std::size_t>(p)));
    CHECK(probe_counts.at(static_cast<std::size_t>(p)) > 0);
  }
}

TEST_CASE("model: each scenario keeps the properties of the model") {
  using enum probe;
  check_probes(
      {decision_after_failover, abort_of_recovered_intent, ask_repeated, vote_lost, reads_lost, silent_coordinator, deadlock_across_shards},
      [] { check_schedules(scenarios_in(text_of_model()), 1000); });
}

TEST_CASE("model: each scenario keeps them if its appends are wrongly declared to overlap") {
  using enum probe;
  check_probes({step_revised, chain_joined, predecessor_aborted, overlap_refuted},
               [] { check_schedules(with_overlap(scenarios_in(text_of_model())), 1000); });
}

TEST_CASE("model: chains of prepared steps keep them") {
  using enum probe;
  check_probes({chain_joined, predecessor_aborted, decision_out_of_order}, [] { check_schedules(scenarios_of_overlap(), 1500); });
}

TEST_CASE("model: random scenarios keep them") { check_schedules(random_scenarios(400), 25); }

TEST_CASE("model: all scenarios keep them in many more schedules", "[nightly]") {
  const auto of_model = scenarios_in(text_of_model());
  for (const auto& all : {of_model, with_overlap(of_model), scenarios_of_overlap()}) check_schedules(all, 20'000);
  check_schedules(random_scenarios(5000), 100);
}

TEST_CASE("model: the rig finds each deliberate bug of its drivers") {
  struct entry {
    bug injected;
    std::string scenario, property;
  };
  const entry table[] = {
      {bug::no_incarnation, "DUPLICATE", "is_applied_once"},
      {bug::read_from_intents, "STALE_READ", "ignores_dropped_steps"},
      {bug::read_past_intents, "STALE_READ", "agrees_with_real_time"},
      {bug::no_shared_lock, "WRITE_SKEW", "is_serializable"},
      {bug::upgrade_past_readers, "WRITE_SKEW", "is_serializable"},
      {bug::no_validation, "READ_SKEW", "is_serializable"},
      {bug::no_detection, "MUTUAL", "has_no_deadlock"},
      {bug::abort_without_cycle, "UNCHANGED_ANSWER", "aborts_only_in_deadlock"},
      {bug::no_inquiry, "DUPLICATE", "leaves_no_lock"},
      {bug::reply_before_sync, "DUPLICATE", "is_atomic"},
      {bug::vote_on_early_reply, "NESTED", "is_atomic"},
      {bug::decision_before_sync, "DUPLICATE", "is_atomic"},
      {bug::confirm_before_sync, "DUPLICATE", "is_atomic"},
      {bug::abort_on_timeout, "DUPLICATE", "is_atomic"},
      {bug::no_revised_reply, "OPPOSITE_ORDER with overlap", "is_serializable"},
      {bug::no_predecessors, "CHAIN with overlap", "ignores_dropped_steps"},
  };
  auto all = scenarios_in(text_of_model());
  for (const auto& more : {with_overlap(all), scenarios_of_overlap()}) all.insert(all.end(), more.begin(), more.end());
  for (const auto& [injected, name, property] : table) {
    INFO("bug " << static_cast<int>(injected) << " must violate " << property << " in " << name);
    const auto s = std::ranges::find(all, name, &scenario::name);
    REQUIRE(s != all.end());
    bool is_found = false;
    for (std::uint64_t seed = 0; seed < 1500 && !is_found; ++seed) is_found = world(*s, seed, injected).run().contains(property);
    CHECK(is_found);
  }
}

TEST_CASE("model: a seed gives the same run again") {
  const auto s = scenarios_of_overlap().front();
  const auto trace_of = [&](std::uint64_t seed) {
    std::string trace;
    world w(s, seed);
    w.trace = &trace;
    w.run();
    return trace;
  };
  CHECK(trace_of(1) == trace_of(1));
  CHECK(trace_of(1) != trace_of(2));
}

TEST_CASE("model: the rig reads every scenario of the model, and refuses what it does not understand") {
  const auto model = text_of_model();
  const auto all = scenarios_in(model);
  std::size_t defined = 0;
  for (auto at = model.find("#define AGGREGATES"); at != std::string::npos; at = model.find("#define AGGREGATES", at + 1)) ++defined;
  CHECK(all.size() == defined);
  const auto nested = std::ranges::find(all, "NESTED", &scenario::name);
  REQUIRE(nested != all.end());
  CHECK(nested->steps.at(1).asks == std::vector<std::size_t>{2});

  const auto [from, to] = GENERATE(table<std::string, std::string>({
      {"#define SEQUENTIAL", "#define BACKWARDS"},
      {"#define RULES 111111", "#define RULES 111117"},
      {"#define RULES 111111", "#define RULES 11111"},
      {"#define SHARDS 1112", "#define SHARDS 1114"},
      {"#define SHARDS 1112\n", ""},
      {"#define CONSTANT 6", "#define CONSTANT 7"},
      {"#elif defined(MUTUAL)", "#elif defined(MUTUAL) || defined(OTHER)"},
  }));
  INFO(to);
  CHECK_THROWS_AS(scenarios_in(std::string(model).replace(model.find(from), from.size(), to)), std::invalid_argument);
}

}  // namespace crema::kernel::rig::model_test
