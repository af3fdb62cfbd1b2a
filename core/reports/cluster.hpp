// The report of /actuator/cluster.
#pragma once

#include <cstdint>

#include "core/reports/report.hpp"

namespace crema::reports {

inline constexpr std::string_view up_or_down[] = {"UP", "DOWN"};

struct cluster_node {
  static constexpr std::string_view schema_name = "clusterNode";
  /// A node's overall role is its highest role in any shard.
  static constexpr std::string_view roles[] = {"removed", "none", "learner", "follower", "leader"};

  struct stop_advice {
    static constexpr std::string_view states[] = {"safe", "pending", "unsafe"};

    std::string state{};
    std::vector<std::string> reasons{};

    static void fields(auto&& f, auto&... r) {
      f("state", worst{states}, r.state...);
      f("reasons", appended, r.reasons...);
    }
  };

  std::string node{}, address{}, role{};
  bool is_drained = false;
  std::optional<std::string> microservice{}, connection{}, last_error{}, version{}, time_zone_rules{};
  std::optional<std::int64_t> connection_since_ms{}, round_trip_us{};
  std::optional<std::uint64_t> up_ms{}, disk_free_bytes{}, behind{};
  std::optional<bool> is_unconfirmed{};
  std::optional<double> load{};
  std::optional<stop_advice> stop{};
  std::optional<std::vector<std::uint64_t>> leads{}, replicas{};

  static void fields(auto&& f, auto&... r) {
    f("node", first, r.node...);
    f("address", first, r.address...);
    f("role", worst{roles}, r.role...);
    f("drained", first, r.is_drained...);
    f("microservice", first, r.microservice...);
    f("connection", one_of(up_or_down), r.connection...);
    f("lastError", first, r.last_error...);
    f("version", first, r.version...);
    f("timeZoneRules", first, r.time_zone_rules...);
    f("connectionSinceMs", first, r.connection_since_ms...);
    f("roundTripUs", first, r.round_trip_us...);
    f("upMs", first, r.up_ms...);
    f("diskFreeBytes", first, r.disk_free_bytes...);
    f("behind", highest, r.behind...);
    f("unconfirmed", first, r.is_unconfirmed...);
    f("load", first, r.load...);
    f("stop", about("Whether a drained node can be stopped."), r.stop...);
    f("leads", first, r.leads...);
    f("replicas", first, r.replicas...);
  }
};

struct cluster_shard {
  static constexpr std::string_view schema_name = "clusterShard";

  std::string status{}, cluster_name{}, node{}, leader{}, chosen_leader{};
  std::uint64_t term = 0, committed = 0, applied = 0;
  std::vector<std::string> problems{};
  std::vector<cluster_node> nodes{};

  static void fields(auto&& f, auto&... r) {
    f("status", one_of(up_or_down), r.status...);
    f("cluster", first, r.cluster_name...);
    f("node", first, r.node...);
    f("leader", first, r.leader...);
    f("chosenLeader", first, r.chosen_leader...);
    f("term", first, r.term...);
    f("committed", first, r.committed...);
    f("applied", first, r.applied...);
    f("problems", first, r.problems...);
    f("nodes", first, r.nodes...);
  }
};

struct microservice {
  static constexpr std::string_view schema_name = "microservice";
  static constexpr std::string_view states[] = {"UP", "WAITING", "DOWN"};

  std::string name{}, status{};
  std::vector<std::string> contexts{}, nodes{};
  std::vector<std::uint64_t> shards{};

  static void fields(auto&& f, auto&... r) {
    f("name", first, r.name...);
    f("status", one_of(states), r.status...);
    f("contexts", first, r.contexts...);
    f("nodes", first, r.nodes...);
    f("shards", first, r.shards...);
  }
};

struct cluster_status : cluster_shard {
  static constexpr std::string_view schema_name = "cluster";

  std::optional<std::vector<cluster_shard>> shards{};
  std::optional<std::vector<microservice>> microservices{};

  static void fields(auto&& f, auto&... r) {
    cluster_shard::fields(f, r...);
    f("shards", first, r.shards...);
    f("microservices", first, r.microservices...);
  }
};

}  // namespace crema::reports
