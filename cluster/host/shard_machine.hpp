// The state machine that makes all of a node's decisions about one shard. It takes inputs and the time, and acts through its ports. It has
// no thread, lock, clock or socket; shard_host runs it.
//
// The machine itself only defines the order of the work in a step. It passes each input to the part that is responsible for it:
//
//   bootstrap/    a new shard, and one whose data are all lost
//   members/      joining, removal, and this node's information about the other nodes
//   leadership/   the choice of a leader, transfers, when the actors may run, and shutdown
//   replication/  Raft's messages, metadata for nodes without a replica, and quiescence
//   reads/        read indexes and the lease
//   repair/       replicas that are damaged or differ
//
// Each commit takes two steps: the first proposes the entry, and the second applies it. These steps are on the hot path, so unless a tick
// is due, they neither read the store nor copy the whole status.
#pragma once

#include <cstdint>
#include <stdexcept>
#include <vector>

#include "cluster/host/leadership/actor_permit.hpp"
#include "cluster/host/leadership/leader_balancer.hpp"
#include "cluster/host/leadership/quiescence.hpp"
#include "cluster/host/members/node_departure.hpp"
#include "cluster/host/members/node_directory.hpp"
#include "cluster/host/raft_safety_checks.hpp"
#include "cluster/host/repair/divergence_check.hpp"
#include "cluster/host/repair/replica_repair.hpp"
#include "cluster/host/replication/raft_link.hpp"

namespace crema::cluster {

class shard_machine {
 public:
  using ports = shard_ports;

  /// Opens the replica, or creates it if the directory has none. Throws storage_error or std::invalid_argument.
  shard_machine(host_settings settings, ports p);
  shard_machine(const shard_machine&) = delete;
  shard_machine& operator=(const shard_machine&) = delete;

  const host_settings& settings() const noexcept { return settings_; }
  /// Call once the peer transport is open. Throws as the constructor does.
  void start(instant now);
  /// Handles the inputs and any tick that is due, and returns the time of the next step. The caller must read `now` after it has collected
  /// the inputs. If this throws, the node must stop.
  instant step(std::vector<input::any> inputs, instant now);
  /// Whether the replica is waiting for a log sync. While it is, the caller must not call step(), so that a replica whose disk hangs stops
  /// sending messages. The port `wake` is called when the sync has finished. If this throws, the node must stop.
  bool awaits_disk() { return shard_.replica->awaits_disk(); }

 private:
  replica_dependencies wire_replica();
  void handle(input::any& what);
  void receive(const input::message& m);
  void pass_time();
  /// Whether the current tick has reached or passed a new multiple of `period`. All shards of a node thus do their periodic work together.
  bool is_due(std::int64_t period) const noexcept { return tick_ / period != previous_tick_ / period; }
  void tick();
  void maintain();
  void report();
  void publish();
  bool may_sleep() const;

  const host_settings settings_;
  const ports ports_;
  shard_context shard_;

  // Each part uses only the parts that are declared before it.
  leader_pacing pacing_{settings_.shards_led};
  raft_link link_{shard_, pacing_};
  metadata_publisher metadata_{shard_, pacing_};
  read_coordinator reads_{shard_, metadata_};
  shard_bootstrapper bootstrapper_{shard_};
  total_loss_detector loss_{shard_};
  shard_availability availability_{shard_};
  node_directory directory_{shard_, bootstrapper_, availability_};
  leader_ranking ranking_{shard_};
  transfer_coordinator transfers_{shard_, ranking_, reads_};
  actor_permit permit_{shard_, ranking_, transfers_};
  leader_balancer balancer_{shard_, ranking_, transfers_};
  member_registrar registrar_{shard_, transfers_, reads_, metadata_, loss_};
  node_announcer announcer_{shard_, registrar_};
  node_departure departure_{shard_, ranking_, transfers_, announcer_};
  state_comparison comparison_;
  divergence_check divergence_{shard_, comparison_};
  replica_repair repair_{shard_, ranking_, comparison_};
  quiescence quiescence_{shard_, transfers_};
  raft_safety_checks safety_checks_;

  std::int64_t tick_ = 0, previous_tick_ = 0;  // the times of the last two ticks, in units of tick_interval
  bool is_asleep_ = false;                     // whether the last step chose to skip all ticks until the node's next heartbeat
  bool needs_another_step_ = false;            // whether the next step is due at once
  std::uint64_t transport_cluster_id_ = 0;     // the cluster id that was last passed to the peer transport
};

}  // namespace crema::cluster
