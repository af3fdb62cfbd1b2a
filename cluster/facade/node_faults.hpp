// Fault injection between cluster nodes: lossy, slow or cut peer connections, paused or unfit nodes, and leaders that step down.
// docs/faults.md. For faults within a node, see actors/faults/faults.hpp.
//
// The node that receives the request broadcasts it, and each node applies its own part. A fault that could isolate a node from the operator
// expires automatically. A zombie fault ends with its process, so other nodes list it only while it is announced. Thread-safe.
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
  cut,                  ///< the connection carries nothing
  drop,                 ///< it loses some messages
  delay,                ///< it takes longer
  pause,                ///< the node's process is suspended
  step_down,            ///< the leader hands over, once
  kill,                 ///< the node's process is killed
  zombie,               ///< its liveness fails while everything runs
  slow_disk,            ///< each of its log syncs takes longer
  hung_disk,            ///< its log syncs do not return
  wrong_clock,          ///< its wall clock is offset
  damage,               ///< its replicas count as damaged until they are rebuilt
  expired_certificate,  ///< it reports one
  duplicate             ///< a second process of its name dials the other nodes
};
constexpr auto texts(node_fault_kind) {
  return one_of("cut", "drop", "delay", "pause", "step-down", "kill", "zombie", "slow-disk", "hung-disk", "wrong-clock", "damage",
                "expired-certificate", "duplicate");
}

/// The combined effect of the faults on one node's machine.
struct machine_fault {
  std::chrono::milliseconds sync_delay{0}, clock_offset{0};
  std::int64_t hangs_until_ms = 0;  ///< steady
  bool has_expired_certificate = false;
};

struct node_fault_request {
  static constexpr std::string_view type_name = "nodeFault";
  std::string target{};  ///< n1->n2, node/n2, node (this one), shard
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
    std::string node;                                                                                   ///< this one
    bool enabled = false;                                                                               ///< faults.enabled
    std::function<std::vector<std::string>()> nodes;                                                    ///< of the cluster
    std::function<void(const std::string& to, const connection_fault& fault)> inject_connection_fault;  ///< from this node
    std::function<void(std::chrono::milliseconds)> pause;                                               ///< this process; returns at once
    std::function<void()> step_down;
    std::function<void()> kill = {};  ///< this process
    std::function<void(const machine_fault&)> inject_machine_fault = [](const machine_fault&) {};
    std::function<void()> mark_damaged = {};  ///< all replicas here
  };
  /// It talks to the node_faults of the same shard on the other nodes.
  node_faults(parts p, actors::request_layer& layer, shard_id shard);

  bool is_between_nodes(const nlohmann::json& fields) const override;
  result<nlohmann::json> add(const nlohmann::json& fields) override;
  nlohmann::json all() override;
  std::size_t remove(std::optional<std::uint64_t> id) override;
  /// Whether this node's liveness is to fail.
  bool is_zombie();

  /// Call periodically: removes expired faults.
  void tick();

 private:
  struct fault {
    std::uint64_t id = 0;
    node_fault_request asked;
    std::string from, to;  ///< ends of a connection; for a node fault, `to` is the node
    std::int64_t ends_ms = 0;
  };
  result<fault> parse_fault_request(const nlohmann::json& fields) const;
  void begin(fault f);
  void update_this_node(const fault& changed, bool has_begun);
  std::size_t end(const std::function<bool(const fault&)>& which);
  bool receive(const std::string& message);
  void announce_zombies();
  void tell_all(const nlohmann::json& message) const;
  static nlohmann::json show(const fault& f);

  const parts parts_;
  mutex mutex_;
  std::vector<fault> all_ GUARDED_BY(mutex_);
  std::map<std::pair<std::uint64_t, std::string>, actors::request_handle> announcements_ GUARDED_BY(mutex_);  ///< by fault and receiver
  std::uint64_t last_id_ GUARDED_BY(mutex_) = 1'000'000;  ///< the actors count theirs from 1
  const shard_id shard_;
  actors::request_endpoint endpoint_;
};

}  // namespace crema::cluster
