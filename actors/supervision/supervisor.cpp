#include "actors/supervision/supervisor.hpp"

#include <algorithm>
#include <caf/send.hpp>
#include <limits>
#include <utility>

#include "actors/background/background.hpp"
#include "actors/entity/entity.hpp"
#include "actors/messaging/bulkhead.hpp"
#include "actors/messaging/notifier.hpp"
#include "actors/messaging/relay.hpp"
#include "base/telemetry/log.hpp"
#include "storage/tables/layout.hpp"

namespace crema::actors {

supervisor::supervisor(caf::actor_config& cfg, services& shared, std::string path)
    : base_actor(cfg),
      shared_(shared),
      path_(std::move(path)),
      failures_(shared.settings),
      isolated_failures_(std::numeric_limits<std::uint32_t>::max(), shared.settings.restart_period, shared.settings.backoff_min,
                         shared.settings.backoff_max) {}

void supervisor::supervise(std::vector<child> children) {
  children_ = std::move(children);
  shared_.board.show_failures(path_, {});
  set_down_handler([this](caf::down_msg& m) { on_down(m); });
}

// Nobody is left to await them: they are killed, in reverse order of their start.
void supervisor::on_exit() {
  for (auto i = children_.size(); i-- > 0;) {
    unregister(i);
    if (children_[i].handle) anon_send_exit(children_[i].handle, caf::exit_reason::kill);
  }
  children_.clear();
}

void supervisor::start(std::size_t i) {
  auto& c = children_[i];
  c.handle = spawn_child(i);
  if (c.slot != nullptr) c.slot->set(c.handle);
  show(c, "running");
  strike(i);
}

void supervisor::stop(std::size_t i) {
  auto& c = children_[i];
  show(c, "stopped");
  unregister(i);
  if (!c.handle) return;
  if (!std::exchange(c.stopping, true)) ++stopping_;
  anon_send_exit(c.handle, caf::exit_reason::user_shutdown);
}

void supervisor::unregister(std::size_t i) {
  if (children_[i].slot != nullptr) children_[i].slot->set({});
}

void supervisor::show(const child& c, const std::string& state, milliseconds waits) {
  shared_.board.show(path_ + c.name, {state, c.restarts, c.last_failure, waits.count()});
}

void supervisor::strike(std::size_t i) {
  if (!shared_.faults.watching() || !children_[i].handle) return;
  if (shared_.faults.at_child(fault_target(i), shared_.time.steady_ms())) anon_send_exit(children_[i].handle, caf::exit_reason::kill);
}

void supervisor::on_down(const caf::down_msg& m) {
  if (shared_.closing) return;
  const auto at =
      std::find_if(children_.begin(), children_.end(), [&](const child& c) { return c.handle && c.handle.address() == m.source; });
  if (at == children_.end()) return;
  const auto i = static_cast<std::size_t>(at - children_.begin());
  unregister(i);
  at->handle = nullptr;
  if (!std::exchange(at->stopping, false))
    on_failed(i, m.reason);
  else if (--stopping_ == 0)
    all_stopped();
}

void supervisor::on_failed(std::size_t i, const caf::error& reason) {
  auto& c = children_[i];
  const auto now = shared_.time.steady_ms();
  auto& counted = is_isolated(i, reason) ? isolated_failures_ : failures_;
  const auto wait = counted.on_failure(now, shared_.random.next());
  shared_.board.show_failures(path_, {failures_.times_ms().begin(), failures_.times_ms().end()});
  c.last_failure = to_string(reason);
  ++c.restarts;
  count_failure(i);
  show(c, "restarting", wait.value_or(milliseconds(0)));
  if (!wait) {
    telemetry::log(telemetry::level::error, "too many restarts; the failure goes up the tree",
                   {{"child", path_ + c.name}, {"reason", c.last_failure}});
    return escalate(i);
  }
  telemetry::log(telemetry::level::warn, "a supervised actor ended and is restarted",
                 {{"child", path_ + c.name}, {"reason", c.last_failure}, {"wait_ms", std::to_string(wait->count())}});
  send_after(this, *wait, restart_child{i});
}

namespace {

struct look_whether_open {};
constexpr milliseconds look_whether_open_every{2};
constexpr std::size_t bulkhead_child = 0;

// One context's part of the supervision tree: its bulkhead, its partitions, its projector, its notifier and its relays. Starts and stops
// the context.
class context_supervisor : public supervisor {
 public:
  context_supervisor(caf::actor_config& cfg, services& shared, const context_declaration& context, std::shared_ptr<notification_sink> sink,
                     bool running)
      : supervisor(cfg, shared, context.name + "/"), context_(context), sink_(std::move(sink)), running_(running) {}

  // one_for_one: each partition writes under its own fence and wakes from disk, the bulkhead answers its callers as it ends, projector and
  // notifier read on from where they had come. None holds anything that another would have to forget with it.
  caf::behavior make_behavior() override {
    supervise(children_of_context());
    start(bulkhead_child);
    if (running_)
      start_context();
    else
      telemetry::log(telemetry::level::warn, "a context stays stopped; see: crema context start", {{"context", context_.name}});
    return supervising([this](const context_switch& r) { switch_to(r); },
                       [this](look_whether_open) {
                         if (!running_ || is_stopping()) return;
                         if (shared_.contexts[context_.index].lanes_closed.load() > 0)
                           send_after(this, look_whether_open_every, look_whether_open{});
                         else
                           finish_switch();
                       });
  }

  void on_exit() override {
    shared_.contexts[context_.index].running = false;
    for (std::size_t i = 0; i < children().size(); ++i) fence_off(i);
    supervisor::on_exit();
    finish_switch();
  }

  const char* name() const override { return "crema.context"; }

 private:
  enum class role : std::uint8_t { bulkhead, partition, projector, notifier, relay };
  struct part {
    role is = role::partition;
    std::uint16_t partition = 0;
  };

  std::vector<child> children_of_context() {
    std::vector<child> all;
    const auto add = [&](role is, std::uint16_t partition, std::string name, handle_slot* slot) {
      parts_.push_back({is, partition});
      all.push_back({std::move(name), slot});
    };
    const auto own = context_.index;
    const auto owned = [&](const auto& d) { return d.context == own; };
    auto& slots = shared_.directory;
    add(role::bulkhead, 0, "bulkhead", &slots.bulkhead(own));
    if (context_.state != nullptr)
      for (std::uint16_t p = 0; p < shared_.settings.partitions; ++p)
        add(role::partition, p, "partition-" + std::to_string(p), &slots.partition({own, p}));
    if (std::ranges::any_of(shared_.system.views, owned)) add(role::projector, storage::view_partition, "projector", nullptr);
    if (std::ranges::any_of(shared_.system.notifications, owned))
      add(role::notifier, storage::notification_partition, "notifier", &slots.notifier(own));
    const auto here = shared_.settings.place;
    for (shard_id to = 0; to < here.shards && shared_.system.may_be_told_from_afar(context_); ++to)
      if (const auto lane = storage::lane_to_shard(own, to); to != here.shard)
        add(role::relay, lane.partition, "relay-" + std::to_string(to), &slots.relay(lane));
    return all;
  }

  // What is left of it can write no more; what is under way comes back and is refused or waits on disk.
  void fence_off(std::size_t i) {
    unregister(i);
    if (parts_[i].is != role::bulkhead) shared_.journal.set_epoch({context_.index, parts_[i].partition}, shared_.random.next());
  }

  caf::actor spawn_child(std::size_t i) override {
    const fence guard{{context_.index, parts_[i].partition}, shared_.random.next()};
    if (parts_[i].is != role::bulkhead) shared_.journal.set_epoch(guard.where, guard.epoch);
    switch (parts_[i].is) {
      case role::bulkhead: return spawn_bulkhead(*this, shared_, context_);
      case role::partition: return spawn_partition_supervisor(*this, shared_, context_, guard);
      case role::projector: return spawn_projector(*this, shared_, context_, guard, projection_failures_);
      case role::notifier: return spawn_notifier(*this, shared_, context_, guard, sink_);
      case role::relay: return spawn_relay(*this, shared_, guard);
    }
    return {};
  }

  bool may_start(std::size_t i) const override { return parts_[i].is == role::bulkhead || (running_ && !is_stopping()); }
  void count_failure(std::size_t) override { ++shared_.contexts[context_.index].restarts; }

  // A view that throws is the view's matter: tried poison_attempts times for each event, and never the end of its context.
  bool is_isolated(std::size_t i, const caf::error& reason) const override {
    return parts_[i].is == role::projector && reason == caf::sec::runtime_error;
  }

  void switch_to(const context_switch& r) {
    switched_.push_back(r.done);
    if (r.running == running_ && !is_stopping()) return finish_switch();
    running_ = r.running;
    if (is_stopping()) return;  // its children are on their way out already
    if (running_)
      start_context();
    else
      stop_context();
  }

  void start_context() {
    for (std::size_t i = 0; i < children().size(); ++i)
      if (!children()[i].handle) start(i);
    shared_.contexts[context_.index].running = true;
    telemetry::log(telemetry::level::info, "a context started", {{"context", context_.name}});
    send_after(this, look_whether_open_every, look_whether_open{});
  }

  // In reverse order of their start; the bulkhead stays and refuses at once.
  void stop_context() {
    shared_.contexts[context_.index].running = false;
    for (auto i = children().size(); i-- > 0;) {
      if (i == bulkhead_child) continue;
      fence_off(i);
      stop(i);
    }
    if (!is_stopping()) finish_switch();
  }

  void all_stopped() override {
    telemetry::log(telemetry::level::info, "a context stopped", {{"context", context_.name}});
    if (running_)
      start_context();
    else
      finish_switch();
  }

  void finish_switch() {
    for (const auto& tell : std::exchange(switched_, {})) tell();
  }

  const context_declaration& context_;
  std::shared_ptr<notification_sink> sink_;
  std::shared_ptr<projection_failures> projection_failures_ = std::make_shared<projection_failures>();
  std::vector<part> parts_;  // by child
  bool running_;
  std::vector<std::function<void()>> switched_;
};

// The root of the tree: one supervisor a context, the timers, the housekeeper and, where they are needed, the bookkeeper, the fault keeper
// and the arrivals from other shards. What exceeds its intensity ends the node, which then recovers from what is on disk.
class root_supervisor : public supervisor {
 public:
  root_supervisor(caf::actor_config& cfg, services& shared, std::shared_ptr<notification_sink> sink,
                  std::function<void(const std::string&)> give_up)
      : supervisor(cfg, shared, ""), sink_(std::move(sink)), give_up_(std::move(give_up)) {}

  // one_for_one: contexts share no memory, and what they owe each other waits in the outbox, so that one's failure is no reason to end
  // another. All of them are permanent: none has an end of its own.
  caf::behavior make_behavior() override {
    std::vector<child> all;
    for (const auto& c : shared_.system.contexts) all.push_back({c.name});
    all.push_back({"timers", &shared_.directory.timers});
    all.push_back({"housekeeper"});
    if (!shared_.system.books.empty()) all.push_back({"bookkeeper"});
    if (shared_.settings.faults_enabled) all.push_back({"faults", &shared_.directory.fault_keeper});
    if (shared_.settings.place.shards > 1) all.push_back({"arrivals", &shared_.directory.arrivals});
    supervise(std::move(all));
    for (std::size_t i = 0; i < children().size(); ++i) start(i);
    return supervising([this](context_switch& m) { switch_context(std::move(m)); }, [this](faults_changed) { tell_of_faults(); });
  }

  void on_exit() override {
    supervisor::on_exit();
    if (!shared_.closing) give_up_("the root supervisor ended");
  }

  const char* name() const override { return "crema.root"; }

 private:
  caf::actor spawn_child(std::size_t i) override {
    if (is_context(i))
      return spawn<context_supervisor, caf::monitored>(shared_, shared_.system.contexts[i], sink_, !shared_.contexts[i].stopped);
    const auto& which = children()[i].name;
    if (which == "timers") return spawn_timers(*this, shared_);
    if (which == "bookkeeper") return spawn_bookkeeper(*this, shared_);
    if (which == "arrivals") return spawn_arrivals(*this, shared_);
    if (which == "faults") return spawn_fault_keeper(*this, shared_);
    return spawn_housekeeper(*this, shared_);
  }

  void escalate(std::size_t i) override { give_up_("'" + children()[i].name + "' failed more often than runtime.restartIntensity allows"); }

  std::string fault_target(std::size_t i) const override { return is_context(i) ? children()[i].name + "/supervisor" : children()[i].name; }

  // The choice is stored, so it outlasts a restart and a change of leader. The operator is answered once it is durable and in effect.
  void switch_context(context_switch m) {
    shared_.contexts[m.context].stopped = !m.running;
    append_request choice;
    choice.derived.meta.emplace_back(storage::stopped_key(shared_.system.contexts[m.context].name), m.running ? "" : "1");
    shared_.journal.append(std::move(choice));
    m.done = [&log = shared_.journal, done = std::move(m.done)] { log.append({.on_durable = {done}}); };
    if (const auto& context = children()[m.context].handle) return send_to(context, std::move(m));
    m.done();
  }

  void tell_of_faults() {
    send_to(shared_.directory.fault_keeper.get(), faults_changed{});
    for (std::size_t i = 0; i < children().size(); ++i) {
      strike(i);
      if (is_context(i) && children()[i].handle) send_to(children()[i].handle, faults_changed{});
    }
    if (shared_.faults.at_child("root", shared_.time.steady_ms())) quit(caf::exit_reason::kill);
  }

  bool is_context(std::size_t i) const { return i < shared_.system.contexts.size(); }

  std::shared_ptr<notification_sink> sink_;
  std::function<void(const std::string&)> give_up_;
};

}  // namespace

caf::actor spawn_root_supervisor(caf::actor_system& actors, services& shared, std::shared_ptr<notification_sink> sink,
                                 std::function<void(const std::string&)> give_up) {
  return actors.spawn<root_supervisor>(shared, std::move(sink), std::move(give_up));
}

}  // namespace crema::actors
