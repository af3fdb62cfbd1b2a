// A system on a node without peers. With several shards, it has a shard router, as a cluster's node has, and no Raft. Thread-safe.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "actors/stored_feed.hpp"
#include "cluster/facade/intent_resolver.hpp"
#include "cluster/facade/shard_levelling.hpp"
#include "cluster/facade/shard_router.hpp"
#include "cluster/member/member.hpp"
#include "storage/kv/directory/data_directory.hpp"

namespace crema::cluster {

class standalone_node final : public deployment {
 public:
  /// Opens the stores, or makes them. `env` may be null if there is one shard. Throws storage::storage_error.
  explicit standalone_node(const member_dependencies& p);
  ~standalone_node() override { stop(); }

  storage::store& store(shard_id shard) noexcept { return *shards_[shard].store; }

  system_facade& facade() noexcept override;
  std::vector<feed_source*> feeds() override;
  void start() override;
  void stop() override;
  void cancel_backups() override;

 private:
  struct local_shard {
    local_shard(std::shared_ptr<storage::store> data, actors::shard_environment parts, const actors::runtime_settings& settings);
    /// It does not own them.
    std::shared_ptr<actors::shard> pointer_to_actors() { return {std::shared_ptr<void>(), &node}; }

    const std::shared_ptr<storage::store> store;
    actors::shard node;
    actors::stored_feed feed;
  };

  bool has_started() const;
  void send(const actors::message_batch& messages);

  // All but `shards_` are for several shards.
  const std::shared_ptr<environment> env_;
  std::optional<storage::directory_lock> lock_;
  std::shared_ptr<storage::shared_log> log_;
  std::deque<telemetry::metrics> metrics_;
  std::optional<storage::shard_map> shard_map_;
  std::deque<local_shard> shards_;
  std::optional<shard_levelling> levelling_;
  std::optional<intent_resolver> intents_;
  std::optional<shard_router> router_;
  std::atomic<instant> starting_until_{instant::max()};
};

}  // namespace crema::cluster
