// Faults between cluster nodes: each node applies its own part, and every fault ends.
#include "cluster/facade/node_faults.hpp"

#include <catch2/catch.hpp>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>

#include "tests/support/connected_layers.hpp"

namespace crema::cluster::node_faults_test {

using nlohmann::json;
using std::chrono::milliseconds;

namespace {

/// Nodes n1 to n3.
struct three_nodes : tests::connected_layers {
  struct done {
    std::map<std::string, connection_fault> peer_connections;  // the latest fault per peer
    std::vector<milliseconds> pauses;
    int steps_down = 0;
  };

  three_nodes() {
    for (const std::string name : {"n1", "n2", "n3"}) {
      node_faults::parts p{time, name, true, [] { return std::vector<std::string>{"n1", "n2", "n3"}; }, {}, {}, {}};
      p.inject_connection_fault = [this, name](const std::string& to, const connection_fault& f) { did[name].peer_connections[to] = f; };
      p.pause = [this, name](milliseconds d) { did[name].pauses.push_back(d); };
      p.step_down = [this, name] { ++did[name].steps_down; };
      p.kill = [this, name] { killed.push_back(name); };
      nodes[name] = std::make_unique<node_faults>(std::move(p), start(name), 0);
    }
  }
  /// Delivers the messages under way.
  node_faults& at(const std::string& name) {
    deliver();
    return *nodes.at(name);
  }
  std::string rejected(const json& fields) {
    const auto r = at("n1").add(fields);
    REQUIRE_FALSE(r);
    return r.why().field;
  }

  std::map<std::string, std::unique_ptr<node_faults>> nodes;
  std::map<std::string, done> did;
  std::vector<std::string> killed;
};

}  // namespace

TEST_CASE("node faults: a connection fault is applied by its source node, whichever node gets the request") {
  three_nodes t;
  const auto added = t.at("n3").add({{"target", "n1->n2"}, {"kind", "cut"}, {"durationMs", 5000}});
  REQUIRE(added);
  t.deliver();
  CHECK(t.did["n1"].peer_connections.at("n2").cut);
  CHECK(t.did["n2"].peer_connections.empty());
  for (const auto& [name, node] : t.nodes) CHECK(node->all().size() == 1);

  SECTION("it ends by itself") {
    t.time.ms += 4999;
    t.at("n1").tick();
    CHECK(t.did["n1"].peer_connections.at("n2").cut);
    t.time.ms += 1;
    t.at("n1").tick();
    CHECK_FALSE(t.did["n1"].peer_connections.at("n2").cut);
    CHECK(t.at("n2").all().empty());
  }
  SECTION("any node ends it, by its id") {
    CHECK(t.at("n2").remove(added->at("id").get<std::uint64_t>() + 1) == 0);
    CHECK(t.at("n2").remove(added->at("id").get<std::uint64_t>()) == 1);
    t.deliver();
    CHECK_FALSE(t.did["n1"].peer_connections.at("n2").cut);
    CHECK(t.at("n3").all().empty());
  }
  SECTION("or all of them") {
    REQUIRE(t.at("n1").add({{"target", "n2->n3"}, {"kind", "drop"}, {"rate", 0.5}, {"durationMs", 5000}}));
    t.deliver();
    CHECK(t.did["n2"].peer_connections.at("n3").lost == 0.5);
    CHECK(t.at("n3").remove({}) == 2);
    t.deliver();
    CHECK(t.did["n2"].peer_connections.at("n3").lost == 0);
  }
}

TEST_CASE("node faults: a node pauses itself, and the leader steps down") {
  three_nodes t;
  REQUIRE(t.at("n1").add({{"target", "node/n2"}, {"kind", "pause"}, {"durationMs", 3000}}));
  t.deliver();
  CHECK(t.did["n2"].pauses == std::vector{milliseconds(3000)});
  CHECK(t.did["n1"].pauses.empty());
  REQUIRE(t.at("n1").add({{"target", "shard"}, {"kind", "step-down"}}));
  t.deliver();
  for (const auto& [name, node] : t.nodes) CHECK(t.did[name].steps_down == 1);  // the host knows whether it leads
}

TEST_CASE("node faults: an invalid fault is rejected, naming the field") {
  three_nodes t;
  const auto with = [](json fields, const json& more) {
    fields.update(more);
    return fields;
  };
  const json cut{{"target", "n1->n2"}, {"kind", "cut"}, {"durationMs", 5000}};
  CHECK(t.rejected(with(cut, {{"target", "n1->n9"}})) == "target");
  CHECK(t.rejected(with(cut, {{"target", "node/n2"}})) == "target");
  CHECK(t.rejected(with(cut, {{"kind", "pause"}})) == "target");
  CHECK(t.rejected(with(cut, {{"kind", "step-down"}})) == "target");
  CHECK(t.rejected(with(cut, {{"durationMs", 0}})) == "durationMs");
  CHECK(t.rejected(with(cut, {{"durationMs", 600'001}})) == "durationMs");
  CHECK(t.rejected(with(cut, {{"kind", "delay"}})) == "delayMaxMs");
  CHECK(t.rejected(with(cut, {{"kind", "delay"}, {"delayMinMs", 20}, {"delayMaxMs", 10}})) == "delayMaxMs");
  CHECK(t.rejected({{"target", "node"}, {"kind", "hung-disk"}}) == "durationMs");
  CHECK(t.rejected({{"target", "node"}, {"kind", "slow-disk"}, {"durationMs", 1}}) == "delayMaxMs");
  CHECK(t.rejected({{"target", "node"}, {"kind", "wrong-clock"}}) == "byMs");
  CHECK(t.rejected(with(cut, {{"byMs", 1}})) == "byMs");
  CHECK(t.did.empty());
}

TEST_CASE("node faults: faults within a node are not handled as cluster faults") {
  three_nodes t;
  const auto& n1 = t.at("n1");
  CHECK(n1.is_node_fault({{"target", "n1->n9"}}));
  CHECK(n1.is_node_fault({{"target", "shard"}}));
  CHECK_FALSE(n1.is_node_fault({{"target", "order->payment"}}));
  CHECK_FALSE(n1.is_node_fault({{"target", 5}}));
  CHECK_FALSE(n1.is_node_fault(json::array()));
}

TEST_CASE("a kill strikes the node that is asked, or the one that is named") {
  three_nodes t;
  REQUIRE(t.at("n3").add({{"target", "node"}, {"kind", "kill"}}));
  REQUIRE(t.at("n1").add({{"target", "node/n2"}, {"kind", "kill"}}));
  t.deliver();
  CHECK(t.killed == std::vector<std::string>{"n3", "n2"});
}

TEST_CASE("node faults: a zombie fault affects one node, and all nodes list it while it lasts") {
  three_nodes t;
  REQUIRE(t.at("n3").add({{"target", "node"}, {"kind", "zombie"}}));
  for (int second = 0; second < 10; ++second) {
    t.pass(1000);
    t.at("n3").tick();
    REQUIRE(t.at("n1").all().size() == 1);
  }
  CHECK(t.at("n3").is_zombie());
  CHECK_FALSE(t.at("n1").is_zombie());
  SECTION("another node removes it") {
    CHECK(t.at("n2").remove({}) == 1);
    CHECK_FALSE(t.at("n3").is_zombie());
    t.pass(1000);  // nor is it announced again
  }
  SECTION("its process ends") { t.time.ms += 3000; }
  CHECK(t.at("n1").all().empty());
}

}  // namespace crema::cluster::node_faults_test
