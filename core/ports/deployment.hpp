#pragma once

#include <vector>

#include "core/ports/feed_source.hpp"
#include "core/ports/front_door.hpp"

namespace crema {

/// What runs a system in this process: a single node, or a member of a cluster with one shard or with several.
class deployment {
 public:
  virtual ~deployment() = default;
  virtual front_door& door() noexcept = 0;
  virtual std::vector<feed_source*> feeds() = 0;  ///< by shard
  virtual void start() = 0;
  virtual void stop() = 0;
  virtual void cancel_backups() = 0;
  /// Of the links to other nodes. Throws std::invalid_argument, and the old ones stay.
  virtual void reload_certificates() {}
};

}  // namespace crema
