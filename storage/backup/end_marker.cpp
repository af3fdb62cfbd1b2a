#include "storage/backup/end_marker.hpp"

#include <set>

#include "storage/backup/backup_catalog.hpp"
#include "storage/kv/directory/data_directory.hpp"

namespace crema::storage {

namespace {

bool has_object(object_store& in, const std::string& key) try {
  in.get(key);
  return true;
} catch (const store_rejection&) { return false; }

// Returns `folder`, each folder below it that has a listed key, and the subfolders that every shard's folder has.
std::set<std::string> folders_in(const std::string& folder, const std::vector<std::string>& keys) {
  std::set<std::string> all;
  const auto add = [&](const std::string& one) {
    const auto name = std::string_view(one).substr(one.size() < 2 ? 0 : one.rfind('/', one.size() - 2) + 1);
    if (!all.insert(one).second || !name.starts_with(shard_directory_prefix)) return;
    for (const auto kind : folders_of_shard) all.insert(one + std::string(kind));
  };
  add(folder);
  for (const auto& key : keys)
    for (auto slash = key.find('/', folder.size()); slash != std::string::npos; slash = key.find('/', slash + 1))
      add(key.substr(0, slash + 1));
  return all;
}

// Returns a marker that exists but is missing from `keys`, or an empty string if there is no such marker.
std::string unlisted_marker(object_store& in, const std::string& folder, const std::string& after, const std::vector<std::string>& keys) {
  auto unlisted = folders_in(folder, keys);
  for (const auto& key : keys)
    if (key.ends_with(end_marker)) unlisted.erase(key.substr(0, key.size() - end_marker.size()));
  for (const auto& one : unlisted)
    if (auto marker = one + std::string(end_marker); marker > after && has_object(in, marker)) return marker;
  return {};
}

}  // namespace

void mark_ends(object_store& in, const std::string& shard_folder) {
  const auto mark = [&](const std::string& folder) {
    if (const auto key = folder + std::string(end_marker); !has_object(in, key)) in.put(key, {});
  };
  for (const auto& folder : folders_in({}, {shard_folder}))
    if (folder != shard_folder) mark(folder);
  mark(shard_folder);
}

// Another node may write a marker between the listing and the GET. So this throws only if the same marker is missing from two listings.
std::vector<std::string> list_to_end(object_store& in, const std::string& folder, const std::string& after) {
  for (std::set<std::string> missed;;) {
    auto keys = in.list(folder, after);
    const auto marker = unlisted_marker(in, folder, after, keys);
    if (marker.empty()) return keys;
    if (!missed.insert(marker).second)
      throw store_rejection("The store lists only a part of its objects: " + marker +
                            " exists, and is not listed. Repair the store, or use another one. SeaweedFS does this in a versioned bucket.");
  }
}

}  // namespace crema::storage
