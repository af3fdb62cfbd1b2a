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
  struct seat {
    explicit seat(std::shared_ptr<const system_declaration> system) : actors(std::move(system), {}, nullptr) {}
    testing::virtual_node actors;
    bool runs = false;
    std::shared_future<void> commit;            ///< the task of their journal
    std::optional<std::int64_t> commits_at_ms;  ///< only with plan::journals_linger; by their steady clock
    /// The latest commits of the machine's replica, and up to which log index they have been compared with those of the others.
    struct {
      std::shared_ptr<storage::commit_buffer> commits;
      std::uint64_t compared = 0;
    } applied;
  };
  struct machine {
    std::size_t index = 0;
    std::string name;
    std::deque<seat> seats;  ///< by shard. The first has the wall clock of all
    std::shared_ptr<storage::fault_plan> commits;
    std::int64_t speed_percent = 100;               ///< of the clock that steers the cluster
    std::uint64_t drifts_one_in = 0;                ///< the actors' clock counts one in this many ticks twice; 0: no drift
    std::uint64_t starts_at = 0, commits_from = 0;  ///< moments
    std::string failure;                            ///< why its last process has ended by itself
    bool has_started = true;                        ///< whether the last start succeeded

    // While it is up
    std::shared_ptr<process> life;
    std::unique_ptr<telemetry::metrics> metrics;
    std::unique_ptr<telemetry::trace_ring> traces;
    std::unique_ptr<cluster::node> member;
    std::unique_ptr<transport> http;
    std::shared_future<void> stopping;

    bool is_up() const noexcept { return life != nullptr; }
    bool runs() const noexcept { return is_up() && !life->is_paused(); }
    testing::virtual_clock& clock() { return seats.front().actors.clock(); }
  };
  struct plan {
    std::shared_ptr<const system_declaration> system;
    actors::runtime_settings actors;
    std::uint64_t seed = 0;
    std::size_t nodes = 3;
    shard_id shards = 1;
    std::uint32_t replicas = 0;
    bool balances_leaders = true;  ///< false: any leader will do, since a node with a wrong clock does not get its shards back
    std::chrono::milliseconds actors_moment = moment;  ///< a smaller value fits more cluster events into one request
    http::webhook_dependencies webhooks = {};
    http::server_settings server = {};
    std::function<void(machine&, cluster::node_dependencies&)> before_start = {};
    std::vector<std::string> microservices = {};  ///< by node, as in node_row; empty: the system is not split
    bool journals_linger = false;                 ///< deferrable steps wait as long as on a real node; else they commit at any time
    bool is_standalone = false;                   ///< its only node has no name and no peers
  };
  static constexpr auto never = ~std::uint64_t{0};

  /// Its nodes start with the first moment. A violated invariant goes to `found`.
  simulated_cluster(plan p, violations& found);
  ~simulated_cluster();
  simulated_cluster(const simulated_cluster&) = delete;
  simulated_cluster& operator=(const simulated_cluster&) = delete;

  /// Small enough that each run has flushes, new segments and snapshot transfers. Background threads are disabled.
  static storage::node_store_options store_options();
  std::filesystem::path directory_of(const machine& m) const { return scratch_.root / name_of_node(m.index); }
  testing::faulty_disk& disk() { return *scratch_.disk; }
  network& peer_connections() noexcept { return network_; }
  std::deque<machine>& machines() noexcept { return machines_; }
  /// As in plan::microservices.
  const std::string& microservice_of(const machine& m) const { return plan_.microservices.at(m.index); }
  std::uint64_t now() const noexcept { return now_; }  ///< in moments

  void run_briefly();
  /// Time passes for actors and system facades only.
  void skip(std::chrono::milliseconds d);
  /// Steps one actor, journal or loop. Returns false if all are idle.
  bool take_step(testing::rng& schedule, std::uint64_t commit_one_in);

  /// As by kill -9. It starts again a little later.
  void kill(machine& m);
  /// As by SIGTERM.
  static void stop(machine& m);
  /// One more machine, which cluster.join does not list. It starts with the next moment.
  machine& add_machine(std::string name);
  /// Stops message loss and thread delays.
  void calm();

  /// The machine whose actors serve the shard, or null.
  machine* leader(shard_id shard);
  testing::virtual_node* actors_of(shard_id shard) { return leader(shard) == nullptr ? nullptr : &leader(shard)->seats[shard].actors; }
  bool has_work();
  /// Describes why the cluster is not quiescent. Empty if all nodes are up, replicas and leaders match the placement, and no replica lags.
  std::string why_not_converged();
  /// Compares all rows, which requires a quiescent cluster. Each moment compares what the replicas have written at each log index.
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
