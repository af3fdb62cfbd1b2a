// The cluster as one node knows it, for people and programs: `/actuator/cluster`. And what this node reports of itself for it.
#pragma once

#include <chrono>
#include <ctime>
#include <filesystem>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <set>
#include <string>
#include <vector>

#include "cluster/consensus.hpp"
#include "cluster/host/host_messages.hpp"
#include "cluster/links/links.hpp"

namespace crema::cluster {

struct cluster_view {
  std::string cluster, node;  ///< of the node that looks
  consensus_status agreement;
  std::uint64_t applied = 0;  ///< how far the state here has come
  members who;
  std::uint32_t replicas = 0;  ///< that there are to be; 0: one on each node
  node_rows nodes;
  std::set<std::string> drained;
  std::map<std::string, node_report> reports;  ///< the latest of each; none of a node that was not heard of lately
  std::map<std::string, link_state> links;
};

/// Pure. `problems`: sentences, the worst first.
nlohmann::json show(const cluster_view& v);

/// In the order of their severity: of several shards, the last counts.
enum class stop_state : std::uint8_t {
  safe,
  pending,  ///< the cluster is working towards it
  unsafe    ///< the shard would lose its majority, and only an operator can change that
};
struct stop_verdict {
  stop_state state = stop_state::safe;
  std::string reason = {};  ///< a sentence; empty where it is safe
};

/// Pure. Whether this shard can do without `node`, which is one of `v.nodes`. Other drained nodes count as stopped.
stop_verdict judge_stop(const cluster_view& v, const std::string& node);
/// Pure. The field `stop` of a node for all shards, from show() of each. Null: no shard has drained it.
nlohmann::json show_stop(const std::vector<nlohmann::json>& shards, const std::string& node);

/// Looks at this process and its disk. One thread.
class self_report {
 public:
  self_report(std::string version, std::filesystem::path directory) : version_(std::move(version)), directory_(std::move(directory)) {}
  node_report make(std::uint64_t applied, const piece_digest& piece, bool has_room);

 private:
  using steady = std::chrono::steady_clock;
  const std::string version_;
  const std::filesystem::path directory_;
  const steady::time_point began_ = steady::now();
  steady::time_point looked_ = began_;
  std::clock_t used_ = std::clock();
};

}  // namespace crema::cluster
