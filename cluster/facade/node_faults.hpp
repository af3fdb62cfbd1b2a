// Fault injection between cluster nodes: lossy, slow or cut peer connections, paused or degraded nodes, and leaders that step down. See
// docs/reference/faults.md. For faults within a node, see actors/faults/faults.hpp.
//
// The node that receives the operator's request broadcasts the fault, and each node applies the part that concerns it. A fault that could
// isolate a node from the operator must have a duration, after which it expires.
//
// A zombie fault makes a process fail its liveness probe while it keeps running. The fault ends when that process ends. The process
// therefore keeps announcing the fault, and the other nodes list the fault only while the announcements arrive.
//
// Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/result.hpp>
#include "actors/execution/clock.hpp"
#include "actors/network/requests/request_endpoint.hpp"
#include "cluster/transport/peer_transport.hpp"
#include "core/base/process/mutex.hpp"
#include "core/encoding/codec.hpp"
#include "core/ports/node_fault_port.hpp"

namespace crema::cluster {

enum class node_fault_kind : std::uint8_t {
  cut,                  ///< the connection delivers no messages
  drop,                 ///< the connection loses some messages
  delay,                ///< the connection delivers messages late
  pause,                ///< the node's process is suspended
  step_down,            ///< the leader transfers its leadership, once
  kill,                 ///< the node's process is killed
  zombie,               ///< the node fails its liveness probe, but keeps running
  slow_disk,            ///< each sync of the node's log takes longer
  hung_disk,            ///< syncs of the node's log do not return
  wrong_clock,          ///< the node's wall clock is ahead or behind
  damage,               ///< the node's replicas are treated as damaged until they are rebuilt
  expired_certificate,  ///< the node reports that its certificate has expired
  duplicate             ///< a simulated second process with the node's name connects to the other nodes
};
constexpr auto texts(node_fault_kind) {
  return one_of("cut", "drop", "delay", "pause", "step-down", "kill", "zombie", "slow-disk", "hung-disk", "wrong-clock", "damage",
                "expired-certificate", "duplicate");
}

/// The combined effect of the faults on one node's machine.
struct machine_fault {
  std::chrono::milliseconds sync_delay{0}, clock_offset{0};
  std::int64_t hangs_until_ms = 0;  ///< until when log syncs hang, on the steady clock
  bool has_expired_certificate = false;
};

/// An operator's request to inject a fault, as read from JSON.
struct node_fault_request {
  static constexpr std::string_view type_name = "nodeFault";
  std::string target{};  ///< "n1->n2" (a connection), "node/n2", "node" (this node) or "shard"
  node_fault_kind kind = node_fault_kind::cut;
  decimal rate{1};
  std::int64_t duration_ms = 0;
  std::int64_t delay_min_ms = 0, delay_max_ms = 0;
  std::int64_t by_ms = 0;
  std::string note{};
  static std::vector<field_spec> fields();
};

class node_faults final : public node_fault_port {
 public:
  struct parts {
    const actors::clock& time;
    std::string node;      ///< the name of this node
    bool enabled = false;  ///< the setting faults.enabled
    /// Returns the names of the cluster's nodes.
    std::function<std::vector<std::string>()> nodes;
    /// Applies a fault to the connection from this node to the node `to`.
    std::function<void(const std::string& to, const connection_fault& fault)> inject_connection_fault;
    /// Suspends this process for the given time. The call itself returns immediately.
    std::function<void(std::chrono::milliseconds)> pause;
    std::function<void()> step_down;
    std::function<void()> kill = {};  ///< kills this process
    std::function<void(const machine_fault&)> inject_machine_fault = [](const machine_fault&) {};
    std::function<void()> mark_damaged = {};  ///< marks all replicas on this node as damaged
  };
  /// `layer` carries the messages that tell the other nodes about a fault of `shard`.
  node_faults(parts p, actors::request_layer& layer, shard_id shard);

  bool is_node_fault(const nlohmann::json& fields) const override;
  result<nlohmann::json> add(const nlohmann::json& fields) override;
  nlohmann::json all() override;
  std::size_t remove(std::optional<std::uint64_t> id) override;
  /// Whether an operator has injected a zombie fault, which makes this node fail its liveness probe while it keeps running.
  bool is_zombie();

  /// Call periodically: removes expired faults.
  void tick();

 private:
  struct fault {
    std::uint64_t id = 0;
    node_fault_request asked;
    std::string from, to;  ///< the two ends of a connection; for a fault of a node, `to` is that node
    std::int64_t ends_ms = 0;
  };
  result<fault> parse_fault_request(const nlohmann::json& fields) const;
  void begin(fault f);
  void update_this_node(const fault& changed, bool has_begun);
  std::size_t end(const std::function<bool(const fault&)>& which);
  bool receive(const std::string& message);
  void announce_zombies();
  void broadcast(const nlohmann::json& message) const;
  static nlohmann::json show(const fault& f);

  const parts parts_;
  mutex mutex_;
  std::vector<fault> all_ GUARDED_BY(mutex_);
  /// The open requests that tell other nodes about this node's zombie faults (injected failures of its liveness probe). Keyed by the
  /// fault's id and the receiving node.
  std::map<std::pair<std::uint64_t, std::string>, actors::request_handle> announcements_ GUARDED_BY(mutex_);
  /// The last id that was given to a fault. It starts high, so that these ids never collide with the ids of the faults that are injected
  /// into actors, which start at 1.
  std::uint64_t last_id_ GUARDED_BY(mutex_) = 1'000'000;
  const shard_id shard_;
  actors::request_endpoint endpoint_;
};

}  // namespace crema::cluster
