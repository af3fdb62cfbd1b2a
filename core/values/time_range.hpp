#pragma once

#include <cstdint>

namespace crema {

/// The range of times with four-digit years, from 0000-01-01T00:00:00.000Z to 9999-12-31T23:59:59.999Z. Input outside this range is
/// rejected. A stored time outside the range occurs only in corrupt data, and is clamped on output.
inline constexpr std::int64_t first_timestamp_ms = -62167219200000, last_timestamp_ms = 253402300799999;

}  // namespace crema
