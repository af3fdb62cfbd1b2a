// Some stores omit the rest of a folder from a listing, and call that complete. So each folder ends with an empty object, which a GET can
// find.
#pragma once

#include "storage/backup/object_store.hpp"

namespace crema::storage {

/// Its name within the folder. It sorts after all others.
inline constexpr std::string_view end_marker = "~end";

/// Writes the markers that are missing in, below and above a shard's folder. Its own comes last, so it vouches for the others.
void mark_ends(object_store& in, const std::string& shard_folder);

/// As object_store::list(). Throws store_refusal if a marker in or below the folder is not listed.
std::vector<std::string> list_to_end(object_store& in, const std::string& folder, const std::string& after = {});

}  // namespace crema::storage
