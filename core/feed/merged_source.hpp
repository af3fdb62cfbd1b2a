// The journals of several shards as one source of the feed, for a topic with a single partition (docs/adr/0173).
//
// Records are ordered by their offsets in /events, which are their sequences here. That order puts each effect after its cause, and is the
// same on every node. So a shard_index can count it like the journal of one shard.
//
// Unlike other sources, it is not thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <crema/placement.hpp>
#include "core/ports/feed_source.hpp"

namespace crema::feed {

class merged_source final : public feed_source {
 public:
  /// `shards`: all of the system; they must outlive this object. `range`: those that are merged.
  merged_source(std::vector<feed_source*> shards, shard_range range) : shards_(std::move(shards)), range_(range), ends_(range.count, 0) {}

  /// `history` changes with that of any of the shards. The notes of another history are not read, since their counts may be wrong now.
  void follow(std::string_view history);
  /// Makes the records before `horizon` visible: no shard will record another one there. `ends`: where the journal of each shard ended
  /// after the horizon was known.
  void extend(std::uint64_t horizon, const std::vector<std::uint64_t>& ends);

  bool scan(std::uint64_t from, const std::function<bool(const record_head&)>& visit) const override;
  std::uint64_t revision() const override;
  value decode(std::string_view& encoded) const override { return first().decode(encoded); }
  /// The offset jumps are those of all its shards. Its other notes are kept in the first shard.
  notes read_notes(std::string_view prefix) const override;
  std::uint64_t term() const override { return first().term(); }
  bool write_notes(std::uint64_t in_term, notes changed, std::function<void(bool)> done) override;

 private:
  feed_source& first() const { return *shards_[range_.first]; }
  /// The lowest sequence of the shard whose offset is not before `offset`.
  std::uint64_t sequence_at(std::uint64_t offset, shard_id shard) const noexcept;

  const std::vector<feed_source*> shards_;
  const shard_range range_;
  std::vector<std::uint64_t> ends_;  // for each shard of the range: the first sequence that is not visible
  std::string notes_prefix_;
};

}  // namespace crema::feed
