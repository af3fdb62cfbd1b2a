// The cluster status that a node reports, including problems.
#include "cluster/host/context/cluster_status.hpp"
#include <crema/declaration.hpp>

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

namespace crema::cluster::cluster_status_test {

using strings = std::vector<std::string>;

namespace {

node_report healthy() { return {"1.0", 60'000, 250, 100ULL << 30U, 500, {}, 0, 0, {"n1", "n2", "n3", "n4", "n5"}}; }

/// A healthy cluster of n1 to n3, as seen by n1. n2 is the leader.
cluster_view three_nodes() {
  cluster_view v;
  v.cluster = "crema";
  v.node = "n1";
  v.raft.leader = 2;
  v.raft.term = 7;
  v.raft.committed = v.applied = 500;
  v.configuration.voters = {1, 2, 3};
  for (replica_id id = 1; id <= 3; ++id) {
    const auto name = "n" + std::to_string(id);
    v.nodes[name] = {id, "10.0.0." + std::to_string(id) + ":7000"};
    v.reports[name] = healthy();
    if (id != 1) v.peer_connections[name].up = true;
  }
  return v;
}

nlohmann::json stop_of(const std::vector<nlohmann::json>& shards, const std::string& node) {
  return reports::write(show_stop(reports::read<std::vector<reports::cluster_shard>>(shards), node));
}

strings problems(const cluster_view& v) { return show(v).at("problems"); }

strings conditions(const cluster_view& v, bool is_down = false) {
  auto found = conditions_of(v, system_declaration(), is_down);
  set_reporting_node(found, v.node);
  strings all;
  for (const auto& c : without_symptoms(merge_conditions(found))) all.push_back(c.summary());
  return all;
}

}  // namespace

TEST_CASE("cluster status: conditions name a lost node, or only its microservice if that cannot go on") {
  auto v = three_nodes();
  CHECK(conditions(v).empty());
  v.peer_connections["n3"].up = false;
  CHECK(conditions(v) == strings{"n3 does not answer"});
  v.raft.leader = 0;
  CHECK(conditions(v) == strings{"A leader is missing in the cluster", "n3 does not answer"});
  v.placement.microservice = v.nodes["n3"].microservice = "drink";
  CHECK(conditions(v) == strings{"drink is down"});
  v.peer_connections["n3"].up = true;
  CHECK(conditions(v) == strings{"A leader is missing in drink"});
  CHECK(conditions(v, true) == strings{"drink is down"});
}

TEST_CASE("cluster status: a healthy cluster has a leader and no problems") {
  const auto shown = show(three_nodes());
  CHECK(shown.at("status") == "UP");
  CHECK(shown.at("leader") == "n2");
  CHECK(shown.at("problems").empty());
  const auto& n3 = shown.at("nodes").at(2);
  CHECK(n3.at("role") == "follower");
  CHECK(n3.at("load") == 0.25);
  CHECK(n3.at("behind") == 0);
}

TEST_CASE("cluster status: a shard has too few voters while a node that should vote does not") {
  auto v = three_nodes();
  v.shard = 4;
  v.configuration.voters = {1, 2};
  v.reports["n3"].declaration = 9;
  SECTION("it is a learner") { v.configuration.learners = {3}; }
  SECTION("it was removed, and runs again") { v.nodes.erase("n3"); }
  CHECK(problems(v) == strings{"Shard 4 has 2 voters instead of 3. n3 has no vote."});
  CHECK(conditions(v) == strings{"A shard has too few voters"});
}

TEST_CASE("cluster status: a node that need not vote is not missed") {
  auto v = three_nodes();
  v.configuration.voters = {1, 2};
  v.reports["n3"].declaration = 9;
  SECTION("there are enough replicas") { v.replicas = 2; }
  SECTION("it runs another microservice") { v.placement.microservice = v.nodes["n1"].microservice = v.nodes["n2"].microservice = "drink"; }
  SECTION("it has left, and stops") {
    v.nodes.erase("n3");
    v.reports["n3"].declaration = 0;
  }
  CHECK(problems(v).empty());
}

TEST_CASE("cluster status: settings that differ are named while the node is connected") {
  auto v = three_nodes();
  const std::string difference = "node.timeZone is 'UTC' on n1, but 'Asia/Seoul' on n3.";
  v.peer_connections["n3"].differences = {difference};
  CHECK(problems(v) == strings{difference});
  v.peer_connections["n3"].up = false;
  CHECK(std::ranges::count(problems(v), difference) == 0);
}

TEST_CASE("cluster status: the effect of a further loss is reported before the lost node") {
  auto v = three_nodes();
  v.peer_connections["n3"].up = false;
  CHECK(problems(v) == strings{"If one more node fails, the cluster loses its majority and accepts no changes until a node is back.",
                               "n3 cannot be reached from n1."});

  v.peer_connections["n2"].up = false;
  v.raft.leader = 0;
  CHECK(problems(v).front().starts_with("There is no leader"));
  CHECK(show(v).at("status") == "DOWN");
  v.shard = 4;
  CHECK(problems(v).front().starts_with("Shard 4 has no leader: n1 reaches 1 of the 3 voters."));
  v.configuration = {};
  CHECK(problems(v).front().starts_with("Shard 4 has no leader: n1 has not seen a leader since it started."));
}

TEST_CASE("cluster status: an old announcement is no evidence of lost data") {
  auto v = three_nodes();
  v.announced = {{"n2", 2}, {"n3", 9}};
  CHECK(problems(v).empty());
  v.raft.leader = 0;
  v.peer_connections["n3"].up = false;
  CHECK(problems(v).at(1) == "n3 cannot be reached from n1.");
}

TEST_CASE("cluster status: a stalled node counts as lost, although its connection is up") {
  auto v = three_nodes();
  v.node_health.reports["n3"].findings = {{defect::stalled, every_shard, "it hangs."}};
  CHECK(problems(v) == strings{"If one more node fails, the cluster loses its majority and accepts no changes until a node is back.",
                               "n3 is degraded: it hangs."});
}

TEST_CASE("cluster status: a broken connection between two other nodes is reported, unless one has just started") {
  auto v = three_nodes();
  v.reports["n3"].reachable_peers.erase("n2");
  CHECK(problems(v) == strings{"The connection from n3 to n2 is down."});
  v.reports["n2"].reachable_peers.erase("n3");
  CHECK(problems(v) == strings{"The connection between n2 and n3 is down."});
  v.reports["n2"].up_ms = 2999;
  CHECK(problems(v).empty());
}

TEST_CASE("cluster status: losing one of five nodes causes no warning about a further loss") {
  auto v = three_nodes();
  for (replica_id id = 4; id <= 5; ++id) {
    v.configuration.voters.push_back(id);
    v.nodes["n" + std::to_string(id)] = {id, ""};
    v.peer_connections["n" + std::to_string(id)].up = true;
  }
  v.peer_connections["n3"].up = false;
  CHECK(problems(v) == strings{"n3 cannot be reached from n1."});
}

TEST_CASE("cluster status: nodes are reported if they lag, have a full disk or another version, or lead while drained") {
  auto v = three_nodes();
  SECTION("behind") {
    v.raft.committed = 10'500;
    CHECK(problems(v).empty());
    v.raft.committed = 10'501;
    CHECK(problems(v).size() == 3);
    CHECK(problems(v).front() == "n1 is 10001 entries behind, and is catching up.");
  }
  SECTION("disk") {
    v.reports["n3"].disk_free_bytes = 1ULL << 30U;
    CHECK(problems(v).empty());
    v.reports["n3"].disk_free_bytes = 700ULL << 20U;
    CHECK(problems(v) == strings{"n3 has 700 MiB of disk left."});
  }
  SECTION("version") {
    v.reports["n3"].version = "1.1";
    CHECK(problems(v) == strings{"The nodes run different versions: finish the upgrade."});
  }
  SECTION("time zone rules") {
    v.reports["n1"].time_zone_rules = "2026b";
    CHECK(problems(v).empty());
    v.reports["n3"].time_zone_rules = "2025b";
    CHECK(problems(v).at(0).starts_with("The nodes use different time zone rules, 2025b and 2026b"));
  }
  SECTION("drained") {
    v.drained = {"n3"};
    CHECK(problems(v).empty());
    v.drained = {"n2"};
    CHECK(problems(v) == strings{"n2 is drained, but still leads because no other node can."});
  }
}

TEST_CASE("drain: a node that keeps its replica can be stopped once a current majority leads without it") {
  auto v = three_nodes();
  CHECK(evaluate_stop(v, "n3").state == stop_state::pending);
  v.drained = {"n3"};
  v.replicas = GENERATE(0U, 3U);
  CHECK(evaluate_stop(v, "n3").state == stop_state::safe);
  SECTION("it leads") { v.raft.leader = 3; }
  SECTION("nobody leads") { v.raft.leader = 0; }
  SECTION("the others are behind") { v.raft.committed = 20'000; }
  SECTION("another is silent") { v.reports.erase("n2"); }
  SECTION("another has no vote yet") { v.configuration = {{2, 3}, {1}}; }
  SECTION("the voters change") { v.configuration.voters_outgoing = {2, 3}; }
  CHECK(evaluate_stop(v, "n3").state == stop_state::pending);
}

TEST_CASE("drain: a node that the majority needs cannot be stopped") {
  auto v = three_nodes();
  v.drained = {"n1", "n3"};
  CHECK(evaluate_stop(v, "n1").reason == "Without n1, 1 of 3 voters would remain, which is not a majority. n3 is drained, too.");
  v.drained = {"n1"};
  v.peer_connections["n3"].up = false;
  CHECK(evaluate_stop(v, "n1").state == stop_state::unsafe);
  CHECK(evaluate_stop(v, "n1").reason.ends_with("n3 cannot be reached from n1."));
}

TEST_CASE("drain: a node whose replicas move can be stopped once the last one has moved") {
  auto v = three_nodes();
  v.replicas = 3;
  v.nodes["n4"] = {4, ""};
  v.peer_connections["n4"].up = true;
  const auto before = show(v);
  v.drained = {"n3"};
  v.configuration.learners = {4};
  const auto moving = show(v);
  v.configuration = {{1, 2, 4}};
  const auto moved = show(v);
  CHECK(stop_of({before, before}, "n3").is_null());
  CHECK(stop_of({moved, before}, "n3").at("state") == "pending");
  CHECK(stop_of({moved, moving, moved}, "n3") ==
        nlohmann::json{{"state", "pending"}, {"reasons", {"Shard 1: The replica on n3 has not moved yet. n4 is receiving a copy."}}});
  CHECK(stop_of({moved, moved}, "n3").at("state") == "safe");
}

}  // namespace crema::cluster::cluster_status_test
