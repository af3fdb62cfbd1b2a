// The shard map: finds the shard of an aggregate. The aggregate's number gives the shard, unless it was allocated under a different shard
// count (recovery/restore/redistribution.hpp). The restore has then recorded in each shard which old numbers belong to it, including
// those of aggregates not yet created. Each shard also stores the combined list, so one shard is enough to locate any aggregate. These
// entries never change.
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

/// Routes a request that creates an unplaced aggregate by its idempotency key, so that a retry finds the stored response. FROZEN.
constexpr shard_id shard_of_key(const idempotency_key& k, shard_range shards) noexcept { return shards.of(k.key[0]); }

/// The shard assignments that a restore has made.
struct restored_placement {
  std::vector<std::vector<std::uint8_t>> numbers;     ///< by context and number: the shard, + 1; 0: where the number says
  std::map<std::string, shard_id, std::less<>> keys;  ///< idempotency keys whose answers are not where shard_of_key says
};

class shard_map {
 public:
  using states = std::function<const store&(shard_id)>;
  /// `state_of`: each shard's state. It may be empty at first.
  shard_map(states state_of, shard_id shards, const system_declaration& system)
      : state_of_(std::move(state_of)), shards_(shards), contexts_(system.catalog().contexts), allocated_before_(contexts_.size()) {
    for (const auto& c : system.contexts) ranges_.push_back(c.microservice.shards(shards));
  }

  const store& state_of(shard_id shard) const { return state_of_(shard); }
  shard_id of(std::uint16_t context, std::uint64_t id) const;
  /// The shard for a request that creates an unplaced aggregate.
  shard_id of_request(std::uint16_t context, const idempotency_key& key) const;
  /// Whether the number predates resharding, and so does not give the shard.
  bool is_old(std::uint16_t context, std::uint64_t id) const { return id <= allocated_before(context); }

  /// Writes one shard's notes. FROZEN: docs/formats/tables.md.
  static void write(transaction& tx, const restored_placement& all, shard_id shard, const system_declaration& system);
  /// The same, for a restore that leaves everything in its shard.
  static void copy(const snapshot& from, const type_catalog& of_from, transaction& to, const system_declaration& system);
  /// Once all shards have their notes: gives each the list of all. FROZEN: docs/formats/tables.md.
  static void write_list(std::span<store* const> shards, const system_declaration& system);

  /// The old numbers and keys of all shards. Empty: there are none. Throws storage_error (format) if the list is missing.
  static std::string list_old(const snapshot& now, const system_declaration& system);
  /// Gives that list to a shard that begins empty.
  static void put_list(transaction& tx, std::string_view listed);
  /// For a node on which reading a shard may mean waiting: afterwards, of(), of_request() and is_old() read none. `listed`: list_old() of
  /// any shard. One thread. Throws decode_error.
  void learn(std::string_view listed);
  bool has_loaded() const noexcept { return has_loaded_; }

 private:
  /// Reads from any complete shard which numbers are old. Afterwards is_old() reads no shard.
  void record_highest_old(const snapshot& now) const;
  std::uint64_t allocated_before(std::uint16_t context) const;

  const states state_of_;
  const shard_id shards_;
  const std::vector<stored_id> contexts_;                             // by index
  mutable std::vector<std::atomic<std::uint64_t>> allocated_before_;  // by context: the highest number that is old, + 1; 0: not known yet
  std::vector<shard_range> ranges_;                                   // by context
  restored_placement loaded_;
  std::atomic<bool> has_loaded_{false};
};

}  // namespace crema::storage
