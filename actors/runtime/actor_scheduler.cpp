#include "actors/runtime/actor_scheduler.hpp"

#include <caf/logger.hpp>

#include "actors/runtime/base_actor.hpp"
#include "base/process/process.hpp"

namespace crema::actors {

actor_scheduler::actor_scheduler(caf::actor_system& actors)
    : abstract_coordinator(actors), execution_unit(&actors), worker_pool("worker") {}

// An actor yields after 100 messages, so an actor that it woke does not wait for its mailbox to drain.
void actor_scheduler::configure(caf::actor_system_config& config, std::size_t workers) {
  config.load<actor_scheduler>();
  config.set("scheduler.max-threads", workers);
  config.set("scheduler.max-throughput", std::size_t{100});
}

void actor_scheduler::start() {
  worker_pool::start(num_workers());
  clock_thread_ = std::thread([this] {
    process::name_thread("actor clock");
    process::schedule_as_batch();
    clock_.run_dispatch_loop();
  });
  abstract_coordinator::start();
}

void actor_scheduler::stop() {
  worker_pool::stop();
  stop_actors();
  clock_.cancel_dispatch_loop();
  clock_thread_.join();
  // A terminating actor's unhandled messages may wake another actor.
  for (auto left = take_leftovers(); !left.empty(); left = take_leftovers())
    for (auto* const actor : left) cleanup_and_release(static_cast<caf::resumable*>(actor));
}

// The queue holds one reference to the actor.
bool actor_scheduler::run(job actor) {
  auto* const resumable = static_cast<caf::resumable*>(actor);
  const auto result = resumable->resume(this, max_throughput());
  // Spawning leaves a reference to CAF's logger in this thread. If the thread were lost, the actor system would wait for it for ever.
  thread_local caf::actor_id known = 0;
  if (const auto newest = execution_unit::system().latest_actor_id(); newest != known) {
    known = newest;
    caf::logger::set_current_actor_system(nullptr);
  }
  if (result == caf::resumable::resume_later) return true;
  intrusive_ptr_release(resumable);
  return false;
}

// The lost thread keeps its reference, so the actor is never destroyed.
void actor_scheduler::on_abandoned(job actor, const std::string& report) {
  auto* const resumable = static_cast<caf::resumable*>(actor);
  dynamic_cast<base_actor&>(*resumable).abandon(report);
  intrusive_ptr_add_ref(resumable);
  submit(actor);
}

}  // namespace crema::actors
