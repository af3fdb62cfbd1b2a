#include "actors/supervision/supervisor.hpp"

#include <algorithm>
#include <caf/send.hpp>
#include <limits>
#include <utility>

#include "core/base/telemetry/log.hpp"

namespace crema::actors {

supervisor::supervisor(caf::actor_config& cfg, services& shared, std::string own_path, std::string path)
    : base_actor(cfg),
      shared_(shared),
      own_path_(std::move(own_path)),
      path_(std::move(path)),
      failures_(shared.settings),
      isolated_failures_(std::numeric_limits<std::uint32_t>::max(), shared.settings.restart_period, shared.settings.backoff_min,
                         shared.settings.backoff_max) {}

void supervisor::supervise(std::vector<child> children) {
  children_ = std::move(children);
  shared_.board.publish_failures(own_path_, {});
  set_down_handler([this](caf::down_msg& m) { on_down(m); });
}

// This supervisor is terminating, and cannot wait for an orderly stop of its children. It therefore kills them, in the reverse order of
// their start.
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
  publish_state(c, "running");
  fire_fault(i);
}

void supervisor::stop(std::size_t i) {
  auto& c = children_[i];
  publish_state(c, "stopped");
  unregister(i);
  if (!c.handle) return;
  if (!std::exchange(c.stopping, true)) ++stopping_;
  anon_send_exit(c.handle, caf::exit_reason::user_shutdown);
}

void supervisor::unregister(std::size_t i) {
  if (children_[i].slot != nullptr) children_[i].slot->set({});
}

void supervisor::publish_state(const child& c, const std::string& state, milliseconds waits) {
  shared_.board.publish_state(path_ + c.name, {state, c.restarts, c.last_failure, waits.count()});
}

void supervisor::fire_fault(std::size_t i) {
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
  shared_.board.publish_failures(own_path_, {failures_.times_ms().begin(), failures_.times_ms().end()});
  c.last_failure = to_string(reason);
  ++c.restarts;
  on_child_failed(i, wait.value_or(milliseconds(0)));
  publish_state(c, "restarting", wait.value_or(milliseconds(0)));
  if (!wait) {
    telemetry::log(telemetry::level::error, "too many restarts; escalating to the parent supervisor",
                   {{"child", path_ + c.name}, {"reason", c.last_failure}});
    return escalate(i);
  }
  telemetry::log(telemetry::level::warn, "a supervised actor ended and is restarted",
                 {{"child", path_ + c.name}, {"reason", c.last_failure}, {"wait_ms", std::to_string(wait->count())}});
  send_after(this, *wait, restart_child{i});
}

}  // namespace crema::actors
