// A data directory remembers where its continuous backup is, so that `crema recover` finds the backup in a shell that lacks the node's
// settings. The file names the files that have keys, and never has a key itself. FROZEN: docs/formats/README.md.
#pragma once

#include <array>
#include <filesystem>
#include <optional>
#include <string_view>
#include <utility>

#include "app/backup/settings.hpp"

namespace crema::offsite {

/// The settings that a reader of the backup needs, by name.
inline constexpr std::array<std::pair<std::string_view, std::string backup_settings::*>, 6> location_settings{
    {{"backup.url", &backup_settings::url},
     {"backup.keyFile", &backup_settings::key_file},
     {"backup.s3.endpoint", &backup_settings::endpoint},
     {"backup.s3.region", &backup_settings::region},
     {"backup.s3.credentialsFile", &backup_settings::credentials_file},
     {"backup.s3.caFile", &backup_settings::ca_file}}};

/// The same place in a form that depends neither on the working directory nor on the AWS_ variables. The URL has no final slash.
backup_settings absolute_location(const backup_settings& settings);

/// Call it after open_object_store() has accepted the settings, which refuses credentials in a URL. `folder` is empty, or "hotel/". A
/// failure is only logged, because a node must start on a full disk, too.
void remember_backup(const std::filesystem::path& directory, const backup_settings& settings, const std::string& folder);
/// Has only the location_settings. Nothing: no node with a continuous backup has run on this directory.
std::optional<backup_settings> remembered_backup(const std::filesystem::path& directory);

}  // namespace crema::offsite
