// Reads the machine's clocks. A handler should use request::now and request::ticks_ms instead, if the request has them.
#pragma once

#include <chrono>
#include <cstdint>

#include <crema/time.hpp>

namespace crema::http {

inline timestamp wall_clock() noexcept { return {std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1)}; }
inline std::int64_t steady_ms() noexcept { return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::milliseconds(1); }

}  // namespace crema::http
