#include "app/commands/recovery.hpp"

#include <map>
#include <optional>

#include "actors/runtime/clock.hpp"
#include "app/commands/served_system.hpp"
#include "cluster/member/member.hpp"
#include "core/base/process/process.hpp"
#include "storage/backup/restore/group_offsets.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/global_view.hpp"
#include "storage/tables/history.hpp"

namespace crema::commands {

namespace {

using store_list = std::vector<std::unique_ptr<storage::store>>;

// The first shard has the offsets of all. A group whose offset is beyond the end of a partition would skip the next events there.
storage::group_offsets offsets_within_ends(const system_declaration& system, const store_list& stores) {
  const auto shards = static_cast<shard_id>(stores.size());
  const auto types = system.catalog();
  storage::group_offsets offsets(*stores.front()->read(), system, {shards, shards});
  for (shard_id s = 0; s < shards; ++s)
    storage::journal_follower(types).for_each(*stores[s]->read(), [&](const storage::record_ptr& r) {
      offsets.take_old(*r, s);
      offsets.take_new(*r, s);
    });
  return offsets;
}

struct shard_ends {
  std::vector<std::uint64_t> next_sequences;
  std::vector<stored_id> contexts;
  std::optional<storage::group_offsets> offsets;
  std::multimap<shard_id, stored_id> global_views;  // by the shard that has the rows
};

shard_ends read_ends(const system_catalog& systems, const std::vector<std::filesystem::path>& shards, storage::node_store_options options) {
  options.state.read_only = true;
  shard_ends ends;
  store_list stores;
  std::string name;  // stays empty if no leader has begun any shard
  for (const auto& shard : shards) {
    stores.push_back(cluster::read_replica(cluster::replica_dependencies_of(shard, options)));
    if (!stores.back()) storage::throw_format_error("There is no replica of a cluster in " + shard.string() + ".");
    const auto now = stores.back()->read();
    ends.next_sequences.push_back(storage::next_sequence(*now));
    if (const auto found = now->get(storage::table::meta, "system")) name = *found;
  }
  if (name.empty()) return ends;
  auto system = systems.find(name);
  storage::split_as_stored(system, *stores.front()->read());
  ends.contexts = system.catalog().contexts;
  for (const auto& view : system.views)
    if (view.is_global()) ends.global_views.emplace(view.first_shard(static_cast<shard_id>(shards.size())), view.resource.id.id);
  ends.offsets.emplace(offsets_within_ends(system, stores));
  return ends;
}

}  // namespace

void recover_shards(const system_catalog& systems, const std::vector<std::filesystem::path>& shards,
                    const storage::node_store_options& options) {
  // For speed: this reads all journals, and the only shard cannot have seen what another has lost.
  const auto ends = shards.size() > 1 ? read_ends(systems, shards, options) : shard_ends{};
  const auto now = actors::system_clock().wall();
  for (const auto& shard : shards)
    cluster::make_only_member(cluster::replica_dependencies_of(shard, options), [&](storage::transaction& tx) {
      storage::begin_history(tx, process::random_number(), now);
      storage::rewind_arrivals(tx, ends.next_sequences, ends.contexts);
      if (!ends.offsets) return;
      // What follows other shards may have seen records that these have lost.
      tx.erase(storage::table::meta, storage::books_key());
      for (const auto& [first, view] : ends.global_views)
        if (shards[first] == shard) tx.put(storage::table::meta, storage::rebuild_request_key(view), "1");
      if (shard == shards.front()) ends.offsets->write(tx);
    });
}

}  // namespace crema::commands
