// What a node shows of its cluster, and what it says is wrong.
#include "cluster/host/cluster_status.hpp"

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

namespace crema::cluster::cluster_status_test {

using strings = std::vector<std::string>;

namespace {

node_report healthy() { return {"1.0", 60'000, 250, 100ULL << 30U, 500, {}}; }

/// n1 to n3, seen by n1; n2 leads, and all is well.
cluster_view three_nodes() {
  cluster_view v;
  v.cluster = "crema";
  v.node = "n1";
  v.agreement.leader = 2;
  v.agreement.term = 7;
  v.agreement.committed = v.applied = 500;
  v.who.voters = {1, 2, 3};
  for (replica_id id = 1; id <= 3; ++id) {
    const auto name = "n" + std::to_string(id);
    v.nodes[name] = {id, "10.0.0." + std::to_string(id) + ":7000"};
    v.reports[name] = healthy();
    if (id != 1) v.links[name].up = true;
  }
  return v;
}

strings problems(const cluster_view& v) { return show(v).at("problems"); }

}  // namespace

TEST_CASE("a cluster that is well has a leader and no problems") {
  const auto shown = show(three_nodes());
  CHECK(shown.at("status") == "UP");
  CHECK(shown.at("leader") == "n2");
  CHECK(shown.at("problems").empty());
  const auto& n3 = shown.at("nodes").at(2);
  CHECK(n3.at("role") == "follower");
  CHECK(n3.at("load") == 0.25);
  CHECK(n3.at("behind") == 0);
}

TEST_CASE("it says what a further loss would mean, before the node that is lost") {
  auto v = three_nodes();
  v.links["n3"].up = false;
  CHECK(problems(v) == strings{"If one more node is lost, nothing can be changed until it is back.", "n3 cannot be reached from n1."});

  v.links["n2"].up = false;
  v.agreement.leader = 0;
  CHECK(problems(v).front().starts_with("No node leads"));
  CHECK(show(v).at("status") == "DOWN");
}

TEST_CASE("it says whose disk has no room, also to nodes that know of that from a report only") {
  auto v = three_nodes();
  v.reports["n3"].has_room = false;
  v.reports["n3"] = decode<node_report>(encode(v.reports["n3"]));
  CHECK(problems(v) == strings{"n3 has no room for changes on its disk, and leads only where no other node can. Make room on it."});
}

TEST_CASE("one node of five may be lost without a word about the next") {
  auto v = three_nodes();
  for (replica_id id = 4; id <= 5; ++id) {
    v.who.voters.push_back(id);
    v.nodes["n" + std::to_string(id)] = {id, ""};
    v.links["n" + std::to_string(id)].up = true;
  }
  v.links["n3"].up = false;
  CHECK(problems(v) == strings{"n3 cannot be reached from n1."});
}

TEST_CASE("it names who is far behind, has a full disk or another version, or leads though it is drained") {
  auto v = three_nodes();
  SECTION("behind") {
    v.agreement.committed = 10'500;
    CHECK(problems(v).empty());
    v.agreement.committed = 10'501;
    CHECK(problems(v).size() == 3);
    CHECK(problems(v).front() == "n1 is 10001 entries behind, and catches up.");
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
  SECTION("drained") {
    v.drained = {"n3"};
    CHECK(problems(v).empty());
    v.drained = {"n2"};
    CHECK(problems(v) == strings{"n2 is drained, and leads: no other node can."});
  }
}

}  // namespace crema::cluster::cluster_status_test
