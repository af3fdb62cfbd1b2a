// A whole node in virtual time: its actors and its journal run only when they are stepped, on the caller's thread. It depends on no test
// framework: test_node.cpp and Crema's own tests step it by hand, the simulator by a seed (sim/simulation.hpp).
#pragma once

#include <caf/scheduler/test_coordinator.hpp>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/node.hpp"
#include "actors/supervision/services.hpp"
#include "core/ports/notification_sink.hpp"
#include "storage/kv/faulty/faulty_store.hpp"

namespace crema::testing {

class virtual_clock final : public actors::clock {
 public:
  timestamp wall() const noexcept override { return {now_us_ / 1000 + wall_jump_ms_}; }
  std::int64_t steady_us() const noexcept override { return now_us_; }
  void advance(std::chrono::microseconds d) { now_us_ += d.count(); }
  /// Shifts the wall clock forward or back. The steady clock is unaffected.
  void jump(std::chrono::milliseconds d) { wall_jump_ms_ += d.count(); }
  /// The sum of all jumps.
  std::chrono::milliseconds error() const noexcept { return std::chrono::milliseconds(wall_jump_ms_); }
  void reset_wall_clock() { wall_jump_ms_ = 0; }

 private:
  std::int64_t now_us_ = 1614225600000000;  // 2021-02-25T04:00:00Z
  std::int64_t wall_jump_ms_ = 0;
};

/// Records delivered notifications. Can be set to fail for all or some receivers.
class recording_sink final : public notification_sink {
 public:
  using verdict = call_verdict::kind;
  struct letter {
    std::string id, to, text;
    trace_context trace;
    notification whole{};
  };
  std::vector<letter> delivered;
  std::map<std::string, int> tries;  ///< by id
  int failures_left = 0;
  std::function<delivery_report(const outgoing_notification&)> answers;  ///< if set, decides each attempt's result
  std::function<bool(const outgoing_notification&)> hangs;               ///< if set, selects the attempts that never complete
  int hanging = 0;
  void deliver(outgoing_notification n, std::function<void(delivery_report)> done) override {
    ++tries[n.id];
    if (hangs && hangs(n)) {
      ++hanging;
      return;
    }
    auto report = answers ? answers(n) : delivery_report{failures_left > 0 ? verdict::retry : verdict::succeeded, "not now"};
    if (failures_left > 0) --failures_left;
    if (report.is == verdict::succeeded) delivered.push_back({n.id, n.to, n.text, n.trace, n});
    done(std::move(report));
  }
};

class virtual_node {
 public:
  virtual_node(system_declaration system, actors::runtime_settings settings, std::shared_ptr<storage::store> disk)
      : virtual_node(std::make_shared<const system_declaration>(std::move(system)), std::move(settings), std::move(disk)) {}
  /// Shards behind one shard router must share their declaration: a query names its finder by address.
  virtual_node(std::shared_ptr<const system_declaration> system, actors::runtime_settings settings, std::shared_ptr<storage::store> disk)
      : system_(std::move(system)), settings_(std::move(settings)), disk_(std::move(disk)) {}
  ~virtual_node() { stop(); }
  virtual_node(const virtual_node&) = delete;
  virtual_node& operator=(const virtual_node&) = delete;

  void start() {
    failed_with.clear();
    metrics_ = std::make_unique<telemetry::metrics>();
    traces_ = std::make_unique<telemetry::trace_ring>(trace_settings);
    actors::node_dependencies parts;
    parts.system = system_.get();
    parts.store = disk_.get();
    parts.time = &clock_;
    parts.metrics = metrics_.get();
    parts.traces = traces_.get();
    parts.sink = sink;
    parts.transport = transport;
    if (confirm_leadership) parts.confirm_leadership = [confirm = confirm_leadership](const storage::waker&) { return confirm(), true; };
    parts.send_to_shard = send_to_shard;
    parts.shard_map = shard_map;
    parts.on_failure = [this](const std::string& why) { failed_with = why; };
    start_with(std::move(parts));
  }
  /// As a cluster's leader does: with parts and settings of its own.
  void start_on(std::shared_ptr<storage::store> disk, actors::node_dependencies parts, actors::runtime_settings settings) {
    disk_ = std::move(disk);
    settings_ = std::move(settings);
    parts.store = disk_.get();
    start_with(std::move(parts));
  }
  /// Uncommitted steps are lost.
  void stop() {
    if (!node_) return;
    count_cross_shard_asks(earlier_asks_);
    node_->stop();
    node_.reset();
  }
  /// As if the process had been killed: what is not committed is gone.
  void crash() {
    stop();
    start();
  }
  /// Ends the process and releases its store.
  void die() {
    stop();
    faulty_disk_.reset();
    disk_.reset();
  }
  /// Stops it. The next start uses this store.
  void replace_store(std::shared_ptr<storage::store> disk) {
    stop();
    disk_ = std::move(disk);
  }
  /// Crashes, and continues with another store object for the same disk.
  void crash_and_replace_store(std::shared_ptr<storage::store> disk) {
    replace_store(std::move(disk));
    start();
  }

  /// Runs the actors only, as far as they get without the disk.
  void run_actors() { coordinator().run(); }
  bool commit() { return node_->shared().journal.pump(); }
  /// Until nothing is left to do at this moment.
  void run_until_idle() {
    do run_actors();
    while (commit());
  }
  /// One actor handles one message, or, where no actor has anything to do, one commit happens. False: nothing is left to do.
  bool step() { return coordinator().try_run_once() || commit(); }
  /// Advances time without running the work that becomes due.
  void pass_time(std::chrono::milliseconds d) {
    clock_.advance(d);
    if (node_) coordinator().advance_time(d);
  }
  /// Advances time for the actors, without commits.
  void advance_without_disk(std::chrono::milliseconds d) {
    for (auto left = d; left.count() > 0; left -= std::chrono::milliseconds(1)) {
      pass_time(std::chrono::milliseconds(1));
      run_actors();
    }
  }
  /// Advances time in small steps, and runs all work that becomes due.
  void advance(std::chrono::milliseconds d) {
    for (auto left = d; left.count() > 0; left -= std::chrono::milliseconds(1)) {
      pass_time(std::chrono::milliseconds(1));
      run_until_idle();
    }
  }

  /// Adds those of all its runs, by "asker -> partner".
  void add_cross_shard_asks(std::map<std::string, std::uint64_t>& to) const {
    for (const auto& [between, asks] : earlier_asks_) to[between] += asks;
    count_cross_shard_asks(to);
  }

  bool up() const noexcept { return node_ != nullptr; }
  actors::node& node() { return *node_; }
  virtual_clock& clock() { return clock_; }
  std::shared_ptr<storage::store> disk() const { return disk_; }
  const system_declaration& system() const { return *system_; }
  actors::services& shared() { return node_->shared(); }
  caf::scheduler::test_coordinator& coordinator() {
    return dynamic_cast<caf::scheduler::test_coordinator&>(node_->actor_system().scheduler());
  }

  std::shared_ptr<recording_sink> sink = std::make_shared<recording_sink>();
  std::string failed_with;                                          ///< why this run of the node failed; empty if it has not
  std::function<void()> confirm_leadership;                         ///< throws if it is lost; applies from the next start
  std::function<void(const actors::message_batch&)> send_to_shard;  ///< likewise, as does the next member
  std::shared_ptr<service_transport> transport;
  const storage::shard_map* shard_map = nullptr;
  int killed = 0;                                          ///< how often a fault meant to kill the process
  telemetry::trace_settings trace_settings{16000, {}, 0};  ///< from the next start on

 private:
  void count_cross_shard_asks(std::map<std::string, std::uint64_t>& to) const {
    if (!node_ || settings_.place.shards == 1 || !has_started_) return;
    for (const auto& asker : system_->contexts)
      for (const auto& partner : system_->contexts)
        if (const auto asks = node_->shared().contexts[asker.index].asks_to_other_shards[partner.index].load(); asks > 0)
          to[asker.name + " -> " + partner.name] += asks;
  }
  void start_with(actors::node_dependencies parts) {
    parts.manual_scheduler = [](caf::actor_system& all) { dynamic_cast<caf::scheduler::test_coordinator&>(all.scheduler()).run(); };
    if (settings_.faults_enabled) wrap_store_with_faults(parts);
    has_started_ = false;
    node_ = std::make_unique<actors::node>(parts, settings_);
    node_->start();
    has_started_ = true;
  }
  // Repeated at each start of the node, as in a real process.
  void wrap_store_with_faults(actors::node_dependencies& parts) {
    const auto plan = std::make_shared<storage::fault_plan>(1, [this](std::chrono::milliseconds d) { clock_.advance(d); });
    faulty_disk_ = storage::make_faulty_store(disk_, plan);
    parts.store = faulty_disk_.get();
    parts.install_commit_hook = [plan](storage::commit_fault_hook ask) { plan->advise(std::move(ask)); };
    parts.kill_process = [this] { ++killed; };
  }

  std::shared_ptr<const system_declaration> system_;
  actors::runtime_settings settings_;
  std::shared_ptr<storage::store> disk_;
  std::unique_ptr<storage::store> faulty_disk_;
  virtual_clock clock_;
  std::unique_ptr<telemetry::metrics> metrics_;
  std::unique_ptr<telemetry::trace_ring> traces_;
  std::unique_ptr<actors::node> node_;
  bool has_started_ = false;
  std::map<std::string, std::uint64_t> earlier_asks_;
};

}  // namespace crema::testing
