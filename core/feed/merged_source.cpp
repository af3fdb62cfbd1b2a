#include "core/feed/merged_source.hpp"

#include <algorithm>
#include <deque>
#include <utility>

#include "core/queries/feed_offsets.hpp"

namespace crema::feed {

namespace {

// How much is read ahead from each shard in one pass. A scan that stops early wastes at most this much.
constexpr std::size_t merged_records_ahead_max = 256, merged_bytes_ahead_max = 256U << 10U;

// Turns one shard's scan(), which calls a visitor, into a cursor. It reads the records in batches.
class shard_cursor {
 public:
  shard_cursor(const feed_source& source, shard_position in, std::uint64_t from, std::uint64_t end)
      : source_(&source), in_(in), next_(from), end_(end) {}

  /// The next record, or nullptr at the end. The record's sequences (positions in the shard's journal) are converted to offsets in the
  /// merged stream of all shards. The pointer is valid until pop().
  const record_head* front() {
    if (ahead_.empty() && next_ < end_) read_ahead();
    return ahead_.empty() ? nullptr : &ahead_.front().head;
  }
  void pop() { ahead_.pop_front(); }

 private:
  struct copied_record {
    record_head head;
    std::string events;
  };

  std::uint64_t offset_of(std::uint64_t sequence) const noexcept { return sequence == 0 ? 0 : sequence * in_.shards + in_.shard; }

  void read_ahead() {
    std::size_t bytes = 0;
    source_->scan(std::exchange(next_, end_), [&](const record_head& r) {
      if (r.sequence >= end_) return false;
      auto& copy = ahead_.emplace_back(copied_record{r, std::string(r.encoded)});
      copy.head.encoded = copy.events;
      for (auto* const sequence : {&copy.head.sequence, &copy.head.causation, &copy.head.previous}) *sequence = offset_of(*sequence);
      bytes += r.encoded.size();
      if (ahead_.size() < merged_records_ahead_max && bytes < merged_bytes_ahead_max) return true;
      next_ = r.sequence + 1;
      return false;
    });
  }

  const feed_source* source_;
  shard_position in_;
  std::uint64_t next_, end_;
  std::deque<copied_record> ahead_;  // a deque never moves its elements, which matters because `head` points into `events`
};

}  // namespace

// The key prefix is stored, so it is FROZEN (must never change); see docs/internals/formats/tables.md.
void merged_source::follow(std::string_view timeline) {
  auto prefix = "merged/" + std::to_string(range_.count) + "/" + std::string(timeline) + "/";
  if (std::exchange(notes_prefix_, prefix) != prefix) std::ranges::fill(ends_, 0);
}

std::uint64_t merged_source::sequence_at(std::uint64_t offset, shard_id shard) const noexcept {
  return offset <= shard ? 0 : (offset - shard + shards_.size() - 1) / shards_.size();
}

void merged_source::extend(std::uint64_t horizon, const std::vector<std::uint64_t>& ends) {
  for (shard_id i = 0; i < range_.count; ++i) ends_[i] = std::max(ends_[i], std::min(ends.at(i), sequence_at(horizon, range_.first + i)));
}

bool merged_source::scan(std::uint64_t from, const std::function<bool(const record_head&)>& visit) const {
  std::deque<shard_cursor> cursors;
  for (auto shard = range_.first; shard < range_.end(); ++shard)
    cursors.emplace_back(*shards_[shard], shard_position{shard, static_cast<shard_id>(shards_.size())},
                         std::max<std::uint64_t>(sequence_at(from, shard), 1), ends_[shard - range_.first]);
  for (;;) {
    shard_cursor* earliest = nullptr;
    for (auto& cursor : cursors)
      if (const auto* const r = cursor.front(); r != nullptr && (earliest == nullptr || r->sequence < earliest->front()->sequence))
        earliest = &cursor;
    if (earliest == nullptr) return true;
    if (!visit(*earliest->front())) return false;
    earliest->pop();
  }
}

std::uint64_t merged_source::revision() const {
  std::uint64_t all = 0;
  for (auto shard = range_.first; shard < range_.end(); ++shard) all += shards_[shard]->revision();
  return all;
}

feed_source::notes merged_source::read_notes(std::string_view prefix) const {
  if (prefix != offset_jumps_prefix) return first().read_notes(notes_prefix_ + std::string(prefix));
  std::vector<offset_jump> jumps;
  for (auto shard = range_.first; shard < range_.end(); ++shard)
    for (const auto& note : shards_[shard]->read_notes(prefix))
      add_merged_jump(jumps, offset_jump::decode(note.second), {shard, static_cast<shard_id>(shards_.size())});
  notes found;
  for (const auto& jump : jumps) found.emplace_back(std::string(), jump.encode());
  return found;
}

bool merged_source::write_notes(std::uint64_t in_term, notes changed, std::function<void(bool)> done) {
  for (auto& note : changed) note.first.insert(0, notes_prefix_);
  return first().write_notes(in_term, std::move(changed), std::move(done));
}

}  // namespace crema::feed
