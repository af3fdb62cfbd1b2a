// The shards behind a router: which of them have an aggregate or a collection, and which are available. Thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "core/declaration/microservices.hpp"
#include "core/ports/system_facade.hpp"
#include "storage/layout/shard_map.hpp"

namespace crema::cluster {

class intent_resolver;
class shard_reader;
class view_requests;
class watermark_advancer;

bool is_unavailable(const shard_facade& shard);
rejection has_no_leader();
rejection has_too_few_nodes();

class routed_shards {
 public:
  struct parts {
    std::vector<shard_facade*> shards;              ///< must outlive the router
    std::uint64_t rows_max = 0;                     ///< the most rows to read from one shard at a time
    std::uint64_t seed = 0;                         ///< a random number
    const storage::shard_map* shard_map = nullptr;  ///< null if the shard of every id can be computed from the id alone
    /// Raises the watermarks of idle shards, so that merged events need not wait for them. If null, an idle shard delays the events of the
    /// other shards until it appends a later record.
    watermark_advancer* advancer = nullptr;
    /// Decides what happens to requests until `shard_map` is loaded. If true, they are always rejected. If false, they are rejected only
    /// while this node lacks a replica of some shard.
    bool loads_shard_map = false;
    /// Whether this node has joined the cluster. Once it has, the router is ready as long as at least one shard is ready.
    std::function<bool()> has_joined = [] { return true; };
    intent_resolver* intents = nullptr;  ///< if null, reads do not wait for the intents of committed transactions to be applied
    /// By shard. If they are empty, reads neither pin snapshots nor wait for views.
    std::vector<shard_reader*> readers{};
    std::vector<const view_requests*> views{};
  };
  explicit routed_shards(parts p) : given(std::move(p)) {}

  const system_declaration& system() const noexcept { return given.shards.front()->system(); }
  shard_id count() const noexcept { return static_cast<shard_id>(given.shards.size()); }
  shard_id shard_of_aggregate(std::uint16_t context, std::uint64_t id) const {
    return given.shard_map != nullptr ? given.shard_map->of(context, id) : shards_of(system(), {false, context}, count()).of(id);
  }
  shard_facade& facade_of(std::uint16_t context, std::uint64_t id) const { return *given.shards[shard_of_aggregate(context, id)]; }
  shard_range shards_for(const query_scope& reads) const;
  bool adds_up(collection_ref from) const { return from.view && system().views[from.index].adds_up(); }
  bool is_global(collection_ref from) const { return from.view && system().views[from.index].is_global(); }

  bool is_starting() const noexcept;
  bool queries_wait(const query_scope& reads) const noexcept;
  bool is_down(shard_id shard) const { return given.shards[shard]->others() != nullptr && given.shards[shard]->others()->is_down(); }
  shard_mask leaderless_shards_in(shard_range of) const;
  /// Returns the rejection `why`, prefixed with a sentence that names the unavailable shards or their microservices.
  rejection with_missing_shards(shard_mask missing, rejection why) const;
  rejection unavailable(shard_id shard) const;

  const parts given;

 private:
  /// Whether an aggregate with this id, of any type, may have been created before a resharding. The shard of such an aggregate cannot be
  /// computed from its id.
  bool is_old(std::uint64_t id) const;
};

}  // namespace crema::cluster
