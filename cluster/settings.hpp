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

/// What a value does to the access of clients, compared with the default. FROZEN
enum class openness : std::uint8_t { restricted, by_default, opened };

/// Something that decides an answer, and so is compared between nodes (transport/settings_comparison.hpp).
struct shared_setting {
  std::string name;                  ///< as cluster.allowOpen has it
  std::string detail;                ///< which part of the setting, such as one grant; empty: all of it
  std::string value, default_value;  ///< as an operator reads them; never a secret
  openness access = openness::by_default;
};

struct transport_settings {
  std::string listen = "127.0.0.1:7000";  ///< a numeric address and a port; port 0: any that is free
  std::string advertise;                  ///< where other nodes reach this one, by name or number; empty: at `listen`
  bool tls = true;                        ///< false: in plain text, to and from anything that reaches the port
  /// PEM files. The CA must be exclusive to the cluster: any node with a certificate from it belongs to the cluster.
  std::filesystem::path certificate_file, key_file, authority_file;
  std::chrono::milliseconds silence_max{2000};               ///< a peer that is silent this long counts as down
  std::uint64_t file_bytes_per_s = 64U << 20U;               ///< of all files that are being sent, together
  std::shared_ptr<tls::certificate_expiries> expiries = {};  ///< of the process; may be null
  std::vector<shared_setting> shared = {};                   ///< empty: nothing is compared
  std::vector<std::string> allow_open = {};                  ///< the names in which this node may be more open than others
};

struct fitness_limits {
  std::chrono::milliseconds slow_sync{100};
  std::chrono::milliseconds clock_offset_max{2000};
};

struct node_settings {
  std::string node;                                  ///< its name; empty: standalone
  std::string name = "crema";                        ///< of the cluster
  std::uint32_t shards = 1;                          ///< fixed at bootstrap; of all microservices together
  std::uint32_t replicas = 0;                        ///< of each shard; 0: each node has one
  std::vector<std::string> join;                     ///< peer addresses of other nodes
  std::chrono::milliseconds remove_after{0};         ///< a node that is not in `join` and is silent for so long; 0: never
  std::chrono::milliseconds query_time_limit{3000};  ///< of a question to a node that has a shard: for a fail-over, and the answer
  transport_settings peer_connections;
  fitness_limits fitness = {};
  std::vector<std::string> contexts = {};       ///< that this node runs, or "none"; empty: the system is not split
  std::vector<std::string> microservices = {};  ///< the groups of core/declaration/microservices.hpp
  std::uint32_t spare_microservices = 1;
  std::vector<std::string> added_microservices = {};
  std::string microservice = {};  ///< the stored name of the one with `contexts`; empty: a gateway

  /// A standalone node is a cluster of one that no other node can join.
  bool is_standalone() const noexcept { return node.empty(); }
};

}  // namespace crema::cluster
