// A whole node in virtual time: its actors and its journal run only when they are stepped, on the caller's thread. It depends on no test
// framework: test_node.cpp and Crema's own tests step it by hand, the simulator by a seed (sim/simulation.hpp).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/shard.hpp"
#include "core/ports/notification_sink.hpp"
#include "testkit/shard_message.hpp"

namespace caf::scheduler {
class test_coordinator;
}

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
  void deliver(outgoing_notification n, std::function<void(delivery_report)> done) override;
};

class virtual_node {
 public:
  virtual_node(system_declaration system, actors::runtime_settings settings, std::shared_ptr<storage::store> disk)
      : virtual_node(std::make_shared<const system_declaration>(std::move(system)), std::move(settings), std::move(disk)) {}
  /// Shards behind one shard router must share their declaration: a query names its finder by address.
  virtual_node(std::shared_ptr<const system_declaration> system, actors::runtime_settings settings, std::shared_ptr<storage::store> disk);
  ~virtual_node();
  virtual_node(const virtual_node&) = delete;
  virtual_node& operator=(const virtual_node&) = delete;

  /// With several shards, before the first start: gives the node a request layer, in which one virtual node leads each shard. All messages
  /// go to `send`, also those to its own shard.
  void connect(std::function<void(const shard_message&)> send);
  /// A message for its shard arrives. It may be stopped.
  void receive(const shard_message& m);
  /// Tells it whether another shard is known to be down.
  void set_down(shard_id other, bool is_down);

  void start();
  /// As a cluster's leader does: with parts and settings of its own.
  void start_on(std::shared_ptr<storage::store> disk, actors::shard_environment parts, actors::runtime_settings settings);
  /// Uncommitted steps are lost.
  void stop();
  /// As if the process had been killed: what is not committed is gone.
  void crash();
  /// Ends the process and releases its store.
  void die();
  /// Stops it. The next start uses this store.
  void replace_store(std::shared_ptr<storage::store> disk);
  /// Crashes, and continues with another store object for the same disk.
  void crash_and_replace_store(std::shared_ptr<storage::store> disk);

  /// Runs the actors only, as far as they get without the disk.
  void run_actors();
  bool commit();
  /// Until nothing is left to do at this moment.
  void run_until_idle();
  /// One actor handles one message, or, where no actor has anything to do, one commit happens. False: nothing is left to do.
  bool step();
  /// Advances time without running the work that becomes due.
  void pass_time(std::chrono::milliseconds d);
  /// With several shards: advances the journal to this offset with an empty record.
  void skip_to(std::uint64_t next_offset);
  /// Advances time for the actors, without commits.
  void advance_without_disk(std::chrono::milliseconds d);
  /// Advances time in small steps, and runs all work that becomes due.
  void advance(std::chrono::milliseconds d);

  /// Adds those of all its runs, by "asker -> partner".
  void add_cross_shard_asks(std::map<std::string, std::uint64_t>& to) const;

  bool up() const noexcept { return node_ != nullptr; }
  actors::shard& node() { return *node_; }
  virtual_clock& clock() { return clock_; }
  std::shared_ptr<storage::store> disk() const { return disk_; }
  const system_declaration& system() const { return *system_; }
  actors::services& shared() { return node_->shared(); }
  actors::request_layer* requests() { return requests_.get(); }  ///< null unless it is connected
  caf::scheduler::test_coordinator& coordinator();

  std::shared_ptr<recording_sink> sink = std::make_shared<recording_sink>();
  std::string failed_with;                       ///< why this run of the node failed; empty if it has not
  std::function<void()> confirm_leadership;      ///< throws if it is lost; applies from the next start
  std::shared_ptr<service_transport> transport;  ///< likewise
  const storage::shard_map* shard_map = nullptr;
  int killed = 0;                                          ///< how often a fault meant to kill the process
  telemetry::trace_settings trace_settings{16000, {}, 0};  ///< from the next start on

 private:
  void count_cross_shard_asks(std::map<std::string, std::uint64_t>& to) const;
  void start_with(actors::shard_environment parts);
  // Repeated at each start of the node, as in a real process.
  void wrap_store_with_faults(actors::shard_environment& parts);

  std::shared_ptr<const system_declaration> system_;
  actors::runtime_settings settings_;
  std::shared_ptr<storage::store> disk_;
  std::unique_ptr<storage::store> faulty_disk_;
  virtual_clock clock_;
  std::unique_ptr<telemetry::metrics> metrics_;
  std::unique_ptr<telemetry::trace_ring> traces_;
  std::unique_ptr<actors::request_layer> requests_;
  std::int64_t next_tick_ms_ = 0;
  std::unique_ptr<actors::shard> node_;
  bool has_started_ = false;
  std::map<std::string, std::uint64_t> earlier_asks_;
};

}  // namespace crema::testing
