#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <vector>

#include "cluster/facade/intent_resolver.hpp"
#include "cluster/facade/shard_levelling.hpp"
#include "cluster/facade/shard_router.hpp"
#include "cluster/member/shard_member.hpp"
#include "core/base/process/mutex.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::cluster {

/// Several shards behind one shard router. Thread-safe.
class sharded_member final : public member {
 public:
  explicit sharded_member(const member_dependencies& p);
  ~sharded_member() override { stop(); }

  system_facade& facade() noexcept override { return router_ ? static_cast<system_facade&>(*router_) : shards_.front().facade(); }
  shard_host& host(shard_id shard) noexcept override { return shards_[shard].host(); }
  bool is_confirmed_leader(shard_id shard) override { return shards_[shard].is_confirmed_leader(); }
  std::vector<feed_source*> feeds() override;
  void start() override;
  void stop() override;
  void cancel_backups() override;
  void reload_certificates() override;

 private:
  instant step_joining();
  void load_shard_map(const std::string& listed);

  const std::shared_ptr<environment> env_;
  const std::filesystem::path directory_;
  const storage::directory_lock lock_;  // of all shards' directories; its file names this process
  std::shared_ptr<storage::shared_log> log_;
  std::deque<telemetry::metrics> metrics_;  // by shard
  actors::request_layer requests_;
  intent_resolver intents_;  // before the shards, which answer its reads
  std::deque<shard_member> shards_;
  std::unique_ptr<storage::shard_map> shard_map_;
  std::unique_ptr<shard_router> router_;  // null if there is one shard: nothing needs to be routed or merged
  shard_levelling levelling_;

  mutex mutex_;                                                // for the learning of shard_map_
  std::optional<std::string> old_numbers_ GUARDED_BY(mutex_);  // what it has learnt
  std::optional<instant> serves_since_;                        // any shard; only step_joining() uses it
  std::atomic<bool> has_joined_{false};
  const std::unique_ptr<event_loop> joining_;
};

}  // namespace crema::cluster
