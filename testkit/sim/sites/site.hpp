// A site is the deployment on which a simulated system runs: a single node, or a cluster. The site's processes start, crash and restart.
// The simulation steps the processes one at a time, and injects faults through this interface.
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

  /// Kills all processes, as kill -9 does, and starts them again. A process that crashes at any other time restarts automatically.
  virtual void restart() = 0;
  virtual std::int64_t now_ms() = 0;
  virtual void pass_time(std::chrono::milliseconds d) = 0;
  /// Runs one randomly scheduled step. If everything is idle, time advances by `pause`.
  virtual void take_step(std::chrono::milliseconds pause) = 0;

  /// The HTTP APIs of the nodes that can receive requests at this moment.
  virtual std::vector<transport*> facades() = 0;
  /// The virtual node that leads each shard. Empty unless the actors of every shard are running.
  virtual std::vector<testing::virtual_node*> running_shards() = 0;
  /// The facade over all shards. Call it only while all actors run. The result is valid until the next call of this function.
  virtual system_facade& facade() = 0;

  /// Applies a process, clock, disk or network fault. Returns false if it has no target now.
  virtual bool fire_fault(const fault& f) = 0;
  /// Kills all nodes of a microservice, and keeps them off until heal(). Only in a cluster.
  virtual void kill_microservice(shard_id /*index*/) {}
  /// The simulated cluster, for faults that act on its machines. Null if the site does not use a simulated_cluster.
  virtual simulated_cluster* cluster() { return nullptr; }
  /// Heals the faults that persist.
  virtual void heal() = 0;

  /// The error of a node's failed start. heal() clears the error. Empty if no start has failed since.
  virtual std::string does_not_start() const = 0;
  /// Whether any component has work, or waits for something other than time.
  virtual bool works() = 0;
  /// Describes why the site is not quiescent. Returns an empty string if the site is quiescent.
  virtual std::string why_not_converged() = 0;
  /// Checks the invariants of this kind of site, once it is quiescent.
  virtual void check(violations& /*found*/) {}
  /// How many processes have been started, including restarts.
  virtual std::uint64_t process_starts() const = 0;
  /// See virtual_node::add_cross_shard_asks().
  virtual void add_cross_shard_asks(std::map<std::string, std::uint64_t>& to) = 0;
};

struct site_plan {
  std::function<system_declaration()> declare;
  actors::runtime_settings actors;
  const record_type* costly_event = nullptr;  ///< see workload::costly_event
  std::optional<canary> broken;
  std::uint64_t disk_seed = 0, transport_seed = 0;
  std::uint64_t commit_one_in = 1;  ///< on average, a commit gets its turn once in this many steps
  std::function<std::shared_ptr<service_transport>(testing::virtual_node&, shard_id)> transport_of;
  http::webhook_dependencies webhooks;
  http::server_settings server;
  /// If set, no wall clock deviates from the true time by more than this, and heal() corrects all wall clocks.
  std::optional<std::chrono::milliseconds> clock_error_max;
};

/// Creates a single node. If `on_files` is set, its files are on a faulty disk.
std::unique_ptr<site> make_one_node(const site_plan& plan, bool on_files, shard_id shards, testing::rng& schedule, violations& found);
std::unique_ptr<site> make_cluster(const site_plan& plan, std::size_t nodes, shard_id shards, testing::rng& schedule, violations& found);

}  // namespace crema::sim
