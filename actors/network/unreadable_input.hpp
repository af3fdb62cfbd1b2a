#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>

#include "core/base/process/mutex.hpp"

namespace crema::actors {

/// What other shards send, and this version cannot read yet. It waits there. Each problem is logged once, and health shows it until its
/// reader has read from that shard again. Thread-safe.
class unreadable_input {
 public:
  unreadable_input(const system_declaration& system, shard_id shards) : system_(system), shards_(shards) {}

  /// `reader` begins the sentence, as in "The view /pages".
  void report(const std::string& reader, shard_id from, const std::string& why);
  void clear(const std::string& reader, shard_id from);
  /// A sentence for each.
  std::vector<std::string> problems() const;

 private:
  const system_declaration& system_;
  const shard_id shards_;
  mutable mutex mutex_;
  std::map<std::pair<std::string, shard_id>, std::string> problems_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
