// Helpers for stepping a node, shared by the simulated single node and the simulated cluster.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "testkit/rng.hpp"
#include "testkit/sim/fault.hpp"
#include "testkit/virtual_node.hpp"

namespace crema::sim {

/// A randomly chosen actor handles one message. Returns false if all mailboxes are empty.
bool run_random_actor(testing::virtual_node& n, testing::rng& schedule);
bool has_work(testing::virtual_node& n);
/// Describes why the node is not quiescent. Returns an empty string if the node is quiescent.
std::string why_not_converged(testing::virtual_node& n);
/// Describes why the leaders of all shards are not quiescent. Their views and invariants must also have processed all events.
std::string why_not_converged(const std::vector<testing::virtual_node*>& shards);
/// The result of why_not_converged() ends with this text if the node is waiting for timers.
inline constexpr std::string_view timers_wait = " timers";
/// The wall clock time until the first durable timer is due, or nullopt if there is none.
std::optional<std::chrono::milliseconds> until_next_timer(testing::virtual_node& n);
/// The wall clock time until the first durable timer of any of the shards is due, or nullopt if there is no timer.
std::optional<std::chrono::milliseconds> until_next_timer(const std::vector<testing::virtual_node*>& shards);
/// The time until the next retry of a call. nullopt if no call is in backoff, or an outbox has other work.
std::optional<std::chrono::milliseconds> until_next_try(const std::vector<testing::virtual_node*>& shards);
/// Moves the wall clock forward or back as the fault `f` specifies, but no further than `error_max` from the true time.
void jump_clock(testing::virtual_clock& clock, const fault& f, std::optional<std::chrono::milliseconds> error_max);

}  // namespace crema::sim
