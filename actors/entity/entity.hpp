// An entity is the actor of an active aggregate. It decides one message at a time, records the outcome, and then sends the resulting
// messages. When its aggregate is passivated, the entity is pooled and reused for another aggregate, because spawning and terminating an
// actor costs more than handling an order.
//
// The partition supervisor spawns the entity, and sends it all deliveries. Only the replies of participants arrive directly. The entity
// loads the aggregate's state row when it gets its first message. A delivery that conflicts with the locks of another transaction waits in
// the entity; the rules for such conflicts are in kernel/.
//
// Some entities have no aggregate of their own, and decide batches of asks or of import lines (entity_batching.cpp).
//
// The entity owns the deliveries and the decision that waits for replies. For the work on one delivery, it uses three helpers, which share
// its entity_context:
//
//   entity ──▶ attempt_runner ─┬─▶ ask_rounds      sends asks, and takes their replies
//                              └─▶ step_recorder   records, replies or rejects
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>

#include "actors/dispatch/line_batch.hpp"
#include "actors/entity/entity_context.hpp"
#include "actors/entity/thread_share.hpp"
#include "actors/transactions/open_decision.hpp"
#include "actors/transactions/steps/state_loader.hpp"
#include "kernel/wait_queue.hpp"

namespace crema::actors {

/// Sent by the supervisor to a pooled entity: assigns an aggregate to the entity, and carries the first delivery for that aggregate.
struct become_aggregate {
  std::uint64_t id = 0;
  std::string key;
  delivery_ptr first;
};
/// Sent to an idle entity to make it terminate, because the pool of idle entities is full.
struct retire {};
/// Sent by an entity to its supervisor when the entity terminates unexpectedly. `id` is the last aggregate that the entity served.
struct entity_ended {
  std::uint64_t id = 0, incarnation = 0;
};

class entity : public base_actor {
 public:
  entity(caf::actor_config& cfg, const entity_dependencies& shared, entity_identity initial, caf::actor supervisor);
  /// Creates an entity that has no aggregate of its own, and decides batches for this context.
  entity(caf::actor_config& cfg, const entity_dependencies& shared, std::uint16_t context);

  caf::behavior make_behavior() override;
  void on_exit() override;
  const char* name() const override { return "crema.entity"; }

 private:
  // The state that is needed only while a delivery is delayed or waits for a lock. It is allocated on demand, to keep the entity small.
  struct blocked_state {
    delivery_ptr delayed;
    std::uint64_t hung_by = 0;  // the id of the injected fault that makes `delayed` hang; 0 if there is none
    // Rebuilds the state from its events if another version of the program stored it. The delivery `delayed` waits for the rebuild.
    std::unique_ptr<state_loader> outdated;
    std::list<delivery_ptr> backlog;  // the deliveries that are queued behind `delayed`, in order
    kernel::wait_queue waiting;       // the commands that wait for another transaction
    bool must_serve = false;          // true if a waiting command may have become able to run
    bool is_published = false;
  };
  // Messages that the entity sends to itself
  struct delay_ended {};
  struct load_more {};  // triggers the next step of a state rebuild
  struct check_deadlines {};
  struct resume {  // continues a delivery after suspend()
    // Identifies the suspended decision: suspend() increments the counter `asks`, and stores the new value here. The value is 0 if only a
    // delivery was set aside, without a decision in progress.
    std::uint64_t decision = 0;
  };

  static constexpr milliseconds retry_interval_max{100}, deadline_check_interval{50};

  void on_abandoned(const std::string& report) override;

  // entity.cpp
  void receive(delivery_ptr d);
  void run_ready_work();
  void publish_progress();
  void begin(delivery_ptr d);
  bool load();
  void load_and_decide(delivery_ptr d);
  void stash_delivery(delivery_ptr d);

  // entity_deciding.cpp
  void decide(delivery_ptr d, decision_ptr decision = nullptr);
  bool attempt(delivery_ptr& d, decision_ptr& decision, kernel::blocked_attempt& blocked);
  resume suspend(delivery_ptr d, decision_ptr decision);
  void on_resume(resume r);
  void on_reply(ask_reply& r);
  void continue_decision();
  void abort_command(delivery_ptr d, decision_ptr decision, const rejection& why);
  void fail_decision(decision_ptr failed, rejection why);

  // entity_waiting.cpp
  kernel::lock_waiter waiter_for(delivery_ptr d) const;
  void wait(delivery_ptr d, decision_ptr decision, kernel::blocked_attempt blocked);
  void requeue(delivery_ptr d);
  void announce_wait(kernel::lock_waiter& waiter);
  void reconsider_waiting();
  void serve_waiting();
  bool retry_waiter(kernel::lock_waiter& waiter);
  void abort_waiter(kernel::lock_waiter& waiter, kernel::lock_reason why);
  rejection rejection_for(kernel::lock_reason why, const kernel::blocker_list& blockers) const;
  void publish_waiting();

  // entity_batching.cpp
  void decide_batch(delivery_ptr d);
  void decide_entry(delivery_ptr& d, ask_batch::entry& e, std::uint64_t evictions);
  void decide_lines(line_batch_ptr lines);
  bool decide_line(const line_batch& of, delivery_ptr d);
  void attempt_in_batch(delivery_ptr& d);
  void end_attempt_in_batch() noexcept;

  // entity_faults.cpp
  void resume_delayed();
  bool intercept_by_fault(delivery_ptr& d);
  bool misbehave_in_step(const fired_fault& f, delivery_ptr& d);

  blocked_state& make_blocked_state() {
    if (!blocked_) blocked_ = std::make_unique<blocked_state>();
    return *blocked_;
  }
  bool has_waiting() const noexcept { return blocked_ && !blocked_->waiting.empty(); }

  // Keep the members small: there is one entity per active aggregate.
  const entity_dependencies& shared_;
  entity_context e_;
  std::uint64_t taken_ = 0;  // the number of deliveries received over the actor's lifetime
  decision_ptr open_;
  std::unique_ptr<blocked_state> blocked_;
  const decision_ptr* deciding_ = nullptr;  // the decision of the running attempt; null between attempts
  line_batch* lines_ = nullptr;             // set while the entity decides import lines
  thread_share thread_share_;               // held while the entity decides a command
  bool busy_ = false;                       // true while a delivery is delayed
  bool was_late_ = false;                   // the current delivery had missed its deadline when it began
  // True while a check_deadlines message is scheduled. The flag is not part of blocked_, which may be freed meanwhile, so that there is
  // never more than one such timer.
  bool is_deadline_check_scheduled_ = false;
};

}  // namespace crema::actors
