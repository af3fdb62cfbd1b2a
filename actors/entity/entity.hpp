// The actor of an active aggregate. It decides one message at a time, records the outcome, then sends the resulting messages. After
// passivation it is pooled and reused, because spawning and terminating an actor costs more than its work for an order.
//
// Spawned by its partition supervisor, which sends it all messages except partners' replies. Loads its state row on its first message.
// Deliveries that conflict with the locks of other transactions wait here. transactions/ has the rules for that.
//
// A bulkhead spawns entities, too. Those have no aggregate of their own, and decide batches of asks (entity_batching.cpp).
//
// Each stage of a delivery has a file, entity_STAGE.cpp:
//
//   entity.cpp ──▶ faults ──▶ deciding ──▶ recording
//                              ▲  ▲  └───▶ refusing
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

/// What is in memory of an aggregate.
struct loaded_aggregate {
  aggregate_state state;  ///< if it has a lock, only a copy for the present decision
  lock_ptr lock;
  bool was_reactivated = false;  ///< it had a row when it was activated
};

/// Progress that an entity publishes to its supervisor. An entity that has finished all its deliveries can be passivated without a message.
struct entity_gauge {
  std::atomic<std::uint64_t> last_appended{0};  ///< sequence of its last record, of whichever aggregate
  std::atomic<std::uint64_t> finished{0};       ///< the number of deliveries; written last
  std::atomic<std::int64_t> step_began_us{0};   ///< 0: between two deliveries
  std::atomic<bool> is_timed{false};            ///< set by the supervisor while deliveries wait
  std::atomic<std::int64_t> last_step_us{-1};   ///< the duration of a timed step; the supervisor takes it, and leaves -1
  loaded_aggregate aggregate;                   ///< owned by the entity; by its supervisor from passivation until the next delivery
};
/// supervisor → pooled entity, with its first delivery: from now on it is this aggregate.
struct become_aggregate {
  std::uint64_t id = 0;
  std::string key;
  delivery_ptr first;
};
/// supervisor → pooled entity: terminate, the pool is full.
struct retire {};
/// entity → supervisor: its handler failed on this delivery; the entity terminates.
struct handler_failed {
  std::uint64_t id = 0, incarnation = 0;  ///< incarnation 0: the entity was deciding a batch
  delivery_ptr with;
  std::string error;
  enum class cause : std::uint8_t {
    error,                ///< counts as an attempt
    partner_unavailable,  ///< does not count
    fatal,                ///< no further attempt may be made
  } is = cause::error;
};
/// entity → supervisor, on any termination. Carries the number of its last aggregate.
struct entity_ended {
  std::uint64_t id = 0, incarnation = 0;
};

class entity : public base_actor {
 public:
  struct identity {
    std::uint64_t id = 0;
    std::string key;
    std::uint64_t incarnation = 0;  ///< identifies the actor, across aggregates
    fence guard;
    std::shared_ptr<entity_gauge> gauge;
  };
  entity(caf::actor_config& cfg, const entity_dependencies& shared, identity who, caf::actor supervisor);
  /// For batches of asks to this context.
  entity(caf::actor_config& cfg, const entity_dependencies& shared, std::uint16_t context);

  caf::behavior make_behavior() override;
  void on_exit() override;
  const char* name() const override { return "crema.entity"; }

 private:
  using decision_ptr = std::unique_ptr<open_decision>;

  // Allocated only while a delivery waits.
  struct blocked_state {
    delivery_ptr slowed;
    std::uint64_t hung_by = 0;               // the fault that blocks the slowed delivery
    std::unique_ptr<state_loader> outdated;  // the state for which the slowed delivery waits
    std::list<delivery_ptr> backlog;         // deliveries behind the slowed one, in order
    wait_queue waiting;                      // for a chain
    bool must_serve = false;                 // a command that waits may be able to run
    bool is_published = false;
  };
  // To itself
  struct delay_ended {};
  struct load_more {};  // the next step of a refold
  struct look_at_deadlines {};
  struct resume {                // after suspend()
    std::uint64_t decision = 0;  // the value of asks_ for an open decision; 0: for the slowed delivery
  };

  static constexpr milliseconds look_again_within{100}, look_at_deadlines_every{50};

  enum class progress : std::uint8_t {
    done,
    must_wait,
    outdated,     // nothing was done, and another attempt may succeed
    must_repeat,  // likewise, but only an attempt of the whole transaction
  };

  void on_abandoned(const std::string& report) override;

  // entity.cpp
  void receive(delivery_ptr d);
  void go_on();
  void show_progress();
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
  void wait(delivery_ptr d, decision_ptr so_far, blocked_attempt blocked);
  void wait_behind_messages(delivery_ptr d);
  void put_back(delivery_ptr d);
  void announce_wait(lock_waiter& waiter);
  void reconsider_waiting();
  void serve_waiting();
  bool try_again(lock_waiter& waiter);
  void abort_waiter(lock_waiter& waiter, lock_reason why);
  rejection rejection_for(lock_reason why, const blocker_list& blockers) const;
  void give_up(delivery_ptr d, decision_ptr so_far, const rejection& why);
  void publish_waiting();
  bool has_lock();
  void take_latch() noexcept;
  void release_latch() noexcept;

  // entity_deciding.cpp
  resume suspend(delivery_ptr d, decision_ptr so_far);
  std::function<void()> suspend_until_called(delivery_ptr d, decision_ptr so_far);
  void on_resume(resume r);
  void continue_decision();
  void decide(delivery_ptr d, decision_ptr so_far = nullptr);
  bool attempt(delivery_ptr& d, decision_ptr& so_far, blocked_attempt& blocked);
  bool may_overlap(const delivery& d) const;
  progress try_to_decide(delivery_ptr& d, decision_ptr& so_far, blocked_attempt& blocked);
  result<outcome> run_rule(const delivery& d, const open_decision* so_far, const given& inputs) const;
  void decide_on_pending_state(const delivery& d, result<outcome>& decided, lock_check& check, const given& inputs,
                               const reference_data::reading& references);
  read_lock read_of(const delivery& d, const result<outcome>& decided, timestamp at) const;
  bool must_lock_lookups(delivery& d, const open_decision* so_far, const result<outcome>& decided, const lookup_results& lookups);
  progress await_reference_data(delivery_ptr& d, decision_ptr& so_far, const reference_data::reading& references);
  progress reply_with_collection(delivery_ptr& d);
  progress conclude(delivery_ptr& d, decision_ptr& so_far, result<outcome>& decided, value next, const lock_view& seen, timestamp at);

  // entity_asking.cpp
  void send_asks(delivery_ptr& d, decision_ptr& so_far, lookup_results&& first_lookups, outcome&& o);
  void lock_for_lookup(delivery_ptr& d, decision_ptr& so_far, lookup_results&& first_lookups, reference_data::reading::need what);
  void validate_remote_reads(delivery_ptr& d, decision_ptr& so_far);
  decision_ptr begin_decision(delivery& d, lookup_results&& lookups);
  void begin_round(open_decision& c, open_decision::round kind, std::size_t asks) const;
  std::int64_t deadline_of_asks(const delivery& d, std::int64_t now_ms) const;
  bool may_batch(const storage::address& first) const;
  ask_batch::entry add_question(open_decision& c, storage::address to, value command, std::int64_t now_us);
  delivery_ptr make_ask(const delivery& d, const open_decision& c, ask_batch::entry&& what, bool continues_work);
  void send_ask(delivery_ptr ask, shard_id to) const;
  void await_replies(delivery_ptr& d, decision_ptr& so_far);
  void on_reply(ask_reply& r);
  open_decision::question* open_question(std::uint64_t ask) const noexcept;
  bool take_reply(open_decision::question& q, ask_reply& r, std::int64_t now_us);
  void fail_decision(decision_ptr failed, rejection why);
  void repeat(delivery_ptr d, const open_decision& aborted);

  // entity_recording.cpp
  std::shared_ptr<storage::journal_record> make_record(const delivery& d, timestamp at) const;
  progress record(const delivery_ptr& d, const chain_ptr& of, outcome& o, value next, const lock_view& seen, timestamp at);
  progress reply(delivery& d, value answer);
  void release_answer(append_request& request, const delivery_ptr& d, const aggregate_state& after, value answer);
  bool wakes_pending_aggregate(const storage::journal_record& r) const;
  void note_appended(delivery& d, const storage::record_ptr& written, std::uint64_t last_sequence);
  storage::record_ptr consume_by(delivery& d, std::shared_ptr<storage::journal_record> r);
  progress record_rejected_chain(const delivery_ptr& d, outcome& o, value next, rejection why);
  void depend_on_own_records(delivery& d) const noexcept;

  // entity_refusing.cpp
  static handler_failed::cause cause_of(const std::exception& e, const delivery& d, bool has_asked);
  void report_failure(delivery_ptr d, const std::string& error, handler_failed::cause is = handler_failed::cause::error);
  void store_dead_letter(delivery& d, const rejection& why);
  void answer_sender(delivery& d, const rejection_handler& handler, const rejection& why);
  void refuse(const delivery_ptr& d, rejection why);

  // entity_spans.cpp
  void record_wait(const delivery& d);
  void record_handled(const delivery& d, bool failed, std::string_view note = {});
  void record_answered(const delivery& asker, const open_decision::question& q, const ask_reply& r, std::int64_t now_us);

  const context_declaration& declaration() const noexcept { return shared_.system.contexts[who_.guard.where.context]; }
  step_builder steps() const noexcept { return {shared_, declaration(), step_}; }
  command_checks checks() const noexcept { return {shared_, declaration(), step_, who_.id, who_.key, state_}; }
  blocked_state& make_blocked_state() {
    if (!blocked_) blocked_ = std::make_unique<blocked_state>();
    return *blocked_;
  }
  bool has_waiting() const noexcept { return blocked_ && !blocked_->waiting.empty(); }
  std::uint64_t last_appended() const noexcept { return who_.gauge->last_appended.load(std::memory_order_relaxed); }
  storage::address self() const { return {who_.guard.where.context, who_.id, who_.key}; }

  // Keep the members small: there is one entity per active aggregate.
  const entity_dependencies& shared_;
  identity who_;
  const caf::actor supervisor_;
  aggregate_state& state_ = who_.gauge->aggregate.state;
  lock_ptr& lock_ = who_.gauge->aggregate.lock;
  std::uint64_t taken_ = 0;                      // deliveries, over the actor's lifetime
  std::uint64_t asks_ = 0;                       // likewise
  random_source random_{shared_.random.next()};  // for span ids; a shared source would bounce between cores
  decision_ptr open_;
  std::unique_ptr<blocked_state> blocked_;
  aggregate_lock* latched_ = nullptr;  // set while this entity has work for an aggregate with a lock
  ask_batch::entry* entry_ = nullptr;  // set while it decides an entry of a batch
  delivery* current_ = nullptr;        // valid in a step, like the next two
  open_decision* deciding_ = nullptr;  // null before the first ask
  process::step_label step_;
  thread_share thread_share_;            // held while it decides
  std::int64_t began_us_ = 0;            // when the current step began
  trace_context own_span_;               // the current step's span
  bool busy_ = false;                    // a delivery is slowed
  bool was_late_ = false;                // the current delivery had missed its deadline when it began
  bool will_look_at_deadlines_ = false;  // it outlasts blocked_, so that there is only one such timer
  bool ending_ = false;
};

}  // namespace crema::actors
