// Chooses the size of a data file's memory map. LMDB cannot enlarge a map while a snapshot is open, so the map is made larger than the
// disk from the start. A map takes only address space, of which a process has about 128 TiB for all its shards.
#pragma once

#include <cstdint>
#include <filesystem>

namespace crema::storage {

/// Returns the size limit of a data file in `directory`, which is at most `configured_bytes_max`. It is twice the size of the disk, so that
/// the disk can be enlarged while the node runs, unless the process lacks the address space for that.
std::uint64_t map_bytes_for(const std::filesystem::path& directory, std::uint64_t configured_bytes_max);

}  // namespace crema::storage
