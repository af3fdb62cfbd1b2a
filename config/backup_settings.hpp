// The settings of the continuous backup, with their defaults. Their descriptions and bounds are in config/settings.cpp.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace crema::offsite {

struct backup_settings {
  /// A directory, or s3://BUCKET/PREFIX. If the URL is empty, there is no continuous backup.
  std::string url;
  std::chrono::hours base_interval{24}, retention{48};
  std::uint64_t buffer_bytes = 128U << 20U;
  bool auto_restore = true;
  std::string key_file;
  /// Settings for S3. An empty setting is taken from the AWS_ environment variables.
  std::string endpoint, region, credentials_file, ca_file;
};

}  // namespace crema::offsite
