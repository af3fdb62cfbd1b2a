// Settings of continuous backup, and their defaults. Descriptions and bounds are in config/settings.cpp.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace crema::offsite {

struct backup_settings {
  std::string url;  ///< a directory, or s3://BUCKET/PREFIX; empty: there is no continuous backup
  std::chrono::hours base_interval{24}, retention{48};
  std::uint64_t buffer_bytes = 128U << 20U;
  bool auto_restore = true;
  std::string key_file;
  std::string endpoint, region, credentials_file, ca_file;  ///< empty: as the AWS_ variables say
};

}  // namespace crema::offsite
