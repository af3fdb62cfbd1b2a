// An epoch history identifies the exact point that a shard's journal has reached. A sequence alone cannot do that, because a shard whose
// disk was reverted uses the same sequences again. So each start of a shard's actors begins an epoch with a random id.
//
// Epoch histories can be compared only among shards with the same generation. A restore of all shards replaces the generation
// (ADR 89). Format: docs/internals/formats/tables.md.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/placement.hpp>
#include "core/encoding/wire.hpp"
#include "storage/store.hpp"

namespace crema::storage {

struct epoch_history {
  struct shard_epoch {
    /// The id 0 stands for everything before the first epoch, such as restored records.
    std::uint64_t id = 0;
    std::uint64_t end = 0;  ///< the sequence after the epoch's last durable record
  };

  std::vector<shard_epoch> epochs{};  ///< oldest first; empty: nothing is known
  std::uint64_t highest_id = 0;       ///< the highest id that the shard has allocated in any context
  /// The sequence at which the journal resumed after its last recovery. No shard knew of a later sequence at that time.
  std::uint64_t resumed_at = 0;

  shard_epoch last() const noexcept { return epochs.empty() ? shard_epoch{} : epochs.back(); }
  /// Whether this journal has reached `point`: the history has an epoch with the id `point.id`, and that epoch ends at or after
  /// `point.end`.
  bool contains(const shard_epoch& point) const noexcept;
  /// Returns the sequence before which both journals have the same records, or nullopt if they have no epoch in common.
  std::optional<std::uint64_t> common_end(const epoch_history& other) const noexcept;

  void encode(std::string& out) const;
  /// Throws decode_error.
  static epoch_history decode(wire::reader& in);
};

/// Returns all epochs in which this shard has written a record.
epoch_history read_epoch_history(const snapshot& s);
/// Stores the start of an epoch. Call this in the epoch's first commit.
void put_epoch(write_transaction& tx, std::uint64_t first_sequence, std::uint64_t id);

/// Stores the latest epoch history of a partner shard on whose records this shard may depend. If `has_new_epochs` is false, only the last
/// epoch has changed, and only that epoch is written.
void put_partner_epoch_history(write_transaction& tx, shard_id partner, const epoch_history& known, bool has_new_epochs);
/// Reads what put_partner_epoch_history() has stored. Throws decode_error.
epoch_history read_partner_epoch_history(const snapshot& s, shard_id partner);
/// Erases what this shard knows about its partners. Use this when all shards are restored to an earlier point together.
void forget_partner_epoch_histories(write_transaction& tx);

/// Returns the contexts that allocate the ids of their aggregates. The other contexts use the ids that messages name, which may be hashes.
std::vector<std::uint16_t> allocating_contexts(const system_declaration& system);

/// The key, in the table `meta`, of the generation: the id that all shards of a system have shared since its first start or its last
/// restore. FROZEN.
inline constexpr std::string_view generation_key = "generation";
/// Returns the shard's generation, or 0 if the shard has not received it yet.
std::uint64_t read_generation(const snapshot& s);

/// Gives all shards of a restore this generation, and stores in each shard the epoch histories of the other shards. A shard that later
/// starts without its restored data is then detected. Commits its changes. Does nothing if there is only one shard.
void introduce_restored_shards(std::span<store* const> shards, const system_declaration& system, std::uint64_t generation);

}  // namespace crema::storage
