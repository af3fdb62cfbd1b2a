// The actor of an active aggregate. It decides one message at a time, records the outcome, then sends the resulting messages. After
// passivation it is pooled and reused, because spawning and terminating an actor costs more than its work for an order.
//
// Spawned by its partition supervisor, which sends it all messages except partners' replies. Loads its state row on its first message.
// While a decision waits for partners, later messages wait here, in order.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/entity/entity_dependencies.hpp"
#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/message_batch.hpp"
#include "core/base/process/step.hpp"
#include "storage/layout/layout.hpp"
#include "storage/states/refold.hpp"

namespace crema::actors {

/// The contents of an aggregate's state row.
struct aggregate_state {
  value fields;  ///< empty: not loaded
  std::uint64_t version = 0;
  std::uint64_t last_sequence = 0;  ///< of its last record with events
  timestamp created;                ///< see stored_row::created
  bool archived = false;
  bool was_reactivated = false;  ///< it had a row when it was activated
};

/// Progress that an entity publishes to its supervisor. An entity that has finished all its deliveries can be passivated without a message.
struct entity_gauge {
  std::atomic<std::uint64_t> last_appended{0};  ///< sequence of its last record, of whichever aggregate
  std::atomic<std::uint64_t> finished{0};       ///< the number of deliveries; written last
  std::atomic<std::int64_t> step_began_us{0};   ///< 0: between two deliveries
  std::atomic<bool> is_timed{false};            ///< set by the supervisor while deliveries wait
  std::atomic<std::int64_t> last_step_us{-1};   ///< the duration of a timed step; the supervisor takes it, and leaves -1
  aggregate_state state;                        ///< owned by the entity; by its supervisor from passivation until the next delivery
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
  std::uint64_t id = 0, incarnation = 0;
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

  caf::behavior make_behavior() override;
  void on_exit() override;
  const char* name() const override { return "crema.entity"; }

 private:
  using tickets = std::vector<std::shared_ptr<hold_ticket>>;

  // An ask to a partner.
  struct question {
    std::uint64_t ask = 0;  // 0: answered
    std::array<std::uint8_t, 8> span_id{};
    std::string_view what;
    std::uint16_t context = 0;
    std::uint64_t id = 0;  // 0: not known yet
    std::int64_t began_us = 0;
  };
  // A decision that waits for its partners.
  struct chain {
    delivery_ptr cause;
    std::vector<value> if_rejected;
    std::vector<value> replies;       // of all rounds
    tickets held;                     // the partners' steps so far
    std::vector<question> questions;  // of this round, whose replies are the last ones
    std::size_t open = 0;
    std::optional<rejection> refused;  // the first refusal of this round
  };

  // Allocated only while the entity is blocked.
  struct blocked_state {
    delivery_ptr slowed;
    std::uint64_t hung_by = 0;                  // the fault that blocks the slowed delivery
    std::unique_ptr<storage::refold> outdated;  // the state for which the slowed delivery waits
    std::list<delivery_ptr> backlog;            // deliveries queued during a fault or a chain, in order
  };

  void on_abandoned(const std::string& report) override;

  // One message at a time
  void show_progress();
  bool load();
  bool continue_refold(std::unique_ptr<storage::refold> outdated);
  void set_state(std::string_view row, bool is_archived);
  void load_and_decide(delivery_ptr d);
  void resume_loading();
  void receive(delivery_ptr d);
  void handle_backlog();
  void begin(delivery_ptr d);
  bool intercept_by_fault(delivery_ptr& d);
  bool misbehave_in_step(const fired_fault& f, delivery_ptr& d);
  void stash_delivery(delivery_ptr d);
  void resume_delayed();
  std::optional<rejection> precondition(const delivery& d) const;
  std::optional<rejection> objection(const delivery& d, const outcome& o) const;
  rejection not_found() const;
  void decide_and_act(delivery_ptr d, std::unique_ptr<chain> so_far, const reference_data::sync_result* synced = nullptr);
  std::shared_ptr<const storage::stored_call> stored_call_of(const service_declaration& service, const value& call, timestamp at) const;
  void store_dead_letter(delivery& d, const rejection& why);
  void answer_sender(delivery& d, const rejection_handler& handler, const rejection& why);
  given decision_inputs(const delivery& d, std::uint64_t id, bool is_there, std::span<const value> replies, lookups& look_up) const;
  void await_sync(reference_data::sync_goal goal, delivery_ptr d, std::unique_ptr<chain> so_far);
  void on_synced(const reference_data::sync_result& synced);
  void report_failure(delivery_ptr d, const std::string& error, handler_failed::cause is = handler_failed::cause::error);
  void record_wait(const delivery& d);
  void record_handled(const delivery& d, bool failed, std::string_view note = {});
  void record_answered(const delivery& asker, const question& q, const ask_reply& r);

  // Asking partners
  void send_asks(delivery_ptr d, outcome&& o, std::unique_ptr<chain> under_way);
  std::string key_of(const context_declaration& receiver, const value& command) const;
  void send_ask(delivery_ptr ask, bool may_be_elsewhere);
  void on_reply(ask_reply& r);
  void fail_chain(chain& c, const rejection& why);

  // Recording, and what follows from it
  bool record(const delivery_ptr& d, outcome& o, value next, const tickets& held, timestamp at);  // false: refused, an outbox is full
  std::optional<rejection> no_capacity(const delivery& d, const std::vector<storage::stored_message>& messages) const;
  void record_rejected_chain(const delivery_ptr& d, std::vector<value> events, rejection why);
  bool answer_unchanged(const delivery_ptr& d, const outcome& o);  // false: refused
  bool waits_for_verdict(const delivery_ptr& d, pending_holds::askers pending);
  void conclude(delivery& d, const std::shared_ptr<const storage::journal_record>& written, const value& answer);
  void refuse(const delivery_ptr& d, rejection why);
  void depend_on_own_records(delivery& d) const noexcept;
  bool wakes_pending_aggregate(const storage::journal_record& r) const;
  std::shared_ptr<const storage::journal_record> append(append_request&& request, delivery& d, bool was_pending = false);
  std::shared_ptr<storage::journal_record> make_record(const delivery& d, timestamp at) const;
  void add_messages(std::vector<storage::stored_message>& all, const delivery& d, const outcome& o, timestamp at) const;
  std::uint64_t allocate_child(const context_declaration& child, const value& command) const;
  void release_answer(append_request& request, const delivery_ptr& d);
  value folded(const outcome& o) const;
  bool satisfies(const std::function<bool(const void* state)>& predicate, const value& state) const;
  std::optional<rejection> postcondition(const delivery& d, const outcome& o, const value& next) const;
  std::optional<rejection> check_next_owner(const delivery& d, const value& next) const;

  // Every call of an author's code goes through here.
  template <class Code>
  decltype(auto) run_step(const Code& code) const {
    return process::run_step(step_, code);
  }
  const context_declaration& declaration() const noexcept { return shared_.system.contexts[who_.guard.where.context]; }
  blocked_state& make_blocked_state() {
    if (!blocked_state_) blocked_state_ = std::make_unique<blocked_state>();
    return *blocked_state_;
  }
  std::size_t backlog() const noexcept { return blocked_state_ ? blocked_state_->backlog.size() : 0; }
  std::uint64_t last_appended() const noexcept { return who_.gauge->last_appended.load(std::memory_order_relaxed); }
  bool exists() const noexcept { return state_.version > 0 && !state_.archived; }
  storage::aggregate_before current_aggregate() const {
    return {declaration(), who_.id, who_.key, state_.fields, state_.version, state_.archived, state_.created};
  }
  storage::address self() const { return {who_.guard.where.context, who_.id, who_.key}; }

  // Keep the members small: there is one entity per active aggregate.
  const entity_dependencies& shared_;
  identity who_;
  const caf::actor supervisor_;
  aggregate_state& state_ = who_.gauge->state;
  std::uint64_t taken_ = 0;                      // deliveries, over the actor's lifetime
  std::uint64_t asks_ = 0;                       // likewise
  random_source random_{shared_.random.next()};  // for span ids; a shared source would bounce between cores
  std::unique_ptr<chain> chain_;
  std::unique_ptr<blocked_state> blocked_state_;
  delivery* current_ = nullptr;  // valid in a step, like the next two
  chain* deciding_ = nullptr;    // null before the first ask
  process::step_label step_;
  std::int64_t began_us_ = 0;  // when the current step began
  trace_context own_span_;     // the current step's span
  bool busy_ = false;          // a chain or a slowed delivery is under way
  bool was_late_ = false;      // the current delivery had missed its deadline when it began
  bool ending_ = false;
};

}  // namespace crema::actors
