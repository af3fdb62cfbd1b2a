#include "testkit/sim/fault_driver.hpp"

#include <algorithm>
#include <array>
#include <caf/local_actor.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/send.hpp>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "actors/supervision/services.hpp"
#include "core/operations/operations.hpp"
#include "testkit/sim/node_steps.hpp"

namespace crema::sim {

namespace {

std::string_view actor_killed_by(fault_kind kind) {
  switch (kind) {
    case fault_kind::kill_entity: return "crema.entity";
    case fault_kind::kill_partition: return "crema.partition";
    case fault_kind::kill_bulkhead: return "crema.bulkhead";
    case fault_kind::kill_projector: return "crema.projector";
    case fault_kind::kill_calls: return "crema.calls";
    case fault_kind::kill_timers: return "crema.timers";
    case fault_kind::kill_context: return "crema.context";
    case fault_kind::kill_root: return "crema.root";
    default: return {};
  }
}

}  // namespace

std::optional<fault_kind> fault_driver::fire_fault(std::uint64_t step) {
  for (; next_ < faults_.size() && faults_[next_].step <= step; ++next_) waiting_.push_back(faults_[next_]);
  for (std::size_t i = 0; i < lasting_.size();) {
    if (lasting_[i].ends > step) {
      ++i;
      continue;
    }
    const auto stop = std::move(lasting_[i].stop);
    lasting_.erase(lasting_.begin() + static_cast<std::ptrdiff_t>(i));
    stop();
  }
  const auto still = std::find_if(waiting_.begin(), waiting_.end(), [&](const fault& f) { return fires(f); });
  if (still == waiting_.end()) return std::nullopt;
  fired_faults_.push_back(*still);
  waiting_.erase(still);
  return fired_faults_.back().kind;
}

void fault_driver::end() {
  next_ = faults_.size();
  waiting_.clear();
  for (auto& l : lasting_) l.stop();
  lasting_.clear();
  site_.heal();
  for (auto* n : site_.running_shards()) n->node().read(operations::remove_faults{});
}

void fault_driver::last(const fault& f, std::function<void()> stop) {
  constexpr std::uint64_t steps_max = 300;
  lasting_.push_back({f.step + 1 + f.pick % steps_max, std::move(stop)});
}

bool fault_driver::fires(const fault& f) {
  if (f.kind == fault_kind::skip_to_timer) return skip_to_timer(f);
  if (is_service_message_fault(f.kind)) {
    services_.begin(f);
    return true;
  }
  if (f.kind == fault_kind::service_outage) {
    begin_outage(f);
    return true;
  }
  const auto actor = actor_killed_by(f.kind);
  const bool is_of_actors =
      !actor.empty() || !registry_name_of(f.kind).empty() || f.kind == fault_kind::stop_context || f.kind == fault_kind::sink_fails;
  if (is_of_actors) {
    const auto shards = site_.running_shards();
    if (shards.empty()) return false;
    auto* const n = shards[f.pick / 7 % shards.size()];
    if (!actor.empty()) return kill(*n, actor, f.pick);
    if (f.kind == fault_kind::stop_context) return stop_context(*n, f);
    if (f.kind != fault_kind::sink_fails) return inject(*n, f);
    n->sink->failures_left = static_cast<int>(1 + f.pick % 8);
    return true;
  }
  if (!site_.fire_fault(f)) return false;
  if (lasts(f.kind)) last(f, [this] { site_.heal(); });
  return true;
}

bool fault_driver::skip_to_timer(const fault& f) {
  const auto left = until_next_timer(site_.running_shards());
  if (!left) return false;
  const std::chrono::milliseconds early(1 + f.pick % 20);
  if (*left > early) site_.pass_time(*left - early);
  return true;
}

// An outage has three phases. First, responses are lost, so calls that the service has executed stay unresolved. Then the clock skips
// ahead, sometimes past the lifetime of the calls' idempotency keys. Finally, connections are refused for some more steps.
void fault_driver::begin_outage(const fault& f) {
  using namespace std::chrono_literals;
  const auto keys = services_.key_lifetime();
  const std::array<std::chrono::milliseconds, 6> lengths{11min, 2h, keys * 9 / 10, keys + 1min, keys + 2h, keys + 48h};
  services_.set_reach(external_world::reach::silent);
  last(f, [this, length = lengths[f.pick % lengths.size()]] {
    services_.set_reach(external_world::reach::down);
    site_.pass_time(length);
  });
  lasting_.push_back({lasting_.back().ends + f.pick / 7 % 300, [this] { services_.set_reach(external_world::reach::up); }});
}

bool fault_driver::kill(testing::virtual_node& n, std::string_view actor, std::uint64_t pick) {
  std::vector<caf::local_actor*> found;
  for (auto* job : n.coordinator().jobs)
    if (auto* a = dynamic_cast<caf::local_actor*>(job); a != nullptr && actor == a->name()) found.push_back(a);
  if (found.empty()) return false;
  caf::anon_send_exit(found[pick % found.size()]->address(), caf::exit_reason::kill);
  return true;
}

bool fault_driver::stop_context(testing::virtual_node& n, const fault& f) {
  std::vector<std::string> used;
  for (const auto& c : n.system().contexts)
    if (c.is_used(n.shared().settings.system)) used.push_back(c.name);
  const auto name = used[f.pick % used.size()];
  n.node().run(operations::switch_context{name, false}, [](const auto&) {});
  last(f, [this, name] {
    to_start_->push_back(name);
    start_contexts();
  });
  return true;
}

void fault_driver::start_contexts() {
  if (to_start_->empty() || site_.running_shards().empty()) return;
  for (const auto& name : std::exchange(*to_start_, {}))
    for (auto* n : site_.running_shards())
      n->node().run(operations::switch_context{name, true}, [again = to_start_, name](const auto& started) {
        if (!started && std::ranges::count(*again, name) == 0) again->push_back(name);
      });
}

namespace {

// The request for the fault registry. The fault's `pick` selects target and severity.
nlohmann::json registry_fault(const fault& f, const system_declaration& system, const system_settings& settings) {
  std::vector<std::string> in_use, showing;
  for (const auto& c : system.contexts)
    if (c.state != nullptr && c.is_used(settings)) in_use.push_back(c.name);
  for (const auto& v : system.views) showing.push_back(system.contexts[v.context].name);
  const auto one = in_use[f.pick % in_use.size()];
  const auto other = in_use[f.pick / in_use.size() % in_use.size()];
  nlohmann::json j{{"kind", registry_name_of(f.kind)}, {"target", one}, {"seed", 1 + f.pick}, {"durationMs", 1 + f.pick % 400}};
  switch (f.kind) {
    case fault_kind::inject_crash: j["rate"] = 0.5; break;
    case fault_kind::inject_throw:
      j["rate"] = 0.5;
      j["count"] = 3;
      break;  // the fault fires too few times to turn a message into a dead letter
    case fault_kind::inject_slow: j["delayMaxMs"] = 30; break;
    case fault_kind::inject_hang: j["count"] = 2; break;
    case fault_kind::inject_full: j["count"] = 3; break;
    case fault_kind::inject_stall: j["target"] = showing[f.pick % showing.size()] + "/projector"; break;
    case fault_kind::inject_delay: j["delayMaxMs"] = 100; [[fallthrough]];
    default:
      j["target"] = one + "->" + other;
      j["rate"] = 0.5;
      break;
  }
  return j;
}

}  // namespace

bool fault_driver::inject(testing::virtual_node& n, const fault& f) {
  if (f.kind == fault_kind::inject_stall && n.system().views.empty()) return false;
  const auto wanted = registry_fault(f, n.system(), n.shared().settings.system);
  if (const auto added = n.node().try_read(operations::add_fault{wanted}); !added)
    throw std::logic_error(wanted.dump() + ": " + added.why().detail);
  return true;
}

}  // namespace crema::sim
