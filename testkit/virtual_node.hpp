// The actors of one shard in virtual time. They and their journal run only when the caller steps them, on the caller's thread. In a
// standalone_node or a simulated_cluster, cluster::node starts them with start_on(). Tests of the actors call start(), which commits
// directly to a store. The class depends on no test framework.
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
  /// How far the wall clock deviates from the true time, which is the sum of all jumps.
  std::chrono::milliseconds error() const noexcept { return std::chrono::milliseconds(wall_jump_ms_); }
  void reset_wall_clock() { wall_jump_ms_ = 0; }

 private:
  std::int64_t now_us_ = 1614225600000000;  // 2021-02-25T04:00:00Z
  std::int64_t wall_jump_ms_ = 0;
};

/// Records delivered notifications. Can be set to fail for all or some receivers.
class recording_sink final : public notification_sink {
 public:
  using result_kind = call_result::kind;
  struct letter {
    std::string id, to, text;
    trace_context trace;
    notification whole{};
  };
  std::vector<letter> delivered;
  std::map<std::string, int> tries;  ///< the number of delivery attempts, by notification id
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
  /// All shards behind one shard router must share the same declaration object, because a query refers to its declaration by a pointer.
  virtual_node(std::shared_ptr<const system_declaration> system, actors::runtime_settings settings, std::shared_ptr<storage::store> disk);
  ~virtual_node();
  virtual_node(const virtual_node&) = delete;
  virtual_node& operator=(const virtual_node&) = delete;

  /// Gives the node a request layer, in which each shard is led by one virtual node. If the system has several shards, call this function
  /// before the first start. All messages go to `send`, including messages to the node's own shard.
  void connect(std::function<void(const shard_message&)> send);
  /// Delivers a message to this node's shard. May be called while the node is stopped.
  void receive(const shard_message& m);
  /// Tells this node whether the shard `other` is known to be down.
  void set_down(shard_id other, bool is_down);
  /// Tells this node whether the process of the shard `other` is proven to have ended (request_endpoint::has_ended()). Set it only while
  /// `other` is stopped, and clear it before a message of its next start is delivered.
  void set_ended(shard_id other, bool has_ended);

  void start();
  /// Starts the actors on the given store, environment and settings, as a cluster node does when it becomes a shard's leader.
  void start_on(std::shared_ptr<storage::store> disk, actors::shard_environment parts, actors::runtime_settings settings);
  /// Stops the actors. Uncommitted steps are lost.
  void stop();
  /// Restarts the node as if its process had been killed. Uncommitted steps are lost.
  void crash();
  /// Ends the process and releases its store.
  void die();
  /// Stops the node, and sets the store that the next start uses.
  void replace_store(std::shared_ptr<storage::store> disk);
  /// Crashes, and continues with another store object for the same disk.
  void crash_and_replace_store(std::shared_ptr<storage::store> disk);

  /// Runs the actors until all mailboxes are empty, without committing anything. Returns false if they were empty.
  bool run_actors();
  /// Commits one batch of the journal. Returns false if there was nothing to commit.
  bool commit();
  /// Runs actors and commits until no work is left at the current virtual time.
  void run_until_idle();
  /// Lets one actor handle one message or, if all actors are idle, makes one commit. Returns false if no work is left.
  bool step();
  /// Advances time without running the work that becomes due.
  void pass_time(std::chrono::milliseconds d);
  /// With several shards: advances the journal to this offset with an empty record.
  void skip_to(std::uint64_t next_offset);
  /// Advances time for the actors, without commits.
  void advance_without_disk(std::chrono::milliseconds d);
  /// Advances time in small steps, and runs all work that becomes due.
  void advance(std::chrono::milliseconds d);

  /// Adds to `to` how many asks this node has sent to other shards, across all its restarts. The key is "caller -> participant".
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
  std::string failed_with;  ///< the fatal error since the last start; empty if there was none
  /// Must throw if the node has lost its leadership. Takes effect at the next start.
  std::function<void()> confirm_leadership;
  /// Sends the calls to external services. Takes effect at the next start.
  std::shared_ptr<service_transport> transport;
  const storage::shard_map* shard_map = nullptr;
  int killed = 0;                                          ///< how many times an injected fault would have killed a real process
  telemetry::trace_settings trace_settings{16000, {}, 0};  ///< takes effect at the next start

 private:
  void count_cross_shard_asks(std::map<std::string, std::uint64_t>& to) const;
  void start_with(actors::shard_environment parts);
  // Wraps the store so that faults can be injected. It runs at each start of the node, as in a real process.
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
