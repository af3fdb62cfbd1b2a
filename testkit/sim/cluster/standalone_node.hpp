// What `crema serve` runs without a cluster (cluster::node, with Raft, the log and LMDB), in virtual time. Nothing runs until the caller
// steps the node. Used by test_node, and by the simulation of one node.
#pragma once

#include <deque>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cluster/node/node.hpp"
#include "storage/kv/faulty/faulty_store.hpp"
#include "testkit/sim/cluster/process.hpp"
#include "testkit/virtual_node.hpp"

namespace crema::testing {

class standalone_node {
 public:
  standalone_node(system_declaration system, actors::runtime_settings settings, shard_id shards);
  ~standalone_node() { kill(); }
  standalone_node(const standalone_node&) = delete;
  standalone_node& operator=(const standalone_node&) = delete;

  /// Options for a store that starts no thread, and does not depend on the machine's free space.
  static storage::node_store_options store_options();

  /// Starts the process on the data in `directory`. It returns when the actors of all shards exist; they may still have to recover. If the
  /// node does not start, this ends the process and throws std::runtime_error or std::invalid_argument.
  void start(const std::filesystem::path& directory, const storage::node_store_options& store, std::uint64_t seed);
  /// Ends the process as kill -9 does: no state is flushed, so the next start replays the log.
  void kill();
  /// Ends the process without finishing its work, but lets it close its stores.
  void exit();
  bool is_up() const noexcept { return node_ != nullptr; }
  /// The error with which the process must exit; empty if there was none since the last start.
  const std::string& fatal_error() const noexcept { return failure_; }

  /// The actors of each shard.
  shard_id count() const noexcept { return static_cast<shard_id>(shards_.size()); }
  virtual_node& operator[](std::size_t shard) { return shards_[shard]; }
  auto begin() noexcept { return shards_.begin(); }
  auto end() noexcept { return shards_.end(); }
  std::vector<virtual_node*> all();
  const system_declaration& system() const noexcept { return *system_; }
  const actors::runtime_settings& settings() const noexcept { return settings_; }
  virtual_clock& clock() { return shards_.front().clock(); }
  /// The facade and the feeds are valid until the process ends.
  system_facade& facade() { return node_->facade(); }
  std::vector<feed_source*> feeds() { return node_->feeds(); }

  /// Steps the event loops outside the actors, such as Raft and the log, until they are idle. Returns false if none had work.
  bool run_loops();
  /// Proposes the shard's next batch, or acknowledges the batch that the loops have committed. Returns false if it could do neither.
  bool step_journal(shard_id shard);
  /// Runs actors, journals and loops until no work is left at the current virtual time.
  void run_until_idle();
  /// Advances time without running the work that becomes due.
  void pass_time(std::chrono::milliseconds d);
  /// Like pass_time(), but the actors' clock stands still. The loops poll and batch by their clock, which no rule can see.
  void pass_time_of_loops(std::chrono::milliseconds d);

  /// May wrap the store of a shard's actors. Takes effect at the next start.
  std::function<std::shared_ptr<storage::store>(shard_id, std::shared_ptr<storage::store>)> wrap_store = [](shard_id, auto store) {
    return store;
  };

 private:
  cluster::node_dependencies dependencies(const std::filesystem::path& directory, const storage::node_store_options& store);
  cluster::started_actors start_actors(std::shared_ptr<storage::store> state, actors::shard_environment parts,
                                       const actors::runtime_settings& settings);

  const std::shared_ptr<const system_declaration> system_;
  const actors::runtime_settings settings_;
  std::deque<virtual_node> shards_;
  const std::shared_ptr<storage::fault_plan> state_faults_ = std::make_shared<storage::fault_plan>();
  rng random_{0};
  sim::network no_peers_{1, random_};
  const bool threads_lag_ = false;
  std::string failure_;

  // The following members are set only while the process is up.
  std::shared_ptr<sim::process> life_;
  std::unique_ptr<telemetry::metrics> metrics_;
  std::unique_ptr<telemetry::trace_ring> traces_;
  std::unique_ptr<cluster::node> node_;
};

}  // namespace crema::testing
