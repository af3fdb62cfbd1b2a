// The cluster as one node knows it, for people and programs: `/actuator/cluster`. Pure.
#pragma once

#include <chrono>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <set>
#include <string>

#include "cluster/consensus.hpp"
#include "cluster/host/node_report.hpp"
#include "cluster/host/node_row.hpp"
#include "cluster/links/links.hpp"

namespace crema::cluster {

struct cluster_view {
  std::string cluster, node;  ///< who looks
  consensus_status agreement;
  std::uint64_t applied = 0;  ///< how far the state here has come
  members who;
  std::uint32_t replicas = 0;  ///< that there are to be; 0: one on each node
  node_rows nodes;
  std::set<std::string> drained;
  std::map<std::string, node_report> reports;  ///< the latest of each; none of a node that was not heard of lately
  std::map<std::string, link_state> links;
};

/// Of the node that leads; empty: none is known to.
std::string leader_of(const cluster_view& v);
/// `problems`: sentences, the worst first.
nlohmann::json show(const cluster_view& v);

}  // namespace crema::cluster
