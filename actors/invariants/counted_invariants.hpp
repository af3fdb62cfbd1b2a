// This shard's running sums for the system's invariants. An invariant has two sides, such as orders and payments. Each event can add an
// amount to one side, for the id of one aggregate, and the two sides must become equal for every id. Thread-safe.
//
// The journal's thread counts each commit immediately, while the commit's records are still in the CPU cache. That thread never waits for a
// reader of the sums: if a reader holds the lock, the commit is queued here and counted later.
//
// With several shards, each amount is counted in the shard of the aggregate whose id it belongs to, so that both sides of an id are in the
// same shard. That shard fetches the amount from the shard that recorded the event (actors/background/invariant_checker.hpp).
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
#include "core/reports/invariant_sums.hpp"
#include "storage/store.hpp"
#include "storage/tables/stored_invariants.hpp"

namespace crema::actors {

class counted_invariants {
 public:
  /// Resumes from the stored checkpoint, or starts from the first event if there is none. The referenced objects must outlive this object.
  /// `is_unresponsive` tells whether a shard has stopped answering the invariant checker's requests.
  counted_invariants(const locator& locations, const type_catalog& types, const storage::store& from,
                     std::function<bool(shard_id)> is_unresponsive);

  /// Call this when new commits begin to be passed to add(). Earlier commits must be counted with read_journal().
  void resume();
  /// Counts the next part of the stored journal, if the sums are behind it. Returns true if more remains. Throws at a damaged record, so
  /// that no amount is skipped.
  ///
  /// A difference between an invariant's two sums becomes a violation after a time limit. That limit starts only when this function first
  /// returns false, because sagas from before the restart may still remove old differences.
  bool read_journal(timestamp now);
  /// Counts a new commit. Returns true if this is the first commit since the last call of changes().
  bool add(const committed_batch_ptr& batch);
  /// Returns a counter that grows as this shard's records and other shards' amounts are counted. A restart must repeat all counting since
  /// the last checkpoint, so the caller uses this counter to decide when to store a new checkpoint.
  std::uint64_t changes();

  /// What this shard has to exchange with one other shard.
  struct exchange {
    journal_request request{};  ///< the request for the next piece of the other shard's journal
    bool has_more = false;      ///< the other shard is known to have more records to fetch
    /// The two sums of an invariant differ for some id, and the other shard may have amounts that would make them equal.
    bool is_in_doubt = false;
    /// Set if this shard has amounts for the other shard that the other shard has not confirmed.
    std::optional<amounts_notice> notice{};
  };
  shard_id peers() const noexcept { return peer_count_; }
  exchange next_exchange(shard_id with);
  /// Counts a piece of another shard's journal. The piece is ignored if counting has started over since it was requested. Throws
  /// decode_error.
  void receive(shard_id from, const journal_piece& piece);
  /// Records that the shard `by` has counted all of this shard's records before `position`.
  void confirm(shard_id by, std::uint64_t position);
  /// Returns the next records of this shard that have amounts for the shard `to`. Returns nullopt while this shard is still counting its
  /// own journal. Throws storage_error or decode_error.
  std::optional<journal_piece> serve(shard_id to, const journal_request& request);

  struct invariant {
    invariant_sums::summary sums;
    /// If the invariant's two sums have differed since before this time, the invariant is violated. A saga may still remove a newer
    /// difference.
    timestamp violated_before;
    bool is_up_to_date = true;  ///< false if amounts may be in transit between this shard and another shard
  };
  struct view {
    std::uint64_t position = 0;  ///< this shard's records before this sequence are counted
    timestamp at;                ///< the time of the last record that was counted; 0 if there is none
    std::vector<invariant> invariants;
  };
  /// Returns the current sums of the invariants. If an invariant's two sums have differed for longer than `pending`, that counts as a
  /// violation. At most `listed_max` differences are listed for each invariant.
  view snapshot_sums(timestamp now, std::chrono::seconds pending, std::size_t listed_max = 0);
  storage::stored_invariants checkpoint();

  /// Whether this shard's invariants are up to date: this shard has counted all amounts that it knows of, and the other shards have counted
  /// the amounts that this shard has recorded for them.
  ///
  /// To poll, pass the same `targets` vector to each call, starting with an empty vector. The function stores in `targets` the positions
  /// that the other shards must reach. These positions then stay fixed, so that constant load cannot delay the answer forever.
  bool has_caught_up(std::vector<std::uint64_t>& targets);
  /// Whether the amounts of this shard's records before `sequence` are counted, here and in the other shards.
  bool has_counted(std::uint64_t sequence);
  /// Returns the entries of `ids` for which the difference between the invariant's two sums is not the difference that an operator has
  /// written off. If `accepts` is true, the current differences are then written off.
  ///
  /// The amounts of several ids may have been combined into one sum. If that is so for an id in `ids`, this function resets all sums and
  /// returns nullopt. The caller must then count the journal again with read_journal().
  std::optional<std::vector<invariant_sums::id_difference>> compare(std::vector<invariant_sums::id_difference> ids, bool accepts);

 private:
  struct peer : storage::stored_invariants::peer {
    std::uint64_t confirmed = 0;  // the peer has counted this shard's records before this sequence
    bool has_more = true;
    // The sequences of the latest records that have an amount for the peer, so that serve() need not decode the other records.
    std::deque<std::uint64_t> recent;

    void note_outgoing_amount(std::uint64_t sequence);
  };

  void start_over(bool ungroups = false) REQUIRES(mutex_);
  void count_own(const storage::journal_record& r) REQUIRES(mutex_);
  void count_events(const storage::journal_record& r, const invariant_sums::entry_filter& filter = {}) REQUIRES(mutex_);
  shard_id counting_shard_of(const invariant_declaration& of, const invariant_entry& entry, std::uint64_t id, shard_id recorder) const;
  bool has_amount_for(shard_id to, const storage::raw_record& raw) REQUIRES(mutex_);
  void catch_up() REQUIRES(mutex_);

  const locator& locations_;
  const type_catalog& types_;
  const storage::store& store_;
  const std::function<bool(shard_id)> is_unresponsive_;
  const shard_id shard_ = locations_.settings.place.shard;
  mutex mutex_ ACQUIRED_BEFORE(waiting_mutex_);
  invariant_sums sums_ GUARDED_BY(mutex_);
  storage::journal_follower log_ GUARDED_BY(mutex_);
  // The time of the last record that was counted, and the time at which counting first caught up. Each is 0 until then.
  timestamp at_ GUARDED_BY(mutex_), began_ GUARDED_BY(mutex_);
  std::vector<peer> peers_ GUARDED_BY(mutex_);  // by shard; empty unless amounts may cross shards
  const shard_id peer_count_ = static_cast<shard_id>(peers_.size());
  std::uint64_t digest_ GUARDED_BY(mutex_) = 0, foreign_pieces_ GUARDED_BY(mutex_) = 0;

  std::atomic<bool> has_updates_{false};
  mutex waiting_mutex_;
  std::vector<committed_batch_ptr> waiting_ GUARDED_BY(waiting_mutex_);
};

}  // namespace crema::actors
