// The machine's clocks. A handler takes the time from its request, if that has one.
#pragma once

#include <chrono>
#include <cstdint>

#include <crema/time.hpp>

namespace crema::http {

inline timestamp wall_clock() noexcept { return {std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1)}; }
inline std::int64_t steady_ms() noexcept { return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::milliseconds(1); }

}  // namespace crema::http
