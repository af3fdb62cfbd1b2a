// The one way to follow a journal: every record once, in log order, from a position that its owner stores with what it has derived.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "storage/journal/stored_journal.hpp"

namespace crema::storage {

/// Consecutive records. `previous` is the end sequence (exclusive) of the earlier ones, so readers can detect a gap.
struct committed_batch {
  std::uint64_t previous = 0, next = 0;
  std::vector<record_ptr> records;
};
using committed_batch_ptr = std::shared_ptr<const committed_batch>;

/// It reads the stored journal while it is behind. After that it takes the commits that are offered to it, which need no decoding. If too
/// many of them wait, it drops them and reads again. Not thread-safe.
class journal_follower {
 public:
  explicit journal_follower(const type_catalog& types, std::uint64_t position = 0) : types_(types), position_(position) {}
  /// Begins with the record that has this offset, which may be any of its events; or with the one before it.
  static journal_follower containing(const type_catalog& types, std::uint64_t offset) {
    journal_follower log(types, offset);
    log.takes_earlier_ = true;
    return log;
  }

  /// All records before this sequence have been returned.
  std::uint64_t position() const noexcept { return position_; }
  /// The highest number lies beyond every record.
  void seek(std::uint64_t position);
  /// Whether the journal may have records that were neither returned nor offered.
  bool is_behind() const noexcept { return is_behind_; }
  /// How many offsets lie between a follower at `position` and the journal's end.
  static std::uint64_t lag(std::uint64_t position, std::uint64_t end) noexcept {
    return end - std::min(end, std::max<std::uint64_t>(position, 1));
  }
  /// Whether a follower of several journals has come to `ends` in each. Both are by shard. `positions` is empty before it has begun.
  static bool has_reached(const std::vector<std::uint64_t>& positions, const std::vector<std::uint64_t>& ends) {
    return std::ranges::equal(positions, ends, [](std::uint64_t position, std::uint64_t end) { return lag(position, end) == 0; });
  }

  /// From now on, what is damaged is reported and skipped. By default, reading it throws storage_error (corrupt) or decode_error.
  void skip_damage(std::function<void(const std::exception&)> report) { report_damage_ = std::move(report); }

  /// Shows the records from position() on, until `visit` returns false: it has not taken that one. Returns true at the end of the journal.
  bool scan(const snapshot& now, const std::function<bool(const raw_record&)>& visit);
  /// Decodes up to `limit` records. `on_read` sees each of them as it is stored.
  committed_batch_ptr read(const snapshot& now, std::size_t limit, const std::function<void(const raw_record&)>& on_read = {});
  /// Decodes all remaining records, one at a time.
  void for_each(const snapshot& now, const std::function<void(const record_ptr&)>& visit);

  /// Call it with every commit, from before the first read on.
  void offer(committed_batch_ptr commit);
  /// The offsets in the commits that wait.
  std::uint64_t offered() const noexcept { return offered_.empty() ? 0 : offered_.back()->next - offered_.front()->previous; }
  /// The next commit that was offered. Null if there is none, or records before it must be read first.
  committed_batch_ptr next_offered();

 private:
  const type_catalog& types_;
  std::uint64_t position_;
  bool is_behind_ = true, takes_earlier_ = false;
  std::deque<committed_batch_ptr> offered_;
  std::function<void(const std::exception&)> report_damage_;
};

}  // namespace crema::storage
