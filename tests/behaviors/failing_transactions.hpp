// Makes transactions fail after a participant has taken its step, so that the node must drop that step. Random faults rarely hit that
// moment.
#pragma once

#include <array>
#include <catch2/catch.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include "testkit/seeds.hpp"
#include "testkit/sim/simulation.hpp"

namespace crema::testing {

/// How often with_failing_transaction has rejected a command.
inline int rejections_injected = 0;

inline bool one_reply_in_five(const given& g) { return placement_hash(g.now.ms + g.id + std::ssize(g.replies)) % 5 == 0; }

/// After each reply of a participant, `Command` is rejected if `fails` returns true. A handler is a plain function pointer, so the latest
/// `fails` for a command applies to all declarations that this function has returned.
template <record Command>
system_declaration with_failing_transaction(system_declaration system, std::function<bool(const given&)> fails = one_reply_in_five) {
  static command_handler original;
  static std::function<bool(const given&)> should_fail;
  should_fail = std::move(fails);
  for (auto& handler : system.contexts[system.receiver_of(type_of<Command>())->index].commands) {
    if (handler.type != &type_of<Command>()) continue;
    original = handler;
    handler.decide = [](const void* state, const void* command, const given& g) -> result<outcome> {
      if (g.replies.empty() || !should_fail(g)) return original.decide(state, command, g);
      ++rejections_injected;
      return rejection::conflict("The test makes this transaction fail.");
    };
  }
  return system;
}

/// Totals over all seeds, to check that the runs reached the cases that a test is about.
struct simulation_totals {
  std::map<const record_type*, int> events;
  std::set<std::string_view> cross_shard_commands;
  int failed_transactions = 0;  ///< by with_failing_transaction

  template <record Event>
  int recorded() {
    return events[&type_of<Event>()];
  }
};

/// Runs a workload under random faults, in 1, 2, 3 and 16 shards, and requires its invariants. `inspect` sees the end of each run.
inline simulation_totals simulate(const sim::workload& workload, const std::function<void(const sim::final_state&)>& inspect = {},
                                  std::uint64_t seed_count = 15) {
  constexpr std::array<shard_id, 8> shard_counts{16, 1, 2, 1, 3, 1, 2, 1};
  simulation_totals totals;
  rejections_injected = 0;
  const auto [first, last] = seeds(seed_count);
  for (auto seed = first; seed <= last; ++seed) {
    INFO("CREMA_SEEDS=" << seed);
    sim::run_plan plan{seed, sim::faults_of(seed)};
    plan.shards = shard_counts[seed % shard_counts.size()];
    plan.stretch = 4;
    plan.ignores_placements = seed % 4 == 2;
    plan.show = [&](const sim::final_state& end) {
      for (const auto& r : end.journal) {
        for (const auto& e : r.events) ++totals.events[&e.type()];
        if (r.arrived_from && !plan.ignores_placements)
          for (const auto& m : r.messages) totals.cross_shard_commands.insert(m.payload.type().name);
      }
      if (inspect) inspect(end);
    };
    REQUIRE(sim::run(workload, plan).found.all() == std::vector<std::string>{});
  }
  totals.failed_transactions = rejections_injected;
  return totals;
}

}  // namespace crema::testing
