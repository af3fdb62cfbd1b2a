#include "actors/supervision/root_supervisor.hpp"

#include <caf/actor_system_config.hpp>

#include "actors/background/bookkeeper.hpp"
#include "actors/background/fault_keeper.hpp"
#include "actors/background/housekeeper.hpp"
#include "actors/background/timers.hpp"
#include "actors/messaging/arrivals.hpp"

namespace crema::actors {

root_supervisor::root_supervisor(caf::actor_config& cfg, services& shared, std::shared_ptr<notification_sink> sink,
                                 std::function<void(const std::string&)> give_up)
    : supervisor(cfg, shared, ""), sink_(std::move(sink)), give_up_(std::move(give_up)), wanted_(shared.system.contexts.size(), true) {}

// one_for_one: contexts share no memory, and what they owe each other waits in the outbox, so that one's failure is no reason to end
// another. All of them are permanent: none has an end of its own.
caf::behavior root_supervisor::make_behavior() {
  std::vector<child> all;
  for (const auto& c : shared_.system.contexts) all.push_back({c.name});
  all.push_back({"timers", &shared_.directory.timers});
  all.push_back({"housekeeper"});
  if (!shared_.system.books.empty()) all.push_back({"bookkeeper"});
  if (shared_.settings.faults_enabled) all.push_back({"faults", &shared_.directory.fault_keeper});
  if (shared_.settings.place.shards > 1) all.push_back({"arrivals", &shared_.directory.arrivals});
  supervise(std::move(all));
  for (std::size_t i = 0; i < children().size(); ++i) start(i);
  return supervising(
      [this](context_switch& m) {
        wanted_[m.context] = m.request.running;
        const auto& context = children()[m.context].handle;
        if (context)
          send_to(context, std::move(m.request));
        else if (m.request.done)
          m.request.done();
      },
      [this](faults_changed) { tell_of_faults(); });
}

void root_supervisor::on_exit() {
  supervisor::on_exit();
  if (!shared_.closing) give_up_("the root supervisor ended");
}

caf::actor root_supervisor::spawn_child(std::size_t i) {
  if (is_context(i)) return spawn<context_supervisor, caf::monitored>(shared_, shared_.system.contexts[i], sink_, wanted_[i]);
  const auto& which = children()[i].name;
  if (which == "timers") return spawn<timer_service, caf::monitored>(shared_);
  if (which == "bookkeeper") return spawn<bookkeeper, caf::monitored>(shared_);
  if (which == "arrivals") return spawn<arrivals, caf::monitored>(shared_);
  if (which == "faults") return spawn<fault_keeper, caf::monitored>(shared_);
  // It waits for the disk, so it has a thread of its own, where actors have threads at all.
  const bool by_hand = caf::get_or(config(), "scheduler.policy", caf::atom("")) == caf::atom("testing");
  return by_hand ? spawn<housekeeper, caf::monitored>(shared_) : spawn<housekeeper, caf::monitored + caf::detached>(shared_);
}

void root_supervisor::escalate(std::size_t i) {
  give_up_("'" + children()[i].name + "' failed more often than runtime.restartIntensity allows");
}

std::string root_supervisor::fault_target(std::size_t i) const {
  return is_context(i) ? children()[i].name + "/supervisor" : children()[i].name;
}

void root_supervisor::tell_of_faults() {
  send_to(shared_.directory.fault_keeper.get(), faults_changed{});
  for (std::size_t i = 0; i < children().size(); ++i) {
    strike(i);
    if (is_context(i) && children()[i].handle) send_to(children()[i].handle, faults_changed{});
  }
  if (shared_.faults.at_child("root", shared_.time.steady_ms())) quit(caf::exit_reason::kill);
}

}  // namespace crema::actors
