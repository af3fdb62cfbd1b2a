// The field types for times and dates. Rules get the time in `given`, and never read a clock.
#pragma once

#include <compare>
#include <cstdint>
#include <string>

namespace crema {

/// A point in time: milliseconds since 1970-01-01T00:00:00Z.
struct timestamp {
  std::int64_t ms = 0;
  friend auto operator<=>(const timestamp&, const timestamp&) = default;
};

/// A calendar day as the number yyyymmdd, such as 20210505. The value 0 means "no date". Responses show it as "2021-05-05"; requests may
/// send 20210505, "20210505" or "2021-05-05".
struct calendar_date {
  std::int32_t yyyymmdd = 0;
  friend auto operator<=>(const calendar_date&, const calendar_date&) = default;
};

/// Returns the date of the timestamp in UTC. To get the local date, pass `given::local`.
calendar_date day_of(timestamp t);
/// Returns the year and month of the timestamp in UTC, such as "202102". To get the local month, pass `given::local`.
std::string to_month_text(timestamp t);

}  // namespace crema
