#include "actors/supervision/root_supervisor.hpp"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "actors/background/builder.hpp"
#include "actors/background/constraint_checker.hpp"
#include "actors/background/fault_injector.hpp"
#include "actors/background/housekeeper.hpp"
#include "actors/background/invariant_checker.hpp"
#include "actors/background/reference_copier.hpp"
#include "actors/background/scheduler.hpp"
#include "actors/background/timers.hpp"
#include "actors/messaging/admission.hpp"
#include "actors/messaging/arrivals.hpp"
#include "actors/messaging/journal_server.hpp"
#include "actors/supervision/recovery_port.hpp"
#include "actors/supervision/supervisor.hpp"
#include "actors/transactions/remote/ask_client.hpp"
#include "actors/transactions/remote/ask_server.hpp"
#include "core/declaration/microservices.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/constraint_progress.hpp"

namespace crema::actors {

namespace {

struct may_serve_now {};

// The root of the supervision tree. Its children are one supervisor for each context, the admission queue, the timer service, the
// housekeeper and the builder. Where they are needed, it also starts the invariant checker, the scheduler, the fault injector, and the
// actors that communicate with other shards. If the children fail more often than the restart intensity allows, the node stops, and
// recovers from disk at its next start.
class root_supervisor : public supervisor {
 public:
  root_supervisor(caf::actor_config& cfg, services& shared, std::function<void(const std::string&)> on_fatal)
      : supervisor(cfg, shared, "", ""), on_fatal_(std::move(on_fatal)) {}

  // The restart strategy is one_for_one: contexts share no memory, and their messages wait in the outbox, so the failure of one context
  // need not restart another. All children are permanent, which means that they are always restarted.
  caf::behavior make_behavior() override {
    std::vector<child> all;
    for (const auto& c : shared_.system.contexts) all.push_back({c.name});
    all.push_back({"admission", &shared_.directory.admission});
    all.push_back({"timers", &shared_.directory.timers});
    all.push_back({"housekeeper", &shared_.directory.housekeeper});
    if (!shared_.system.invariants.empty()) all.push_back({"invariantChecker", &shared_.directory.invariant_checker});
    const auto fires_here = [&](const auto& schedule) { return fires_in(shared_.system, schedule, shared_.settings.place); };
    if (std::ranges::any_of(shared_.system.schedules, fires_here)) all.push_back({"schedules"});
    all.push_back({"builder", &shared_.directory.builder});
    if (!storage::constrained_contexts(shared_.system, shared_.settings.place).empty())
      all.push_back({"constraintChecker", &shared_.directory.constraint_checker});
    if (shared_.settings.faults_enabled) all.push_back({"faults", &shared_.directory.fault_injector});
    // These actors communicate with other shards, so a single shard does not need them.
    if (shared_.settings.place.shards > 1) {
      all.push_back({"arrivals", &shared_.directory.arrivals});
      all.push_back({"references", &shared_.directory.reference_copier});
      all.push_back({"askClient", &shared_.directory.ask_client});
      all.push_back({"askServer", &shared_.directory.ask_server});
      all.push_back({"journalServer", &shared_.directory.journal_server});
      all.push_back({"recovery", &shared_.directory.recovery});
    }
    supervise(std::move(all));
    start_children();
    return supervising([this](may_serve_now) { start_children(); }, [this](context_switch& m) { switch_context(std::move(m)); },
                       [this](faults_changed) { notify_of_faults(); },
                       [this](waiting_change& m) {
                         const auto& context = children()[m.context].handle;
                         context ? send_to(context, std::move(m)) : m.skip_all(context_in_transition());
                       });
  }

  void on_exit() override {
    supervisor::on_exit();
    if (!shared_.closing) on_fatal_("the root supervisor terminated unexpectedly");
  }

  const char* name() const override { return "crema.root"; }

 private:
  // A shard that is recovering, or that may have lost recent records, must not decide commands, allocate ids or call external services.
  // Until the other shards have confirmed its data, only the actors that recovery needs are started.
  void start_children() {
    constexpr milliseconds confirmation_check_interval{5};
    const bool must_wait = shared_.partners && !shared_.partners->is_confirmed();
    for (std::size_t i = 0; i < children().size(); ++i)
      if (const auto& c = children()[i];
          !c.handle && (!must_wait || c.slot == &shared_.directory.arrivals || c.slot == &shared_.directory.recovery))
        start(i);
    if (must_wait && shared_.partners->serves()) send_after(this, confirmation_check_interval, may_serve_now{});
  }

  caf::actor spawn_child(std::size_t i) override {
    if (is_context(i)) return spawn_context_supervisor(*this, shared_, shared_.system.contexts[i], !shared_.contexts[i].stopped);
    auto& s = shared_;
    auto* const network = s.partners ? &s.partners->network() : nullptr;
    const auto& which = children()[i].name;
    if (which == "admission") return spawn_admission(*this, {s, s.spans, s.requests, s.dispatcher});
    if (which == "timers") return spawn_timers(*this, {s, s.records, s.contexts, s.dispatcher, s.directory, s.spans, s.locations});
    if (which == "schedules") return spawn_scheduler(*this, {s, s.random, s.records, s.contexts, s.locations, s.dispatcher, s.jobs});
    if (which == "invariantChecker") return spawn_invariant_checker(*this, {s, s.records, s.invariants, network, s.unreadable, s.jobs});
    if (which == "builder") return spawn_builder(*this, {s, s.jobs});
    if (which == "constraintChecker") return spawn_constraint_checker(*this, {s, s.dispatcher, s.requests, s.random, s.jobs});
    if (which == "arrivals")
      return spawn_arrivals(*this,
                            {{s, s.locations, s.directory, *network}, s.records, s.contexts, s.dispatcher, s.unreadable, s.admission});
    if (which == "askClient")
      return spawn_ask_client(*this, {s, s.records, s.contexts, s.transactions, s.directory, *network, s.open_circuits});
    if (which == "askServer")
      return spawn_ask_server(*this, {s, s.contexts, s.dispatcher, s.transactions, s.searcher, s.spans, s.directory, *network});
    if (which == "journalServer") return spawn_journal_server(*this, {s, s.invariants, *network});
    if (which == "recovery") {
      const auto notify = [self = caf::actor_cast<caf::actor_addr>(this)] { send_to(caf::actor_cast<caf::actor>(self), may_serve_now{}); };
      return s.recovery->spawn(
          *this, {s, s.records, s.contexts, s.dispatcher, s.transactions, s.directory, *s.partners, s.open_items, *network, notify});
    }
    if (which == "references")
      return spawn_reference_copier(*this, {s, *s.references, s.transactions, *network, s.directory.reference_copier});
    if (which == "faults") return spawn_fault_injector(*this, {s.system, s.time, s.faults, s.spans, s.contexts, s.dispatcher, s.directory});
    const eraser_dependencies for_eraser{s, s.records, *s.references, s.directory, network, s.unpurged_copy, s.dispatcher, s.locations};
    return spawn_housekeeper(*this, {s, s.ages, s.scrub, for_eraser, s.jobs});
  }

  void escalate(std::size_t i) override {
    on_fatal_("'" + children()[i].name + "' failed more often than runtime.restartIntensity allows");
  }

  std::string fault_target(std::size_t i) const override { return is_context(i) ? children()[i].name + "/supervisor" : children()[i].name; }

  // Starts or stops a context for an operator. The choice is stored, so it survives a restart and a change of leader. The operator gets the
  // response once the choice is durable and has taken effect.
  void switch_context(context_switch m) {
    shared_.contexts[m.context].stopped = !m.running;
    append_request choice;
    choice.derived.meta.emplace_back(storage::stopped_key(shared_.system.contexts[m.context]), m.running ? "" : "1");
    shared_.journal.append(std::move(choice));
    m.done = [&log = shared_.journal, done = std::move(m.done)] { log.append({.on_durable = {done}}); };
    if (const auto& context = children()[m.context].handle) return send_to(context, std::move(m));
    m.done();
  }

  void notify_of_faults() {
    send_to(shared_.directory.fault_injector.get(), faults_changed{});
    for (std::size_t i = 0; i < children().size(); ++i) {
      fire_fault(i);
      if (is_context(i) && children()[i].handle) send_to(children()[i].handle, faults_changed{});
    }
    if (shared_.faults.at_child("root", shared_.time.steady_ms())) quit(caf::exit_reason::kill);
  }

  bool is_context(std::size_t i) const { return i < shared_.system.contexts.size(); }

  std::function<void(const std::string&)> on_fatal_;
};

}  // namespace

caf::actor spawn_root_supervisor(caf::actor_system& actors, services& shared, std::function<void(const std::string&)> on_fatal) {
  return actors.spawn<root_supervisor>(shared, std::move(on_fatal));
}

}  // namespace crema::actors
