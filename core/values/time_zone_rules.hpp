// Which rules of the IANA database this process uses. cctz reads a zone once and keeps it, so an update of the database does not reach the
// zones that are in use. Thread-safe.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace crema {

/// $TZDIR, or /usr/share/zoneinfo.
std::filesystem::path time_zone_database();
/// Call it when a zone is loaded. Only the first call for a name reads its file.
void note_time_zone_in_use(std::string_view name);

struct time_zone_rules {
  std::string version;                  ///< in use, such as "2026b". Empty: the database does not say
  std::string installed_version;        ///< it is in use as soon as no zone is `outdated`
  std::vector<std::string> outdated{};  ///< zones in use whose files have changed
};

/// Reads the database again.
time_zone_rules check_time_zone_rules();
/// As of the last check, without reading a file.
time_zone_rules last_time_zone_rules();

}  // namespace crema
