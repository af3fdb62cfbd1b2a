// Hosts one shard on a node: runs the shard's two step functions, and makes them available to any thread. Start here.
//
//   peers, commits, operators ──▶ inputs ──▶ shard_machine ──▶ peers, disk
//                                                 │ status
//                                                 ▼
//                                            actor_runner ──▶ the actors, and the command forwarder
//
// The host drives the shard's route in the request layer. Requests bypass the state machine, which waits for the disk: the calling thread
// sends them, and the transport thread receives them (ADR 138). That thread also receives fitness reports.
//
// A term is a fence: actors belong to one, and commit through commit(), which refuses once it is over.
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

/// The lag of a reset node, which cannot know how stale its data are. The largest safe integer in JSON.
inline constexpr std::int64_t unknown_lag_ms = (std::int64_t{1} << 53U) - 1;

struct host_dependencies : host_settings {
  std::shared_ptr<environment> env;
  actors::request_layer* requests = nullptr;  ///< of the node
  transport_factory connect;                  ///< called once
  std::shared_ptr<fitness_monitor> fitness;   ///< of the node. The host of shard 0 runs it
  std::function<bool()> is_node_ready = [] { return true; };
  /// `on_failure`: called on any thread if the actors stop by themselves, also through loss of leadership.
  std::function<running_actors(storage::store&, std::function<void(const std::string& why)> on_failure)> start_actors;
  /// Called on any thread after a fatal error. It must end the node, because no commit will return.
  std::function<void(const std::string& why)> on_failure;
};

class shard_host final : public storage::commit_order, public facade_host {
 public:
  /// The parts of the facade that need ticks, or follow the actors.
  struct receivers {
    std::shared_ptr<command_forwarder> forwarder;
    std::shared_ptr<node_requests> requests;
    std::shared_ptr<node_faults> faults;
    std::shared_ptr<shard_reader> reader = nullptr;  ///< null where nobody asks this node for its data
  };

  /// Opens the replica, or makes it. Throws storage_error, std::invalid_argument, std::runtime_error; so does start().
  explicit shard_host(host_dependencies parts);
  ~shard_host() override;

  void start(receivers facade, telemetry::metrics& metrics);
  /// Starts to stop the actors and transfer leadership.
  void leave();
  /// Calls leave() and waits for it to finish. Until stop(), this host still routes the node's requests to its shard.
  void await_departure();
  /// Calls await_departure() first.
  void stop();

  /// This node's copy of the shard's state.
  storage::store& state() noexcept { return readers_.state; }
  /// See read_access.
  bool has_replica() const noexcept { return readers_.has_replica; }
  /// Returns false if the message was dropped.
  bool send(const std::string& node, host_channel channel, std::string message) {
    return is_running_ && peer_connections_.send(node, channel, std::move(message));
  }
  cluster_view view() const;
  /// This node leads, and its actors run or are about to.
  bool leads() const;
  /// Since this node started, the shard has shown that it is current: by its actors here, or by another leader. Reads wait for that.
  bool is_confirmed() const noexcept { return readers_.unconfirmed.is_confirmed(); }
  /// The actors here have shown it.
  void confirm();
  /// The shard has been bootstrapped, here or on another node.
  bool has_cluster() const;
  /// As in shard_status. Never both.
  bool is_down() const noexcept { return route_.is_down(); }
  bool is_restarting() const noexcept { return route_.is_restarting(); }
  /// All nodes of the cluster.
  std::vector<std::string> nodes() const;
  /// As in view(), which copies much more.
  std::uint64_t applied() const;
  /// See actors::shard_environment.
  std::string unpurged_node(std::uint64_t purge) const;
  /// Transfers leadership to any eligible node.
  void step_down() { post(input::step_down{}); }
  /// For an injected fault.
  void mark_damaged() const {
    if (has_replica()) *parts_.replica.is_damaged = true;
  }
  void inject_connection_fault(const std::string& to, const connection_fault& fault) { peer_connections_.port().fire_fault(to, fault); }
  /// Throws std::invalid_argument, and then keeps the old certificates.
  void reload_certificates() { peer_connections_.port().reload_certificates(); }
  /// As subscribe(), but a node without a replica does not ask the leader to tell it of each commit.
  std::unique_ptr<subscription> subscribe_passively(std::function<void()> wake) { return passive_listeners_.add(std::move(wake)); }

  // facade_host
  std::vector<std::string> reachable() const override { return peer_connections_.reachable(); }
  bool takes_requests() const override;
  bool knows_leader() const override;
  /// Without a replica, waits until the shard metadata are that recent.
  void await_linearizable(read_handler go) override;
  /// May return unknown_lag_ms.
  std::int64_t lag_ms() noexcept override;
  std::unique_ptr<subscription> subscribe(std::function<void()> wake) override;
  void note_poll() noexcept override { readers_.are_events_polled = true; }
  std::string history() const override;
  std::uint64_t history_revision() const noexcept override { return history_revision_; }
  std::uint64_t reported_next_sequence() const noexcept override { return readers_.reported_next_sequence; }
  nlohmann::json status() const override;
  std::vector<condition> conditions(const system_declaration& system) const override;
  void change_node(const std::string& name, node_change what, membership::answer done) override {
    post(input::change{name, what, std::move(done)});
  }

  /// Commits for the journal on the leader. Throws storage::superseded after leadership is lost, even if it is regained.
  void commit(std::string_view changes) override;
  bool try_commit(std::string_view changes, const storage::waker& wake) override;
  /// Returns true once a majority says that this node still led at the first call. Otherwise as try_commit().
  bool confirm_leadership(const storage::waker& wake);

 private:
  enum class progress : std::uint8_t { none, waiting, succeeded, failed };
  /// The journal has one request to the machine at a time.
  bool poll_request(const std::function<void(std::function<void(progress)>)>& begin, const storage::waker& wake);
  shard_machine::ports machine_ports();
  actor_runner::ports runner_ports();
  fitness_monitor::ports monitor_ports();
  instant step_machine();
  instant step_runner();
  /// What is not urgent may wait for the next tick.
  void post(input::any what, bool is_urgent = true);
  void publish(const shard_status& status);
  void fail(const std::string& why);
  void wake_on_failure(storage::waker wake);
  void end_leaving();
  void set_actors_failure(const std::string& why);
  void receive(input::message m);
  void update_route(const shard_status& status);
  actors::request_handle ask_for_read_index(std::uint64_t question);
  void serve_read_index(const read_index_request& request, const actors::responder<read_index_response>& respond);
  void show_metrics();

  const host_dependencies parts_;
  environment& env_ = *parts_.env;
  fitness_monitor::replica_signs& signs_ = parts_.fitness->signs_of(parts_.placement.shard);
  actors::shard_route& route_ = parts_.requests->route(parts_.placement.shard);
  actors::shard_leader routed_leader_;  // as the route has it; belongs to the machine's loop
  receivers facade_;
  telemetry::metrics* metrics_ = nullptr;  // from start() to stop()
  int metrics_refresh_ = 0;
  process::lifetime_guard lifetime_guard_;  // for other threads that work here
  std::atomic<bool> is_running_{false};
  std::atomic<bool> leads_alone_{false};  // as the only voter: no other node can lead, so this one needs no confirmation
  std::promise<void> has_left_;
  const std::shared_future<void> left_ = has_left_.get_future();
  std::atomic_flag is_leaving_, is_left_set_;
  std::atomic<progress> request_{progress::none};

  mutable mutex mutex_;  // no callbacks under it
  std::vector<input::any> inputs_ GUARDED_BY(mutex_);
  shard_status status_ GUARDED_BY(mutex_);
  std::string actors_failure_ GUARDED_BY(mutex_);
  std::string machine_failure_ GUARDED_BY(mutex_);
  storage::waker wake_journal_ GUARDED_BY(mutex_);  // of the request in progress

  const std::shared_ptr<event_loop> machine_loop_, runner_loop_;  // the log may keep the first one's waker
  std::atomic<std::uint64_t> history_revision_{0};
  actors::request_endpoint endpoint_{*parts_.requests, parts_.placement.shard};
  read_access readers_;
  state_listeners passive_listeners_;
  routed_transport peer_connections_;
  shard_machine machine_;
  actor_runner runner_;
};

}  // namespace crema::cluster
