// A data directory as a whole: the names in it, its lock, and its file `contents`. That says whether it holds one system or several, and
// whether it was made to its end. Format: docs/formats/README.md.
//
// Problem: an absent or empty data file looks like a new one, and the directories of `serve SYSTEM` and `serve --all` look free to each
// other. Solution: the file is there before anything else is, so that a new store is made only where nothing was.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/directory/durable_file.hpp"

namespace crema::storage {

inline constexpr const char* data_file_name = "data.mdb";
inline constexpr const char* unfinished_copy_name = "data.mdb.part";  ///< of a backup, until it is whole
inline constexpr const char* contents_file_name = "contents";
inline constexpr const char* log_directory_name = "log";
inline constexpr const char* no_replica_file_name = "no-replica";  ///< in a shard's directory: its data are on other nodes

/// Of one shard among several, in a data directory or a backup.
std::string name_of_shard(std::size_t shard);
/// One more than the highest shard that has a directory in this one. 0: none has.
std::size_t shards_in(const std::filesystem::path& directory);

enum class directory_state : std::uint8_t {
  being_made,      ///< nothing in it was ever relied upon
  being_restored,  ///< the same, and it is not to be served before it was restored
  whole,           ///< it holds data: what is not there any more was lost
};

struct directory_contents {
  bool several = false;  ///< systems, each in a directory of its own below this one
  directory_state state = directory_state::being_made;
  std::vector<std::string> systems;  ///< of several: those that were made
};

/// Nothing where the file is not there. Throws storage_error: format (it cannot be understood), io.
std::optional<directory_contents> read_contents(const std::filesystem::path& directory);
/// Durable when it returns. Throws storage_error (full, io).
void write_contents(const std::filesystem::path& directory, const directory_contents& c);

/// Before one system is served from `directory`: throws storage_error (format) where it holds several.
void require_one_system(const std::filesystem::path& directory);

enum class directory_use : std::uint8_t { write, read };

/// A data directory belongs to one process that writes, or to any number that only read: by flock, which the kernel gives back when the
/// process ends. LMDB itself would let two processes in, and its own locks do not survive two opens in one process.
///
/// A writer locks the file `lock` and the directory itself. A reader locks the directory alone, so a read-only medium can be read.
class directory_lock {
 public:
  /// Throws storage_error: locked (names the holder), unsupported (a network file system, to write to), io.
  explicit directory_lock(const std::filesystem::path& directory, directory_use use = directory_use::write);

 private:
  void lock_to_write(const std::filesystem::path& directory);
  void lock_to_read(const std::filesystem::path& directory);

  file_descriptor directory_, file_;
};

/// The directory of a node that serves several systems: locked as a whole for as long as this lives.
class directory_of_several {
 public:
  /// Made if it is not there. Throws storage_error: locked, unsupported, io, format (it holds one system).
  explicit directory_of_several(const std::filesystem::path& directory);

  /// It was made before, so its data has to be there.
  bool has(std::string_view system) const;
  /// These have all been made: from now on their data has to be there.
  void note_made(const std::vector<std::string>& systems);

 private:
  std::filesystem::path directory_;
  directory_lock lock_;
  directory_contents contents_;
};

}  // namespace crema::storage
