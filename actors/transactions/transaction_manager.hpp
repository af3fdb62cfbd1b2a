// The transaction manager runs a shard's transaction kernel (kernel/protocol.hpp). It guards the kernel with a mutex, performs the kernel's
// effects, and appends the records of commits and intents to the journal.
//
// A participant's step first becomes an intent, which is attached to the lock of the participant's aggregate. If the coordinator is in this
// shard, the intent exists only in memory, and the coordinator's commit appends all steps at once. Otherwise the intent is stored before
// the vote is sent, and stays until the coordinator's shard sends the commit decision.
//
// There is one transaction manager per shard. It is thread-safe, and outlives all actors. It holds no mutex while it runs application code.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <type_traits>
#include <vector>

#include "actors/dispatch/request_counts.hpp"
#include "actors/transactions/lock_registry.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "kernel/protocol.hpp"

namespace crema::actors {

using kernel::transaction_ptr;

/// Tells an actor that a transaction has ended, so that the actor must check its waiting commands again. The transaction was either waiting
/// at that actor, or blocking other commands there.
struct locks_changed {};
/// An actor that receives locks_changed.
struct watching_actor : kernel::watcher {
  caf::actor_addr address;
};
inline kernel::watcher_ptr watcher_for(base_actor& actor) {
  return std::make_shared<const watching_actor>(watching_actor{{}, actor.address()});
}

// The messages to the ask client
struct transaction_notices {
  std::vector<kernel::effects::notice> notices;
  std::vector<transaction_ptr> inquiries;
  bool starts_resend_timer = false;
};
/// Tells the ask client to send all earlier notices now, and then to set the flag `is_done`.
struct flush_notices {
  std::shared_ptr<std::atomic<bool>> is_done;
};
/// Tells the ask client that the coordinator's record of this transaction is durable, so the commit decision can be sent.
struct transaction_committed {
  storage::transaction_id id;
};

/// A number that distinguishes the transaction of an ask from the other running transactions. Returns 0 if the delivery is not an ask.
inline std::uint64_t transaction_tag(const delivery& d) noexcept {
  return d.transaction() ? d.transaction()->id.number << 8U | d.transaction()->id.shard : 0;
}

/// The rejection for an ask whose transaction has already ended, so that its coordinator no longer waits for the reply.
inline rejection transaction_has_ended() {
  return rejection::overloaded("The transaction was aborted before this request was handled, so none of its steps took effect. Try again.");
}

/// An intent with its record. If the intent was recovered after a restart, the record has only the header, the events, the timers and the
/// calls; the rest is computed again at the commit.
struct pending_step final : kernel::intent {
  append_request request;
  std::size_t effects = 0;  ///< see built_step

  pending_step() = default;
  explicit pending_step(built_step&& step)
      : intent(std::move(step)), request(std::move(step.request)), effects(step.effects) {}  // NOLINT(*-use-after-move)

  void assign(built_step&& step) {
    before = std::move(step.before);
    after = std::move(step.after);
    request = std::move(step.request);
    effects = step.effects;
  }
  static pending_step& of(kernel::intent& i) noexcept { return static_cast<pending_step&>(i); }  // NOLINT(*-static-cast-downcast)
};

class transaction_manager {
 public:
  transaction_manager(const step_dependencies& shared, request_counts& requests, telemetry::metrics& metrics);
  /// Loads the stored intents and the unconfirmed commit decisions. Call this once, before any actor runs.
  void recover();
  /// Chooses a new epoch, which is a part of each transaction id. After a loss of data, new ids then differ from the ids of the lost
  /// transactions. Call this before any transaction has begun in this shard.
  void begin_epoch() noexcept { epoch_ = shared_.journal.durable(); }
  /// Releases all transactions and cached locks. Call this once, after all actors have terminated.
  void clear();

  /// Gives the kernel an input: calls `input(kernel::protocol&)` while the mutex is held, and performs the effects.
  template <class Input>
  auto with(const Input& input) {
    const lock_guard held(mutex_);
    if constexpr (std::is_void_v<decltype(input(kernel_))>) {
      input(kernel_);
      if (!kernel_.out.empty()) perform_effects();
    } else {
      auto result = input(kernel_);
      if (!kernel_.out.empty()) perform_effects();
      return result;
    }
  }
  // These need no mutex.
  bool has_locked_ranges(std::uint16_t context) const noexcept { return kernel_.locks.ranges.has_locks(context); }
  const kernel::copy_locks& copies() const noexcept { return kernel_.copies; }

  /// Sets the lock's committed state, unless it is already loaded. The caller must have obtained the lock before it read `committed` from
  /// the store; otherwise that state could be stale.
  void set_loaded_state(aggregate_lock& lock, const aggregate_state& committed);
  /// Begins to fetch the states into the processor's cache. A lock may be null.
  void prefetch_states(std::span<const lock_ptr> of);
  /// Returns a snapshot of the lock as the transaction `own` sees it. `own` may be null, and the lock's state must be loaded. Sets `state`
  /// to the committed state, with the final steps of `own` applied if no other transaction has intents here.
  kernel::lock_view snapshot(const aggregate_lock& lock, const transaction* own, aggregate_state& state);

  /// Returns the age for a command that begins a transaction or a wait now. It is younger than the ages that were returned before.
  kernel::transaction_age next_age() noexcept;
  /// Begins a transaction whose coordinator is in this shard. The caller must end it with commit() or abort().
  transaction_ptr begin(const storage::address& coordinator, kernel::transaction_age age, kernel::watcher_ptr entity);
  /// Aborts the transaction, and drops its intents and locks. Does nothing if the transaction has already ended.
  void abort(transaction& t);

  struct commit_request {
    const transaction_ptr& of;  ///< null for a command that has begun no transaction
    const lock_ptr& lock;       ///< null if the aggregate has no lock
    const kernel::lock_view& seen;
    bool has_unprepared_steps = false;
    kernel::lookup_set* unlocked_lookups = nullptr;       ///< the lookups of a command without a transaction
    kernel::decision_latch::holder latched_by = nullptr;  ///< set if the entity is not the aggregate's own, and so may lose the latch
  };
  struct commit_result {
    enum class status : std::uint8_t {
      appended,
      outdated,  ///< nothing was appended. The coordinator must decide again, unless its transaction has ended
      inexact,   ///< nothing was appended, because a tentative step is no longer exact
    } is = status::appended;
    storage::record_ptr coordinator = {};  ///< the coordinator's record; null if the journal has rejected it
    std::uint64_t last_sequence = 0;       ///< the sequence of the last record that was appended
  };
  /// Appends the coordinator's step and the transaction's intents in this shard, and sends their messages.
  commit_result commit(const commit_request& what, built_step& own);
  /// Notes that the shard `by` has durably applied the commit decisions of these transactions.
  void confirm(shard_id by, std::span<const storage::transaction_id> transactions);

  /// Appends the intents that the transaction's next vote needs. Call it within with(). Returns false if the journal rejects a record.
  bool store_intents(kernel::protocol& shard, transaction& t);
  enum class predecessors : std::uint8_t { have_own_decisions, have_committed };
  /// Records the steps of a transaction of another shard that has committed with the record `coordinator`. Returns the sequence of the last
  /// appended step, or 0 if there is no step. Returns nullopt if the journal rejects the records, or if the decision of a predecessor must
  /// come first. If the application's code throws, the exception is passed on, and the transaction stays open.
  std::optional<std::uint64_t> apply_commit_decision(const storage::transaction_id& id, storage::record_ref coordinator,
                                                     std::vector<storage::participant> participants, predecessors earlier);
  /// Returns the sequence of the context's oldest stored intent whose transaction is still open, or the journal's next sequence if there is
  /// no such intent. So every intent of the context with a lower sequence has committed or aborted. The records of those commits and aborts
  /// may not be durable yet.
  std::uint64_t decided_before(std::uint16_t context);

  /// Count, for the metrics, a command that has begun to wait, an attempt that runs again, and a tentative step that has not held.
  void count_wait(std::uint16_t context) const { waits_[context].add(); }
  void count_repeat() const noexcept { repeats_.add(); }
  void count_refuted_overlap() const noexcept { refuted_overlaps_.add(); }

  struct held_lock {
    storage::address subject;
    transaction_ptr by;
    timestamp since;
    std::size_t waiting = 0;
    transaction_ptr oldest_waiter;
  };
  /// Lists each intent and each shared lock. Also lists each aggregate that waits for its participants while other commands wait for that
  /// aggregate.
  std::vector<held_lock> held_locks();

  lock_registry locks;

 private:
  struct placed_step {
    const lock_ptr& lock;
    append_request& request;
    kernel::state_change& change;
  };

  void perform_effects();
  void recover_intent(const std::shared_ptr<storage::journal_record>& r);
  void rebuild_recovered_steps(const transaction& t);
  std::optional<std::uint64_t> record_steps(const transaction_ptr& t, storage::record_ref coordinator,
                                            std::vector<storage::participant> participants, predecessors earlier);
  commit_result append(std::span<const placed_step> steps, timestamp at, const transaction* of);

  const step_dependencies& shared_;
  request_counts& requests_;
  std::uint64_t epoch_;
  std::atomic<std::uint64_t> last_number_{0};
  std::vector<telemetry::counter> waits_;  // counts the waits in each context
  const telemetry::counter repeats_, deadlocks_, dropped_, refuted_overlaps_;
  alignas(64) adaptive_mutex mutex_;  // guards kernel_, each transaction and each aggregate_lock
  kernel::protocol kernel_;
};

}  // namespace crema::actors
