#include "app/backup/backup_location.hpp"

#include <fstream>

#include "app/backup/s3_store.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/store.hpp"

namespace crema::offsite {

namespace {

constexpr auto location_file_name = "backup-location";

std::string text_of_location(const backup_settings& location) {
  std::string text;
  for (const auto& [name, member] : location_settings)
    if (!(location.*member).empty()) text.append(name).append("=").append(location.*member).append("\n");
  return text;
}

}  // namespace

backup_settings absolute_location(const backup_settings& settings) {
  const auto make_absolute = [](std::string& path) {
    if (!path.empty()) path = std::filesystem::absolute(path).lexically_normal();
  };
  auto location = settings;
  if (settings.url.starts_with(s3_store::scheme)) {
    location = with_aws_variables(settings);
  } else {
    location.endpoint = location.region = location.credentials_file = location.ca_file = "";
    make_absolute(location.url);
  }
  for (auto* const file : {&location.key_file, &location.credentials_file, &location.ca_file}) make_absolute(*file);
  while (location.url.size() > 1 && location.url.ends_with('/')) location.url.pop_back();
  return location;
}

void remember_backup(const std::filesystem::path& directory, const backup_settings& settings, const std::string& folder) try {
  auto of_system = settings;
  of_system.url += "/" + folder;
  const auto text = text_of_location(absolute_location(of_system));
  if (text != text_of_location(remembered_backup(directory).value_or(backup_settings{})))
    storage::replace_file(directory / location_file_name, text);
} catch (const storage::storage_error& e) {
  telemetry::log(
      telemetry::level::warn,
      "cannot store the backup's location in the data directory; to recover this node, you will have to give the location with --from",
      {{"reason", e.what()}});
}

std::optional<backup_settings> remembered_backup(const std::filesystem::path& directory) {
  backup_settings location;
  std::ifstream in(directory / location_file_name);
  for (std::string key, value; std::getline(in, key, '=') && std::getline(in, value);)
    for (const auto& [name, member] : location_settings)
      if (key == name) location.*member = value;
  return location.url.empty() ? std::nullopt : std::optional(location);
}

}  // namespace crema::offsite
