// Where a simulated system runs: on one node, or on a cluster of them. Its processes start, die and start again; the simulation steps them
// one at a time, and injects faults.
//
// Implemented in one_node.cpp and cluster.cpp.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "testkit/rng.hpp"
#include "testkit/sim/canary.hpp"
#include "testkit/sim/fault.hpp"
#include "testkit/sim/transport.hpp"
#include "testkit/sim/violations.hpp"
#include "testkit/virtual_node.hpp"

namespace crema::sim {

class simulated_cluster;

class site {
 public:
  virtual ~site() = default;
  site() = default;
  site(const site&) = delete;
  site& operator=(const site&) = delete;

  /// All processes end, as by kill -9, and start again. Later on each starts by itself.
  virtual void restart() = 0;
  virtual std::int64_t now_ms() = 0;
  virtual void pass_time(std::chrono::milliseconds d) = 0;
  /// Runs one randomly scheduled step. If everything is idle, time advances by `pause`.
  virtual void take_step(std::chrono::milliseconds pause) = 0;

  /// Where requests can be sent at this moment.
  virtual std::vector<transport*> facades() = 0;
  /// The nodes whose actors run, one per shard. Empty if none do.
  virtual std::vector<testing::virtual_node*> acting() = 0;
  /// Of all shards. Only while actors run, and until the next call.
  virtual system_facade& facade() = 0;

  /// Applies a process, clock, disk or network fault. Returns false if it has no target now.
  virtual bool fire_fault(const fault& f) = 0;
  /// Kills all nodes of a microservice, and keeps them off until heal(). Only in a cluster.
  virtual void kill_microservice(shard_id /*index*/) {}
  /// For faults that need its machines. Null: it is one node.
  virtual simulated_cluster* cluster() { return nullptr; }
  /// Heals the faults that persist.
  virtual void heal() = 0;

  /// Why the site fails to start although no fault is active. Empty if it starts.
  virtual std::string does_not_start() const = 0;
  /// Whether any component has work, or waits for something other than time.
  virtual bool works() = 0;
  /// Describes why the site is not quiescent. Empty if it is.
  virtual std::string why_not_converged() = 0;
  /// Checks the invariants of this kind of site, once it is quiescent.
  virtual void check(violations& /*found*/) {}
  /// Processes that were started.
  virtual std::uint64_t lives() const = 0;
  /// See virtual_node::add_cross_shard_asks().
  virtual void add_cross_shard_asks(std::map<std::string, std::uint64_t>& to) = 0;
};

struct site_plan {
  std::function<system_declaration()> declare;
  actors::runtime_settings actors;
  const record_type* costly_event = nullptr;  ///< as in the workload
  std::optional<canary> broken;
  std::uint64_t disk_seed = 0, transport_seed = 0;
  std::uint64_t commit_one_in = 1;  ///< steps
  std::function<std::shared_ptr<service_transport>(testing::virtual_node&, shard_id)> transport_of;
  http::webhook_dependencies webhooks;
  http::server_settings server;
  /// Set: no wall clock is wrong by more, and heal() sets them right.
  std::optional<std::chrono::milliseconds> clock_error_max;
};

/// Only the first shard can be on files.
std::unique_ptr<site> make_one_node(const site_plan& plan, bool on_files, shard_id shards, testing::rng& schedule, violations& found);
std::unique_ptr<site> make_cluster(const site_plan& plan, std::size_t nodes, shard_id shards, testing::rng& schedule, violations& found);

}  // namespace crema::sim
