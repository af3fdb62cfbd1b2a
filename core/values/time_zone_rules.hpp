// Tracks which version of the IANA time zone database this process uses. cctz reads each zone once and caches it, so an update of the
// database does not affect the zones that are already in use. Thread-safe.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace crema {

/// The directory of the database: $TZDIR, or /usr/share/zoneinfo.
std::filesystem::path time_zone_database();
/// Records that a zone has been loaded. Only the first call for a name reads the zone's file.
void record_time_zone_use(std::string_view name);

struct time_zone_rules {
  std::string version;                  ///< the version in use, such as "2026b"; empty if the database does not state it
  std::string installed_version;        ///< the version on disk; it counts as in use if no zone is `outdated`
  std::vector<std::string> outdated{};  ///< the zones in use whose files have changed since they were loaded
};

/// Reads the database again, and compares it with the zones in use.
time_zone_rules check_time_zone_rules();
/// The result of the last check_time_zone_rules(). Reads no file.
time_zone_rules last_time_zone_rules();

}  // namespace crema
