// Names the exact point that a shard's journal has reached. A sequence alone does not: a shard whose disk was reverted uses it again.
// So each run of a shard's actors has a random id. Lineages can be compared only among shards with the same origin, which a restore of
// all shards replaces (docs/adr/0089). Format: docs/formats/tables.md.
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

struct lineage {
  struct run {
    std::uint64_t id = 0;   ///< 0: all that precedes the first run, such as restored records
    std::uint64_t end = 0;  ///< the sequence after its last durable record
  };

  std::vector<run> runs{};           ///< oldest first; empty: nothing is known
  std::uint64_t highest_number = 0;  ///< that the shard has allocated in any context
  std::uint64_t resumed_at = 0;      ///< where its journal went on after its last recovery; no shard knew a later sequence then

  run last() const noexcept { return runs.empty() ? run{} : runs.back(); }
  /// Whether the journal has once been at this point.
  bool contains(const run& point) const noexcept;
  /// Both journals have the same records before this sequence. Nothing: they name no run in common.
  std::optional<std::uint64_t> common_end(const lineage& other) const noexcept;

  void encode(std::string& out) const;
  /// Throws decode_error.
  static lineage decode(wire::reader& in);
};

/// All runs that have written a record of this shard.
lineage read_lineage(const snapshot& s);
/// In the first commit of a run.
void put_run(transaction& tx, std::uint64_t first_sequence, std::uint64_t id);

/// The latest lineage of another shard on which this one may depend. Unless `has_new_runs`, only its last run has changed.
void put_partner_lineage(transaction& tx, shard_id partner, const lineage& known, bool has_new_runs);
/// Throws decode_error.
lineage read_partner_lineage(const snapshot& s, shard_id partner);
/// For shards that go back in time together.
void forget_partner_lineages(transaction& tx);

/// The contexts that number their aggregates. The others have the numbers that messages name, which may be hashes.
std::vector<std::uint16_t> numbering_contexts(const system_declaration& system);

/// In the table `meta` → the id that all shards of a system have had since its first start, or since its last restore. FROZEN.
inline constexpr std::string_view origin_key = "lineage/origin";
/// 0: the shard has not learnt it yet.
std::uint64_t read_origin(const snapshot& s);

/// Gives all shards of a restore this origin, and tells each one the lineages of the others. So a shard that starts without its restored
/// data is noticed. Does nothing to a single shard. It commits.
void introduce_restored_shards(std::span<store* const> shards, const system_declaration& system, std::uint64_t origin);

}  // namespace crema::storage
