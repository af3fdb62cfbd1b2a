// This shard's running sums for the system's books. Thread-safe.
//
// The journal's thread counts each commit while its records are still in the processor's cache. It never waits for a reader of the sums:
// commits then queue up here.
//
// With several shards, an amount counts in the shard of the aggregate under whose number it stands, so both sides of a number meet. That
// shard fetches it from the one that has recorded it (actors/background/bookkeeper.hpp).
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "actors/dispatch/locator.hpp"
#include "actors/journal/journal.hpp"
#include "actors/network/journal_message.hpp"
#include "core/base/process/mutex.hpp"
#include "core/queries/book_sums.hpp"
#include "storage/store.hpp"
#include "storage/tables/stored_books.hpp"

namespace crema::actors {

class counted_books {
 public:
  /// Resumes from the stored checkpoint, or from the first event. The references outlive it. `is_silent` tells whether a shard leaves the
  /// bookkeeper's requests unanswered.
  counted_books(const locator& locations, const type_catalog& types, const storage::store& from, std::function<bool(shard_id)> is_silent);

  /// Call it when commits begin to be added. Earlier ones must be read.
  void resume();
  /// Counts a piece of the stored journal, if it is behind. Returns true if more remains. The age limit for differences starts when it
  /// first returns false, since sagas of the previous run may still resolve them. Throws at a damaged record, so that no amount is
  /// skipped.
  bool read_journal(timestamp now);
  /// Adds a new commit. Returns true if it is the first since the last call of changes().
  bool add(const committed_batch_ptr& batch);
  /// Increases whenever a new checkpoint would save work after a restart.
  std::uint64_t changes();

  /// What is to be exchanged with another shard.
  struct exchange {
    journal_request request{};               ///< for its next piece
    bool has_more = false;                   ///< it is known to have such a piece
    bool is_in_doubt = false;                ///< a number is out of balance, and only that shard can tell whether amounts are missing
    std::optional<amounts_notice> notice{};  ///< this shard has amounts for it, which it has not confirmed
  };
  shard_id peers() const noexcept { return peer_count_; }
  exchange next_exchange(shard_id with);
  /// Counts the piece, unless the books have started over since its request. Throws decode_error.
  void receive(shard_id from, const journal_piece& piece);
  /// Another shard has counted this shard's records before `position`.
  void confirm(shard_id by, std::uint64_t position);
  /// The records with amounts for another shard. Nothing while this shard is counting its own journal.
  /// Throws storage_error or decode_error.
  std::optional<journal_piece> serve(shard_id to, const journal_request& request);

  struct book {
    book_sums::summary sums;
    timestamp broken_before;    ///< a saga may still resolve a newer difference
    bool is_up_to_date = true;  ///< false: amounts may be on their way between this shard and another one
  };
  struct view {
    std::uint64_t position = 0;  ///< sequence up to which (exclusive) this shard's records are counted
    timestamp at;                ///< of the last event counted; 0: there is none
    std::vector<book> books;
  };
  view look(timestamp now, std::chrono::seconds pending, std::size_t listed_max = 0);
  storage::stored_books checkpoint();

  /// Whether this shard has counted all that it knows of, and the others have counted what it owed them at first. Under load, there is
  /// always more. `owed` is empty in the first call, and keeps that state.
  bool has_caught_up(std::vector<std::uint64_t>& owed);
  /// Whether the amounts of this shard's records before `sequence` are counted, here and in the other shards.
  bool has_counted(std::uint64_t sequence);
  /// Returns those of the numbers whose difference is not the accepted one, and with `accepts` accepts it. Nothing: a number is in a group,
  /// so the books must be counted again, by read_journal().
  std::optional<std::vector<book_sums::number_difference>> compare(std::vector<book_sums::number_difference> numbers, bool accepts);

 private:
  struct peer : storage::stored_books::peer {
    std::uint64_t confirmed = 0;  // it has counted this shard's records before this sequence
    bool has_more = true;
    std::deque<std::uint64_t> recent;  // the last records with an amount for it, so that serve() need not decode the others

    void note_owed(std::uint64_t sequence);
  };

  void start_over(bool ungroups = false) REQUIRES(mutex_);
  void count_own(const storage::journal_record& r) REQUIRES(mutex_);
  void count_events(const storage::journal_record& r, const book_sums::entry_filter& filter = {}) REQUIRES(mutex_);
  shard_id home_of(const book_declaration& of, const book_entry& entry, std::uint64_t number, shard_id recorder) const;
  bool has_amount_for(shard_id to, const storage::raw_record& raw) REQUIRES(mutex_);
  void catch_up() REQUIRES(mutex_);

  const locator& locations_;
  const type_catalog& types_;
  const storage::store& store_;
  const std::function<bool(shard_id)> is_silent_;
  const shard_id shard_ = locations_.settings.place.shard;
  mutex mutex_ ACQUIRED_BEFORE(waiting_mutex_);
  book_sums sums_ GUARDED_BY(mutex_);
  storage::journal_follower log_ GUARDED_BY(mutex_);
  timestamp at_ GUARDED_BY(mutex_), began_ GUARDED_BY(mutex_);  // 0: not yet
  std::vector<peer> peers_ GUARDED_BY(mutex_);                  // by shard; empty unless amounts may cross shards
  const shard_id peer_count_ = static_cast<shard_id>(peers_.size());
  std::uint64_t digest_ GUARDED_BY(mutex_) = 0, foreign_pieces_ GUARDED_BY(mutex_) = 0;

  std::atomic<bool> has_updates_{false};
  mutex waiting_mutex_;
  std::vector<committed_batch_ptr> waiting_ GUARDED_BY(waiting_mutex_);
};

}  // namespace crema::actors
