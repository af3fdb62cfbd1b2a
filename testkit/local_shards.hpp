// All shards of a system in one thread: a virtual node for each, the messages between them, and one facade. The caller steps them.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "cluster/facade/shard_router.hpp"
#include "testkit/virtual_node.hpp"

namespace crema::testing {

class local_shards {
 public:
  local_shards(system_declaration system, actors::runtime_settings settings, shard_id count);
  ~local_shards() { stop(); }
  local_shards(const local_shards&) = delete;
  local_shards& operator=(const local_shards&) = delete;

  /// With a store for each shard. `seed` chooses the shards of new aggregates. Throws what a node's start throws.
  void start(const std::vector<std::shared_ptr<storage::store>>& stores, std::uint64_t seed);
  /// Keeps in memory where the aggregates from before a resharding live. Until then, each is looked up.
  void load_shard_map();
  /// Uncommitted steps are lost, and so are the messages under way.
  void stop();
  /// These shards are down, as the others know, until end_outage(). Requests must not go to them.
  void begin_outage(shard_range shards) { set_down(shards); }
  /// They start again. The facade is a new one.
  void end_outage();

  shard_id count() const noexcept { return static_cast<shard_id>(nodes_.size()); }
  virtual_node& operator[](std::size_t shard) { return nodes_[shard]; }
  auto begin() noexcept { return nodes_.begin(); }
  auto end() noexcept { return nodes_.end(); }
  std::vector<virtual_node*> all();
  const system_declaration& system() const { return nodes_.front().system(); }
  virtual_clock& clock() { return nodes_.front().clock(); }
  /// From start() to stop().
  system_facade& facade() { return router_ ? static_cast<system_facade&>(*router_) : nodes_.front().node(); }

  bool has_messages_under_way() const noexcept { return !under_way_.empty(); }
  /// The messages under way arrive.
  void carry();
  /// Until nothing is left to do at this moment.
  void run_until_idle();
  void pass_time(std::chrono::milliseconds d);
  /// Brings all journals to the same sequence, as a backup and the event feed need it. No actor runs.
  void level();

 private:
  void send(const shard_message& m);
  void set_down(shard_range shards);
  void make_router(std::uint64_t seed);

  const std::uint64_t sort_rows_max_;
  shard_range down_{0, 0};
  std::vector<shard_message> under_way_;
  std::optional<storage::shard_map> shard_map_;
  std::deque<virtual_node> nodes_;
  std::optional<cluster::shard_router> router_;
};

}  // namespace crema::testing
