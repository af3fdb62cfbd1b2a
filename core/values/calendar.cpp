#include <crema/calendar.hpp>

#include <cctz/time_zone.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <stdexcept>

#include "core/values/time_range.hpp"
#include "core/values/time_zone_rules.hpp"

namespace crema {

namespace {

// Whether the text looks like an IANA time zone name. cctz alone would also accept a file path or "localtime", whose meaning may differ
// between nodes.
bool is_time_zone_name(std::string_view name) noexcept {
  const auto is_allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '/' || c == '_' || c == '+' || c == '-'; };
  return !name.empty() && name[0] >= 'A' && name[0] <= 'Z' && name.find("//") == std::string_view::npos &&
         std::ranges::all_of(name, is_allowed);
}

cctz::time_zone load_zone(const std::string& name) {
  cctz::time_zone zone;
  if (!is_time_zone_name(name) || !cctz::load_time_zone(name, &zone))
    throw std::invalid_argument("unknown time zone '" + name + "'; use a name of the IANA database, such as Europe/Berlin");
  record_time_zone_use(name);
  return zone;
}

cctz::civil_day to_civil_day(calendar_date date) {
  const auto month = date.yyyymmdd / 100 % 100;
  const cctz::civil_day day(date.yyyymmdd / 10000, month, date.yyyymmdd % 100);
  if (day.month() != month) throw std::invalid_argument(std::to_string(date.yyyymmdd) + " is not a date in the form yyyymmdd");
  return day;
}

calendar_date to_calendar_date(cctz::civil_day day) {
  if (day.year() < 1 || day.year() > 9999) throw std::out_of_range("a date must be in the years 1 to 9999");
  return {static_cast<std::int32_t>(day.year()) * 10000 + day.month() * 100 + day.day()};
}

}  // namespace

calendar_date add_days(calendar_date date, std::int64_t days) { return to_calendar_date(to_civil_day(date) + days); }

calendar_date add_months(calendar_date date, std::int64_t months) {
  const auto from = to_civil_day(date);
  const auto month = cctz::civil_month(from) + months;
  return to_calendar_date(std::min(cctz::civil_day(month) + (from.day() - 1), cctz::civil_day(month + 1) - 1));
}

timestamp to_instant(calendar_date date, detail::bounded_duration time_of_day, const std::string& zone) {
  const auto whole = std::chrono::floor<std::chrono::seconds>(time_of_day.ms());
  const auto instant = load_zone(zone).lookup(cctz::civil_second(to_civil_day(date)) + whole.count()).pre;
  return {(instant.time_since_epoch() + (time_of_day.ms() - whole)).count()};
}

timestamp to_local(timestamp instant, const std::string& zone) {
  instant.ms = std::clamp(instant.ms, first_timestamp_ms, last_timestamp_ms);
  const std::chrono::sys_seconds whole(std::chrono::floor<std::chrono::seconds>(std::chrono::milliseconds(instant.ms)));
  return {instant.ms + load_zone(zone).lookup(whole).offset * 1000LL};
}

// cctz caches every name that it is asked to load. These names come from clients, so only names of existing zones are passed to cctz;
// otherwise clients could fill the memory.
bool is_time_zone(std::string_view name) {
  if (name == "UTC") return true;
  if (!is_time_zone_name(name)) return false;
  std::error_code missing;
  cctz::time_zone zone;
  if (!std::filesystem::is_regular_file(time_zone_database() / name, missing) || !cctz::load_time_zone(std::string(name), &zone))
    return false;
  record_time_zone_use(name);
  return true;
}

}  // namespace crema
