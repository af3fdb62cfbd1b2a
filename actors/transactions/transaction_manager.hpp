// The transaction manager makes a command and all its asks one transaction (docs/adr/0001). Start reading here.
//
// A participant's step first becomes an intent, which is attached to the lock of the participant's aggregate. If the coordinator is in this
// shard, the intent exists only in memory, and the coordinator's commit appends all steps at once. Otherwise the intent is stored before
// the reply is sent, and stays until the coordinator's shard sends the commit decision. Only the coordinator decides whether a transaction
// commits.
//
// Transactions are atomic after any crash, and whichever messages are lost, for these reasons:
// - The coordinator's record is the only commit point. It is appended only after every participant in another shard has voted, and a vote
//   means that the participant's intents are durable. Every step of a committed transaction can therefore still be recorded.
// - The commit decision is part of the coordinator's record. It is sent only when that record is durable, and is resent until each
//   participant has confirmed it.
// - An abort needs no record (presumed abort). If the coordinator's shard does not know a transaction, then either the transaction has not
//   committed, or all participants have already confirmed its commit. A transaction's id contains the epoch of its leader, so it is never
//   confused with a later transaction. A leader answers inquiries only after it has committed a record since that epoch (ask_client.cpp).
// - A participant never drops a stored intent on its own. After a restart, it recovers its locks before it accepts any command.
//
// Transactions are serializable because they use two-phase locking. An intent or a read lock is kept until its transaction has acquired all
// the locks that it needs. Different transactions share an aggregate only where their order cannot matter (locks/lock_rules.hpp). If an
// aggregate's state has changed since a step was decided, the step is decided again before it is recorded. Read locks are never stored, so
// the coordinator validates the read locks in other shards before it commits.
//
// There is one transaction manager per shard. It is thread-safe, and outlives all actors. It holds no mutex while it runs application code.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "actors/dispatch/request_counts.hpp"
#include "actors/transactions/locks/lock_cache.hpp"
#include "actors/transactions/remote/ask_message.hpp"
#include "actors/transactions/transaction.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "core/values/memory_bytes.hpp"

namespace crema::actors {

/// Tells an entity that a transaction has ended, so that the entity must check its waiting commands again. The transaction was either
/// waiting at that entity, or blocking other commands there.
struct locks_changed {};
/// Tells the ask client to send `item` once to the ask server of each shard whose bit is set in `shards`.
struct transaction_notice {
  std::uint64_t shards = 0;
  ask_message::item item;
};
/// Tells the ask client to send all earlier notices now, and then to set the flag `is_done`.
struct flush_notices {
  std::shared_ptr<std::atomic<bool>> is_done;
};
/// Tells the ask client that the coordinator's record of this transaction is durable, so the commit decision can be sent.
struct transaction_committed {
  storage::transaction_id id;
};
/// Tells the ask server to report to the coordinator's shard that this transaction is waiting for a lock.
struct transaction_waits {
  transaction_ptr which;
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

  // Locks (transaction_manager_locking.cpp)

  /// Returns the aggregate's lock, or null if it has no lock. If the address has a key, the lock is found by the key instead of the id.
  lock_ptr find_lock(const storage::address& a);
  /// Whether any context declares that it sends asks to the context `context`. If so, each aggregate of `context` has a lock whenever its
  /// state is in memory. So if such an aggregate has no lock, the store has its latest state, and any entity may load that state to decide
  /// a batch of asks.
  bool is_asked(std::uint16_t context) const noexcept { return collections_[context].is_asked; }
  /// Returns the aggregate's lock, and creates it if it does not exist. A new lock gets the state `committed`, which may be empty. Returns
  /// null if the partition that `guard` names has been restarted since, so that the caller is obsolete.
  lock_ptr make_lock(const storage::address& a, const aggregate_state& committed, const fence& guard);
  /// Like make_lock(), for an entity that decides a batch of asks. The caller reads evictions() before it looks up the aggregate's id by
  /// its key, and passes that value as `evictions`. Returns null if evictions() has changed since. An erasure of personal data may then
  /// have given the key to another id, so the id that the caller found may be stale.
  lock_ptr make_lock_unless_evicted(const storage::address& a, std::uint64_t evictions);
  /// Sets the lock's committed state, unless it is already loaded. The caller must have obtained the lock before it read `committed` from
  /// the store; otherwise that state could be stale.
  void set_loaded_state(aggregate_lock& lock, const aggregate_state& committed);
  /// Keeps the lock in the shard's cache, which holds up to runtime_settings::cached_bytes_max. `state` is the aggregate's latest state.
  void keep(const lock_ptr& lock, const aggregate_state& state) {
    cache_.keep(lock, lock_cache::entry_bytes + memory_bytes_of(state.fields), shared_.settings.cached_bytes_max);
  }
  /// Empties the cache if it has not been used for the time runtime_settings::idle. Call this periodically.
  void drop_idle_cache() { cache_.drop_if_idle(shared_.time.steady_ms(), shared_.settings.idle.count()); }
  /// Drops from the cache those of `aggregates` (pairs of context and id) that belong to the partition `where`. Returns false if one of
  /// these aggregates still has a lock, because something else refers to it.
  bool evict(const std::set<std::pair<std::uint16_t, std::uint64_t>>& aggregates, storage::outbox_queue where);
  /// Drops all aggregates of the partition `where` from the cache.
  void evict_all(storage::outbox_queue where);
  /// Counts the calls of evict().
  std::uint64_t evictions() const noexcept { return evictions_; }
  /// Returns a snapshot of the lock as the transaction `own` sees it, and copies the committed state to `committed`. `own` may be null. The
  /// lock's state must be loaded.
  lock_view snapshot(aggregate_lock& lock, const transaction* own, aggregate_state& committed);
  /// Returns the aggregate's state with all intents applied. Passes on any exception from the application's code.
  aggregate_state pending_state(aggregate_lock& lock);
  struct intermediate_state {
    aggregate_state state;
    /// The transaction of the last intent that `state` includes. Null if that transaction has committed meanwhile.
    transaction_ptr after;
  };
  /// Returns the state after each intent, in order, so the last element is the pending state. Passes on any exception from the
  /// application's code.
  std::vector<intermediate_state> pending_states(aggregate_lock& lock);
  /// The transactions other than `own` that have intents on this lock.
  std::vector<transaction_ptr> writers_of(const aggregate_lock& lock, const transaction* own);
  /// The read locks of the transactions other than `own`.
  std::vector<read_lock_ptr> readers_of(const aggregate_lock& lock, const transaction* own);
  /// Adds a read lock. Returns false if its transaction has ended, or if another entity has taken over the aggregate from the entity `by`
  /// (see decision_latch).
  bool add_read(read_lock_ptr read, decision_latch::holder by);

  /// Locks the context's collection (its aggregates in this shard) for the transaction, unless another transaction has locked it. No step
  /// of another transaction may then change the collection (see changes_collection()). Returns the transactions that must end before the
  /// collection can be read. If another transaction holds the lock, that transaction is returned. Otherwise the result has the transactions
  /// whose existing intents change the collection.
  std::vector<transaction_ptr> lock_collection(const transaction_ptr& c, std::uint16_t context);
  bool is_collection_locked(std::uint16_t context) const noexcept { return collections_[context].is_locked; }
  /// The transaction that has locked the context's collection. Null if the collection is not locked, or if `own` has locked it.
  transaction_ptr locker_of(std::uint16_t context, const transaction* own);
  /// The sequence of the last record that changed the context's collection, or 0 if no record has changed it since the shard started.
  std::uint64_t last_change_of(std::uint16_t context) const noexcept { return collections_[context].last_change; }

  // Waits and deadlocks (transaction_manager_locking.cpp)

  /// Adds the waits to the wait-for graph, and aborts a victim of each deadlock that they cause. `entity` receives locks_changed whenever
  /// one of the waiting or blocking transactions ends. `waiting` is stored for reports.
  void await(aggregate_lock& lock, const caf::actor& entity, std::span<const changed_wait> waits, aggregate_lock::queue waiting);
  /// Counts a command of this context that has begun to wait.
  void note_wait(std::uint16_t context) const { waits_[context].add(); }
  /// Reports that an ask is blocked by its own transaction, because the receiver is still waiting for replies within that transaction. If
  /// these waits form a cycle, the transaction fails.
  void await_own_decision(const transaction_ptr& c, const decision_waits& waits);
  decision_waits own_waits_of(const transaction& c);
  /// Continues a search for deadlocks that the shard `from` has passed on to this shard. `at` is the transaction that the search has
  /// reached.
  void continue_search(const storage::transaction_id& at, const deadlock_probe& probe, shard_id from);
  /// Aborts a transaction that another shard has chosen as the victim of a deadlock. The transaction's coordinator is in this shard, and
  /// runs the transaction again.
  void abort_victim(const storage::transaction_id& id);

  // Transactions

  /// Returns the age for a command that begins a transaction or a wait now. It is younger than the ages that were returned before.
  transaction_age next_age() noexcept;
  /// Begins a transaction whose coordinator is in this shard. The caller must end it with commit() or abort().
  transaction_ptr begin(const storage::address& coordinator, transaction_age age, caf::actor entity);
  /// Adds an intent to a transaction. Returns false if the transaction has ended, or if the step must be decided again because the lock has
  /// changed since the snapshot `seen`.
  bool add(transaction& to, intent&& step, const lock_view& seen, decision_latch::holder by);

  struct commit_result {
    /// If true, nothing was appended. The coordinator must decide again, unless its transaction has ended.
    bool is_outdated = false;
    /// The coordinator's record. Null if the step is outdated, or if the journal rejected the record.
    storage::record_ptr coordinator = {};
    std::uint64_t last_sequence = 0;  ///< the sequence of the last record that was appended
  };
  /// Appends the coordinator's step and the transaction's intents in this shard, and sends their messages. `of` is null for a command that
  /// made no asks, and `lock` is null if the aggregate has no lock. Passes on any exception from the application's code.
  commit_result commit(const transaction_ptr& of, const lock_ptr& lock, const lock_view& seen, prepared_step& own);
  /// Aborts the transaction, and drops its intents and locks. Does nothing if the transaction has already ended.
  void abort(transaction& c);
  /// Aborts and retries each open transaction that is coordinated here and has reached another shard. Call this when another shard may have
  /// lost intents of these transactions.
  void repeat_transactions_across_shards();
  /// Counts, for the metrics, an attempt that was aborted and is run again.
  void note_repeat() const noexcept { repeats_.add(); }

  // Sending asks to other shards

  /// Notes that the transaction reaches the shard `to`; call this before an ask is sent there. Returns false if the ask must not be sent,
  /// because the transaction has ended, or because this shard is stopping (see wind_down()).
  bool enlist_shard(const transaction_ptr& c, shard_id to);
  /// Prepares the shard to stop. From now on, only transactions that already span shards may send asks to other shards. Returns one bit for
  /// each shard that may still hold locks for a transaction that is coordinated here.
  std::uint64_t wind_down();
  void add_remote_work(transaction& c, const remote_work& work);
  /// The transaction's shared locks in other shards, which the coordinator must validate before it commits or responds.
  std::vector<remote_read> remote_reads_of(const transaction& c);
  /// Answers an inquiry from the shard `from` about a transaction that is coordinated here. Returns false if the transaction is unknown, so
  /// that the inquiring shard must drop its intents.
  bool may_commit(const storage::transaction_id& id, shard_id from, bool has_waited, const decision_waits& own_waits);
  struct unconfirmed_commit_decision {
    storage::transaction_id id;
    std::uint64_t sequence = 0;  ///< the sequence of the coordinator's record
    std::uint64_t shards = 0;
    std::string participants;  ///< the result of encode_participants()
  };
  /// The durable commit decisions that some shard has not confirmed yet. If `only` is set, only the decision of that transaction is
  /// returned.
  std::vector<unconfirmed_commit_decision> unconfirmed_commit_decisions(std::optional<storage::transaction_id> only = {});
  /// Notes that the shard `by` has durably applied the commit decisions of these transactions.
  void confirm(shard_id by, std::span<const storage::transaction_id> transactions);

  // Taking part in transactions of other shards

  /// Call this when an ask from another shard arrives, and call leave() when the ask is answered. Returns the ask's transaction, or null if
  /// the ask must not run, for example because its coordinator is in this shard and the transaction has ended. If the transaction is new to
  /// this shard, `participation` becomes its transaction::participation, the number that reveals lost locks. It must be a value that no
  /// leader of this shard has used before.
  transaction_ptr join(const storage::transaction_id& id, transaction_age age, const storage::address& coordinator,
                       std::int64_t participation);
  struct stored_steps {
    remote_work work;
    std::uint64_t last_appended = 0;  ///< the sequence of the last intent that leave() appended; 0 if it appended none
  };
  /// Call this when an ask from another shard has been answered. If the ask succeeded, pass `reservation`; the transaction's intents are
  /// then appended to the journal. If the ask was rejected, pass nullopt; nothing is then appended. `reservation` is the record with which
  /// the asking shard has reserved the aggregate ids that the ask carries (see storage::intent). Returns nullopt if the transaction has
  /// ended, or if the journal rejects a record.
  std::optional<stored_steps> leave(transaction& c, std::optional<storage::record_ref> reservation);
  /// Returns whether this shard still holds the transaction's shared locks. `participation` is the number that this shard reported with
  /// those locks; it no longer matches if they were lost. If the transaction has no intents and no running asks here, this call also
  /// releases the locks.
  bool validate(const storage::transaction_id& id, std::int64_t participation);
  /// Call this each time this shard asks a transaction's coordinator for the outcome. If the coordinator seems to be down, and the
  /// transaction has only read here, this drops the transaction's locks. Otherwise this repeats the transaction's search for deadlocks.
  void note_inquiry(transaction& c, bool coordinator_restarts);
  /// Call this when the coordinator's shard has answered an inquiry, which shows that the shard is up.
  void note_undecided(const storage::transaction_id& id);
  /// Ends a transaction as its coordinator has decided. `coordinator` is the coordinator's record if the transaction has committed, and
  /// nullopt if it has aborted. Returns the sequence of the last appended step, 0 if no step was appended, or nullopt if the journal
  /// rejects the records. If the application's code throws, the exception is passed on, and nothing is changed.
  std::optional<std::uint64_t> apply_commit_decision(const storage::transaction_id& id, std::optional<storage::record_ref> coordinator,
                                                     std::vector<storage::participant> participants = {});
  /// Returns the sequence of the context's oldest stored intent whose transaction is still open, or the journal's next sequence if there is
  /// no such intent. So every intent of the context with a lower sequence has committed or aborted. The records of those commits and aborts
  /// may not be durable yet.
  std::uint64_t decided_before(std::uint16_t context);
  /// The open transactions that have their coordinators in other shards.
  std::vector<transaction_ptr> joined_transactions();

  // Reports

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

 private:
  struct address_hash {
    std::size_t operator()(const storage::address& a) const noexcept;
  };
  struct same_aggregate {
    bool operator()(const storage::address& a, const storage::address& b) const noexcept;
  };
  struct placed_step {
    lock_ptr lock;
    prepared_step* step = nullptr;
  };
  struct repeated_step {
    prepared_step step;
    bool violates_overlap = false;
  };

  // The locking state of one context's collection. mutex_ guards `locker` and `changing_intents`.
  struct collection {
    bool is_asked = false;
    std::atomic<bool> is_locked{false};
    std::atomic<std::uint64_t> last_change{0};
    transaction* locker = nullptr;
    std::size_t changing_intents = 0;
  };

  static constexpr std::uint64_t bit_of(shard_id shard) noexcept { return std::uint64_t{1} << shard; }
  lock_ptr find_or_make_lock(const storage::address& a, const aggregate_state& committed, lock_ptr& replaced) REQUIRES(table_mutex_);
  std::vector<lock_ptr> all_locks();
  bool is_locked_by_other(std::uint16_t context, const transaction* own) const REQUIRES(mutex_);
  void release(transaction& c, transaction::phase as) REQUIRES(mutex_);
  void search_from(transaction& origin, bool in_other_shards) REQUIRES(mutex_);
  bool search(transaction& from, const deadlock_probe& probe, std::uint64_t searched_shards) REQUIRES(mutex_);
  void abort_victim(transaction& c) REQUIRES(mutex_);
  void add_own_waits(transaction& c, const decision_waits& waits) REQUIRES(mutex_);
  void notify(std::uint64_t shards, ask_message::item item) const;
  transaction* find_shared(const storage::transaction_id& id) const REQUIRES(mutex_);
  transaction_ptr new_transaction(const storage::transaction_id& id, transaction_age age, const storage::address& coordinator,
                                  std::int64_t participation = 0) const;
  bool is_coordinated_here(const transaction& c) const noexcept { return c.id.shard == shared_.settings.place.shard; }
  void recover_intent(std::shared_ptr<storage::journal_record> r);
  std::optional<std::uint64_t> apply_commit_decision(transaction& c, storage::record_ref coordinator,
                                                     std::vector<storage::participant> participants);
  storage::participant participant_of(const storage::address& a, std::uint64_t stored_intent) const;
  void load(aggregate_lock& lock, unique_lock& held) REQUIRES(mutex_);
  repeated_step repeat(const storage::journal_record& r, std::size_t effects, const value& command, const aggregate_state& before) const;
  bool rebase_intents(transaction& c, unique_lock& held, bool is_committed) REQUIRES(mutex_);
  commit_result append(std::span<const placed_step> steps, timestamp at) REQUIRES(mutex_);
  void attach(transaction& to, intent&& step) REQUIRES(mutex_);
  void abort_locked(transaction& c) REQUIRES(mutex_);

  const step_dependencies& shared_;
  request_counts& requests_;
  std::uint64_t epoch_;
  std::atomic<std::uint64_t> last_number_{0};
  std::vector<telemetry::counter> waits_;  // counts the waits in each context
  const telemetry::counter repeats_, deadlocks_, dropped_, overlap_violations_;
  std::vector<collection> collections_;  // one for each context
  std::atomic<std::uint64_t> evictions_{0};

  mutex table_mutex_;
  boost::unordered_flat_map<storage::address, std::weak_ptr<aggregate_lock>, address_hash, same_aggregate> locks_ GUARDED_BY(table_mutex_);
  // Declared after locks_, so that it is destroyed first: a lock removes itself from locks_ when it is destroyed.
  lock_cache cache_;
  alignas(64) mutex mutex_ ACQUIRED_BEFORE(table_mutex_);  // also guards each transaction and aggregate_lock
  // The transactions that span several shards.
  std::map<storage::transaction_id, transaction_ptr> shared_transactions_ GUARDED_BY(mutex_);
  // The committed transactions whose commit decisions are not confirmed yet, by the sequence of the coordinator's record.
  std::map<std::uint64_t, transaction_ptr> commit_decisions_ GUARDED_BY(mutex_);
  bool is_winding_down_ GUARDED_BY(mutex_) = false;
};

}  // namespace crema::actors
