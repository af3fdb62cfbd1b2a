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
// Why chains are serializable: a lock is held until its chain ends, and the intents of different chains share one only if all may overlap.
// A step whose state has changed since its decision is decided again before it is recorded.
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

#include "actors/transactions/chain.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/metrics.hpp"

namespace crema::actors {

/// To an entity: a lock that it waits for was released, or a chain that it takes part in has aborted.
struct locks_changed {};
/// To the ask client: tell these shards that the chain has aborted.
struct chain_aborted {
  storage::chain_id id;
  std::uint64_t shards = 0;
};
/// To the ask client: the record of this chain's root is durable.
struct chain_committed {
  storage::chain_id id;
};
/// To the ask client, after a delay. An answer that still waits for a verdict leaves when this is destroyed.
using verdict_deadline = std::shared_ptr<delayed_answer>;
/// To the ask server: the root of this chain must learn of its conflicts.
struct chain_has_conflict {
  chain_ptr which;
};

class transaction_manager {
 public:
  transaction_manager(const step_dependencies& shared, telemetry::metrics& metrics);
  /// Once, before any actor runs: takes over the intents and verdicts of earlier runs.
  void recover();
  /// Before any chain has begun here: its id will differ from those of all chains that were lost with the journal's end.
  void begin_epoch() noexcept { epoch_ = shared_.journal.durable(); }
  /// Once, after all actors have terminated.
  void clear();

  // Locks

  /// Null if the aggregate has none. One with a key is found by that.
  lock_ptr find_lock(const storage::address& a);
  /// Whether one of these aggregates of the lane has one. They are given by context and number.
  bool has_lock_among(const std::set<std::pair<std::uint16_t, std::uint64_t>>& aggregates, storage::lane where);
  /// For the entity of an aggregate that has no lock. Null if a successor has replaced it.
  lock_ptr make_lock(const storage::address& a, const aggregate_state& committed, const fence& guard);
  /// Sets `committed`. `own` may be null. Throws if the state cannot be read.
  lock_view look(aggregate_lock& lock, const chain* own, aggregate_state& committed);
  /// The state with all intents applied. Propagates what the author's code throws.
  aggregate_state pending_state(aggregate_lock& lock);
  /// Publishes who waits, and sends `entity` locks_changed once `lock.released` differs from `released`. Resolves deadlocks.
  void await_release(aggregate_lock& lock, std::uint64_t released, caf::actor entity, aggregate_lock::queue waiting);
  /// A delivery of this context has begun to wait. `waiter` is null unless it is an ask.
  void note_wait(std::uint16_t context, const chain_ptr& waiter, const caf::actor& entity);

  // Chains

  /// Later than all before it.
  chain_age next_age() noexcept;
  /// The caller must end it, by commit() or abort().
  chain_ptr begin(const storage::address& root, chain_age age, caf::actor entity);
  /// Returns false if the chain has ended, or the step must be decided again.
  bool add(chain& to, intent&& step, const lock_view& seen);

  struct commit_result {
    bool is_outdated = false;         ///< nothing was appended, and the root must decide again
    storage::record_ptr root = {};    ///< null if it is outdated, or the journal has refused it
    std::uint64_t last_sequence = 0;  ///< of all records
  };
  /// Appends the root's step and the chain's intents in this shard, and sends their messages. `of` and `lock` may be null. Propagates what
  /// the author's code throws.
  commit_result commit(const chain_ptr& of, const lock_ptr& lock, const lock_view& seen, prepared_step& own);
  /// Drops the chain's intents, unless it has ended.
  void abort(chain& c);
  /// Counts an attempt that its root runs again.
  void note_repeat() const noexcept { repeats_.add(); }

  // As an asker of other shards

  /// Call it before an ask leaves. Returns false if the chain has ended.
  bool leave_for(const chain_ptr& c, shard_id to);
  void add_stored_intents(chain& c, std::span<const storage::record_ref> stored);
  /// For a chain with its root here, about which the shard `from` inquires. Returns false if its intents must be dropped.
  bool may_commit(const storage::chain_id& id, shard_id from, std::uint8_t conflicts);
  struct unconfirmed_verdict {
    storage::chain_id id;
    std::uint64_t sequence = 0;  ///< of the root's record
    std::uint64_t shards = 0;
  };
  /// Those that are durable: of one chain, or of all.
  std::vector<unconfirmed_verdict> unconfirmed_verdicts(std::optional<storage::chain_id> only = {});
  /// The shard has durably carried out these verdicts.
  void confirm(shard_id by, std::span<const storage::chain_id> chains);
  /// Gives the response once all shards have confirmed the verdict of the record with this sequence, if it has one, so that its client
  /// reads its own writes. After half of `time_left`, or a second, the response names the shards that have not.
  void answer_after_verdict(std::uint64_t sequence, milliseconds time_left, command_response response, response_handler tell);

  // As a partner of other shards

  /// An ask has arrived. Null if its root is in this shard, and has ended. Otherwise, call leave() once it is answered.
  chain_ptr join(const storage::chain_id& id, chain_age age, const storage::address& root);
  struct stored_steps {
    std::set<storage::record_ref> all;  ///< that this shard knows of
    std::uint64_t last_appended = 0;    ///< by this call
  };
  /// If the ask has succeeded, `reservation` is set (storage::intent), and the chain's intents are appended. Returns nullopt if
  /// the chain has ended, or the journal refuses.
  std::optional<stored_steps> leave(chain& c, std::optional<storage::record_ref> reservation);
  /// Ends a chain as its root says: `root` is its record if it has committed. Returns false if the journal refuses. Propagates what the
  /// author's code throws, and then changes nothing.
  bool carry_out(const storage::chain_id& id, std::optional<storage::record_ref> root);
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
  /// Each intent, and each aggregate that waits for its partners while others wait for it.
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

  lock_ptr new_lock(const storage::address& a) REQUIRES(table_mutex_);
  chain_ptr new_chain(const storage::chain_id& id, chain_age age, const storage::address& root) const;
  bool has_root_here(const chain& c) const noexcept { return c.id.shard == shared_.settings.place.shard; }
  void recover_intent(std::shared_ptr<storage::journal_record> r);
  bool carry_out(chain& c, storage::record_ref root);
  void load(aggregate_lock& lock, unique_lock& held) REQUIRES(mutex_);
  repeated_step repeat(const storage::journal_record& r, std::size_t effects, const value& command, const aggregate_state& before) const;
  bool bring_up_to_date(chain& c, unique_lock& held, bool is_committed) REQUIRES(mutex_);
  commit_result append(std::span<const placed_step> steps, timestamp at);
  void attach(chain& to, intent&& step) REQUIRES(mutex_);
  void end(chain& c, chain::phase as) REQUIRES(mutex_);
  void abort_locked(chain& c) REQUIRES(mutex_);
  void add_conflicts(const chain_ptr& c, std::uint8_t conflicts) REQUIRES(mutex_);

  const step_dependencies& shared_;
  std::uint64_t epoch_;
  std::atomic<std::uint64_t> last_number_{0};
  std::vector<telemetry::counter> waits_;  // by context
  const telemetry::counter repeats_, dropped_, broken_promises_;

  mutex table_mutex_;
  boost::unordered_flat_map<storage::address, std::weak_ptr<aggregate_lock>, address_hash, same_aggregate> locks_ GUARDED_BY(table_mutex_);
  alignas(64) mutex mutex_ ACQUIRED_BEFORE(table_mutex_);                    // also guards each chain and aggregate_lock
  std::map<storage::chain_id, chain_ptr> shared_chains_ GUARDED_BY(mutex_);  // those that other shards know
  std::map<std::uint64_t, chain_ptr> verdicts_ GUARDED_BY(mutex_);           // of those, the committed ones, by the sequence of the root
};

}  // namespace crema::actors
