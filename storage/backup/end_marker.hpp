// Detects incomplete listings. Some object stores omit the rest of a folder from a listing, and still report the listing as complete. So
// each folder ends with an empty marker object. If a GET finds a marker that the listing lacks, the listing is incomplete.
#pragma once

#include "storage/backup/object_store.hpp"

namespace crema::storage {

/// The marker's name within its folder. This name sorts after all other names.
inline constexpr std::string_view end_marker = "~end";

/// Writes the missing end markers (empty objects that prove a listing complete) in a shard's folder, and in the folders below and above it.
/// The marker of the shard's folder is written last, so its presence proves that the other markers exist.
void mark_ends(object_store& in, const std::string& shard_folder);

/// Lists the keys below `folder`, like object_store::list(). Throws store_rejection if the listing is incomplete, which shows when it omits
/// an end marker (the last object of a folder) that exists.
std::vector<std::string> list_to_end(object_store& in, const std::string& folder, const std::string& after = {});

}  // namespace crema::storage
