// What a shard stores about the records that it has lost, if it was recovered while the other shards kept running. The entries are in the
// table `meta`: docs/internals/formats/tables.md.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "storage/store.hpp"

namespace crema::storage {

struct sequence_range {
  std::uint64_t first = 0, end = 0;
  bool contains(std::uint64_t sequence) const noexcept { return first <= sequence && sequence < end; }
};
/// Returns the ranges of all records that the shard has lost. Until its journal has resumed, the last range is open-ended.
std::vector<sequence_range> read_lost_records(const snapshot& s);

/// Stores that the records from the sequence `first` on are lost, and that the journal resumes at `resumes_at`. The caller commits.
void put_lost_records(write_transaction& tx, std::uint64_t first, std::uint64_t resumes_at);
/// Returns the sequence at which the journal last resumed after a loss, or 0 if the shard has lost nothing.
std::uint64_t end_of_lost_records(const snapshot& s);
/// Whether a reader of the journal that has reached `position` has read records that were later lost.
bool has_read_lost_records(const snapshot& s, std::uint64_t position);

/// This key of the table `meta` is present if another shard knows of records that this shard once had but now lacks. This shard must then
/// not serve requests. The value describes the cause, and is passed to not_current() to build the error. FROZEN.
inline constexpr std::string_view gone_back_key = "lost.noticed";
/// Throws not_current() if the shard has the key gone_back_key.
void reject_if_gone_back(const snapshot& s);

/// The state of an unfinished recovery. It is stored until the recovered shard has completed the recovery with all other shards
/// (recovery/protocol/shard_recovery.hpp).
struct pending_recovery {
  static constexpr std::string_view key = "lost.pending";  ///< FROZEN

  std::uint64_t first_lost = 1;  ///< the sequence at which the surviving journal ended
  /// For each partner shard, the sequence from which this shard's records, as that partner knows them, are lost. Empty until the journal
  /// has resumed.
  std::vector<std::uint64_t> forks{};

  std::string encode() const;
  /// Returns nullopt if no recovery is pending. Throws decode_error.
  static std::optional<pending_recovery> read(const snapshot& s);
};

}  // namespace crema::storage
