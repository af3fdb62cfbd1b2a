#include "storage/kv/lmdb/map_size.hpp"

#include <sys/mman.h>

#include <algorithm>

namespace crema::storage {

namespace {

constexpr std::uint64_t map_bytes_least = std::uint64_t{64} << 30U;
// Large maps leave room for the least map of 64 further shards, and of the new files that replace theirs.
constexpr std::uint64_t spare_address_bytes = 128 * map_bytes_least;

bool has_address_space(std::uint64_t bytes) {
  void* const reserved = ::mmap(nullptr, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (reserved == MAP_FAILED) return false;
  ::munmap(reserved, bytes);
  return true;
}

}  // namespace

std::uint64_t map_bytes_for(const std::filesystem::path& directory, std::uint64_t configured_bytes_max) {
  if (configured_bytes_max <= map_bytes_least) return configured_bytes_max;
  std::error_code unknown;
  const std::uint64_t disk_bytes = std::filesystem::space(directory, unknown).capacity;
  auto bytes = unknown || disk_bytes > configured_bytes_max / 2 ? configured_bytes_max : 2 * disk_bytes;
  while (bytes > map_bytes_least && !has_address_space(bytes + spare_address_bytes)) bytes /= 2;
  return std::max(bytes, map_bytes_least);
}

}  // namespace crema::storage
