#pragma once

#include <algorithm>
#include <atomic>
#include <boost/unordered/unordered_flat_set.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "kernel/deadlocks.hpp"
#include "kernel/decision.hpp"
#include "kernel/intent.hpp"
#include "kernel/lock_wait.hpp"
#include "kernel/remote_work.hpp"
#include "kernel/retry_rule.hpp"

namespace crema::kernel {

struct range_lock;

/// How often a shard repeats the messages of the two-phase commit that have no answer yet: asks, commit decisions and inquiries.
inline constexpr std::chrono::milliseconds resend_interval{200};

/// One attempt of a transaction, as this shard sees it. Each shard that the transaction reaches has its own object. The members that are
/// neither constant nor atomic are part of the shard's `protocol`.
struct transaction : std::enable_shared_from_this<transaction> {
  enum class phase : std::uint8_t { open, committed, aborted };

  transaction(const storage::transaction_id& name, transaction_age began, const storage::address& of, std::int64_t now_ms,
              std::int64_t participates_as = 0)
      : id(name), age(began), coordinator{of.context, of.id, {}}, since_ms(now_ms), participation(participates_as) {}

  const storage::transaction_id id;
  const transaction_age age;
  const storage::address coordinator;  ///< the coordinator's context and id; its key is left empty
  const std::int64_t since_ms;         ///< when the transaction reached this shard, on the steady clock
  /// Lets the coordinator detect that a participant's shard has lost the transaction's shared locks, for example in a failover. That shard
  /// then loses this object too, and a later ask of the transaction creates a new object with a different number. Before the coordinator
  /// commits, it checks that the number is still the same as when the locks were taken.
  const std::int64_t participation;
  std::atomic<phase> state{phase::open};
  std::atomic<kernel::setback> setback{setback::none};  ///< see note()
  std::atomic<bool> has_steps{false};                   ///< whether the transaction has intents in any shard
  std::atomic<bool> has_remote_reads{false};            ///< whether the transaction holds shared locks outside the coordinator's shard
  std::atomic<bool> has_remote_tentative_steps{false};
  std::atomic<bool> has_predecessors{false};
  std::atomic<bool> has_announced{false};
  std::atomic<bool> has_waited{false};  ///< whether the transaction has waited for a lock
  /// How many participants have replied before their intents were durable, and have not voted to commit yet. This shard does not send its
  /// own vote until the count is 0.
  std::atomic<std::uint32_t> awaited_votes{0};
  /// How often this shard has asked the coordinator's shard for the transaction's outcome since that shard last answered.
  std::atomic<std::uint32_t> unanswered_inquiries{0};
  /// True if the coordinator's shard is in a planned restart, and will therefore answer again soon.
  std::atomic<bool> coordinator_restarts{false};

  // What the transaction holds in this shard
  std::vector<intent_ptr> intents;  ///< in the order in which they were decided
  std::uint32_t tentative = 0;      ///< how many of the intents are tentative
  bool has_revised_steps = false;   ///< whether a step's reply has changed since it was tentative
  std::vector<read_lock_ptr> reads;
  std::vector<std::shared_ptr<range_lock>> ranges;
  std::vector<std::uint16_t> announced_in;  ///< the contexts in which it has announced steps (range_locks.hpp)
  std::vector<std::uint64_t> lookups;       ///< the sorted tags of the reference data that it has looked up (copy_locks.hpp)
  std::size_t place_among_readers = 0;      ///< for copy_locks
  /// The context of a row that it has looked up or invalidated, if there is such a row.
  std::optional<std::uint16_t> reference_context;
  bool changes_own_rows = false;  ///< whether it has invalidated a row that this shard owns
  /// The participants' decisions that have ended, but have used a tentative reply. They are checked again when that reply is prepared.
  std::vector<std::unique_ptr<decision>> provisional_decisions;
  /// The transactions behind whose steps it has prepared its own. It may commit only after them, and only if they commit.
  std::vector<transaction_ptr> predecessors;
  watcher_ptr coordinator_entity;  ///< null unless the coordinator is in this shard
  std::uint32_t open_asks = 0;     ///< how many asks from other shards are being handled here
  /// The record with which the last asking shard has reserved the aggregate ids that its ask carries (see storage::intent).
  storage::record_ref reservation;
  std::uint64_t unreported_intent = 0;  ///< the sequence of the last intent that was stored after the last reply to another shard

  remote_work remote;  ///< what it is known to hold outside the coordinator's shard
  /// One bit for each other shard that the transaction has reached. After the commit, one bit for each shard that has not yet confirmed the
  /// commit decision.
  std::uint64_t shards = 0;

  // These members serve lock waits and the search for deadlocks.
  /// Whom to wake when this transaction ends. An entity is listed if this transaction waits for a lock there, or if another command there
  /// waits for this transaction.
  std::vector<watcher_ptr> watchers;
  std::vector<std::weak_ptr<const lock_wait>> waits;
  /// Whether this shard has just told the coordinator to abort the transaction, so that searches may skip it. A setback is not enough for
  /// that: the failure of an ask whose reply is no longer needed leaves the transaction open.
  bool is_victim = false;
  std::uint64_t last_search = 0;
  boost::unordered_flat_set<std::uint64_t> searches;
  decision_waits own_waits;
  /// The cycle, if the transaction's asks wait for each other. It is set before the transaction aborts, and any thread may read it
  /// afterwards.
  std::vector<decision_id> own_cycle;

  // These members are set in the coordinator's shard, once the transaction has committed with intents in other shards.
  storage::outbox_ref commit_decision;
  std::vector<storage::participant> participants;

  bool is_open() const noexcept { return state == phase::open; }
  /// Notes why this attempt cannot commit. ending_of() decides what follows.
  void note(kernel::setback what) noexcept {
    for (auto known = setback.load(); known < what && !setback.compare_exchange_weak(known, what);) {}
  }
  bool has_setback() const noexcept { return setback != setback::none; }
  /// Whether this is no real transaction, but stands for the wait until a copy of reference data is current (copy_locks.hpp). `id.shard` is
  /// then the owner of the data.
  bool is_stand_in() const noexcept { return id.epoch == 0 && id.number == 0 && age.number == 0 && age.began_ms == 0; }
  /// How long, at least, the coordinator's shard has left this shard's inquiries about the transaction unanswered. Always 0 in the
  /// coordinator's shard.
  std::chrono::milliseconds unresponsive_for() const noexcept { return resend_interval * (std::max(1U, unanswered_inquiries.load()) - 1); }
  /// Whether the coordinator's shard is probably down, so that it is unknown when the transaction will end.
  bool is_in_doubt() const noexcept { return unresponsive_for() >= std::chrono::seconds(1); }
};

}  // namespace crema::kernel
