// Event feed settings and their defaults. Descriptions and bounds are in config/settings.cpp.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace crema::feed {

struct feed_settings {
  std::vector<std::string> aliases;  ///< such as "gmfd=breakfast/1"
  std::int64_t linger_ms = 8, busy_linger_ms = 16;
  std::int64_t wait_ms_max = 30'000;
  std::size_t batch_bytes_max = 1U << 20U;
  std::size_t groups_max = 1000;
  std::size_t members_max = 200;
  std::size_t member_bytes_max = 65'536;
  std::size_t groups_bytes_max = 64U << 20U;
  std::size_t assignors_max = 16;
  std::size_t commit_metadata_bytes_max = 4096;
  std::int64_t join_delay_ms = 300;
  std::int64_t session_ms_min = 1000, session_ms_max = 1'800'000;
  std::int64_t acknowledge_ms = 30'000;
};

}  // namespace crema::feed
