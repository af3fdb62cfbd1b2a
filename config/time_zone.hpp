// The clock on the shop's wall. The rules are pure and know no time zones: they are given both times.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "behaviors/core/record.hpp"

namespace crema::config {

/// "Asia/Seoul", "UTC": what this machine's time zone database has.
bool is_time_zone(std::string_view name);

/// A moment as the clocks there show it, as if they showed UTC. Throws config_error where there is no such time zone.
std::function<timestamp(timestamp)> local_time_in(const std::string& zone);

}  // namespace crema::config
