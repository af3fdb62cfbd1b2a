// A cluster in virtual time. Each node is what `crema serve` runs (cluster::node), on a disk that can fail. Only threads, clocks and
// sockets are simulated: process.hpp and network.hpp.
//
// All disks lose their power together; a killed node's writes stay in the page cache. Only one cluster may exist at a time.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "cluster/node/node.hpp"
#include "cluster/node/node_storage.hpp"
#include "storage/kv/faulty/faulty_store.hpp"
#include "testkit/disk/scratch_disk.hpp"
#include "testkit/sim/cluster/process.hpp"
#include "testkit/sim/transport.hpp"
#include "testkit/sim/violations.hpp"
#include "testkit/virtual_node.hpp"

namespace crema::sim {

class simulated_cluster {
 public:
  /// The actors of one shard on one machine.
  struct shard_actors {
    explicit shard_actors(std::shared_ptr<const system_declaration> system) : actors(std::move(system), {}, nullptr) {}
    testing::virtual_node actors;
    bool runs = false;
    std::shared_future<void> commit;  ///< the task that commits the journal's current batch
    /// When the next commit is due, by the actors' steady clock. Used only with plan::journals_linger.
    std::optional<std::int64_t> commits_at_ms;
    /// The latest commits of this machine's replica, and the log index up to which they have been compared with the other replicas'
    /// commits.
    struct {
      std::shared_ptr<storage::commit_buffer> commits;
      std::uint64_t compared = 0;
    } applied;
  };
  struct machine {
    std::size_t index = 0;
    std::string name;
    /// One element for each shard. The clock of the first element is the machine's wall clock.
    std::deque<shard_actors> shard_slots;
    std::shared_ptr<storage::fault_plan> commits;
    std::int64_t speed_percent = 100;  ///< the speed of the clock that the cluster layer uses
    /// If N, the actors' clock runs fast by counting every N-th tick twice. If 0, that clock does not drift.
    std::uint64_t drifts_one_in = 0;
    /// The earliest ticks at which the machine may start, and at which its journals may commit.
    std::uint64_t starts_at = 0, commits_from = 0;
    std::string failure;      ///< the error with which the last process exited; empty if there was none
    bool has_started = true;  ///< whether the last start succeeded

    // The following members are set only while the machine is up.
    std::shared_ptr<process> life;
    std::unique_ptr<telemetry::metrics> metrics;
    std::unique_ptr<telemetry::trace_ring> traces;
    std::unique_ptr<cluster::node> member;
    std::unique_ptr<transport> http;
    std::shared_future<void> stopping;

    bool is_up() const noexcept { return life != nullptr; }
    bool runs() const noexcept { return is_up() && !life->is_paused(); }
    testing::virtual_clock& clock() { return shard_slots.front().actors.clock(); }
  };
  struct plan {
    std::shared_ptr<const system_declaration> system;
    actors::runtime_settings actors;
    std::uint64_t seed = 0;
    std::size_t nodes = 3;
    shard_id shards = 1;
    std::uint32_t replicas = 0;
    /// Whether convergence requires each shard to be led by its preferred node. Clear this if clocks may be wrong, because a node with a
    /// wrong clock does not get its leaderships back.
    bool balances_leaders = true;
    /// How far the actors' clock advances in one tick. With a smaller value, more cluster events happen during one request.
    std::chrono::milliseconds actors_moment = moment;
    http::webhook_dependencies webhooks = {};
    http::server_settings server = {};
    std::function<void(machine&, cluster::node_dependencies&)> before_start = {};
    /// The microservice of each node, as in node_row. Empty if the system is not split.
    std::vector<std::string> microservices = {};
    /// If true, a step that need not commit at once waits for a later commit, as long as on a real node. If false, it may commit at any
    /// time.
    bool journals_linger = false;
  };
  static constexpr auto never = ~std::uint64_t{0};

  /// The nodes start at the first tick. Violations are added to `found`.
  simulated_cluster(plan p, violations& found);
  ~simulated_cluster();
  simulated_cluster(const simulated_cluster&) = delete;
  simulated_cluster& operator=(const simulated_cluster&) = delete;

  /// Store options with sizes so small that each run has flushes, new segments and snapshot transfers. Background threads are disabled.
  static storage::node_store_options store_options();
  std::filesystem::path directory_of(const machine& m) const { return scratch_.root / name_of_node(m.index); }
  testing::faulty_disk& disk() { return *scratch_.disk; }
  network& peer_connections() noexcept { return network_; }
  std::deque<machine>& machines() noexcept { return machines_; }
  /// The name of the microservice that the machine runs (see plan::microservices).
  const std::string& microservice_of(const machine& m) const { return plan_.microservices.at(m.index); }
  std::uint64_t now() const noexcept { return now_; }  ///< the current time in ticks

  /// Advances the cluster by one tick: moves the clocks, delivers messages, starts the machines that are due, and runs all processes.
  void run_briefly();
  /// Advances only the clocks of the actors and the system facades. Raft and the network do not notice the skipped time.
  void skip(std::chrono::milliseconds d);
  /// Steps one actor, journal or loop. Returns false if all are idle.
  bool take_step(testing::rng& schedule, std::uint64_t commit_one_in);

  /// Kills the machine's process, as kill -9 does. The machine restarts after a short random delay.
  void kill(machine& m);
  /// Begins a graceful shutdown of the machine's process, as SIGTERM does.
  static void stop(machine& m);
  /// Adds a machine that is not listed in cluster.join. The machine starts at the next tick.
  machine& add_machine(std::string name);
  /// Stops message loss and thread delays.
  void calm();

  /// The machine whose actors serve the shard, or null.
  machine* leader(shard_id shard);
  testing::virtual_node* actors_of(shard_id shard) {
    return leader(shard) == nullptr ? nullptr : &leader(shard)->shard_slots[shard].actors;
  }
  bool has_work();
  /// Describes why the cluster is not quiescent. Empty if all nodes are up, replicas and leaders match the placement, and no replica lags.
  std::string why_not_converged();
  /// Checks that all replicas of each shard have the same rows. The cluster must be quiescent. Independently of this function, every tick
  /// compares what the replicas have written at each log index.
  void compare_replicas();

  struct counts {
    std::uint64_t starts = 0, kills = 0, power_cuts = 0, leads = 0;
  };
  const counts& counted() const noexcept { return counted_; }

 private:
  void start(machine& m);
  cluster::node_dependencies parts_of(machine& m);
  cluster::started_actors start_actors(machine& m, std::shared_ptr<storage::store> state, actors::shard_environment parts,
                                       const actors::runtime_settings& settings);
  void end(machine& m);
  bool run_process(machine& m);
  bool take_step(machine& m, testing::rng& schedule, std::uint64_t commit_one_in);
  void reap_process();
  void compare_new_commits(machine& m, shard_id shard);
  std::string why_not_converged(shard_id shard);

  const plan plan_;
  const std::uint64_t declaration_;
  violations& found_;
  testing::rng random_;
  network network_;
  testing::scratch_disk scratch_;
  std::vector<std::shared_ptr<testing::recording_sink>> sinks_;  // by shard
  std::deque<machine> machines_;
  std::uint64_t now_ = 0;
  bool threads_lag_ = true;
  counts counted_;
};

}  // namespace crema::sim
