#include "cluster/node/node_dependencies.hpp"

#include <utility>

namespace crema::cluster {

started_actors start_actor_threads(std::shared_ptr<storage::store> state, actors::shard_environment parts,
                                   const actors::runtime_settings& settings) {
  struct shard_with_store {
    const std::shared_ptr<storage::store> store;
    std::optional<actors::shard> shard;
    explicit shard_with_store(std::shared_ptr<storage::store> s) : store(std::move(s)) {}
  };
  parts.store = state.get();
  const auto both = std::make_shared<shard_with_store>(std::move(state));
  const std::shared_ptr<actors::shard> shard(both, &both->shard.emplace(std::move(parts), settings));
  shard->start();
  return {shard, [shard] { shard->stop(); }};
}

}  // namespace crema::cluster
