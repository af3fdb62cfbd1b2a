// What every kind of site makes of a node.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "testkit/chance.hpp"
#include "testkit/sim/fault.hpp"
#include "testkit/virtual_node.hpp"

namespace crema::sim {

/// One of its actors, which the schedule picks, handles one message. False: none has any.
bool run_somebody(testing::virtual_node& n, testing::chance& schedule);
bool has_work(testing::virtual_node& n);
/// What keeps the node from being at rest, for people; empty: it is.
std::string rest_lacks(testing::virtual_node& n);
/// How that ends if the node waits for nothing but timers.
inline constexpr std::string_view timers_wait = " timers";
/// How long it is, by the wall clock, until the first durable timer is due. Nothing: there is none.
std::optional<std::chrono::milliseconds> until_next_timer(testing::virtual_node& n);
/// By how much a fault of the wall clock moves it.
std::chrono::milliseconds clock_jump(const fault& f);

}  // namespace crema::sim
