// The directory into which `crema restore` writes. Until the restore has finished, the directory contains the folder `.restoring` as a
// mark. No node starts on a marked directory, or on a directory inside it, so a restore may safely be killed at any moment. Format:
// docs/internals/formats/README.md.
#pragma once

#include <filesystem>
#include <optional>

#include "storage/kv/directory/data_directory.hpp"

namespace crema::recovery {

class restore_destination {
 public:
  /// Marks the directory, and removes the shards that an unfinished restore has left. Throws storage_error: format (the directory has other
  /// data), locked, io.
  explicit restore_destination(std::filesystem::path directory);
  /// Removes the `.restoring` folder if the restore has failed before it added anything to the directory.
  ~restore_destination();
  restore_destination(const restore_destination&) = delete;
  restore_destination& operator=(const restore_destination&) = delete;

  /// Returns the folder in which a microservice's directory is assembled. That directory is moved into place only when it is complete,
  /// because an operator may move it away as soon as it appears.
  static std::filesystem::path staging_folder(const std::filesystem::path& directory);

  /// Removes the `.restoring` folder, so that a node may start on the directory. Call this once all data are durable. Throws storage_error
  /// (io).
  void finish();

 private:
  const std::filesystem::path directory_;
  const bool is_new_;
  // The number of directory entries before the restore, including the `.restoring` folder. It is nullopt if an earlier attempt left that
  // folder.
  std::optional<std::ptrdiff_t> entries_before_;
  std::optional<storage::directory_lock> lock_;  // held until finish()
};

/// Throws unfinished_restore_error() if a restore into this directory has not finished.
void require_finished_restore(const std::filesystem::path& directory);

}  // namespace crema::recovery
