#include "config/time_zone.hpp"

#include <cctz/time_zone.h>

#include <chrono>
#include <optional>

#include "config/load.hpp"

namespace crema::config {

namespace {

// cctz also takes the path of a file, and "localtime". Those may mean another zone on each node.
std::optional<cctz::time_zone> find_time_zone(const std::string& name) {
  if (name.empty() || name[0] < 'A' || name[0] > 'Z' || name.find_first_of(".:") != std::string::npos) return std::nullopt;
  cctz::time_zone zone;
  return cctz::load_time_zone(name, &zone) ? std::optional(zone) : std::nullopt;
}

}  // namespace

bool is_time_zone(std::string_view name) { return find_time_zone(std::string(name)).has_value(); }

std::function<timestamp(timestamp)> local_time_in(const std::string& name) {
  const auto zone = find_time_zone(name);
  if (!zone) throw config_error("shop.timeZone: this machine knows no time zone '" + name + "'");
  return [zone = *zone](timestamp t) -> timestamp {
    using namespace std::chrono;
    // Every decision asks, and mostly what the one before has asked.
    thread_local std::optional<std::pair<cctz::time_zone, sys_seconds>> asked;
    thread_local int offset = 0;
    if (const std::pair now(zone, floor<seconds>(sys_time<milliseconds>(milliseconds(t.ms)))); now != asked) {
      offset = zone.lookup(now.second).offset;
      asked = now;
    }
    return {t.ms + offset * 1000LL};
  };
}

}  // namespace crema::config
