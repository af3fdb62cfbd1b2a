// Makes each chain a transaction (docs/adr/0001). Start here.
//
// A partner's step is an intent on the lock of its aggregate. If the root is in this shard, an intent exists only in memory, and the root's
// commit appends all steps at once. Otherwise the intent is stored before its reply leaves, and stays until the root's shard sends a
// verdict. Only the root ends a chain.
//
// Why a chain is whole or absent after any crash, and whatever messages are lost:
// - The root's record is the only commit point. It is appended only after every partner in another shard has voted, and a vote says that
//   its intents are durable. So each step of a committed chain can still be recorded.
// - The verdict is part of that record. It leaves only when that is durable, and is repeated until each partner has confirmed it.
// - An abort needs no record: a chain that its root's shard does not know has not committed, or was confirmed by all. Its id has the epoch
//   of its leader, so no later chain is taken for it. Only a leader that has committed since that epoch answers (ask_client.cpp).
// - A partner never drops a stored intent by itself, and recovers its locks before it takes any command.
//
// Why chains are serializable: they use two-phase locking. An intent or a read lock lasts until its chain has all the locks that it needs,
// and different chains share an aggregate only where their order cannot matter (locks/lock_rules.hpp). A step whose state has changed since
// its decision is decided again before it is recorded. A read lock is never stored, so the root validates those in other shards.
//
// One per shard; thread-safe, and outlives all actors. It holds no mutex while it runs an author's code.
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
#include "actors/transactions/chain.hpp"
#include "actors/transactions/locks/lock_cache.hpp"
#include "actors/transactions/remote/ask_message.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/metrics.hpp"

namespace crema::actors {

/// To an entity: a chain has ended that waits there, or makes others wait there.
struct locks_changed {};
/// To the ask client: send this to the ask servers of these shards, once.
struct chain_notice {
  std::uint64_t shards = 0;
  ask_message::item item;
};
/// To the ask client: send all earlier notices now, and then set the flag.
struct flush_notices {
  std::shared_ptr<std::atomic<bool>> is_done;
};
/// To the ask client: the record of this chain's root is durable.
struct chain_committed {
  storage::chain_id id;
};
/// To the ask server: the root of this chain must learn that it waits.
struct chain_waits {
  chain_ptr which;
};

class transaction_manager {
 public:
  transaction_manager(const step_dependencies& shared, request_counts& requests, telemetry::metrics& metrics);
  /// Once, before any actor runs: takes over the intents and verdicts of earlier runs.
  void recover();
  /// Before any chain has begun here: its id will differ from those of all chains that were lost with the journal's end.
  void begin_epoch() noexcept { epoch_ = shared_.journal.durable(); }
  /// Once, after all actors have terminated.
  void clear();

  // Locks (transaction_manager_locking.cpp)

  /// Null if the aggregate has none. One with a key is found by that.
  lock_ptr find_lock(const storage::address& a);
  /// Whether a context declares asks to this one. Each of its aggregates then has a lock whenever its state is in memory. So the store has
  /// the latest state of an aggregate without a lock, and the entity of a batch may load that state.
  bool is_asked(std::uint16_t context) const noexcept { return collections_[context].is_asked; }
  /// Returns the aggregate's lock, and makes one if there is none. A new lock gets the state `committed`, which may be empty. Null if the
  /// partition of `guard` has been replaced.
  lock_ptr make_lock(const storage::address& a, const aggregate_state& committed, const fence& guard);
  /// The same for the entity of a batch. Null if evictions() has changed, because an erasure may then have given the key another number.
  lock_ptr make_lock_unless_evicted(const storage::address& a, std::uint64_t evictions);
  /// Does nothing if the lock is loaded. The caller must have had the lock since before it read `committed` from the store.
  void set_loaded_state(aggregate_lock& lock, const aggregate_state& committed);
  /// Keeps the lock in the shard's cache, which holds runtime_settings::cached_max of them.
  void keep(const lock_ptr& lock) { cache_.keep(lock, shared_.settings.cached_max); }
  /// Call it periodically. It frees the cache once that has been unused for runtime_settings::idle.
  void sweep_cache() { cache_.drop_if_idle(shared_.time.steady_ms(), shared_.settings.idle.count()); }
  /// Drops those of the aggregates that belong to the lane from the cache. They are given by context and number. Returns false while one of
  /// them still has a lock.
  bool evict(const std::set<std::pair<std::uint16_t, std::uint64_t>>& aggregates, storage::lane where);
  /// Drops all aggregates of the lane from the cache.
  void evict_all(storage::lane where);
  /// Counts the calls of evict().
  std::uint64_t evictions() const noexcept { return evictions_; }
  /// Sets `committed`. `own` may be null. The lock must be loaded.
  lock_view look(aggregate_lock& lock, const chain* own, aggregate_state& committed);
  /// The state with all intents applied. Propagates what the author's code throws.
  aggregate_state pending_state(aggregate_lock& lock);
  struct intermediate_state {
    aggregate_state state;
    chain_ptr after;  ///< the owner of the last intent in it; null if that has committed meanwhile
  };
  /// The states on the way to the pending state, which comes last. Propagates what the author's code throws.
  std::vector<intermediate_state> pending_states(aggregate_lock& lock);
  /// The chains other than `own` that have intents there.
  std::vector<chain_ptr> writers_of(const aggregate_lock& lock, const chain* own);
  /// The read locks of the chains other than `own`.
  std::vector<read_lock_ptr> readers_of(const aggregate_lock& lock, const chain* own);
  /// Returns false if its owner has ended, or `by` has lost the latch.
  bool add_read(read_lock_ptr read, decision_latch::holder by);

  /// Gives the chain the lock on this shard's part of a collection, unless another chain has it. No step may then change the collection
  /// (changes_collection()). Returns the chains that must end first: that other one, or those whose intents change the collection.
  std::vector<chain_ptr> lock_collection(const chain_ptr& c, std::uint16_t context);
  bool is_collection_locked(std::uint16_t context) const noexcept { return collections_[context].is_locked; }
  /// Null if no chain other than `own` has locked the collection.
  chain_ptr locker_of(std::uint16_t context, const chain* own);
  /// The sequence of the last record of this run that has changed the collection; 0: none has.
  std::uint64_t last_change_of(std::uint16_t context) const noexcept { return collections_[context].last_change; }

  // Waits and deadlocks (likewise)

  /// Adds the waits to the wait-for graph, and aborts the victims of the deadlocks that they complete. `entity` gets locks_changed whenever
  /// one of their chains ends. `waiting` is for reports.
  void await(aggregate_lock& lock, const caf::actor& entity, std::span<const changed_wait> waits, aggregate_lock::queue waiting);
  /// Counts a command of this context that has begun to wait.
  void note_wait(std::uint16_t context) const { waits_[context].add(); }
  /// An ask of the chain waits for one of its own decisions. The chain fails if it can never go on.
  void await_own_decision(const chain_ptr& c, const decision_waits& waits);
  decision_waits own_waits_of(const chain& c);
  /// A search for deadlocks has reached this chain in the shard `from`.
  void continue_search(const storage::chain_id& at, const deadlock_probe& probe, shard_id from);
  /// For a chain with its root here, which another shard has found in a deadlock.
  void abort_victim(const storage::chain_id& id);

  // Chains

  /// Later than all before it.
  chain_age next_age() noexcept;
  /// The caller must end it, by commit() or abort().
  chain_ptr begin(const storage::address& root, chain_age age, caf::actor entity);
  /// Returns false if the chain has ended, or the step must be decided again.
  bool add(chain& to, intent&& step, const lock_view& seen, decision_latch::holder by);

  struct commit_result {
    bool is_outdated = false;         ///< nothing was appended. The root must decide again, unless its chain has ended
    storage::record_ptr root = {};    ///< null if it is outdated, or the journal has refused it
    std::uint64_t last_sequence = 0;  ///< of all records
  };
  /// Appends the root's step and the chain's intents in this shard, and sends their messages. `of` and `lock` may be null. Propagates what
  /// the author's code throws.
  commit_result commit(const chain_ptr& of, const lock_ptr& lock, const lock_view& seen, prepared_step& own);
  /// Drops the chain's intents, unless it has ended.
  void abort(chain& c);
  /// Makes each open chain run again that has its root here, and has reached another shard. That shard may have lost its intents.
  void repeat_chains_across_shards();
  /// Counts an attempt that its root runs again.
  void note_repeat() const noexcept { repeats_.add(); }

  // As an asker of other shards

  /// Call it before an ask leaves. Returns false if the chain has ended, or must stay here because of wind_down().
  bool leave_for(const chain_ptr& c, shard_id to);
  /// From now on, only the chains that other shards know already may leave. Returns the shards, a bit for each, that may still hold locks
  /// for a chain with its root here.
  std::uint64_t wind_down();
  void add_remote_work(chain& c, const remote_work& work);
  /// Those that the root must validate before it concludes.
  std::vector<remote_read> remote_reads_of(const chain& c);
  /// For a chain with its root here, about which the shard `from` inquires. Returns false if its intents must be dropped.
  bool may_commit(const storage::chain_id& id, shard_id from, bool has_waited, const decision_waits& own_waits);
  struct unconfirmed_verdict {
    storage::chain_id id;
    std::uint64_t sequence = 0;  ///< of the root's record
    std::uint64_t shards = 0;
    std::string participants;  ///< encode_participants()
  };
  /// Those that are durable: of one chain, or of all.
  std::vector<unconfirmed_verdict> unconfirmed_verdicts(std::optional<storage::chain_id> only = {});
  /// The shard has durably carried out these verdicts.
  void confirm(shard_id by, std::span<const storage::chain_id> chains);

  // As a partner of other shards

  /// An ask has arrived. Null if its root is in this shard, and has ended. Otherwise, call leave() once it is answered.
  /// `participation`: never used before, by any leader of this shard.
  chain_ptr join(const storage::chain_id& id, chain_age age, const storage::address& root, std::int64_t participation);
  struct stored_steps {
    remote_work work;
    std::uint64_t last_appended = 0;  ///< by this call
  };
  /// If the ask has succeeded, `reservation` is set (storage::intent), and the chain's intents are appended. Returns nullopt if
  /// the chain has ended, or the journal refuses.
  std::optional<stored_steps> leave(chain& c, std::optional<storage::record_ref> reservation);
  /// Whether the chain still has the shared locks of this participation. If it has nothing else here, it ends here.
  bool validate(const storage::chain_id& id, std::int64_t participation);
  /// Call it for each periodic inquiry. It drops a chain that has only read, once that is in doubt, and repeats its search for deadlocks.
  void note_inquiry(chain& c, bool coordinator_restarts);
  /// The root has answered an inquiry.
  void note_undecided(const storage::chain_id& id);
  /// Ends a chain as its root says: `root` is its record if it has committed. Returns the sequence of the last step that it has appended, 0
  /// if there is none, and nullopt if the journal refuses. Propagates what the author's code throws, and then changes nothing.
  std::optional<std::uint64_t> carry_out(const storage::chain_id& id, std::optional<storage::record_ref> root,
                                         std::vector<storage::participant> participants = {});
  /// The context has no intent with a lower sequence. The records that have ended them may not be durable yet.
  std::uint64_t decided_before(std::uint16_t context);
  /// The open chains that have their roots in other shards.
  std::vector<chain_ptr> joined_chains();

  // Reports

  struct hold {
    storage::address subject;
    chain_ptr by;
    timestamp since;
    std::size_t waiting = 0;
    chain_ptr oldest_waiter;
  };
  /// Each intent and shared lock, and each aggregate that waits for its partners while others wait for it.
  std::vector<hold> holds();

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
    bool breaks_promise = false;
  };

  // What the manager knows of a context. mutex_ guards `locker` and `changing_intents`.
  struct collection {
    bool is_asked = false;
    std::atomic<bool> is_locked{false};
    std::atomic<std::uint64_t> last_change{0};
    chain* locker = nullptr;
    std::size_t changing_intents = 0;
  };

  static constexpr std::uint64_t bit_of(shard_id shard) noexcept { return std::uint64_t{1} << shard; }
  lock_ptr find_or_make_lock(const storage::address& a, const aggregate_state& committed, lock_ptr& replaced) REQUIRES(table_mutex_);
  std::vector<lock_ptr> all_locks();
  bool is_locked_by_other(std::uint16_t context, const chain* own) const REQUIRES(mutex_);
  void release(chain& c, chain::phase as) REQUIRES(mutex_);
  void search_from(chain& origin, bool in_other_shards) REQUIRES(mutex_);
  bool search(chain& from, const deadlock_probe& probe, std::uint64_t searched_shards) REQUIRES(mutex_);
  void abort_victim(chain& c) REQUIRES(mutex_);
  void add_own_waits(chain& c, const decision_waits& waits) REQUIRES(mutex_);
  void notify(std::uint64_t shards, ask_message::item item) const;
  chain* find_shared(const storage::chain_id& id) const REQUIRES(mutex_);
  chain_ptr new_chain(const storage::chain_id& id, chain_age age, const storage::address& root, std::int64_t participation = 0) const;
  bool has_root_here(const chain& c) const noexcept { return c.id.shard == shared_.settings.place.shard; }
  void recover_intent(std::shared_ptr<storage::journal_record> r);
  std::optional<std::uint64_t> carry_out(chain& c, storage::record_ref root, std::vector<storage::participant> participants);
  storage::participant participant_of(const storage::address& a, std::uint64_t stored_intent) const;
  void load(aggregate_lock& lock, unique_lock& held) REQUIRES(mutex_);
  repeated_step repeat(const storage::journal_record& r, std::size_t effects, const value& command, const aggregate_state& before) const;
  bool bring_up_to_date(chain& c, unique_lock& held, bool is_committed) REQUIRES(mutex_);
  commit_result append(std::span<const placed_step> steps, timestamp at) REQUIRES(mutex_);
  void attach(chain& to, intent&& step) REQUIRES(mutex_);
  void abort_locked(chain& c) REQUIRES(mutex_);

  const step_dependencies& shared_;
  request_counts& requests_;
  std::uint64_t epoch_;
  std::atomic<std::uint64_t> last_number_{0};
  std::vector<telemetry::counter> waits_;  // by context
  const telemetry::counter repeats_, deadlocks_, dropped_, broken_promises_;
  std::vector<collection> collections_;  // by context
  std::atomic<std::uint64_t> evictions_{0};

  mutex table_mutex_;
  boost::unordered_flat_map<storage::address, std::weak_ptr<aggregate_lock>, address_hash, same_aggregate> locks_ GUARDED_BY(table_mutex_);
  lock_cache cache_;                                       // declared after the table, because each lock that ends removes itself there
  alignas(64) mutex mutex_ ACQUIRED_BEFORE(table_mutex_);  // also guards each chain and aggregate_lock
  std::map<storage::chain_id, chain_ptr> shared_chains_ GUARDED_BY(mutex_);  // those that other shards know
  std::map<std::uint64_t, chain_ptr> verdicts_ GUARDED_BY(mutex_);           // of those, the committed ones, by the sequence of the root
  bool is_winding_down_ GUARDED_BY(mutex_) = false;
};

}  // namespace crema::actors
