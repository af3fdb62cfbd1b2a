// Calendar arithmetic and time zones, for rules, policies and views (docs/reference/timers.md). Pure and thread-safe.
//
// A zone is a name in this machine's IANA time zone database, such as "Europe/Berlin". The functions throw std::invalid_argument for an
// unknown zone, or for a date that does not exist. If a field contains a zone, declare the field with_format(text_format::time_zone), so
// that a request with an unknown zone is rejected before a rule sees it.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include <crema/bounded_duration.hpp>
#include <crema/time.hpp>

namespace crema {

/// Returns the date that is `days` days after `date`. `days` may be negative. Throws std::out_of_range if the result is not in the years 1
/// to 9999.
calendar_date add_days(calendar_date date, std::int64_t days);
/// Returns the same day of the month, `months` months later, or the last day of that month if the month is too short. For a monthly series,
/// always count from the first date, not from the previous date: 31 January plus one month is 28 February, and 31 January plus two months
/// is 31 March. Throws std::out_of_range like add_days().
calendar_date add_months(calendar_date date, std::int64_t months);

/// Returns the instant at which clocks in the zone show this date and time of day. Changes to and from daylight saving time follow RFC
/// 5545, section 3.3.5: a time that occurs twice means its first occurrence, and a time that is skipped moves forward by the length of the
/// gap, so 02:30 becomes 03:30.
timestamp to_instant(calendar_date date, detail::bounded_duration time_of_day, const std::string& zone);
/// Returns the local time in the zone at this instant, as a timestamp that is shifted by the zone's UTC offset, like `given::local`. Pass
/// the result to day_of() to get the local date.
timestamp to_local(timestamp instant, const std::string& zone);

/// Whether `name` is a zone in this machine's time zone database.
bool is_time_zone(std::string_view name);

}  // namespace crema
