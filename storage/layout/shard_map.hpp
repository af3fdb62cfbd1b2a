// The shard map finds the shard of an aggregate. Normally the aggregate's id determines the shard. The exception is an "old" id, which was
// allocated before a restore changed the number of shards (recovery/restore/redistribution.hpp). That restore records in each shard which
// old ids belong to it, including the ids of aggregates that are not created yet. Each shard also stores the combined list, so one shard is
// enough to locate any aggregate. These entries never change.
//
// Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/placement.hpp>
#include "core/encoding/codec.hpp"
#include "core/queries/stored.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// The shard for a request that creates an aggregate whose context has no placement rule. The idempotency key chooses the shard, so that a
/// retry finds the stored response. FROZEN, except for the lines of an import, which are looked up in all shards.
/// 256 consecutive lines of an import get the same shard, so that they can share commits without losing their order.
constexpr shard_id shard_of_key(const idempotency_key& k, shard_range shards) noexcept { return shards.of(k.key[k.is_of_import ? 1 : 0]); }

/// The shard assignments that a restore has made.
struct restored_placement {
  std::vector<std::vector<std::uint8_t>> ids;  ///< indexed by context and id: the shard + 1, or 0 if the id determines the shard
  /// The shards of the idempotency keys whose stored responses are not in the shard that shard_of_key() gives.
  std::map<std::string, shard_id, std::less<>> keys;
};

class shard_map {
 public:
  using states = std::function<const store&(shard_id)>;
  /// `state_of` returns the store of a shard. That store may still be empty.
  shard_map(states state_of, shard_id shards, const system_declaration& system)
      : state_of_(std::move(state_of)), shards_(shards), contexts_(system.catalog().contexts), allocated_before_(contexts_.size()) {
    for (const auto& c : system.contexts) ranges_.push_back(c.microservice.shards(shards));
  }

  const store& state_of(shard_id shard) const { return state_of_(shard); }
  shard_id of(std::uint16_t context, std::uint64_t id) const;
  /// The shard for a request that creates an aggregate whose context has no placement rule. The idempotency key chooses the shard.
  shard_id of_request(std::uint16_t context, const idempotency_key& key) const;
  /// Whether the id was allocated before the number of shards changed, so that it does not determine the shard.
  bool is_old(std::uint16_t context, std::uint64_t id) const { return id <= allocated_before(context); }

  /// Stores in one shard which ids and idempotency keys a restore has assigned to it when the number of shards changed. FROZEN:
  /// docs/internals/formats/tables.md.
  static void write(write_transaction& tx, const restored_placement& all, shard_id shard, const system_declaration& system);
  /// Copies the entries that write() has stored, for a restore that moves nothing between shards.
  static void copy(const snapshot& from, const type_catalog& of_from, write_transaction& to, const system_declaration& system);
  /// Stores in each shard the complete list of the ids and keys that a restore has assigned to any shard. Call it after write() or copy()
  /// for every shard. FROZEN: docs/internals/formats/tables.md.
  static void write_list(std::span<store* const> shards, const system_declaration& system);

  /// Returns the encoded list that gives the shard of each id and idempotency key from before the number of shards changed. The list is
  /// empty if there are none. Throws storage_error (format) if the list is missing.
  static std::string list_old(const snapshot& now, const system_declaration& system);
  /// Stores a result of list_old() in a shard that starts without data.
  static void put_list(write_transaction& tx, std::string_view listed);
  /// Loads `listed`, the result of list_old() for any shard, into memory. Afterwards of(), of_request() and is_old() read no shard, which
  /// matters on a node where reading a shard may block. Only one thread may call it. Throws decode_error.
  void load_list(std::string_view listed);
  bool has_loaded() const noexcept { return has_loaded_; }

 private:
  /// Caches, for each context, the highest id that was allocated before the number of shards changed. `now` may be any shard that has data.
  /// Afterwards is_old() reads no shard.
  void cache_highest_old_ids(const snapshot& now) const;
  std::uint64_t allocated_before(std::uint16_t context) const;

  const states state_of_;
  const shard_id shards_;
  const std::vector<stored_id> contexts_;  // the stored id of each context, by context index
  // For each context: 1 + the highest id from before the number of shards changed, or 0 if not loaded yet.
  mutable std::vector<std::atomic<std::uint64_t>> allocated_before_;
  std::vector<shard_range> ranges_;  // for each context: the shards of its microservice
  restored_placement loaded_;
  std::atomic<bool> has_loaded_{false};
};

}  // namespace crema::storage
