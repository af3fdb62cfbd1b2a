#include "actors/execution/actor_threads.hpp"

#include <algorithm>
#include <caf/logger.hpp>

#include "actors/execution/actor_scheduler.hpp"
#include "actors/execution/base_actor.hpp"
#include "core/base/process/process.hpp"

namespace crema::actors {

namespace {

caf::actor_system& system_of_job(void* actor) noexcept {
  return *caf::actor_control_block::from(static_cast<caf::scheduled_actor*>(static_cast<caf::resumable*>(actor)))->home_system;
}

// Creates the threads that run the journals and the Raft replicas. Their work is less than half of the processor time of a typical request,
// so there is one thread for every two cores. A shard has one journal and one replica, so more threads than shards would be useless.
std::shared_ptr<process::loop_pool> make_journal_threads(shard_id shards) {
  const auto threads = std::clamp<std::size_t>(process::available_cores() / 2, 1, shards);
  return std::make_shared<process::loop_pool>(process::loop_pool::options{.name = "journal", .threads = threads, .batches_wake_ups = true});
}

}  // namespace

const void* actor_pool::owner_of(job actor) const noexcept { return &system_of_job(actor); }

// The pool's queue holds one reference to each queued actor. This function releases that reference, unless the actor must be queued again.
bool actor_pool::run(job actor) {
  auto* const resumable = static_cast<caf::resumable*>(actor);
  auto& actors = system_of_job(actor);
  auto& scheduler = static_cast<actor_scheduler&>(actors.scheduler());
  const auto newest = actors.latest_actor_id();
  const auto result = resumable->resume(&scheduler, scheduler.max_throughput());
  // Spawning an actor leaves a reference to CAF's logger in this thread. Drop the reference, because the shutdown of the actor system would
  // wait for it.
  if (actors.latest_actor_id() != newest) caf::logger::set_current_actor_system(nullptr);
  if (result == caf::resumable::resume_later) return true;
  intrusive_ptr_release(resumable);
  return false;
}

// Called when the watchdog has given up on a step that does not return. The stuck thread keeps its reference to the actor, so the actor is
// never destroyed while the step may still be running.
void actor_pool::on_abandoned(job actor, const std::string& report) {
  auto* const resumable = static_cast<caf::resumable*>(actor);
  dynamic_cast<base_actor&>(*resumable).abandon(report);
  intrusive_ptr_add_ref(resumable);
  submit(actor);
}

actor_threads::actor_threads(const system_declaration& system, std::size_t count, shard_id shards)
    : clocks(std::make_shared<process::loop_pool>(process::loop_pool::options{.name = "actor clock", .is_background = true})),
      journals(make_journal_threads(shards)) {
  for (const auto& c : system.contexts) workers.add_group(c.name);
  workers.start(count > 0 ? count : process::available_cores());
  housekeeper.start(1);
  if (shards > 1) rounds.emplace();
}

}  // namespace crema::actors
