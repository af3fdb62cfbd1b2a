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

/// A calendar day as yyyymmdd (20210505); 0 is "none". Answered as "2021-05-05", accepted as 20210505, "20210505" or "2021-05-05".
struct calendar_date {
  std::int32_t yyyymmdd = 0;
  friend auto operator<=>(const calendar_date&, const calendar_date&) = default;
};

/// The day in UTC. Of `given::local`, that is the local day.
calendar_date day_of(timestamp t);
/// "202102": the month, likewise.
std::string to_month_text(timestamp t);

}  // namespace crema
