// Hosts one shard on a node. It runs shard_machine and actor_runner, each in its own event loop, and gives other threads safe access to
// them. Start here.
//
//   peers, commits, operators ──▶ inputs ──▶ shard_machine ──▶ peers, disk
//                                                 │ status
//                                                 ▼
//                                            actor_runner ──▶ the actors, and the command forwarder
//
// The host tells the request layer where to send the shard's requests. Requests between nodes bypass the state machine, because the machine
// may be waiting for the disk. The calling thread sends these requests, and the transport thread receives them (ADR 138). The transport
// thread also receives the node health reports.
//
// The Raft term is a fencing token. The actors belong to one term and commit through commit(), which rejects their changes once that term
// is over.
//
// Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "cluster/environment.hpp"
#include "cluster/facade/cluster_facade.hpp"
#include "cluster/host/leadership/actor_runner.hpp"
#include "cluster/host/shard_machine.hpp"
#include "core/base/process/lifetime_guard.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/metrics.hpp"

namespace crema::cluster {

/// The lag that a node reports if it cannot know how stale its data are, for example after a reset. It is the largest safe integer in JSON.
inline constexpr std::int64_t unknown_lag_ms = (std::int64_t{1} << 53U) - 1;

struct host_dependencies : host_settings {
  std::shared_ptr<environment> env;
  actors::request_layer* requests = nullptr;  ///< the request layer, which all shards of the node share
  transport_factory connect;                  ///< opens the peer transport; called once
  /// Shared by all shards of the node. The host of shard 0 starts and stops it.
  std::shared_ptr<node_health_monitor> node_health;
  std::function<bool()> is_node_ready = [] { return true; };
  /// Starts the shard's actors. They call `on_failure`, on any thread, if they stop by themselves, which includes a loss of leadership.
  std::function<running_actors(storage::store&, std::function<void(const std::string& why)> on_failure)> start_actors;
  /// Called on any thread after a fatal error. It must stop the node, because no commit can complete afterwards.
  std::function<void(const std::string& why)> on_failure;
};

class shard_host final : public storage::commit_order, public facade_host {
 public:
  /// The parts of the facade that need ticks, or that must know when the actors start and stop.
  struct receivers {
    std::shared_ptr<command_forwarder> forwarder;
    std::shared_ptr<node_requests> requests;
    std::shared_ptr<node_faults> faults;
    std::shared_ptr<shard_reader> reader = nullptr;  ///< null if no other node queries this node's data
  };

  /// Opens the replica, or creates it if the directory has none. The constructor and start() throw storage_error, std::invalid_argument or
  /// std::runtime_error.
  explicit shard_host(host_dependencies parts);
  ~shard_host() override;

  void start(receivers facade, telemetry::metrics& metrics);
  /// Begins to stop the actors and to transfer leadership. Returns at once.
  void leave();
  /// Calls leave() and waits for it to finish. Until stop(), this host still routes the node's requests to its shard.
  void await_departure();
  /// Calls await_departure(), and then stops the event loops.
  void stop();

  /// This node's copy of the shard's state.
  shared_state& state() noexcept { return readers_.state; }
  /// Whether state() may be read; see read_access::has_replica.
  bool has_replica() const noexcept { return readers_.has_replica; }
  /// Returns false if the message was dropped.
  bool send(const std::string& node, host_channel channel, std::string message) {
    return is_running_ && peer_connections_.send(node, channel, std::move(message));
  }
  cluster_view view() const;
  /// Whether this node leads the shard, and its actors are running or about to start.
  bool leads() const;
  /// Whether the other shards have confirmed, since this node started, that this shard's data were not reverted to an older state. A
  /// follower learns this from its leader. Linearizable reads wait for this confirmation.
  bool is_confirmed() const noexcept { return readers_.unconfirmed.is_confirmed(); }
  /// Records that the shard's data are confirmed as current, and resumes the reads that wait for that.
  void confirm();
  /// Whether the shard has been bootstrapped, on this node or on another node.
  bool has_cluster() const;
  /// Whether the shard is down, or is only restarting; see shard_status. is_down() and is_restarting() are never both true.
  bool is_down() const noexcept { return route_.is_down(); }
  bool is_restarting() const noexcept { return route_.is_restarting(); }
  /// All nodes of the cluster.
  std::vector<std::string> nodes() const;
  /// The applied index. Much cheaper than view(), which copies the whole status.
  std::uint64_t applied() const;
  /// Returns a node that may not have completed the purge (removal of erased data from disk) with this number, or an empty string if all
  /// replicas have completed it.
  std::string unpurged_node(std::uint64_t purge) const;
  /// Transfers leadership to any eligible node.
  void step_down() { post(input::step_down{}); }
  /// Marks the local replica as damaged, to inject a fault.
  void mark_damaged() const {
    if (has_replica()) *parts_.replica.is_damaged = true;
  }
  void inject_connection_fault(const std::string& to, const connection_fault& fault) { peer_connections_.port().fire_fault(to, fault); }
  /// Reloads the certificates for peer connections. If they are invalid, throws std::invalid_argument and keeps the old certificates.
  void reload_certificates() { peer_connections_.port().reload_certificates(); }
  /// Calls `wake` whenever the shard's state advances. Unlike subscribe(), it does not make a node without a replica ask the leader to
  /// report each commit, so the calls may come late.
  std::unique_ptr<subscription> subscribe_passively(std::function<void()> wake) { return passive_listeners_.add(std::move(wake)); }

  // facade_host
  std::vector<std::string> reachable() const override { return peer_connections_.reachable(); }
  bool takes_requests() const override;
  bool knows_leader() const override;
  /// Calls `resume` once the local state includes every acknowledged change. A node without a replica waits until its shard metadata are
  /// that recent.
  void await_linearizable(read_handler resume) override;
  /// The time since the local state was last known to be current, or unknown_lag_ms if it never was.
  std::int64_t lag_ms() noexcept override;
  std::unique_ptr<subscription> subscribe(std::function<void()> wake) override;
  void record_poll() noexcept override { readers_.are_events_polled = true; }
  std::string timeline() const override;
  std::uint64_t timeline_revision() const noexcept override { return timeline_revision_; }
  std::uint64_t reported_next_sequence() const noexcept override { return readers_.reported_next_sequence; }
  nlohmann::json status() const override;
  std::vector<condition> conditions(const system_declaration& system) const override;
  void change_node(const std::string& name, node_change what, membership::answer done) override {
    post(input::change{name, what, std::move(done)});
  }

  /// Commits a write set of the journal through Raft, and waits for the result. Throws storage::superseded if this node has lost its
  /// leadership since the actors started, even if it has been elected again.
  void commit(std::string_view changes) override;
  bool try_commit(std::string_view changes, const storage::waker& wake) override;
  /// Polls whether this node is still the leader. Returns true once a majority has confirmed that it led at the time of the first call.
  /// Like try_commit(), it returns false while it waits, calls `wake` when it should be called again, and throws storage::superseded if
  /// leadership is lost.
  bool confirm_leadership(const storage::waker& wake);

 private:
  enum class progress : std::uint8_t { none, waiting, succeeded, failed };
  /// Starts a request to the state machine with `begin`, or polls the request in progress. Returns true once the request has succeeded. One
  /// `request_` is enough, because the journal makes only one request at a time.
  bool poll_request(const std::function<void(std::function<void(progress)>)>& begin, const storage::waker& wake);
  shard_machine::ports machine_ports();
  actor_runner::ports runner_ports();
  node_health_monitor::ports monitor_ports();
  instant step_machine();
  instant step_runner();
  /// Queues an input for the state machine. An input that is not urgent does not wake the machine, and may wait until the next tick.
  void post(input::any what, bool is_urgent = true);
  void publish(const shard_status& status);
  void fail(const std::string& why);
  void wake_on_failure(storage::waker wake);
  void end_leaving();
  void set_actors_failure(const std::string& why);
  void receive(input::message m);
  void update_route(const shard_status& status);
  actors::request_handle ask_for_read_index(std::uint64_t request_id);
  void serve_read_index(const read_index_request& request, const actors::responder<read_index_response>& respond);
  void show_metrics();

  const host_dependencies parts_;
  environment& env_ = *parts_.env;
  node_health_monitor::replica_state_flags& flags_ = parts_.node_health->flags_of(parts_.placement.shard);
  actors::shard_route& route_ = parts_.requests->route(parts_.placement.shard);
  actors::shard_leader routed_leader_;  // the leader that the route was last given; only the machine's loop uses it
  receivers facade_;
  telemetry::metrics* metrics_ = nullptr;  // set from start() until stop()
  int metrics_refresh_ = 0;
  process::lifetime_guard lifetime_guard_;  // keeps callbacks on other threads from using this host after stop()
  std::atomic<bool> is_running_{false};
  // Whether this node leads as the only voter. No other node can then become the leader, so its leadership needs no confirmation.
  std::atomic<bool> leads_alone_{false};
  std::promise<void> has_left_;
  const std::shared_future<void> left_ = has_left_.get_future();
  std::atomic_flag is_leaving_, is_left_set_;
  std::atomic<progress> request_{progress::none};

  mutable mutex mutex_;  // never call a callback while holding it
  std::vector<input::any> inputs_ GUARDED_BY(mutex_);
  shard_status status_ GUARDED_BY(mutex_);
  std::string actors_failure_ GUARDED_BY(mutex_);
  std::string machine_failure_ GUARDED_BY(mutex_);
  storage::waker wake_journal_ GUARDED_BY(mutex_);  // wakes the journal's pending request if the state machine fails

  // Shared pointers, because the log may keep a waker that refers to `machine_loop_`.
  const std::shared_ptr<event_loop> machine_loop_, runner_loop_;
  std::atomic<std::uint64_t> timeline_revision_{0};
  actors::request_endpoint endpoint_{*parts_.requests, parts_.placement.shard};
  read_access readers_;
  state_listeners passive_listeners_;
  routed_transport peer_connections_;
  shard_machine machine_;
  actor_runner runner_;
};

}  // namespace crema::cluster
