// A fact about a data directory that is kept outside its data file, which may be missing, damaged or replaced. It is a file with a decimal
// number, or an empty one. Each fact has its own file, so writers need no common lock. Meanings: docs/formats/README.md.
#pragma once

#include <fstream>
#include <optional>

#include "storage/kv/directory/durable_file.hpp"

namespace crema::storage {

struct marker_file {
  const char* name;  ///< FROZEN

  bool exists(const std::filesystem::path& directory) const { return std::filesystem::exists(directory / name); }
  std::optional<std::uint64_t> read(const std::filesystem::path& directory) const {
    std::uint64_t number = 0;
    return std::ifstream(directory / name) >> number ? std::optional(number) : std::nullopt;
  }
  /// Atomic and durable. Throws storage_error.
  void write(const std::filesystem::path& directory) const { replace_file(directory / name, {}); }
  void write(const std::filesystem::path& directory, std::uint64_t n) const { replace_file(directory / name, std::to_string(n) + "\n"); }
  /// Durable only after the directory is synced. Throws storage_error.
  void remove(const std::filesystem::path& directory) const { remove_file(directory / name); }
};

inline constexpr marker_file no_replica_marker{"no-replica"};
inline constexpr marker_file damaged_marker{"damaged"};
inline constexpr marker_file begin_empty_marker{"begin-empty"};
inline constexpr marker_file purged_marker{"purged"};
inline constexpr marker_file foreign_backup_marker{"foreign-backup"};

}  // namespace crema::storage
