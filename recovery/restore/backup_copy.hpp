// Copies a backup's data files into a new data directory, on a background thread. Used by restore_by_copy(). See ADR 130.
#pragma once

#include <deque>
#include <filesystem>
#include <memory>
#include <stop_token>
#include <vector>

#include "storage/kv/directory/data_directory.hpp"
#include "storage/maintenance/pipeline_stage.hpp"
#include "storage/node_store.hpp"

namespace crema::recovery {

class backup_copy {
 public:
  using directories = std::vector<std::filesystem::path>;  ///< by shard

  /// Locks the target directories, and marks them as being restored. Throws storage_error: format (a target already has data), locked, io.
  backup_copy(directories to, storage::node_store_options options, const storage::job_options& job);
  /// Stops the copying, and deletes the copies that finish() has not moved into place.
  ~backup_copy();

  /// Starts copying in the background. The pages of `from` must be intact (page_check.hpp). The caller verifies the checksums of the
  /// values. start() and wait() throw storage_error: corrupt, format (LMDB rejects the file), full, io.
  void start(const directories& from);
  void wait(const storage::job_options& job);
  /// Moves the copies into place, and opens them as a node's data. Call this after wait(). The copies belong to no log and no cluster, and
  /// no node serves them before end_initialization().
  std::vector<std::unique_ptr<storage::store>> finish();

 private:
  const directories to_;
  const storage::node_store_options options_;
  std::deque<storage::directory_lock> locks_;
  std::uint64_t bytes_ = 0;  // the total size of the backup's data files
  std::stop_source stop_;
  storage::pipeline_stage stage_;
};

}  // namespace crema::recovery
