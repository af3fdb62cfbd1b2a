#include "cluster/host/context/membership.hpp"

#include <catch2/catch.hpp>
#include <map>

namespace crema::cluster::replica_placement_test {

using names = std::vector<std::string>;

namespace {

node_rows nodes_up_to(replica_id last) {
  node_rows all;
  for (replica_id id = 1; id <= last; ++id) all["n" + std::to_string(id)] = {id, ""};
  return all;
}

}  // namespace

TEST_CASE("placement: with as many shards as nodes, or a multiple, each node has the same number of replicas, and leads as many") {
  for (std::uint32_t nodes = 3; nodes <= 9; ++nodes) {
    std::map<std::string, int> has, leads;
    for (shard_id shard = 0; shard < 2 * nodes; ++shard) {
      const auto placed = replica_placement{shard, 3}.among(nodes_up_to(nodes), {});
      REQUIRE(std::set(placed.begin(), placed.end()).size() == 3);
      ++leads[placed.front()];
      for (const auto& name : placed) ++has[name];
    }
    for (const auto& [name, row] : nodes_up_to(nodes)) CHECK((has[name] == 6 && leads[name] == 2));
  }
}

TEST_CASE("placement: a node that is drained has a replica only where the others are too few, and is the last to lead") {
  CHECK(replica_placement{1, 3}.among(nodes_up_to(4), {"n2"}) == names{"n3", "n4", "n1"});
  CHECK(replica_placement{1, 3}.among(nodes_up_to(3), {"n2"}) == names{"n3", "n1", "n2"});
  CHECK(replica_placement{1, 0}.among(nodes_up_to(4), {"n2"}) == names{"n3", "n4", "n1", "n2"});
  CHECK(replica_placement{1, 3}.among(nodes_up_to(1), {"n1"}) == names{"n1"});
}

TEST_CASE("placement: a microservice's shard is on its own nodes, and the coordination shard on one node of each") {
  const node_rows nodes{{"a1", {1, "", "a"}}, {"a2", {2, "", "a"}}, {"b", {3, "", "b"}}, {"gateway", {4, ""}}};
  CHECK(replica_placement{1, 2, "a"}.among(nodes, {}) == names{"a2", "a1"});
  CHECK(replica_placement{2, 3, "b"}.among(nodes, {"b"}) == names{"b"});
  CHECK(replica_placement{0, 64, "", true}.among(nodes, {}) == names{"a1", "b", "gateway"});
  CHECK(replica_placement{0, 64, "", true}.among(nodes, {"a1"}) == names{"a2", "b", "gateway"});
}

TEST_CASE("placement: a microservice has an odd number of replicas, and a single replica stays on the node that is least likely to go") {
  node_rows nodes{{"added", {2, "added:1", "a"}}, {"first", {1, "first:1", "a"}}};
  for (shard_id shard = 0; shard < 2; ++shard) {
    replica_placement p{shard, 64, "a"};
    CHECK(p.among(nodes, {}, {{1}}) == names{"first"});
    CHECK(p.among(nodes, {}, {{1, 2}}) == names{"added"});
    CHECK(p.among(nodes, {"first"}, {{1}}) == names{"added"});
    p.permanent = {"first:1"};
    CHECK(p.among(nodes, {}, {{2}}) == names{"first"});
  }
  nodes["third"] = {3, "", "a"};
  CHECK(replica_placement{0, 64, "a"}.among(nodes, {}).size() == 3);
  nodes["fourth"] = {4, "", "a"};
  CHECK(replica_placement{0, 64, "a"}.among(nodes, {}) == names{"added", "first", "fourth"});
  CHECK(replica_placement{3, 64, "a"}.among(nodes, {}) == names{"third", "added", "first"});
  CHECK(replica_placement{0, 64, "a"}.among(nodes, {"first"}) == names{"added", "fourth", "third"});
}

TEST_CASE("placement: a reserved shard is on one node of each microservice, until an added one claims it") {
  node_rows nodes{{"a1", {1, "", "a"}}, {"a2", {2, "", "a"}}, {"b", {3, "", "b"}}};
  const replica_placement reserved{7, 64, "", true, true};
  CHECK(reserved.among(nodes, {}) == names{"a1", "b"});
  nodes["c"] = {4, "", "c"};  // it has taken another reserved shard range
  CHECK(reserved.among(nodes, {}) == names{"a1", "b", "c"});
  nodes["d"] = {5, "", "d", true};
  CHECK(reserved.among(nodes, {}) == names{"d"});
  CHECK(reserved.as_claimed(nodes).microservice == "d");
}

TEST_CASE("placement: at a first start, only its claimant founds a reserved shard, also if the others do not know that microservice") {
  const node_row older{1, "", "a"}, claimant{2, "", "d", true};
  const bootstrap_status both{{"a", "d"}, true};
  bootstrap a("a", {}), d("d", {});
  a.observe("d", both, {}, claimant);
  d.observe("a", both, {}, older);
  CHECK_FALSE(a.is_bootstrap_node({}, {7, 64, "", true, true}, older));
  CHECK(d.is_bootstrap_node({}, {7, 64, "d", false, true}, claimant));
}

}  // namespace crema::cluster::replica_placement_test
