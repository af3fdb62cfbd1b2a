// Copies a backup's data files into a new data directory, for a restore by copy. docs/adr/0130
#pragma once

#include <deque>
#include <filesystem>
#include <memory>
#include <stop_token>
#include <vector>

#include "storage/kv/directory/data_directory.hpp"
#include "storage/maintenance/pipeline_stage.hpp"
#include "storage/node_store.hpp"

namespace crema::storage {

class backup_copy {
 public:
  using directories = std::vector<std::filesystem::path>;  ///< by shard

  /// Locks the targets, and marks them as being restored. Throws storage_error: format (one has data), locked, io.
  backup_copy(directories to, node_store_options options, const job_options& job);
  /// Removes what finish() has not put in its place.
  ~backup_copy();

  /// Copies in the background. The pages of `from` must be sound (page_check.hpp); checksums are left to the caller.
  /// This and wait() throw storage_error: corrupt, format (LMDB refuses the file), full, io.
  void start(const directories& from);
  void wait(const job_options& job);
  /// After wait(): opens the copies as a node's data. They belong to no log or cluster, and are not served before end_initialization().
  std::vector<std::unique_ptr<store>> finish();

 private:
  const directories to_;
  const node_store_options options_;
  std::deque<directory_lock> locks_;
  std::uint64_t bytes_ = 0;  // of the backup
  std::stop_source stop_;
  pipeline_stage stage_;
};

}  // namespace crema::storage
