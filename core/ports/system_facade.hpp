// The facade through which the HTTP server uses a running system: all its ports, its shards and the other nodes. Code that needs only one
// port should take that port. Thread-safe.
#pragma once

#include <cstdint>
#include <span>

#include "core/ports/command_port.hpp"
#include "core/ports/event_port.hpp"
#include "core/ports/node_fault_port.hpp"
#include "core/ports/node_operations.hpp"
#include "core/ports/other_nodes.hpp"
#include "core/ports/query_port.hpp"
#include "core/ports/shard_operations.hpp"

namespace crema {

class shard_facade;

class system_facade : public command_port, public query_port, public event_port, public node_operations {
 public:
  /// nullptr if there are no other nodes.
  virtual other_nodes* others() const noexcept { return nullptr; }
  /// nullptr on a standalone node.
  virtual node_fault_port* faults_of_nodes() const noexcept { return nullptr; }
  /// The facades of the system's shards. Empty if the system has only one shard.
  virtual std::span<shard_facade* const> shards() const noexcept { return {}; }
  /// The facade of one shard. `number` must be less than the number of shards.
  virtual shard_facade& shard(std::size_t number) noexcept = 0;
  /// The number of the shard to which ask() sends this request. It may call application code.
  virtual result<shard_id> shard_for(const command_request& /*request*/) { return shard_id{0}; }
  /// The facade of the shard that stores an aggregate.
  virtual shard_facade& owning_shard(std::uint16_t /*context*/, std::uint64_t /*id*/) { return shard(0); }
};

/// The facade of one shard, or of a system that has only one.
class shard_facade : public system_facade, public shard_operations {
 public:
  shard_facade& shard(std::size_t /*number*/) noexcept override { return *this; }
};

}  // namespace crema
