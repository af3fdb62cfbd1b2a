// Calendar arithmetic and time zones, for rules, policies and views (docs/time.md). Pure and thread-safe.
//
// A zone is a name in this machine's IANA database, such as "Europe/Berlin". An unknown zone or a date that does not exist throws
// std::invalid_argument. Declare a field that holds a zone with_format(text_format::time_zone), so that requests are validated.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include <crema/time.hpp>

namespace crema {

/// `days` may be negative. Throws std::out_of_range if the result is not in the years 1 to 9999.
calendar_date add_days(calendar_date date, std::int64_t days);
/// The same day in another month, or the last day of that month if it is shorter. Count from the first date of a series, not from the
/// previous one: 31 January plus one month is 28 February, and plus two months is 31 March. Throws as add_days().
calendar_date add_months(calendar_date date, std::int64_t months);

/// The instant at which the zone's clocks show this date and time. As in RFC 5545, section 3.3.5, a time that occurs twice is its first
/// occurrence, and a skipped time moves forward by the length of the gap: 02:30 becomes 03:30.
timestamp to_instant(calendar_date date, std::chrono::milliseconds time_of_day, const std::string& zone);
/// What the zone's clocks show at this instant, in the form of `given::local`: pass it to day_of() for the local date.
timestamp to_local(timestamp instant, const std::string& zone);

bool is_time_zone(std::string_view name);

}  // namespace crema
