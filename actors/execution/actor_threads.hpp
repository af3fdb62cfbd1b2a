// The threads that run a system's actors and journals on one node. All shards of the node share these threads (ADR 138).
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include <crema/declaration.hpp>
#include "actors/execution/commit_rounds.hpp"
#include "core/base/process/loop_pool.hpp"
#include "core/base/process/worker_pool.hpp"

namespace crema::actors {

/// A worker pool whose jobs are CAF actors. The owner of each job is the actor's actor system.
class actor_pool final : public process::worker_pool {
 public:
  using worker_pool::worker_pool;
  ~actor_pool() override { stop(); }

 private:
  const void* owner_of(job actor) const noexcept override;
  bool run(job actor) override;
  void on_abandoned(job actor, const std::string& report) override;
};

struct actor_threads {
  /// `count` is the number of worker threads; 0 means one thread for each core. Each context gets its own group in the worker pool.
  actor_threads(const system_declaration& system, std::size_t count, shard_id shards = 1);

  actor_pool workers{"worker"};
  actor_pool housekeeper{"housekeeper"};  ///< a separate thread for actors that block on the disk
  const std::shared_ptr<process::loop_pool> clocks;
  /// In a cluster, these threads also run the Raft replicas.
  const std::shared_ptr<process::loop_pool> journals;
  std::optional<commit_rounds> rounds;  ///< set only if there are several shards
};

}  // namespace crema::actors
