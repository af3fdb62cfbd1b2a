#include "base/calendar/utc_offset.hpp"

#include <cctz/time_zone.h>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <stdexcept>

namespace crema {

bool is_time_zone_name(std::string_view name) noexcept {
  const auto is_allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '/' || c == '_' || c == '+' || c == '-'; };
  return !name.empty() && name[0] >= 'A' && name[0] <= 'Z' && name.find("//") == std::string_view::npos &&
         std::ranges::all_of(name, is_allowed);
}

// cctz remembers every name that it is asked for. Clients choose these names, so it gets only those that exist.
bool is_time_zone(std::string_view name) {
  if (name == "UTC") return true;
  if (!is_time_zone_name(name)) return false;
  const char* const named = std::getenv("TZDIR");  // NOLINT(concurrency-mt-unsafe): nothing changes the environment
  const std::filesystem::path database = named != nullptr && *named != '\0' ? named : "/usr/share/zoneinfo";
  std::error_code missing;
  cctz::time_zone zone;
  return std::filesystem::is_regular_file(database / name, missing) && cctz::load_time_zone(std::string(name), &zone);
}

std::int64_t utc_offset_ms(const std::string& time_zone, std::int64_t ms) {
  using namespace std::chrono;
  cctz::time_zone zone;
  if (!cctz::load_time_zone(time_zone, &zone)) throw std::invalid_argument("unknown time zone '" + time_zone + "'");
  return zone.lookup(floor<seconds>(sys_time<milliseconds>(milliseconds(ms)))).offset * 1000LL;
}

}  // namespace crema
