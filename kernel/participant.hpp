// The participant's side of the two-phase commit, for the transactions of other shards.
//
//   unknown ──join()──▶ open ──commit()──▶ committed, and forgotten
//                        └──on_abort(), or a release of locks that are not stored──▶ aborted, and forgotten
//
// A participant never drops a stored intent on its own. It may drop everything else at any time, because the coordinator validates shared
// locks and prepares tentative steps before it commits.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "kernel/wait_graph.hpp"

namespace crema::kernel {

class participant {
 public:
  /// What an ask says about its transaction.
  struct introduction {
    storage::transaction_id id;
    transaction_age age;
    storage::address coordinator;
    storage::record_ref reservation;  ///< see transaction::reservation
  };
  /// What a reply says about its transaction.
  struct vote {
    remote_work work;
    std::uint64_t last_intent = 0;  ///< the sequence of the last intent that was stored for this reply; 0 if there is none
  };

  participant(transaction_table& transactions, lock_table& locks, wait_graph& waits, effects& out)
      : transactions_(transactions), locks_(locks), waits_(waits), out_(out) {}

  /// Call this when an ask from another shard arrives, and call leave() when the ask is answered. Returns the ask's transaction, or null if
  /// the ask must not run, for example because its coordinator is in this shard and the transaction has ended. If the transaction is new to
  /// this shard, `participation` becomes its transaction::participation. No leader of this shard may have used that value before.
  transaction_ptr join(const introduction& of, std::int64_t participation, std::int64_t now_ms);
  /// The intents that must be appended before the transaction's next accepting reply. Call note_stored() for each.
  std::vector<intent*> intents_to_store(const transaction& t) const;
  void note_stored(intent& i, std::uint64_t sequence, stored_id context);
  /// Returns nullopt if the transaction has ended.
  std::optional<vote> leave(transaction& t);
  /// Returns whether this shard still holds the shared locks that it has reported with this `participation`. If the transaction has no
  /// intents and no running asks here, the locks are released.
  bool validate(const storage::transaction_id& id, std::int64_t participation);

  /// Call this at each tick of the resend timer. Returns the transactions about which to inquire, or nullopt if the timer may stop.
  /// `restarting` has one bit for each shard that is in a planned restart.
  std::optional<std::vector<transaction_ptr>> on_resend_timer(std::int64_t now_ms, std::uint64_t restarting);
  /// The coordinator's shard has answered an inquiry, which shows that it is up.
  void on_undecided(const storage::transaction_id& id);
  void on_abort(const storage::transaction_id& id);
  /// Returns the transaction, or null if it is not open in this shard as a participant.
  transaction_ptr find(const storage::transaction_id& id) const;
  /// Ends a committed transaction whose steps have been appended.
  void commit(const transaction_ptr& t);

  /// Adds an intent that was stored before a restart. `id` is nullopt if a restore has found that its transaction committed.
  transaction_ptr add_recovered(std::optional<storage::transaction_id> id, const storage::address& coordinator, intent_ptr step,
                                stored_id context, std::int64_t now_ms);
  /// The sequence of the context's oldest stored intent whose transaction is still open.
  std::optional<std::uint64_t> oldest_intent(std::uint16_t context) const;
  /// The open transactions that have their coordinators in other shards.
  std::vector<transaction_ptr> joined() const;

 private:
  transaction_table& transactions_;
  lock_table& locks_;
  wait_graph& waits_;
  effects& out_;
  bool has_resend_timer_ = false;
};

}  // namespace crema::kernel
