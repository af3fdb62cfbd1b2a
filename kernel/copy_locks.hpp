// Puts lookups of reference data into the serial order (ADR 105): read one copy, invalidate all.
//
// A lookup takes a shared lock on the row in this shard's copy. Before a transaction changes a row, it *invalidates* the row in every
// shard, and waits for the row's readers there. An invalid row answers no lookup. It becomes valid again when its owner has confirmed that
// the transaction has ended, and the copy has what the owner had then. So an invalidation needs neither a record nor a commit decision: a
// new leader starts with the rows of all other shards invalid.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "kernel/effects.hpp"

namespace crema::kernel {

/// Stands for what a lookup has asked for: a row by its id, a row by its key, or all rows. The row need not exist. Equal tags of different
/// lookups only cause a needless wait.
using row_tag = std::uint64_t;
row_tag tag_of_id(stored_id context, std::uint64_t id) noexcept;
row_tag tag_of_key(stored_id context, std::string_view key) noexcept;
inline row_tag tag_of_all(stored_id context) noexcept { return tag_of_id(context, 0); }

/// The lookups that a change of one row concerns.
struct row_name {
  row_tag by_id = 0, by_key = 0, among_all = 0;
};

/// A change of a row whose transaction has not ended in the owner's shard, or whose record is not durable yet.
struct change_in_flight {
  storage::transaction_id transaction;
  row_name row;
};

/// The lookups of one run of a rule.
struct lookup_set {
  std::vector<row_tag> rows;
  std::uint64_t owners = 0;     ///< one bit for each shard that owns, or could own, one of the rows
  std::uint64_t refreshes = 0;  ///< copy_locks::refreshes() before the rule's snapshot was taken
  std::uint16_t context = 0;    ///< the context of one of the rows
};

class copy_locks {
 public:
  /// `owners` has one bit for each other shard that can own rows.
  copy_locks(shard_id here, std::uint64_t owners) : here_(here), unheard_(owners) {}

  /// Counts the rows that have become valid. May be called on any thread.
  std::uint64_t refreshes() const noexcept { return refreshes_; }

  struct lookup_result {
    bool is_outdated = false;                    ///< a row may have changed since the snapshot, so the rule must run again
    std::vector<transaction_ptr> blockers = {};  ///< if not empty, a row is invalid until these have ended
    bool is_locked() const noexcept { return !is_outdated && blockers.empty(); }
  };
  /// Locks the rows for `t`. If `t` is null, only checks that they are current. Sorts `reads.rows`.
  lookup_result lock(transaction* t, lookup_set& reads);
  /// Whether `t` holds the locks of all these rows already.
  static bool holds(const transaction& t, const lookup_set& reads);

  /// Invalidates a row of the shard `owner` for `t`, and returns the transactions that must end before the row may change.
  std::vector<transaction_ptr> invalidate(transaction& t, shard_id owner, std::uint16_t context, const row_name& row);
  /// Call this when a transaction that has changed this shard's rows is durable, and new snapshots show the change.
  void note_durable(const storage::transaction_id& id, effects& out);
  /// The changes of this shard's own rows. Read them before reading the rows that are sent with them.
  std::vector<change_in_flight> changes_in_flight() const;

  /// Identifies the invalidations so far. Note it before asking an owner for its changes.
  std::uint64_t mark() const noexcept { return last_mark_; }
  /// One bit for each other shard that owns an invalid row.
  std::uint64_t owners_to_ask() const;
  /// Call this when the copy has all rows that `owner` had when it answered a question that was asked at `asked`.
  void note_answer(shard_id owner, std::uint64_t asked, std::span<const change_in_flight> in_flight, effects& out);

  /// Releases the lookups of a transaction that has just ended in this shard.
  void release(transaction& t, effects& out);

 private:
  struct invalidation {
    row_name row;
    shard_id owner = 0;
    std::uint64_t mark = 0;
    transaction* holder = nullptr;  // null once the transaction has ended in this shard
  };
  using invalidations = std::map<std::pair<storage::transaction_id, row_tag>, invalidation>;
  static constexpr std::size_t remembered_refreshes = 1024;

  bool was_refreshed(const lookup_set& reads) const;
  template <class Predicate>
  void refresh_if(invalidations::iterator from, invalidations::iterator to, const Predicate& is_over, effects& out);
  invalidations::iterator begin_of(const storage::transaction_id& id) { return invalid_.lower_bound({id, 0}); }
  invalidations::iterator end_of(const storage::transaction_id& id) { return invalid_.upper_bound({id, ~row_tag{0}}); }
  const transaction_ptr& stand_in(shard_id owner);
  void wake(shard_id owner, effects& out);

  const shard_id here_;
  std::uint64_t unheard_;  // the owners that have not answered this leader yet
  invalidations invalid_;
  std::uint64_t last_mark_ = 0;
  std::vector<transaction*> readers_;
  std::deque<row_name> refreshed_;  // the rows that have most recently become valid
  std::atomic<std::uint64_t> refreshes_{0};
  // A lookup of an invalid row whose transaction has ended waits for the stand-in of the row's owner, which ends at each refresh.
  std::map<shard_id, transaction_ptr> stand_ins_;
};

}  // namespace crema::kernel
