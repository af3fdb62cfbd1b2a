// Kafka listener settings and their defaults. Descriptions and bounds are in module.cpp.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace crema::kafka {

/// The compression of record batches. The values are Kafka's codec numbers.
enum class compression : std::uint8_t { none = 0, gzip = 1, zstd = 4 };

struct listener_settings {
  std::string listen;  ///< HOST:PORT; empty if the listener is disabled
  std::string advertise;
  compression compressed_by = compression::none;
  std::size_t connections_max = 1000;
  /// The size limit of a request. It is above the 1 MiB that producers send at most, so that a producer is told that topics are read-only,
  /// and is not just disconnected.
  std::size_t request_bytes_max = 1088U << 10U;
  std::size_t request_entries_max = 10'000;
};

}  // namespace crema::kafka
