#include "base/calendar/utc_offset.hpp"

#include <cctz/time_zone.h>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <stdexcept>

namespace crema {

namespace {

cctz::time_zone load_zone(const std::string& name) {
  cctz::time_zone zone;
  if (!cctz::load_time_zone(name, &zone)) throw std::invalid_argument("unknown time zone '" + name + "'");
  return zone;
}

}  // namespace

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
  return load_zone(time_zone).lookup(floor<seconds>(sys_time<milliseconds>(milliseconds(ms)))).offset * 1000LL;
}

std::pair<std::int64_t, std::int64_t> day_bounds_ms(const std::string& time_zone, std::int64_t yyyymmdd) {
  const auto zone = load_zone(time_zone);
  const auto start_ms = [&](cctz::civil_day day) { return cctz::convert(day, zone).time_since_epoch().count() * 1000; };
  const cctz::civil_day day(yyyymmdd / 10000, yyyymmdd / 100 % 100, yyyymmdd % 100);
  return {start_ms(day), start_ms(day + 1)};
}

}  // namespace crema
