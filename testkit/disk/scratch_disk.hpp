// A faulty disk with a temporary directory, on a memory file system if there is one. Durability is simulated anyway, and a real file system
// would wait for its journal on each rename.
#pragma once

#include <unistd.h>

#include <filesystem>
#include <optional>

#include "storage/kv/log/segment.hpp"
#include "testkit/disk/faulty_disk.hpp"
#include "testkit/disk/temporary_directory.hpp"

namespace crema::testing {

inline std::filesystem::path scratch_root() {
  constexpr auto in_memory = "/dev/shm";
  // In a container, /dev/shm has only 64 MiB by default, which is less than the free space that a store requires.
  const bool is_suitable = access(in_memory, W_OK | X_OK) == 0 && std::filesystem::space(in_memory).available >= 1ULL << 30U;
  return is_suitable ? std::filesystem::path(in_memory) : std::filesystem::temp_directory_path();
}

struct scratch_disk {
  scratch_disk() : above(scratch_root()), root(above.path / "disk") {
    std::filesystem::create_directory(root);
    disk.emplace(root);
  }

  const tests::temporary_directory above;
  const std::filesystem::path root;
  std::optional<faulty_disk> disk;
};

}  // namespace crema::testing
