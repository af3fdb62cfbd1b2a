// The settings of a node's cluster and peer connections.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace crema::tls {
class certificate_expiries;
}

namespace crema::cluster {

/// Whether a setting's value gives clients less or more access than the default value does. FROZEN: the values are part of the peer
/// protocol.
enum class openness : std::uint8_t { restricted, by_default, opened };

/// A setting that affects the responses to clients, and that nodes therefore compare with each other (transport/settings_comparison.hpp).
struct shared_setting {
  std::string name;                  ///< the name by which cluster.allowOpen refers to the setting
  std::string detail;                ///< the part of the setting, such as one grant; empty for the whole setting
  std::string value, default_value;  ///< formatted for operators; never contains a secret
  openness access = openness::by_default;
};

struct transport_settings {
  std::string listen = "127.0.0.1:7000";  ///< a numeric address and a port; port 0 selects any free port
  /// The host name or address, with a port, at which other nodes reach this node. If it is empty, `listen` is used.
  std::string advertise;
  /// If false, peer connections are neither encrypted nor authenticated, so any program that reaches the port is accepted.
  bool tls = true;
  /// PEM files. The CA must be exclusive to the cluster: any node with a certificate from it belongs to the cluster.
  std::filesystem::path certificate_file, key_file, authority_file;
  std::chrono::milliseconds silence_max{2000};               ///< a peer that sends nothing for this long counts as down
  std::uint64_t file_bytes_per_s = 64U << 20U;               ///< the rate limit for all outgoing file transfers together
  std::shared_ptr<tls::certificate_expiries> expiries = {};  ///< tracks when the process's certificates expire; may be null
  std::vector<shared_setting> shared = {};                   ///< the settings to compare with other nodes; if empty, nothing is compared
  std::vector<std::string> allow_open = {};                  ///< the settings in which this node may allow more access than other nodes
};

struct node_health_limits {
  /// A disk whose syncs are faster than this never counts as slow.
  std::chrono::milliseconds slow_sync{100};
  /// A clock that differs from the majority by more than this counts as wrong.
  std::chrono::milliseconds clock_offset_max{2000};
};

struct node_settings {
  std::string node;               ///< the node's name; empty for a standalone node
  std::string name = "crema";     ///< the cluster's name
  std::uint32_t shards = 1;       ///< the total number of shards, over all microservices; fixed at bootstrap
  std::uint32_t replicas = 0;     ///< the number of replicas of each shard; 0 means one on each node
  std::vector<std::string> join;  ///< peer addresses of other nodes
  /// A node that is not in `join` is removed after it has been unreachable for this long. A value of 0 disables removal.
  std::chrono::milliseconds remove_after{0};
  /// The time limit of a query to another node that has a replica of the shard. The limit must be long enough for a failover and the
  /// response after it.
  std::chrono::milliseconds query_time_limit{3000};
  transport_settings peer_connections;
  node_health_limits node_health = {};
  /// The bounded contexts (parts of the system) that this node runs, or "none" for a gateway. Empty if the system is not split into
  /// microservices.
  std::vector<std::string> contexts = {};
  /// The groups of contexts that form the microservices; see core/declaration/microservices.hpp.
  std::vector<std::string> microservices = {};
  std::uint32_t reserved_shard_ranges = 1;
  std::vector<std::string> added_microservices = {};
  std::string microservice = {};  ///< the stored name of the microservice that `contexts` selects; empty for a gateway

  /// A standalone node is a cluster of one that no other node can join.
  bool is_standalone() const noexcept { return node.empty(); }
};

}  // namespace crema::cluster
