#include "actors/supervision/context_supervisor.hpp"

#include <algorithm>

#include "actors/entity/partition_supervisor.hpp"
#include "actors/messaging/bulkhead.hpp"
#include "actors/messaging/relay.hpp"
#include "base/telemetry/log.hpp"

namespace crema::actors {

namespace {
struct look_whether_open {};
constexpr milliseconds look_whether_open_every{2};
constexpr std::size_t bulkhead_child = 0;
}  // namespace

context_supervisor::context_supervisor(caf::actor_config& cfg, services& shared, const context_declaration& context,
                                       std::shared_ptr<notification_sink> sink, bool running)
    : supervisor(cfg, shared, context.name + "/"), context_(context), sink_(std::move(sink)), running_(running) {}

// one_for_one: each partition writes under its own fence and wakes from disk, the bulkhead answers its callers as it ends, projector and
// notifier read on from where they had come. None holds anything that another would have to forget with it.
caf::behavior context_supervisor::make_behavior() {
  supervise(children_of_context());
  start(bulkhead_child);
  if (running_) start_context();
  return supervising([this](const switch_request& r) { switch_to(r); },
                     [this](look_whether_open) {
                       if (!running_ || is_stopping()) return;
                       if (shared_.contexts[context_.index].lanes_closed.load() > 0)
                         send_after(this, look_whether_open_every, look_whether_open{});
                       else
                         finish_switch();
                     });
}

std::vector<supervisor::child> context_supervisor::children_of_context() {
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

void context_supervisor::on_exit() {
  shared_.contexts[context_.index].running = false;
  for (std::size_t i = 0; i < parts_.size(); ++i) fence_off(i);
  supervisor::on_exit();
  finish_switch();
}

// What is left of it can write no more; what is under way comes back and is refused or waits on disk.
void context_supervisor::fence_off(std::size_t i) {
  unregister(i);
  if (parts_[i].is != role::bulkhead) shared_.journal.set_epoch({context_.index, parts_[i].partition}, shared_.random.next());
}

caf::actor context_supervisor::spawn_child(std::size_t i) {
  const fence guard{{context_.index, parts_[i].partition}, shared_.random.next()};
  if (parts_[i].is != role::bulkhead) shared_.journal.set_epoch(guard.where, guard.epoch);
  switch (parts_[i].is) {
    case role::bulkhead: return spawn<bulkhead, caf::monitored>(shared_, context_);
    case role::partition: return spawn<partition_supervisor, caf::monitored>(shared_, context_, guard);
    case role::projector: return spawn<projector, caf::monitored>(shared_, context_, guard, projection_failures_);
    case role::notifier: return spawn<notifier, caf::monitored>(shared_, context_, guard, sink_);
    case role::relay: return spawn<relay, caf::monitored>(shared_, guard);
  }
  return {};
}

// A view that throws is the view's matter: tried poison_attempts times for each event, and never the end of its context.
bool context_supervisor::is_isolated(std::size_t i, const caf::error& reason) const {
  return parts_[i].is == role::projector && reason == caf::sec::runtime_error;
}

// ---- starting and stopping the context

void context_supervisor::switch_to(const switch_request& r) {
  switched_.push_back(r.done);
  if (r.running == running_ && !is_stopping()) return finish_switch();
  running_ = r.running;
  if (is_stopping()) return;  // its children are on their way out already
  if (running_)
    start_context();
  else
    stop_context();
}

void context_supervisor::start_context() {
  for (std::size_t i = 0; i < children().size(); ++i)
    if (!children()[i].handle) start(i);
  shared_.contexts[context_.index].running = shared_.contexts[context_.index].has_run = true;
  telemetry::log(telemetry::level::info, "a context started", {{"context", context_.name}});
  send_after(this, look_whether_open_every, look_whether_open{});
}

// In reverse order of their start; the bulkhead stays and refuses at once.
void context_supervisor::stop_context() {
  shared_.contexts[context_.index].running = false;
  for (auto i = children().size(); i-- > 0;) {
    if (i == bulkhead_child) continue;
    fence_off(i);
    stop(i);
  }
  if (!is_stopping()) finish_switch();
}

void context_supervisor::all_stopped() {
  telemetry::log(telemetry::level::info, "a context stopped", {{"context", context_.name}});
  if (running_)
    start_context();
  else
    finish_switch();
}

void context_supervisor::finish_switch() {
  for (const auto& tell : std::exchange(switched_, {}))
    if (tell) tell();
}

}  // namespace crema::actors
