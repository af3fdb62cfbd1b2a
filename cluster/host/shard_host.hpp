// Hosts one shard on a node. It runs shard_machine and actor_runner, each in its own event loop, and gives other threads safe access to
// them through the parts in driver/. Start here.
//
//   peers, operators ─────────────┐
//   journal ──▶ commit_proposer ──┼──▶ input_queue ──▶ shard_machine ──▶ peers, disk
//   reads ──▶ read_index_service ─┘                        │
//                                                          ▼
//                                                   published_status ──▶ actor_loop ──▶ the actors, and the command forwarder
//
// The host tells the request layer where to send the shard's requests. Requests between nodes bypass the state machine, because the machine
// may be waiting for the disk. The calling thread sends these requests, and the transport thread receives them (ADR 138). The transport
// thread also receives the node health reports.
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
#include "cluster/host/driver/actor_loop.hpp"
#include "cluster/host/driver/commit_proposer.hpp"
#include "cluster/host/driver/input_queue.hpp"
#include "cluster/host/driver/published_status.hpp"
#include "cluster/host/driver/read_index_service.hpp"
#include "cluster/host/shard_machine.hpp"
#include "core/base/process/lifetime_guard.hpp"
#include "core/base/telemetry/metrics.hpp"

namespace crema::cluster {

struct host_dependencies : host_settings {
  std::shared_ptr<environment> env;
  actors::request_layer* requests = nullptr;  ///< the request layer, which all shards of the node share
  transport_factory connect;                  ///< opens the peer transport; called once
  /// Shared by all shards of the node. The host of shard 0 starts and stops it.
  std::shared_ptr<node_health_monitor> node_health;
  std::function<bool()> is_node_ready = [] { return true; };
  actor_starter start_actors;
  /// Called on any thread after a fatal error. It must stop the node, because no commit can complete afterwards.
  std::function<void(const std::string& why)> on_failure;
};

class shard_host final : public facade_host {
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
  /// The port through which the shard's journal commits.
  commit_proposer& commits() noexcept { return commits_; }
  const published_status& published() const noexcept { return status_; }
  cluster_view view() const;
  /// Whether this node leads the shard, and its actors are running or about to start.
  bool leads() const { return status_.leads_in(actors_.term()); }
  /// Whether the other shards have confirmed, since this node started, that this shard's data were not reverted to an older state. A
  /// follower learns this from its leader. Linearizable reads wait for this confirmation.
  bool is_confirmed() const noexcept { return readers_.unconfirmed.is_confirmed(); }
  /// Records that the shard's data are confirmed as current, and resumes the reads that wait for that.
  void confirm() { reads_.confirm(); }
  /// Whether the shard is down, or is only restarting; see shard_status. is_down() and is_restarting() are never both true.
  bool is_down() const noexcept { return route_.is_down(); }
  bool is_restarting() const noexcept { return route_.is_restarting(); }
  /// The applied index. Much cheaper than view(), which copies the whole status.
  std::uint64_t applied() const { return status_.applied(); }
  /// Transfers leadership to any eligible node.
  void step_down() { inputs_.post(input::step_down{}); }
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
  bool is_only_node() const override { return status_.is_only_node(); }
  bool takes_requests() const override;
  bool knows_leader() const override { return status_.knows_leader(); }
  void await_linearizable(read_handler resume) override { reads_.await_linearizable(std::move(resume)); }
  std::int64_t lag_ms() noexcept override { return reads_.lag_ms(); }
  std::unique_ptr<subscription> subscribe(std::function<void()> wake) override;
  void record_poll() noexcept override { readers_.are_events_polled = true; }
  std::string timeline() const override;
  std::uint64_t timeline_revision() const noexcept override { return status_.timeline_revision(); }
  std::uint64_t reported_next_sequence() const noexcept override { return readers_.reported_next_sequence; }
  nlohmann::json status() const override;
  std::vector<condition> conditions(const system_declaration& system) const override;
  void change_node(const std::string& name, node_change what, membership::answer done) override {
    inputs_.post(input::change{name, what, std::move(done)});
  }

 private:
  shard_machine::ports machine_ports();
  node_health_monitor::ports monitor_ports();
  instant step_machine();
  void publish(const shard_status& status);
  void update_route(const shard_status& status);
  void fail(const std::string& why);
  void end_leaving();
  /// Returns false if the message was dropped.
  bool send(const std::string& node, host_channel channel, std::string message) {
    return is_running_ && peer_connections_.send(node, channel, std::move(message));
  }
  void receive(input::message m);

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
  std::promise<void> has_left_;
  const std::shared_future<void> left_ = has_left_.get_future();
  std::atomic_flag is_leaving_, is_left_set_;

  // A shared pointer, because the log may keep a waker that refers to the loop.
  const std::shared_ptr<event_loop> machine_loop_;
  input_queue inputs_{*machine_loop_};
  published_status status_;
  actors::request_endpoint endpoint_{*parts_.requests, parts_.placement.shard};
  read_index_service reads_{parts_, env_, endpoint_, inputs_, status_, lifetime_guard_};
  read_access& readers_ = reads_.readers();
  actor_loop actors_{env_, parts_.start_actors, status_, inputs_, readers_};
  commit_proposer commits_{env_, inputs_, status_, actors_};
  state_listeners passive_listeners_;
  routed_transport peer_connections_;
  shard_machine machine_;
};

}  // namespace crema::cluster
