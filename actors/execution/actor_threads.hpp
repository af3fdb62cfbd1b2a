// The threads of a system's actors and journals on one node. All its shards share them (docs/adr/0138).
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

/// Its jobs are CAF's actors, and their owners are the actor systems.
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
  /// `count`: of the workers; 0 is one for each core. Each context is one group of the workers.
  actor_threads(const system_declaration& system, std::size_t count, shard_id shards = 1);

  actor_pool workers{"worker"};
  actor_pool housekeeper{"housekeeper"};  ///< for actors that wait for the disk
  const std::shared_ptr<process::loop_pool> clocks;
  const std::shared_ptr<process::loop_pool> journals;  ///< in a cluster, they step the replicas, too
  std::optional<commit_rounds> rounds;                 ///< with several shards
};

}  // namespace crema::actors
