// The layout of a data directory: its file names, its lock, and the file `contents`, which records whether the directory holds one system
// or several, and whether its creation has finished. Format: docs/internals/formats/README.md.
//
// Without the file `contents`, a missing or empty data file would look like a new store, and `serve SYSTEM` and `serve --all` would each
// regard the other's directory as unused. So `contents` is written first, and a new store is created only in a directory that never had a
// store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/kv/directory/durable_file.hpp"

namespace crema::storage {

inline constexpr const char* data_file_name = "data.mdb";
inline constexpr const char* unfinished_copy_name = "data.mdb.part";  ///< the name of a copied data file until the copy is complete
inline constexpr const char* contents_file_name = "contents";
inline constexpr const char* log_directory_name = "log";
inline constexpr const char* shard_directory_prefix = "shard-";

/// Returns the advice that ends an error message about lost or damaged data. The text begins with a semicolon.
std::string recovery_advice();

/// The directory name of a shard in a data directory or backup with several shards.
std::string name_of_shard(std::size_t shard);
/// Returns the highest shard number that has a subdirectory, plus 1. Returns 0 if there is no shard directory.
std::size_t shards_in(const std::filesystem::path& directory);

enum class directory_state : std::uint8_t {
  being_created,   ///< creation is unfinished; holds no acknowledged data
  being_restored,  ///< a restore is unfinished; the directory must not be served
  whole,           ///< complete and in use, so a missing file means data loss
};

struct directory_contents {
  bool several = false;  ///< whether it holds several systems, each in its own subdirectory
  directory_state state = directory_state::being_created;
  std::vector<std::string> systems;  ///< if `several`: the systems that were created
};

/// Returns nullopt if the file does not exist. Throws storage_error: format (malformed), io.
std::optional<directory_contents> read_contents(const std::filesystem::path& directory);
/// Replaces the file `contents` atomically and durably. Throws storage_error (full, io).
void write_contents(const std::filesystem::path& directory, const directory_contents& c);

/// Call it before serving a single system from `directory`. Throws storage_error (format) if the directory holds several systems.
void require_one_system(const std::filesystem::path& directory);

enum class directory_use : std::uint8_t { write, read };

/// Admits one writing process, or any number of reading processes, to a data directory. Uses flock, which the kernel releases when the
/// process exits. LMDB itself would admit two processes, and its own locks break if one process opens the file twice.
///
/// A writer locks the file `lock` and the directory itself. A reader locks the directory alone, so a read-only medium can be read.
class directory_lock {
 public:
  /// Throws storage_error: locked (the message names the process that holds the lock), unsupported (writing to a network file system), io.
  explicit directory_lock(const std::filesystem::path& directory, directory_use use = directory_use::write);

 private:
  void lock_to_write(const std::filesystem::path& directory);
  void lock_to_read(const std::filesystem::path& directory);

  file_descriptor directory_, file_;
};

/// The data directory of a node that serves several systems. Locked for the lifetime of this object.
class multi_system_directory {
 public:
  /// Creates the directory if needed. Throws storage_error: locked, unsupported, io, format (it holds one system).
  explicit multi_system_directory(const std::filesystem::path& directory);

  /// Whether the system was created earlier, so that its data must exist.
  bool has(std::string_view system) const;
  /// Records that these systems were created: from now on their data must exist.
  void mark_created(const std::vector<std::string>& systems);

 private:
  std::filesystem::path directory_;
  directory_lock lock_;
  directory_contents contents_;
};

}  // namespace crema::storage
