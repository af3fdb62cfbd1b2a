#include "actors/supervision/context_supervisor.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "actors/background/fan_out_sender.hpp"
#include "actors/background/projector.hpp"
#include "actors/calls/call_dispatcher.hpp"
#include "actors/messaging/relay.hpp"
#include "actors/supervision/bulkhead.hpp"
#include "actors/supervision/supervisor.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/projection.hpp"

namespace crema::actors {

namespace {

struct drop_after_barrier {
  waiting_change change;
  std::uint64_t generation = 0;
};
struct check_started {};
constexpr milliseconds start_check_interval{2};
// The journal keeps one fencing token (an epoch) for each partition number. The projector of a view that spans shards also needs a token,
// but belongs to no partition. It therefore uses this constant plus the view's index as its partition number. That partition number is
// never written to disk.
constexpr std::uint16_t first_global_view_partition = 0xE000;

// One context's part of the supervision tree: its bulkhead with the partitions, its projector, its call dispatcher, its fan-out sender and
// its relays. Starts and stops the context.
class context_supervisor : public supervisor {
 public:
  context_supervisor(caf::actor_config& cfg, services& shared, const context_declaration& context, bool running)
      : supervisor(cfg, shared, context.name + "/", context.name + "/"), context_(context), running_(running) {}

  // The restart strategy is one_for_one, because the children share no state. The bulkhead answers its callers when it terminates, and the
  // projector and the call dispatcher resume from their stored positions.
  caf::behavior make_behavior() override {
    supervise(children_of_context());
    if (running_)
      start_context();
    else
      telemetry::log(telemetry::level::warn,
                     with_program_name("a context stays stopped because an operator has stopped it; to start it, run: crema context start"),
                     {{"context", context_.name}});
    return supervising([this](const context_switch& r) { switch_to(r); }, [this](faults_changed) { notify_of_faults(); },
                       [this](waiting_change& m) { drop_while_stopped(std::move(m), std::nullopt); },
                       [this](drop_after_barrier& m) { drop_while_stopped(std::move(m.change), m.generation); },
                       [this](check_started) {
                         if (!running_ || is_stopping()) return;
                         if (shared_.contexts[context_.index].partitions_closed.load() > 0)
                           send_after(this, start_check_interval, check_started{});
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
  enum class role : std::uint8_t { bulkhead, projector, global_projector, calls, fan_out_sender, relay };
  struct part {
    role is = role::bulkhead;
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
    if (!context_.service) add(role::bulkhead, 0, "bulkhead", &slots.bulkhead(own));
    const auto here = shared_.settings.place;
    if (std::ranges::any_of(shared_.system.views, [&](const auto& v) { return owned(v) && !storage::spans_shards(v, here); }))
      add(role::projector, storage::view_partition, "projector", &slots.projector(own));
    for (const auto& v : shared_.system.views)
      if (owned(v) && storage::follows_all_shards(v, here))
        add(role::global_projector, static_cast<std::uint16_t>(first_global_view_partition + v.index), "projector-" + v.name,
            &slots.global_projector(v.index));
    if (shared_.system.sends_calls(context_)) add(role::calls, storage::call_partition, "calls", &slots.calls(own));
    if (std::ranges::count(shared_.system.fan_outs, own, &fan_out_declaration::receiver) > 0)
      add(role::fan_out_sender, storage::fan_out_partition, "fan-out", &slots.fan_out_sender(own));
    const auto shards = shared_.locations.shards_of(context_);
    for (auto to = shards.first; to < shards.end() && shared_.system.receives_cross_shard(context_); ++to)
      if (const auto queue = storage::queue_to_shard(own, to); to != here.shard)
        add(role::relay, queue.partition, "relay-" + std::to_string(to), &slots.relay(queue));
    return all;
  }

  // Changes the child's fencing token (the epoch of its partition), so that the journal rejects appends from the child's actors that are
  // still running. Messages that were on their way to the child are not lost: requests and asks are rejected, and durable messages wait on
  // disk.
  void fence_off(std::size_t i) {
    unregister(i);
    if (parts_[i].is != role::bulkhead) shared_.journal.set_epoch({context_.index, parts_[i].partition}, shared_.random.next());
  }

  caf::actor spawn_child(std::size_t i) override {
    const fence guard{{context_.index, parts_[i].partition}, shared_.random.next()};
    if (parts_[i].is != role::bulkhead) shared_.journal.set_epoch(guard.where, guard.epoch);
    auto& s = shared_;
    switch (parts_[i].is) {
      case role::bulkhead: return spawn_bulkhead(*this, s, context_);
      case role::projector:
        return spawn_projector(*this, {s, s.faults, s.spans, s.directory, s.contexts[context_.index], s.jobs, s.view_readers}, context_,
                               guard);
      case role::global_projector: {
        const auto& view = s.system.views[guard.where.partition - first_global_view_partition];
        return spawn_global_projector(*this,
                                      {s, s.records, s.faults, s.spans, s.directory, s.partners->network(), s.global_views[view.index],
                                       s.types_to_follow, s.unreadable, s.jobs, s.admission, s.view_readers},
                                      view, guard);
      }
      case role::calls:
        return spawn_call_dispatcher(*this,
                                     {s, s.metrics, s.random, s.spans, s.records, s.first_sequence, s.contexts, s.failed, s.directory,
                                      s.locations, s.dispatcher, s.sink, s.transport},
                                     context_, guard);
      case role::fan_out_sender:
        return spawn_fan_out_sender(*this, {s, s.records, s.contexts, s.locations, s.dispatcher, s.transactions, s.directory, s.jobs},
                                    guard);
      case role::relay: return spawn_relay(*this, {s, s.records, s.partners->network(), s.directory}, guard);
    }
    return {};
  }

  void notify_of_faults() {
    for (std::size_t i = 0; i < children().size(); ++i) {
      fire_fault(i);
      if (parts_[i].is == role::bulkhead) send_to(children()[i].handle, faults_changed{});
    }
  }

  bool may_start(std::size_t) const override { return running_ && !is_stopping(); }
  void on_child_failed(std::size_t, milliseconds) override { ++shared_.contexts[context_.index].restarts; }

  // If a projector fails because it cannot read the store, it is restarted without limit, and the failure never terminates its context.
  bool is_isolated(std::size_t i, const caf::error& reason) const override {
    return (parts_[i].is == role::projector || parts_[i].is == role::global_projector) && reason == caf::sec::runtime_error;
  }

  void switch_to(const context_switch& r) {
    switched_.push_back(r.done);
    if (r.running == running_ && !is_stopping()) return finish_switch();
    running_ = r.running;
    if (is_stopping()) return;  // all_stopped() continues once the children have terminated
    if (running_)
      start_context();
    else
      stop_context();
  }

  // Drops messages of a stopped context at an operator's request. No actor holds these messages, so this supervisor drops them itself. It
  // first waits until all earlier appends are durable, so that the stored outbox shows which messages are still waiting.
  void drop_while_stopped(waiting_change change, std::optional<std::uint64_t> generation_at_barrier) {
    if (running_ || is_stopping() || shared_.contexts[context_.index].bulkhead.has_owner) return change.skip_all(context_in_transition());
    if (generation_at_barrier != generation_)
      return shared_.journal.after_durable(this, drop_after_barrier{std::move(change), generation_});
    ++generation_;
    const auto now = shared_.store.read();
    for (const auto& [ref, e] : change.entries) {
      if (now->get(storage::table::outbox, storage::outbox_key(ref, shared_.types)))
        shared_.dispatcher.drop(e, shared_.records.now(), std::nullopt);
      else
        e.done(no_longer_waiting());
    }
  }

  void start_context() {
    ++generation_;
    for (std::size_t i = 0; i < children().size(); ++i)
      if (!children()[i].handle) start(i);
    shared_.contexts[context_.index].running = true;
    if (!shared_.locations.is_foreign(context_)) telemetry::log(telemetry::level::info, "a context started", {{"context", context_.name}});
    send_after(this, start_check_interval, check_started{});
  }

  // Stops the children in the reverse order of their start.
  void stop_context() {
    shared_.contexts[context_.index].running = false;
    for (auto i = children().size(); i-- > 0;) {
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
    for (const auto& notify : std::exchange(switched_, {})) notify();
  }

  const context_declaration& context_;
  std::vector<part> parts_;  // the role of each child, at the child's index
  bool running_;
  // Counts the starts of the context and the drops of messages, both of which may remove messages from the outbox. If the count changes
  // while a drop waits for the journal, the drop must wait again before it can trust the stored outbox.
  std::uint64_t generation_ = 0;
  std::vector<std::function<void()>> switched_;
};

}  // namespace

caf::actor spawn_context_supervisor(base_actor& parent, services& shared, const context_declaration& context, bool running) {
  return parent.spawn<context_supervisor, caf::monitored>(shared, context, running);
}

}  // namespace crema::actors
