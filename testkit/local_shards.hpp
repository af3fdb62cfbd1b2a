// Runs the actors of all shards on the caller's thread, without Raft, so that one microservice can go down while the others serve: one
// virtual node for each shard, the messages between the shards, and one facade for the whole system. Nothing runs until the caller steps
// the shards. Used to compare layouts.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "cluster/router/shard_router.hpp"
#include "testkit/virtual_node.hpp"

namespace crema::testing {

class local_shards {
 public:
  local_shards(system_declaration system, actors::runtime_settings settings, shard_id count);
  ~local_shards() { stop(); }
  local_shards(const local_shards&) = delete;
  local_shards& operator=(const local_shards&) = delete;

  /// Starts the shards, each on its own element of `stores`. `seed` determines in which shards new aggregates are created. Propagates any
  /// exception from the start of a node.
  void start(const std::vector<std::shared_ptr<storage::store>>& stores, std::uint64_t seed);
  /// Loads into memory which shard holds each aggregate from before a resharding. Until then, each such aggregate is looked up in a store.
  void load_shard_map();
  /// Stops all shards. Uncommitted steps and messages in flight are lost.
  void stop();
  /// Takes `shards` down until end_outage(), and tells the other shards so. The caller must not send requests to a shard that is down.
  void begin_outage(shard_range shards) { set_down(shards); }
  /// Restarts the shards that are down. This replaces the facade, so earlier results of facade() become invalid.
  void end_outage();

  shard_id count() const noexcept { return static_cast<shard_id>(nodes_.size()); }
  virtual_node& operator[](std::size_t shard) { return nodes_[shard]; }
  auto begin() noexcept { return nodes_.begin(); }
  auto end() noexcept { return nodes_.end(); }
  std::vector<virtual_node*> all();
  const system_declaration& system() const { return nodes_.front().system(); }
  virtual_clock& clock() { return nodes_.front().clock(); }
  /// The facade of the whole system. Valid from start() until stop().
  system_facade& facade() { return router_ ? static_cast<system_facade&>(*router_) : nodes_.front().node(); }

  bool has_messages_in_flight() const noexcept { return !in_flight_.empty(); }
  /// Delivers all messages that are in flight between the shards.
  void deliver_messages();
  /// Runs all shards and delivers their messages until no work is left at the current virtual time.
  void run_until_idle();
  void pass_time(std::chrono::milliseconds d);
  /// Advances all journals to the same sequence, which a backup and the event feed require. Runs no actor.
  void align_sequences();

 private:
  void send(const shard_message& m);
  void set_down(shard_range shards);
  void make_router(std::uint64_t seed);

  const std::uint64_t sort_rows_max_;
  shard_range down_{0, 0};
  std::vector<shard_message> in_flight_;
  std::optional<storage::shard_map> shard_map_;
  std::deque<virtual_node> nodes_;
  std::optional<cluster::shard_router> router_;
};

}  // namespace crema::testing
