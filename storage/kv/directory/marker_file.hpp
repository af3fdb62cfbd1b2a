// A marker file records one fact about a data directory. The fact is stored outside the data file, because the data file may be missing,
// damaged or replaced. A marker file is empty or contains one decimal number. Each fact has its own file, so writers need no common lock.
// docs/internals/formats/README.md explains each marker.
#pragma once

#include <fstream>
#include <optional>

#include "storage/kv/directory/durable_file.hpp"

namespace crema::storage {

struct marker_file {
  const char* name;  ///< the file name, which is FROZEN

  bool exists(const std::filesystem::path& directory) const { return std::filesystem::exists(directory / name); }
  std::optional<std::uint64_t> read(const std::filesystem::path& directory) const {
    std::uint64_t number = 0;
    return std::ifstream(directory / name) >> number ? std::optional(number) : std::nullopt;
  }
  /// Creates or replaces the file, atomically and durably. Throws storage_error.
  void write(const std::filesystem::path& directory) const { replace_file(directory / name, {}); }
  void write(const std::filesystem::path& directory, std::uint64_t n) const { replace_file(directory / name, std::to_string(n) + "\n"); }
  /// Removes the file. The removal is durable only after the directory is synced. Throws storage_error.
  void remove(const std::filesystem::path& directory) const { remove_file(directory / name); }
};

inline constexpr marker_file no_replica_marker{"no-replica"};
inline constexpr marker_file damaged_marker{"damaged"};
inline constexpr marker_file begin_empty_marker{"begin-empty"};
inline constexpr marker_file purged_marker{"purged"};
inline constexpr marker_file foreign_backup_marker{"foreign-backup"};
/// Another node was writing to the continuous backup, so these data must not take it over when that node stops. The number is its writer
/// id.
inline constexpr marker_file refused_backup_marker{"refused-backup"};

}  // namespace crema::storage
