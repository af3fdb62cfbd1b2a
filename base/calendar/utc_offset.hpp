// Thread-safe.
#pragma once

#include <cstdint>
#include <string>

namespace crema {

/// How far the zone's clocks are ahead of UTC at `ms` since 1970. Throws std::invalid_argument if this machine does not know the zone.
std::int64_t utc_offset_ms(const std::string& time_zone, std::int64_t ms);

}  // namespace crema
