// The state machine that makes all of a node's decisions about one shard. It takes inputs and the time, and acts through its ports. It has
// no thread, lock, clock or socket; shard_host runs it.
//
// The machine itself only keeps the order of a step, and passes each input to the part that is responsible for it:
//
//   bootstrap/    a new shard, and one whose data are all lost
//   members/      joining, removal, and what this node knows of the other nodes
//   leadership/   who leads, transfers, when the actors run, and stopping
//   replication/  Raft's messages, metadata for nodes without a replica, and quiescence
//   reads/        read indexes and the lease
//   repair/       replicas that are damaged or differ
//
// Each commit takes two steps: one proposes the entry, and one applies it. Unless a tick is due, they read no store and copy no status.
#pragma once

#include <cstdint>
#include <stdexcept>
#include <vector>

#include "cluster/host/invariants.hpp"
#include "cluster/host/leadership/actor_permit.hpp"
#include "cluster/host/leadership/leader_balancer.hpp"
#include "cluster/host/leadership/node_departure.hpp"
#include "cluster/host/members/node_directory.hpp"
#include "cluster/host/repair/divergence_check.hpp"
#include "cluster/host/repair/replica_repair.hpp"
#include "cluster/host/replication/quiescence.hpp"
#include "cluster/host/replication/raft_link.hpp"

namespace crema::cluster {

class shard_machine {
 public:
  using ports = shard_ports;

  /// Opens the replica, or makes it. Throws storage_error, std::invalid_argument.
  shard_machine(host_settings settings, ports p);
  shard_machine(const shard_machine&) = delete;
  shard_machine& operator=(const shard_machine&) = delete;

  const host_settings& settings() const noexcept { return settings_; }
  /// Call once the peer transport is open. Throws as the constructor does.
  void start(instant now);
  /// `now` was read after the inputs came. Returns when the next step is due. After an exception, the node must stop.
  instant step(std::vector<input::any> inputs, instant now);
  /// While this holds, no step is due: a replica whose disk hangs must fall silent. `wake` follows. Throws as step() does.
  bool awaits_disk() { return shard_.replica->awaits_disk(); }

 private:
  replica_dependencies wire_replica();
  void take(input::any& what);
  void receive(const input::message& m);
  void pass_time();
  /// Whether a multiple of this many ticks has come with the present tick. All shards of a node do their periodic work together.
  bool is_due(std::int64_t period) const noexcept { return tick_ / period != previous_tick_ / period; }
  void tick();
  void maintain();
  void report();
  void publish();
  bool may_sleep() const;

  const host_settings settings_;
  const ports ports_;
  shard_context shard_;

  // A part uses only parts that stand above it.
  leader_pacing pacing_{settings_.shards_led};
  raft_link link_{shard_, pacing_};
  metadata_publisher metadata_{shard_, pacing_};
  read_coordinator reads_{shard_, metadata_};
  shard_founder founder_{shard_};
  total_loss_detector loss_{shard_};
  shard_availability availability_{shard_};
  node_directory directory_{shard_, founder_, availability_};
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
  invariants invariants_;

  std::int64_t tick_ = 0, previous_tick_ = 0;  // the times of the last two, in tick_interval
  bool is_asleep_ = false;                     // the last step has left out the ticks until the node's next heartbeat
  bool needs_another_step_ = false;            // at once
  std::uint64_t told_cluster_ = 0;             // the id that the peer transport has
};

}  // namespace crema::cluster
