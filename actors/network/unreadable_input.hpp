#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>

#include "core/base/process/mutex.hpp"

namespace crema::actors {

/// Tracks data from other shards that this version of the program cannot decode, for example during an upgrade. The data is not lost: it
/// waits in the sending shard. Each problem is logged once, and health reports show it until the reader has successfully read from that
/// shard again. Thread-safe.
class unreadable_input {
 public:
  unreadable_input(const system_declaration& system, shard_id shards) : system_(system), shards_(shards) {}

  /// Reports that `reader` cannot decode data from the shard `from`. `reader` becomes the subject of a sentence, for example "The view
  /// /pages".
  void report(const std::string& reader, shard_id from, const std::string& why);
  void clear(const std::string& reader, shard_id from);
  /// Returns a description of each current problem, for operators.
  std::vector<std::string> problems() const;

 private:
  const system_declaration& system_;
  const shard_id shards_;
  mutable mutex mutex_;
  std::map<std::pair<std::string, shard_id>, std::string> problems_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
