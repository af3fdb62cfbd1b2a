// Reads a shard's journal for a consumer such as a projector: every record exactly once, in journal order. The consumer stores the
// follower's position together with the data that it has derived, and resumes from that position after a restart.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "storage/journal/stored_journal.hpp"

namespace crema::storage {

/// A batch of consecutive records, which covers the sequences in [previous, next). `previous` equals `next` of the preceding batch, so a
/// reader can detect a gap.
struct committed_batch {
  std::uint64_t previous = 0, next = 0;
  std::vector<record_ptr> records;
};
using committed_batch_ptr = std::shared_ptr<const committed_batch>;

/// Reads a journal in order for one consumer. While the follower is behind, it reads the stored journal. Once it has caught up, it uses the
/// commits that are passed to offer(), which need no decoding. If too many offered commits are queued, it drops them and reads the stored
/// journal again. Not thread-safe.
class journal_follower {
 public:
  explicit journal_follower(const type_catalog& types, std::uint64_t position = 0) : types_(types), position_(position) {}
  /// Returns a follower that begins with the record that contains `offset`, which may be the offset of any of the record's events. If no
  /// record contains the offset, the follower may begin with the preceding record.
  static journal_follower containing(const type_catalog& types, std::uint64_t offset) {
    journal_follower log(types, offset);
    log.includes_earlier_record_ = true;
    return log;
  }

  /// All records before this sequence have been returned.
  std::uint64_t position() const noexcept { return position_; }
  /// Moves to `position`, and drops the offered commits. The maximum integer is a position beyond every record.
  void seek(std::uint64_t position);
  /// Whether the stored journal may have records that this follower has neither returned nor received through offer().
  bool is_behind() const noexcept { return is_behind_; }
  /// How many offsets lie between a follower at `position` and the journal's end.
  static std::uint64_t lag(std::uint64_t position, std::uint64_t end) noexcept {
    return end - std::min(end, std::max<std::uint64_t>(position, 1));
  }
  /// Whether a consumer of several journals has reached `ends` in every journal. Both vectors are indexed by shard. `positions` is empty
  /// before the consumer has started.
  static bool has_reached(const std::vector<std::uint64_t>& positions, const std::vector<std::uint64_t>& ends) {
    return std::ranges::equal(positions, ends, [](std::uint64_t position, std::uint64_t end) { return lag(position, end) == 0; });
  }

  /// From now on, damaged records are passed to `report` and skipped. By default, reading a damaged record throws storage_error (corrupt)
  /// or decode_error.
  void skip_damage(std::function<void(const std::exception&)> report) { report_damage_ = std::move(report); }

  /// Calls `visit` for each record from position() on. If `visit` returns false, the scan stops and that record does not count as consumed.
  /// Returns true if the scan reached the end of the journal.
  bool scan(const snapshot& now, const std::function<bool(const raw_record&)>& visit);
  /// Decodes and returns up to `limit` records. `on_read` is called with the stored form of each record.
  committed_batch_ptr read(const snapshot& now, std::size_t limit, const std::function<void(const raw_record&)>& on_read = {});
  /// Like read(), but exceeds `limit` to include the remaining steps that the last transaction has in this shard.
  committed_batch_ptr read_transactions(const snapshot& now, std::size_t limit, const std::function<void(const raw_record&)>& on_read);
  /// Decodes all remaining records, one at a time.
  void for_each(const snapshot& now, const std::function<void(const record_ptr&)>& visit);

  /// Queues a commit for next_offered(). Call it with every commit, starting before the first read.
  void offer(committed_batch_ptr commit);
  /// The size of the queue of offered commits, measured in journal offsets (event positions). A commit stays in the queue from offer()
  /// until next_offered() returns it.
  std::uint64_t offered() const noexcept { return offered_.empty() ? 0 : offered_.back()->next - offered_.front()->previous; }
  /// Returns the next offered commit. Returns null if none is queued, or if earlier records must first be read from the stored journal.
  committed_batch_ptr next_offered();

 private:
  const type_catalog& types_;
  std::uint64_t position_;
  bool is_behind_ = true, includes_earlier_record_ = false;
  std::deque<committed_batch_ptr> offered_;
  std::function<void(const std::exception&)> report_damage_;
};

}  // namespace crema::storage
