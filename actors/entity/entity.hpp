// An entity is the actor of an active aggregate. It decides one message at a time, records the outcome, and then sends the resulting
// messages. When its aggregate is passivated, the entity is pooled and reused for another aggregate, because spawning and terminating an
// actor costs more than handling an order.
//
// The partition supervisor spawns the entity, and sends it all deliveries. Only the replies of participants arrive directly. The entity
// loads the aggregate's state row when it gets its first message. A delivery that conflicts with the locks of another transaction waits in
// the entity; the rules for such conflicts are in transactions/.
//
// A bulkhead spawns entities too. These entities have no aggregate of their own, and decide batches of asks (entity_batching.cpp).
//
// Each stage in the handling of a delivery has its own file, entity_STAGE.cpp:
//
//   entity.cpp ──▶ faults ──▶ deciding ──▶ recording
//                              ▲  ▲  └───▶ rejecting
//                              ▼  ▼
//                        waiting  asking
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "actors/dispatch/ask_batch.hpp"
#include "actors/entity/command_checks.hpp"
#include "actors/entity/entity_dependencies.hpp"
#include "actors/entity/thread_share.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/transactions/locks/lock_check.hpp"
#include "actors/transactions/steps/state_loader.hpp"

namespace crema::actors {

/// The data of an active aggregate that is kept in memory.
struct loaded_aggregate {
  /// The aggregate's state. If the aggregate has a `lock` (an entry in the lock table), that entry holds the authoritative state, and this
  /// member is only a copy for the current decision.
  aggregate_state state;
  lock_ptr lock;
  bool was_reactivated = false;  ///< true if the aggregate already had a state row when it was activated
};

/// The progress that an entity publishes to its supervisor through shared memory. From it, the supervisor sees that the entity has finished
/// all its deliveries, and can passivate the aggregate without exchanging a message.
struct entity_gauge {
  /// The sequence of the last record that the entity appended. Entities are reused, so the record may belong to an aggregate that the
  /// entity served earlier.
  std::atomic<std::uint64_t> last_appended{0};
  /// The number of deliveries that the entity has finished. The entity writes this member last.
  std::atomic<std::uint64_t> finished{0};
  std::atomic<std::int64_t> step_began_us{0};  ///< when the current step began; 0 between two deliveries
  /// The supervisor sets this flag while deliveries are queued, to make the entity measure its steps.
  std::atomic<bool> is_timed{false};
  /// The duration of the last measured step. The supervisor resets it to -1 when it reads it.
  std::atomic<std::int64_t> last_step_us{-1};
  /// Normally only the entity accesses this member. The supervisor may access it from the passivation of the aggregate until it sends the
  /// entity another delivery.
  loaded_aggregate aggregate;
};
/// Sent by the supervisor to a pooled entity: assigns an aggregate to the entity, and carries the first delivery for that aggregate.
struct become_aggregate {
  std::uint64_t id = 0;
  std::string key;
  delivery_ptr first;
};
/// Sent to an idle entity to make it terminate, because the pool of idle entities is full.
struct retire {};
/// Sent by an entity to its supervisor when the handler has failed on a delivery. The entity then terminates.
struct handler_failed {
  std::uint64_t id = 0, incarnation = 0;  ///< `incarnation` identifies the entity, and is 0 if the entity was deciding a batch of asks
  delivery_ptr with;
  std::string error;
  enum class cause : std::uint8_t {
    error,                    ///< an ordinary failure, which counts as a failed attempt of the delivery
    participant_unavailable,  ///< a participant was stopped, overloaded or locked; this does not count as a failed attempt
    fatal,                    ///< the delivery must not be attempted again
  } is = cause::error;
};
/// Sent by an entity to its supervisor when the entity terminates unexpectedly. `id` is the last aggregate that the entity served.
struct entity_ended {
  std::uint64_t id = 0, incarnation = 0;
};

class entity : public base_actor {
 public:
  struct identity {
    std::uint64_t id = 0;
    std::string key;
    std::uint64_t incarnation = 0;  ///< identifies the actor; stays the same when it gets another aggregate
    fence guard;
    std::shared_ptr<entity_gauge> gauge;
  };
  entity(caf::actor_config& cfg, const entity_dependencies& shared, identity initial, caf::actor supervisor);
  /// Creates an entity that has no aggregate of its own, and decides batches of asks to this context.
  entity(caf::actor_config& cfg, const entity_dependencies& shared, std::uint16_t context);

  caf::behavior make_behavior() override;
  void on_exit() override;
  const char* name() const override { return "crema.entity"; }

 private:
  using decision_ptr = std::unique_ptr<open_decision>;

  // The state that is needed only while a delivery is delayed or waits for a lock. It is allocated on demand, to keep the entity small.
  struct blocked_state {
    delivery_ptr delayed;
    std::uint64_t hung_by = 0;  // the id of the injected fault that makes `delayed` hang; 0 if there is none
    // Rebuilds the state from its events if another version of the program stored it. The delivery `delayed` waits for the rebuild.
    std::unique_ptr<state_loader> outdated;
    std::list<delivery_ptr> backlog;  // the deliveries that are queued behind `delayed`, in order
    wait_queue waiting;               // the commands that wait for another transaction
    bool must_serve = false;          // true if a waiting command may have become able to run
    bool is_published = false;
  };
  // Messages that the entity sends to itself
  struct delay_ended {};
  struct load_more {};  // triggers the next step of a state rebuild
  struct check_deadlines {};
  struct resume {  // continues a delivery after suspend()
    // Identifies the suspended decision: suspend() increments the counter `asks_`, and stores the new value here. The value is 0 if only a
    // delivery was set aside, without a decision in progress.
    std::uint64_t decision = 0;
  };

  static constexpr milliseconds retry_interval_max{100}, deadline_check_interval{50};

  enum class progress : std::uint8_t {
    done,
    must_wait,
    outdated,     // nothing was done, and another attempt of this decision may succeed
    must_repeat,  // nothing was done, and the whole transaction must run again
  };

  void on_abandoned(const std::string& report) override;

  // entity.cpp
  void receive(delivery_ptr d);
  void run_ready_work();
  void publish_progress();
  void begin(delivery_ptr d);
  void enter(delivery& d);
  void note_stored_data(delivery& d);
  bool load();
  void load_and_decide(delivery_ptr d);
  void stash_delivery(delivery_ptr d);

  // entity_batching.cpp
  void decide_batch(delivery_ptr d);
  void decide_entry(delivery_ptr& d, ask_batch::entry& e, std::uint64_t evictions);
  lock_ptr loaded_lock_of(const storage::address& a, std::uint64_t evictions) const;

  // entity_faults.cpp
  void resume_delayed();
  bool intercept_by_fault(delivery_ptr& d);
  bool misbehave_in_step(const fired_fault& f, delivery_ptr& d);

  // entity_waiting.cpp
  lock_waiter waiter_for(delivery_ptr d) const;
  void wait(delivery_ptr d, decision_ptr decision, blocked_attempt blocked);
  void wait_behind_messages(delivery_ptr d);
  void requeue(delivery_ptr d);
  void announce_wait(lock_waiter& waiter);
  void reconsider_waiting();
  void serve_waiting();
  bool retry_waiter(lock_waiter& waiter);
  void abort_waiter(lock_waiter& waiter, lock_reason why);
  rejection rejection_for(lock_reason why, const blocker_list& blockers) const;
  void abort_command(delivery_ptr d, decision_ptr decision, const rejection& why);
  void publish_waiting();
  bool ensure_lock();
  void take_latch() noexcept;
  void release_latch() noexcept;

  // entity_deciding.cpp
  resume suspend(delivery_ptr d, decision_ptr decision);
  std::function<void()> suspend_until_called(delivery_ptr d, decision_ptr decision);
  void on_resume(resume r);
  void continue_decision();
  void decide(delivery_ptr d, decision_ptr decision = nullptr);
  bool attempt(delivery_ptr& d, decision_ptr& decision, blocked_attempt& blocked);
  bool may_overlap(const delivery& d) const;
  progress try_to_decide(delivery_ptr& d, decision_ptr& decision, blocked_attempt& blocked);
  result<outcome> run_rule(const delivery& d, const open_decision* decision, const given& inputs) const;
  void decide_on_pending_state(const delivery& d, result<outcome>& decided, lock_check& check, const given& inputs,
                               const reference_data::reading& references);
  read_lock read_of(const delivery& d, const result<outcome>& decided, timestamp at) const;
  bool must_lock_lookups(delivery& d, const open_decision* decision, const result<outcome>& decided, const lookup_results& lookups);
  progress await_reference_data(delivery_ptr& d, decision_ptr& decision, const reference_data::reading& references);
  progress reply_with_collection(delivery_ptr& d);
  progress conclude(delivery_ptr& d, decision_ptr& decision, result<outcome>& decided, value next, const lock_view& seen, timestamp at);

  // entity_asking.cpp
  void send_asks(delivery_ptr& d, decision_ptr& decision, lookup_results&& first_lookups, outcome&& o);
  void lock_for_lookup(delivery_ptr& d, decision_ptr& decision, lookup_results&& first_lookups, reference_data::reading::need what);
  void validate_remote_reads(delivery_ptr& d, decision_ptr& decision);
  decision_ptr begin_decision(delivery& d, lookup_results&& lookups);
  void begin_round(open_decision& c, open_decision::round kind, std::size_t asks) const;
  std::int64_t deadline_of_asks(const delivery& d, std::int64_t now_ms) const;
  bool may_batch(const storage::address& first) const;
  ask_batch::entry add_pending_ask(open_decision& c, storage::address to, value command, std::int64_t now_us);
  delivery_ptr make_ask(const delivery& d, const open_decision& c, ask_batch::entry&& what, bool continues_work);
  void send_ask(delivery_ptr ask, shard_id to) const;
  void await_replies(delivery_ptr& d, decision_ptr& decision);
  void on_reply(ask_reply& r);
  open_decision::pending_ask* find_pending_ask(std::uint64_t ask) const noexcept;
  bool handle_reply(open_decision::pending_ask& q, ask_reply& r, std::int64_t now_us);
  void fail_decision(decision_ptr failed, rejection why);
  void repeat(delivery_ptr d, const open_decision& aborted);

  // entity_recording.cpp
  std::shared_ptr<storage::journal_record> make_record(const delivery& d, timestamp at) const;
  progress record(const delivery_ptr& d, const transaction_ptr& of, outcome& o, value next, const lock_view& seen, timestamp at);
  progress reply(delivery& d, value answer);
  void respond_when_durable(append_request& request, const delivery_ptr& d, const aggregate_state& after, value answer);
  bool wakes_pending_aggregate(const storage::journal_record& r) const;
  void note_appended(delivery& d, const storage::record_ptr& written, std::uint64_t last_sequence);
  storage::record_ptr consume_without_step(delivery& d, std::shared_ptr<storage::journal_record> r);
  progress record_rejected_transaction(const delivery_ptr& d, outcome& o, value next, rejection why);
  void depend_on_own_records(delivery& d) const noexcept;

  // entity_rejecting.cpp
  static handler_failed::cause cause_of(const std::exception& e, const delivery& d, bool has_asked);
  void report_failure(delivery_ptr d, const std::string& error, handler_failed::cause is = handler_failed::cause::error);
  void store_dead_letter(delivery& d, const rejection& why);
  void send_rejection_to_sender(delivery& d, const rejection_handler& handler, const rejection& why);
  void reject(const delivery_ptr& d, rejection why);

  // entity_spans.cpp
  void record_wait(const delivery& d);
  void record_handled(const delivery& d, bool failed, std::string_view note = {});
  void record_answered(const delivery& asker, const open_decision::pending_ask& q, const ask_reply& r, std::int64_t now_us);

  const context_declaration& declaration() const noexcept { return shared_.system.contexts[identity_.guard.where.context]; }
  step_builder steps() const noexcept { return {shared_, declaration(), step_}; }
  command_checks checks() const noexcept { return {shared_, declaration(), step_, identity_.id, identity_.key, state_}; }
  blocked_state& make_blocked_state() {
    if (!blocked_) blocked_ = std::make_unique<blocked_state>();
    return *blocked_;
  }
  bool has_waiting() const noexcept { return blocked_ && !blocked_->waiting.empty(); }
  std::uint64_t last_appended() const noexcept { return identity_.gauge->last_appended.load(std::memory_order_relaxed); }
  storage::address self() const { return {identity_.guard.where.context, identity_.id, identity_.key}; }

  // Keep the members small: there is one entity per active aggregate.
  const entity_dependencies& shared_;
  identity identity_;
  const caf::actor supervisor_;
  aggregate_state& state_ = identity_.gauge->aggregate.state;
  lock_ptr& lock_ = identity_.gauge->aggregate.lock;
  std::uint64_t taken_ = 0;  // the number of deliveries received over the actor's lifetime
  std::uint64_t asks_ = 0;   // the number of asks sent over the actor's lifetime
  // Generates span ids. Each entity has its own source, because the cache line of a shared source would move between cores.
  random_source random_{shared_.random.next()};
  decision_ptr open_;
  std::unique_ptr<blocked_state> blocked_;
  // The lock whose latch this entity holds, or null. The latch is the exclusive right to add intents and read locks to an aggregate's lock.
  aggregate_lock* latched_ = nullptr;
  ask_batch::entry* entry_ = nullptr;  // the ask that is being decided, if this entity is working on a batch of asks
  // The delivery that is being handled. This member, deciding_ and step_ are valid only during a step.
  delivery* current_ = nullptr;
  open_decision* deciding_ = nullptr;  // the decision of the current step; null before its first ask
  process::step_label step_;
  thread_share thread_share_;  // held while the entity decides a command
  std::int64_t began_us_ = 0;  // when the current step began
  trace_context own_span_;     // the current step's span
  bool busy_ = false;          // true while a delivery is delayed
  bool was_late_ = false;      // the current delivery had missed its deadline when it began
  // True while a check_deadlines message is scheduled. The flag is not part of blocked_, which may be freed meanwhile, so that there is
  // never more than one such timer.
  bool is_deadline_check_scheduled_ = false;
  bool ending_ = false;
};

}  // namespace crema::actors
