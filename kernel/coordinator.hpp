// The coordinator's side of the two-phase commit, for all transactions that are coordinated in this shard.
//
//   open ──commit()──▶ committed ──confirm() by each participant's shard──▶ forgotten
//     └───abort()───▶ aborted, and forgotten at once (presumed abort)
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "kernel/wait_graph.hpp"

namespace crema::kernel {

class coordinator {
 public:
  /// A commit decision, and the shards that have not confirmed it.
  struct decision_to_send {
    storage::transaction_id id;
    std::uint64_t sequence = 0;  ///< the sequence of the coordinator's record
    std::uint64_t shards = 0;
    std::vector<storage::participant> participants;
  };

  coordinator(transaction_table& transactions, wait_graph& waits) : transactions_(transactions), waits_(waits) {}

  /// Notes that the transaction reaches the shard `to`; call this before an ask is sent there. Returns false if the ask must not be sent,
  /// because the transaction has ended, or because this shard is stopping. A participant that asks in turn uses this and the next method
  /// too.
  bool enlist(const transaction_ptr& t, shard_id to);
  /// Notes what the reply of another shard says that the transaction holds.
  void on_reply(transaction& t, const remote_work& work);
  /// Returns the predecessors that must commit before `t` may end. If one of them has aborted, notes that setback instead.
  static std::vector<transaction_ptr> open_predecessors(transaction& t);

  /// Ends a transaction whose coordinator's record has been appended. `record` is that record, if it has a commit decision.
  void commit(const transaction_ptr& t, storage::outbox_ref record, std::vector<storage::participant> participants);
  /// Adds a commit decision that was stored before a restart. `shards` are those of its intents.
  void add_recovered(const transaction_ptr& t, storage::outbox_ref record, std::vector<storage::participant> participants,
                     std::uint64_t shards);
  /// The unconfirmed decision of this transaction, if its record is before the sequence `durable`.
  std::optional<decision_to_send> decision_of(const storage::transaction_id& id, std::uint64_t durable) const;
  /// The unconfirmed decisions whose records are before this sequence, in the order of their commits.
  std::vector<decision_to_send> decisions_before(std::uint64_t sequence) const;
  bool has_unconfirmed_decisions() const noexcept { return !unconfirmed_.empty(); }
  /// Notes that the shard `by` has durably applied these commit decisions. Returns the decisions that can now be removed from the store.
  std::vector<storage::outbox_ref> confirm(shard_id by, std::span<const storage::transaction_id> ids);
  /// Answers an inquiry of the shard `from`, with `undecided` or `abort`.
  message::kind on_inquiry(const storage::transaction_id& id, shard_id from, bool has_waited, const decision_waits& own_waits);

  /// Aborts each open transaction that has reached another shard. Call this when another shard may have lost their intents.
  void abort_distributed();
  /// Prepares the shard to stop. From now on, only transactions that already span shards may send asks to other shards. Returns one bit for
  /// each shard that may still hold locks for a transaction that is coordinated here.
  std::uint64_t wind_down();

 private:
  static constexpr std::size_t remembered_commits = 1024;

  void add_predecessor(transaction& t, const storage::transaction_id& id) const;

  transaction_table& transactions_;
  wait_graph& waits_;
  std::map<std::uint64_t, transaction_ptr> unconfirmed_;  // by the sequence of the coordinator's record
  // The transactions that were confirmed last. A reply that names one of them as a predecessor may still be on its way.
  std::deque<storage::transaction_id> confirmed_;
};

}  // namespace crema::kernel
