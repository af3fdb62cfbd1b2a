// Merges the journals of several shards into one source for the event feed, for a topic with a single partition (ADR 173).
//
// Records are ordered by their offsets in GET /events, which is the merged stream of all shards. This source reports those offsets as the
// records' sequences (journal positions). That order puts each effect after its cause, and is the same on every node. So a shard_index can
// count this source like the journal of a single shard.
//
// Unlike other sources, a merged_source is not thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <crema/placement.hpp>
#include "core/ports/feed_source.hpp"

namespace crema::feed {

class merged_source final : public feed_source {
 public:
  /// `shards` has all shards of the system, which must outlive this object. `range` selects the shards to merge.
  merged_source(std::vector<feed_source*> shards, shard_range range) : shards_(std::move(shards)), range_(range), ends_(range.count, 0) {}

  /// Sets the timeline, an id that changes whenever one of the shards is restored or recovered. Checkpoints that were stored under another
  /// timeline are no longer read, because their event counts may be wrong now.
  void follow(std::string_view timeline);
  /// Makes the records before the offset `horizon` visible. The caller guarantees that no shard will add a record before the horizon.
  /// `ends` has the end of each shard's journal, which must be read after the horizon was determined.
  void extend(std::uint64_t horizon, const std::vector<std::uint64_t>& ends);

  bool scan(std::uint64_t from, const std::function<bool(const record_head&)>& visit) const override;
  std::uint64_t revision() const override;
  value decode(std::string_view& encoded) const override { return first().decode(encoded); }
  /// Reads the feed's stored key-value entries (notes). The entries for offset jumps (gaps that recoveries have left in the offsets) are
  /// merged from all shards. All other entries are read from the first shard.
  notes read_notes(std::string_view prefix) const override;
  std::uint64_t term() const override { return first().term(); }
  bool write_notes(std::uint64_t in_term, notes changed, std::function<void(bool)> done) override;

 private:
  feed_source& first() const { return *shards_[range_.first]; }
  /// The first sequence in the shard's journal whose offset in the merged stream is at least `offset`.
  std::uint64_t sequence_at(std::uint64_t offset, shard_id shard) const noexcept;

  const std::vector<feed_source*> shards_;
  const shard_range range_;
  std::vector<std::uint64_t> ends_;  // for each shard of the range: the first sequence that is not visible
  std::string notes_prefix_;
};

}  // namespace crema::feed
