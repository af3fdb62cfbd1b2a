// Carries the requests of an import to the leader of one shard, and serves such requests while this node is the leader.
//
// Thread-safe. No method blocks.
#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include "actors/network/requests/request_endpoint.hpp"
#include "core/ports/system_facade.hpp"

namespace crema::cluster {

class import_requests {
 public:
  /// `leader` returns the shard's actors, or null if they do not run on this node. `time_limit` is that of a read.
  import_requests(actors::request_layer& layer, shard_id shard, std::chrono::milliseconds time_limit,
                  std::function<std::shared_ptr<shard_facade>()> leader);

  void import_lines(line_run run, run_handler done) const;
  void find_imported(line_range lines, checksums_handler done) const;

 private:
  const shard_id shard_;
  const std::chrono::milliseconds time_limit_;
  const std::function<std::shared_ptr<shard_facade>()> leader_;
  actors::request_endpoint endpoint_;
};

}  // namespace crema::cluster
