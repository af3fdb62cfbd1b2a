// Helpers for stepping a node, shared by all kinds of site.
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
/// Describes why the node is not quiescent. Empty if it is.
std::string why_not_converged(testing::virtual_node& n);
/// The same for the leaders of all shards, whose views and books must also have all events.
std::string why_not_converged(const std::vector<testing::virtual_node*>& shards);
/// The suffix of that text if only timers remain.
inline constexpr std::string_view timers_wait = " timers";
/// The wall clock time until the first durable timer is due, or nullopt if there is none.
std::optional<std::chrono::milliseconds> until_next_timer(testing::virtual_node& n);
/// The same for several shards.
std::optional<std::chrono::milliseconds> until_next_timer(const std::vector<testing::virtual_node*>& shards);
/// The time until the next retry of a call. nullopt if no call is in backoff, or an outbox has other work.
std::optional<std::chrono::milliseconds> until_next_try(const std::vector<testing::virtual_node*>& shards);
/// Moves the wall clock as a fault asks, but no further than `error_max` from the true time.
void jump_clock(testing::virtual_clock& clock, const fault& f, std::optional<std::chrono::milliseconds> error_max);

}  // namespace crema::sim
