#include "cluster/member/member.hpp"

#include <algorithm>
#include <utility>

#include "cluster/member/sharded_member.hpp"

namespace crema::cluster {

started_actors start_actor_threads(std::shared_ptr<storage::store> state, actors::node_dependencies parts,
                                   const actors::runtime_settings& settings) {
  struct node_with_store {
    const std::shared_ptr<storage::store> store;
    std::optional<actors::node> node;
    explicit node_with_store(std::shared_ptr<storage::store> s) : store(std::move(s)) {}
  };
  parts.store = state.get();
  const auto both = std::make_shared<node_with_store>(std::move(state));
  const std::shared_ptr<actors::node> node(both, &both->node.emplace(std::move(parts), settings));
  node->start();
  return {node, [node] { node->stop(); }};
}

std::unique_ptr<member> make_member(const member_dependencies& p) {
  if (p.cluster.shards > 1) return std::make_unique<sharded_member>(p);
  return std::make_unique<shard_member>(shard_member::parts::of_node(p, transport_factory_of(p, p.cluster.name)));
}

replica_dependencies replica_dependencies_of(const std::filesystem::path& directory, const storage::node_store_options& store) {
  replica_dependencies parts;
  parts.directory = directory;
  parts.storage = storage::log_options_of(store);
  parts.storage.purge.directory = directory;
  for (const auto* const copy : {"offered", "lent", "removed", "differing", "log.lost", storage::base_backup_directory_name})
    parts.storage.purge.leftovers.push_back(directory / copy);
  parts.copy_in_background = store.log.flush_in_background;
  parts.consensus.recent_bytes_max = std::min(share_of(store.log.flush_bytes, 2), parts.consensus.recent_bytes_max);
  auto watched = store;
  watched.state.on_damage = [is_damaged = parts.is_damaged] { *is_damaged = true; };
  parts.open_state = [watched](const std::filesystem::path& at) { return storage::open_state_store(at, watched); };
  return parts;
}

}  // namespace crema::cluster
