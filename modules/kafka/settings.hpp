// Kafka listener settings and their defaults. Descriptions and bounds are in module.cpp.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace crema::kafka {

/// With Kafka's numbers.
enum class compression : std::uint8_t { none = 0, gzip = 1, zstd = 4 };

struct listener_settings {
  std::string listen;  ///< empty: there is no listener
  std::string advertise;
  compression compressed_by = compression::none;
  std::size_t connections_max = 1000;
  std::size_t request_bytes_max = 1088U << 10U;  ///< producers send up to 1 MiB, and shall be told why that is refused
  std::size_t request_entries_max = 10'000;
};

}  // namespace crema::kafka
