// An operator's changes to dead letters, calls and waiting messages.
#pragma once

#include <nlohmann/json.hpp>

#include "tests/actors/stepped_node.hpp"

namespace crema::testing {

/// Runs the node until it is idle, and requires an answer.
inline reports::backlog_change change_backlog(stepped_node& n, const backlog_change& change) {
  const auto outcome = std::make_shared<std::optional<reports::backlog_change>>();
  n.node().run(operations::change_backlog{change}, [outcome](const auto& o) { *outcome = *o; });
  n.run_until_idle();
  REQUIRE(outcome->has_value());
  return **outcome;
}

/// Replays or drops one dead letter, without stepping. `done` gets the reason why that has failed, if it has.
inline void resolve_dead_letter(actors::shard& n, std::uint64_t id, bool replay,
                                const std::function<void(std::optional<std::string>)>& done) {
  n.run(operations::change_backlog{{backlog::dead_letters, replay ? backlog_action::retry : backlog_action::drop, {.ids = {entry_id{id}}}}},
        [done](const auto& o) { done(o->entries.at(0).reason); });
}

inline nlohmann::json only_dead_letter(stepped_node& n) {
  const auto all = n.node().show(operations::list_dead_letters{});
  REQUIRE(all.size() == 1);
  return all[0];
}

/// Replays or drops it, and runs the node until it is idle. Returns the reason why that has failed, if it has.
inline std::optional<std::string> resolve_only_letter(stepped_node& n, backlog_action action) {
  const entry_id id{only_dead_letter(n)["id"].get<std::uint64_t>()};
  return change_backlog(n, {backlog::dead_letters, action, {.ids = {id}}}).entries.at(0).reason;
}

}  // namespace crema::testing
