#include "testkit/virtual_node.hpp"

#include <caf/scheduler/test_coordinator.hpp>

#include "actors/network/requests/request_layer.hpp"
#include "actors/supervision/services.hpp"
#include "recovery/protocol/shard_recovery.hpp"
#include "storage/kv/faulty/faulty_store.hpp"

namespace crema::testing {

namespace {

std::string name_of_leader(shard_id shard) { return "leader-" + std::to_string(shard); }

}  // namespace

void recording_sink::deliver(outgoing_notification n, std::function<void(delivery_report)> done) {
  ++tries[n.id];
  if (hangs && hangs(n)) {
    ++hanging;
    return;
  }
  auto report = answers ? answers(n) : delivery_report{failures_left > 0 ? result_kind::retry : result_kind::succeeded, "not now"};
  if (failures_left > 0) --failures_left;
  if (report.is == result_kind::succeeded) delivered.push_back({n.id, n.to, n.text, n.trace, n});
  done(std::move(report));
}

virtual_node::virtual_node(std::shared_ptr<const system_declaration> system, actors::runtime_settings settings,
                           std::shared_ptr<storage::store> disk)
    : system_(std::move(system)), settings_(std::move(settings)), disk_(std::move(disk)) {}

virtual_node::~virtual_node() { stop(); }

// The request layer survives the node's crashes. Its pending requests still end at each crash, and request numbers are never reused.
void virtual_node::connect(std::function<void(const shard_message&)> send) {
  const auto place = settings_.place;
  requests_ = std::make_unique<actors::request_layer>(actors::request_layer::parts{
      .node = name_of_leader(place.shard), .shards = place.shards, .time = clock_, .seed = place.shard, .loops_back = true});
  for (shard_id shard = 0; shard < place.shards; ++shard) {
    requests_->route(shard).connect({[send](const std::string& /*node*/, const actors::request_envelope& envelope) {
      send({envelope});
      return true;
    }});
    requests_->route(shard).set_leader({1, name_of_leader(shard)});
  }
}

void virtual_node::receive(const shard_message& m) { requests_->route(m.envelope.header.to).receive(name_of_leader(m.from()), m.envelope); }

void virtual_node::set_down(shard_id other, bool is_down) {
  requests_->route(other).set_availability(is_down ? actors::availability::down : actors::availability::up);
}

void virtual_node::set_ended(shard_id other, bool has_ended) { requests_->route(other).set_ended(has_ended); }

void virtual_node::start() {
  if (settings_.place.shards > 1 && !requests_) connect([](const shard_message&) {});  // messages to the other shards are dropped
  failed_with.clear();
  metrics_ = std::make_unique<telemetry::metrics>();
  traces_ = std::make_unique<telemetry::trace_ring>(trace_settings);
  actors::shard_environment parts;
  parts.system = system_.get();
  parts.store = disk_.get();
  parts.time = &clock_;
  parts.metrics = metrics_.get();
  parts.traces = traces_.get();
  parts.sink = sink;
  parts.transport = transport;
  if (confirm_leadership)
    parts.confirm_leadership = [confirm = confirm_leadership](const storage::waker&) {
      confirm();
      return true;
    };
  parts.requests = requests_.get();
  parts.recovery = &recovery::shard_recovery_protocol();
  parts.shard_map = shard_map;
  parts.on_failure = [this](const std::string& why) { failed_with = why; };
  start_with(std::move(parts));
}

void virtual_node::start_on(std::shared_ptr<storage::store> disk, actors::shard_environment parts, actors::runtime_settings settings) {
  disk_ = std::move(disk);
  settings_ = std::move(settings);
  parts.store = disk_.get();
  start_with(std::move(parts));
}

void virtual_node::stop() {
  if (!node_) return;
  count_cross_shard_asks(earlier_asks_);
  node_->stop();
  node_.reset();
}

void virtual_node::crash() {
  stop();
  start();
}

void virtual_node::die() {
  stop();
  faulty_disk_.reset();
  disk_.reset();
}

void virtual_node::replace_store(std::shared_ptr<storage::store> disk) {
  stop();
  disk_ = std::move(disk);
}

void virtual_node::crash_and_replace_store(std::shared_ptr<storage::store> disk) {
  replace_store(std::move(disk));
  start();
}

bool virtual_node::run_actors() { return coordinator().run() > 0; }

bool virtual_node::commit() { return node_->shared().journal.pump(); }

void virtual_node::run_until_idle() {
  do run_actors();
  while (commit());
}

bool virtual_node::step() { return coordinator().try_run_once() || commit(); }

void virtual_node::pass_time(std::chrono::milliseconds d) {
  clock_.advance(d);
  if (node_) coordinator().advance_time(d);
  if (!requests_ || clock_.steady_ms() < next_tick_ms_) return;
  next_tick_ms_ = clock_.steady_ms() + actors::shard_route::tick_interval.count();
  for (shard_id shard = 0; shard < requests_->shards(); ++shard) requests_->route(shard).tick();
}

void virtual_node::skip_to(std::uint64_t next_offset) {
  auto& s = shared();
  if (node_->runs() && s.partners->serves() && s.journal.next_sequence() < next_offset)
    s.journal.append({.record = s.records.new_record({}), .not_before = next_offset - 1});
}

void virtual_node::advance_without_disk(std::chrono::milliseconds d) {
  for (auto left = d; left.count() > 0; left -= std::chrono::milliseconds(1)) {
    pass_time(std::chrono::milliseconds(1));
    run_actors();
  }
}

void virtual_node::advance(std::chrono::milliseconds d) {
  for (auto left = d; left.count() > 0; left -= std::chrono::milliseconds(1)) {
    pass_time(std::chrono::milliseconds(1));
    run_until_idle();
  }
}

void virtual_node::add_cross_shard_asks(std::map<std::string, std::uint64_t>& to) const {
  for (const auto& [between, asks] : earlier_asks_) to[between] += asks;
  count_cross_shard_asks(to);
}

caf::scheduler::test_coordinator& virtual_node::coordinator() {
  return dynamic_cast<caf::scheduler::test_coordinator&>(node_->actor_system().scheduler());
}

void virtual_node::count_cross_shard_asks(std::map<std::string, std::uint64_t>& to) const {
  if (!node_ || settings_.place.shards == 1 || !has_started_) return;
  for (const auto& asker : system_->contexts)
    for (const auto& participant : system_->contexts)
      if (const auto asks = node_->shared().contexts[asker.index].asks_to_other_shards[participant.index].load(); asks > 0)
        to[asker.name + " -> " + participant.name] += asks;
}

void virtual_node::start_with(actors::shard_environment parts) {
  parts.manual_scheduler = [](caf::actor_system& all) { dynamic_cast<caf::scheduler::test_coordinator&>(all.scheduler()).run(); };
  if (settings_.faults_enabled) wrap_store_with_faults(parts);
  has_started_ = false;
  node_ = std::make_unique<actors::shard>(parts, settings_);
  node_->start();
  has_started_ = true;
}

void virtual_node::wrap_store_with_faults(actors::shard_environment& parts) {
  const auto plan = std::make_shared<storage::fault_plan>(1, [this](std::chrono::milliseconds d) { clock_.advance(d); });
  faulty_disk_ = storage::make_faulty_store(disk_, plan);
  parts.store = faulty_disk_.get();
  parts.install_commit_hook = [plan](storage::commit_fault_hook ask) { plan->set_commit_hook(std::move(ask)); };
  parts.kill_process = [this] { ++killed; };
}

}  // namespace crema::testing
