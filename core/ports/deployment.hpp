#pragma once

#include <vector>

#include "core/ports/feed_source.hpp"
#include "core/ports/system_facade.hpp"

namespace crema {

/// Runs a system in this process: a single node, or a member of a cluster with one shard or with several.
class deployment {
 public:
  virtual ~deployment() = default;
  virtual system_facade& facade() noexcept = 0;
  virtual std::vector<feed_source*> feeds() = 0;  ///< by shard
  virtual void start() = 0;
  virtual void stop() = 0;
  virtual void cancel_backups() = 0;
  /// Reloads the certificates for peer connections. On error, throws std::invalid_argument and keeps the old ones.
  virtual void reload_certificates() {}
};

}  // namespace crema
