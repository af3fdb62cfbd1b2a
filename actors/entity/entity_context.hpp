#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "actors/dispatch/ask_batch.hpp"
#include "actors/entity/command_checks.hpp"
#include "actors/entity/entity_dependencies.hpp"
#include "actors/execution/base_actor.hpp"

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

struct entity_identity {
  std::uint64_t id = 0;
  std::string key;
  std::uint64_t incarnation = 0;  ///< identifies the actor; stays the same when it gets another aggregate
  fence guard;
  std::shared_ptr<entity_gauge> gauge;
};

/// What the parts of an entity share: its aggregate, the current step, and the spans of that step. Keep the members small, because there is
/// one entity per active aggregate.
class entity_context {
 public:
  entity_context(base_actor& of, const entity_dependencies& dependencies, entity_identity initial, caf::actor supervised_by)
      : actor(of), shared(dependencies), identity(std::move(initial)), supervisor(std::move(supervised_by)) {}

  const context_declaration& declaration() const noexcept { return shared.system.contexts[identity.guard.where.context]; }
  step_builder steps() const noexcept { return {shared, declaration(), step}; }
  command_checks checks() const noexcept { return {shared, declaration(), step, identity.id, identity.key, state}; }
  storage::address self() const { return {identity.guard.where.context, identity.id, identity.key}; }
  std::uint64_t last_appended() const noexcept { return identity.gauge->last_appended.load(std::memory_order_relaxed); }
  /// Whether the entity decides for aggregates that are not its own. It must then neither wait nor ask.
  bool is_batching() const noexcept { return entry != nullptr || decides_lines; }
  /// Stands for this entity in the kernel, which returns it when the entity must be woken.
  const kernel::watcher_ptr& watcher() { return watcher_ ? watcher_ : watcher_ = watcher_for(actor); }

  /// Makes `d` the current delivery, to which spans and failures are attributed.
  void enter(delivery& d);
  /// Notes that the step depends on stored data, which another client may have written. The client that sent the command is then not blamed
  /// for a crash in this step, or in the asks and messages that the step causes.
  void note_stored_data(delivery& d);
  void record_wait(const delivery& d) const;
  void record_handled(const delivery& d, bool failed, std::string_view note = {}) const;

  /// Creates the aggregate's lock if there is none. If this entity has been replaced by a successor, ends the entity and returns false.
  bool ensure_lock();
  /// Takes the latch of the aggregate's lock, even if another entity holds it (kernel/decision_latch.hpp). While this entity decides a
  /// batch, it does nothing: such an entity may only take a free latch, with try_take_latch().
  void take_latch() noexcept;
  bool try_take_latch() noexcept;
  void release_latch() noexcept;

  /// Terminates the actor. Its unfinished deliveries return to the supervisor.
  void end();
  /// Terminates the actor, and hands the delivery to the supervisor, which counts the failure.
  void report_failure(delivery_ptr d, const std::string& error, handler_failed::cause is = handler_failed::cause::error);

  base_actor& actor;
  const entity_dependencies& shared;
  entity_identity identity;
  const caf::actor supervisor;
  aggregate_state& state = identity.gauge->aggregate.state;
  lock_ptr& lock = identity.gauge->aggregate.lock;
  std::uint64_t asks = 0;  ///< the number of asks sent over the actor's lifetime
  /// Generates span ids. Each entity has its own source, because the cache line of a shared source would move between cores.
  random_source random{shared.random.next()};
  ask_batch::entry* entry = nullptr;  ///< the ask that is being decided, if this entity is working on a batch of asks
  /// The delivery that is being handled. This member and `step` are valid only during a step.
  delivery* current = nullptr;
  process::step_label step;
  std::int64_t began_us = 0;  ///< when the current step began
  trace_context own_span;     ///< the current step's span
  bool is_ending = false;
  bool decides_lines = false;  ///< true while this entity is working on a batch of import lines

 private:
  kernel::watcher_ptr watcher_;
  aggregate_lock* latched_ = nullptr;
};

}  // namespace crema::actors
