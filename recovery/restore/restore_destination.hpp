// The directory into which `crema restore` writes. Until the restore has finished, it has the folder `.restoring`, and no node starts on it
// or on a directory in it. So a restore may be killed at any moment. Format: docs/formats/README.md.
#pragma once

#include <filesystem>
#include <optional>

#include "storage/kv/directory/data_directory.hpp"

namespace crema::storage {

class restore_destination {
 public:
  /// Marks the directory, and removes the shards of an unfinished restore. Throws storage_error: format (it has other data), locked, io.
  explicit restore_destination(std::filesystem::path directory);
  /// Removes the mark if the restore has failed before it added anything to the directory.
  ~restore_destination();
  restore_destination(const restore_destination&) = delete;
  restore_destination& operator=(const restore_destination&) = delete;

  /// Where a microservice's directory is assembled. It gets its place only when it is complete, because an operator may move it away.
  static std::filesystem::path staging_folder(const std::filesystem::path& directory);

  /// Call it once all data are durable. Throws storage_error (io).
  void finish();

 private:
  const std::filesystem::path directory_;
  const bool is_new_;
  std::optional<std::ptrdiff_t> entries_before_;  // with the mark. Nothing: the mark is from an earlier attempt
  std::optional<directory_lock> lock_;            // until finish()
};

/// Throws unfinished_restore_error() if a restore into this directory has not finished.
void require_finished_restore(const std::filesystem::path& directory);

}  // namespace crema::storage
