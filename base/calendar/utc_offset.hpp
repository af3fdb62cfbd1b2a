// Thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace crema {

/// Whether it has the form of a zone's name. cctz would also accept a file path or "localtime", which may differ between nodes.
bool is_time_zone_name(std::string_view name) noexcept;
/// Whether this machine's time zone database contains the name, such as "Asia/Seoul" or "UTC".
bool is_time_zone(std::string_view name);

/// How far the zone's clocks are ahead of UTC at `ms` since 1970. Throws std::invalid_argument if this machine does not know the zone.
std::int64_t utc_offset_ms(const std::string& time_zone, std::int64_t ms);
/// The first millisecond of that day in the zone, and the first of the next day. Throws as utc_offset_ms().
std::pair<std::int64_t, std::int64_t> day_bounds_ms(const std::string& time_zone, std::int64_t yyyymmdd);

}  // namespace crema
