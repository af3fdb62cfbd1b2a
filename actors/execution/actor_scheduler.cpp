#include "actors/execution/actor_scheduler.hpp"

#include <caf/send.hpp>
#include <string>

#include "actors/execution/base_actor.hpp"
#include "core/base/telemetry/log.hpp"

namespace crema::actors {

namespace {

// CAF reports unhandled messages to a printer actor. CAF's default printer needs a thread of its own, so this actor replaces it.
class caf_printer final : public base_actor {
 public:
  using base_actor::base_actor;
  caf::behavior make_behavior() override {
    set_default_handler(caf::drop);
    return {[](caf::add_atom, caf::actor_id, const std::string& text) {
      if (text != "\n") telemetry::log(telemetry::level::debug, "the actor library CAF printed a message", {{"text", text}});
    }};
  }
};

}  // namespace

actor_scheduler::actor_scheduler(caf::actor_system& actors, actor_threads& threads)
    : abstract_coordinator(actors), execution_unit(&actors), threads_(threads), clock_(*threads.clocks) {}

// An actor gives up its thread after 100 messages. Otherwise an actor that it has woken could have to wait until the first actor's mailbox
// is empty.
void actor_scheduler::configure(caf::actor_system_config& config, actor_threads& threads) {
  config.module_factories.emplace_back([&threads](caf::actor_system& actors) { return new actor_scheduler(actors, threads); });
  config.set("scheduler.max-throughput", std::size_t{100});
}

actor_threads* actor_scheduler::threads_of(caf::actor_system& actors) {
  auto* const own = dynamic_cast<actor_scheduler*>(&actors.scheduler());
  return own != nullptr ? &own->threads_ : nullptr;
}

process::worker_pool* actor_scheduler::pool_of(caf::actor_system& actors) {
  auto* const threads = threads_of(actors);
  return threads != nullptr ? &threads->workers : nullptr;
}

void actor_scheduler::start() {
  utility_actors_[printer_id] = abstract_coordinator::system().spawn<caf_printer, caf::hidden + caf::lazy_init>();
}

// When this is called, all actors except CAF's hidden helper actors have terminated. A thread may still be destroying an actor or its
// messages, so wait for the threads.
void actor_scheduler::stop() {
  const auto await_jobs = [this] {
    threads_.housekeeper.await_jobs_of(&abstract_coordinator::system());
    threads_.workers.await_jobs_of(&abstract_coordinator::system());
  };
  clock_.stop();
  await_jobs();
  clock_.cancel_all();
  caf::anon_send_exit(std::exchange(utility_actors_[printer_id], nullptr), caf::exit_reason::kill);
  await_jobs();
}

}  // namespace crema::actors
