// A node stores the location of its continuous backup in a file in its data directory. `crema recover` can then find the backup even in a
// shell that lacks the node's settings. The file contains the paths of key files, but never a key. FROZEN: internals/formats/README.md.
#pragma once

#include <array>
#include <filesystem>
#include <optional>
#include <string_view>
#include <utility>

#include "config/backup_settings.hpp"

namespace crema::offsite {

/// The settings that are needed to read the backup: each setting's name, and its member of backup_settings.
inline constexpr std::array<std::pair<std::string_view, std::string backup_settings::*>, 6> location_settings{
    {{"backup.url", &backup_settings::url},
     {"backup.keyFile", &backup_settings::key_file},
     {"backup.s3.endpoint", &backup_settings::endpoint},
     {"backup.s3.region", &backup_settings::region},
     {"backup.s3.credentialsFile", &backup_settings::credentials_file},
     {"backup.s3.caFile", &backup_settings::ca_file}}};

/// Returns the location in `settings` in a form that depends neither on the working directory nor on the AWS_ environment variables. The
/// returned URL has no trailing slash.
backup_settings absolute_location(const backup_settings& settings);

/// Stores the backup's location in the data directory. Call this only after open_object_store() has accepted the settings, because that
/// function rejects a URL that contains credentials. `folder` is the system's folder in the backup: empty, or for example "hotel/". A
/// failure is only logged, because a node must be able to start on a full disk.
void remember_backup(const std::filesystem::path& directory, const backup_settings& settings, const std::string& folder);
/// Reads what remember_backup() has stored. Only the location_settings are set in the result. Returns nullopt if no node with a continuous
/// backup has run on this directory.
std::optional<backup_settings> remembered_backup(const std::filesystem::path& directory);

}  // namespace crema::offsite
