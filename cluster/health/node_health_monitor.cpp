#include "cluster/health/node_health_monitor.hpp"

#include <algorithm>
#include <utility>

#include "core/base/process/wake_batch.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/tls/certificate_expiries.hpp"

namespace crema::cluster {

node_health_monitor::node_health_monitor(const node_settings& settings, std::shared_ptr<environment> env, const actors::clock& machine,
                                         telemetry::metrics& metrics)
    : settings_(settings),
      env_(std::move(env)),
      machine_(machine),
      replicas_(settings.shards),
      clock_offset_(metrics.make_gauge("crema_cluster_clock_offset_seconds", "How far this node's clock is ahead of most other nodes")),
      duplicates_(metrics.make_gauge("crema_cluster_duplicate_names",
                                     "Number of node names under which this node recently rejected a second process")),
      detector_(settings.node, settings.node_health),
      view_(std::make_shared<node_health_view>(node_health_view{settings.node})),
      loop_(env_->make_loop(loop_kind::replica, [this] { return step(); })) {
  for (std::size_t d = 1; d < defect_names.size(); ++d)
    degraded_[static_cast<defect>(d)] = metrics.make_gauge("crema_cluster_degraded", "1 while this node is degraded for this reason",
                                                           {{"reason", std::string(defect_names[d])}});
}

void node_health_monitor::start(ports p) {
  ports_ = std::move(p);
  loop_->wake();
}

void node_health_monitor::measure(const std::function<void()>& sync) {
  const auto began = env_->now();
  sync();
  const auto took = env_->now() - began;
  const lock_guard lock(mutex_);
  sync_time_ += took;
  ++syncs_;
}

void node_health_monitor::receive(const std::string& node, std::string_view report) {
  const auto wall_ms = machine_.wall().ms;
  auto received = decode<node_health_report>(report);
  // The report lists the actor messages whose handling has crashed the sending node. Add them to this node's quarantine. A new leader waits
  // for health reports, so it knows these messages before its actors start.
  for (auto& c : std::exchange(received.crashes, {})) process::quarantine::add(std::move(c));
  const auto rejected = std::exchange(received.rejected_senders, {});
  process::sender_quarantine::of_process().set_periods_of(node, {rejected.begin(), rejected.end()},
                                                          process::sender_quarantine::steady_ms());
  const lock_guard lock(mutex_);
  idle_[node] = {env_->now(), std::exchange(received.idle, {})};
  detector_.receive(node, std::move(received), wall_ms, env_->now());
}

std::shared_ptr<const node_health_view> node_health_monitor::view() const {
  const lock_guard lock(mutex_);
  return view_;
}

std::optional<instant> node_health_monitor::idle_at(const std::string& node, shard_id shard, std::uint64_t term,
                                                    std::uint64_t applied) const {
  const lock_guard lock(mutex_);
  const auto found = idle_.find(node);
  if (found == idle_.end()) return std::nullopt;
  const auto& [at, idle] = found->second;
  return shard < idle.size() && idle[shard].term == term && idle[shard].index <= applied ? std::optional(at) : std::nullopt;
}

bool node_health_monitor::claim_balancing(instant now) {
  const lock_guard lock(mutex_);
  if (now < balances_at_) return false;
  balances_at_ = now + report_age_max;
  return true;
}

instant node_health_monitor::step() {
  // A replica whose current step takes longer than this may be hanging, so it is not reported as idle.
  constexpr std::chrono::milliseconds idle_step_max{100};
  constexpr std::chrono::minutes reports_crashes_for{1};
  const auto now = env_->now();
  auto seen = observe(now);
  unique_lock lock(mutex_);
  if (syncs_ > 0)
    seen.sync = std::chrono::duration_cast<std::chrono::microseconds>(std::exchange(sync_time_, {}) / std::exchange(syncs_, 0));
  const auto after = std::make_shared<const node_health_view>(detector_.step(seen, now));
  const auto before = std::exchange(view_, after);
  lock.unlock();
  const process::wake_batch together;
  auto own = after->reports.at(settings_.node);
  if (now.time_since_epoch() < reports_crashes_for)
    for (auto& c : process::quarantine::recent_crashes()) own.crashes.push_back({std::move(c)});
  for (const auto& t : process::sender_quarantine::of_process().local_periods(process::sender_quarantine::steady_ms()))
    own.rejected_senders.push_back({t});
  for (const auto& r : replicas_) {
    const auto term = r.busy_since.load() < now - idle_step_max ? 0 : r.idle_term.load();
    own.idle.push_back({term, term == 0 ? 0 : r.idle_index.load()});
  }
  const auto report = encode(own);
  for (const auto& node : seen.reachable) ports_.send(node, report);
  show(*before, *after);
  return now + heartbeat_interval - now.time_since_epoch() % heartbeat_interval;
}

defect_detector::observation node_health_monitor::observe(instant now) const {
  defect_detector::observation seen{machine_.wall().ms, ports_.nodes(), ports_.reachable(), ports_.is_ready()};
  for (shard_bits bit = 1; const auto& r : replicas_) {
    if (r.is_stalled(now)) seen.stalled |= bit;
    if (r.is_full) seen.full |= bit;
    if (r.is_damaged) seen.damaged |= bit;
    if (r.is_unrepairable) seen.unrepairable |= bit;
    if (r.awaits_snapshot) seen.awaits_snapshot |= bit;
    if (r.leads) seen.leads |= bit;
    bit <<= 1U;
  }
  for (const auto& name : ports_.duplicates())
    seen.warnings.push_back("A second node with the name " + name +
                            " was rejected. Node names must be unique: give the second node another cluster.node.");
  if (const auto& expiries = settings_.peer_connections.expiries)
    for (const auto& warning : expiries->warnings(seen.wall_ms)) seen.warnings.push_back(settings_.node + ": " + warning);
  return seen;
}

void node_health_monitor::show(const node_health_view& before, const node_health_view& after) const {
  const auto& findings = after.reports.at(settings_.node).findings;
  for (const auto& [kind, gauge] : degraded_) gauge.set(static_cast<double>(std::ranges::count(findings, kind, &finding::is)));
  clock_offset_.set(static_cast<double>(after.clock_offset_ms) / 1000);
  duplicates_.set(static_cast<double>(ports_.duplicates().size()));
  if (before.defect_of(settings_.node, every_shard).value_or(defect::none) == after.defect_of(settings_.node, every_shard)) return;
  if (findings.empty()) return telemetry::log(telemetry::level::info, "this node is healthy again");
  telemetry::log(telemetry::level::warn, "this node is degraded, so it transfers the leadership of its shards to healthier nodes",
                 {{"reason", findings.front().reason}});
}

}  // namespace crema::cluster
