// Names the exact point that a shard's journal has reached. A sequence alone does not: a shard whose disk was reverted uses it again.
// So each run of a shard's actors has a random id (docs/adr/0089). Format: docs/formats/tables.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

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

}  // namespace crema::storage
