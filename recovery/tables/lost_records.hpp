// What a shard knows that was recovered alone, while the others went on. In the table `meta`: docs/formats/tables.md.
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
/// All records that the shard has lost. While its journal has not resumed, the last range has no end.
std::vector<sequence_range> read_lost_records(const snapshot& s);

/// The records from the sequence `first` on are lost, and the journal goes on at `resumes_at`. The caller commits.
void put_lost_records(transaction& tx, std::uint64_t first, std::uint64_t resumes_at);
/// Where the journal has last resumed; 0: it has lost nothing.
std::uint64_t end_of_lost_records(const snapshot& s);
/// Whether a reader of the journal that has come to this position has read any of them.
bool has_read_lost_records(const snapshot& s, std::uint64_t position);

/// Present: another shard knows records that this one lacks, so it must not serve → the cause, as not_current() takes it. FROZEN.
inline constexpr std::string_view gone_back_key = "lost.noticed";
/// Throws not_current() if it is present.
void refuse_if_gone_back(const snapshot& s);

/// Present until a recovered shard has heard from all others (recovery/protocol/shard_recovery.hpp).
struct pending_recovery {
  static constexpr std::string_view key = "lost.pending";  ///< FROZEN

  std::uint64_t first_lost = 1;  ///< where its journal ended
  /// By shard: from this sequence on, that one knows other records than this journal has. Empty until the journal has resumed.
  std::vector<std::uint64_t> forks{};

  std::string encode() const;
  /// Throws decode_error.
  static std::optional<pending_recovery> read(const snapshot& s);
};

}  // namespace crema::storage
