// Operator requests that one node receives and another node handles. Resends and duplicates are tested in
// tests/actors/request_layer_test.cpp.
#include "cluster/facade/node_requests.hpp"

#include <catch2/catch.hpp>
#include <map>
#include <optional>

#include "tests/support/connected_layers.hpp"

namespace crema::cluster::node_requests_test {

namespace {

/// Nodes "n1" to "n3", with "n2" as leader. The test controls message delivery.
struct three_nodes : tests::connected_layers {
  struct told {
    int times = 0;
    std::optional<node_response> answer;
    std::string rejected;
  };

  three_nodes() {
    for (const std::string name : {"n1", "n2", "n3"}) {
      const auto reachable = [this, name] {
        std::vector<std::string> others;
        for (const auto& [other, there] : nodes)
          if (other != name) others.push_back(other);
        return others;
      };
      nodes[name] = std::make_shared<node_requests>(node_requests::parts{start(name), 0, [this] { return serving; }, reachable});
      nodes[name]->set_request_handler([name](const node_request& r, const std::function<void(node_response)>& done) {
        done({200, "application/json", "", name + " did " + r.method + " " + r.target + r.body});
      });
    }
    elect(1, "n2");
  }
  std::shared_ptr<told> ask_leader(const std::string& at, const std::string& method = "POST") {
    const auto t = std::make_shared<told>();
    nodes.at(at)->ask_leader({method, "/x", "!", ""}, [t](result<node_response> a) {
      ++t->times;
      if (a)
        t->answer = std::move(*a);
      else
        t->rejected = a.why().detail;
    });
    return t;
  }

  std::string serving = "n2";  // the leader whose actors run
  std::map<std::string, std::shared_ptr<node_requests>> nodes;
};

}  // namespace

TEST_CASE("node requests: given a remote leader, then the leader responds once") {
  three_nodes all;
  CHECK_FALSE(all.nodes["n1"]->leader_is_local());
  CHECK(all.nodes["n2"]->leader_is_local());
  const auto t = all.ask_leader("n1");
  CHECK(t->times == 0);
  all.deliver();
  REQUIRE(t->answer);
  CHECK(t->answer->body == "n2 did POST /x!");
  all.pass(200'000);
  CHECK(t->times == 1);
}

TEST_CASE("node requests: given a leader whose actors do not run, then a request waits for five seconds") {
  three_nodes all;
  all.serving.clear();
  const auto t = all.ask_leader(GENERATE("n1", "n2"), GENERATE("POST", "GET"));
  all.deliver();
  all.pass(4'999);
  all.deliver();
  CHECK(t->times == 0);
  all.pass(1);
  CHECK(t->rejected.starts_with("Only the shard's leader can handle this request, and no leader"));
}

TEST_CASE("node requests: given a lost leader, then a read goes to the next leader, and the outcome of a change is unknown") {
  three_nodes all;
  (void)all.ask_leader("n1");  // "n1" learns the session of "n2"
  all.deliver();
  const auto read = all.ask_leader("n1", "GET"), written = all.ask_leader("n1", "POST");
  all.under_way.clear();
  all.route("n1").on_connection_lost("n2");
  CHECK(written->rejected.starts_with("The node 'n2' did not answer"));
  all.serving = GENERATE("n3", "n1");
  all.elect(2, all.serving);
  all.deliver();
  CHECK(read->answer.value().body == all.serving + " did GET /x!");
}

TEST_CASE("node requests: given a request to all nodes, then nodes that time out are omitted") {
  three_nodes all;
  std::vector<std::string> answers;
  int times = 0;
  const auto ask = [&] {
    answers.clear();
    all.nodes["n1"]->ask_all({"GET", "/x", "", ""}, [&](const std::vector<node_response>& found) {
      ++times;
      for (const auto& a : found) answers.push_back(a.body);
    });
  };
  ask();
  all.deliver();
  CHECK(answers == std::vector<std::string>{"n2 did GET /x", "n3 did GET /x"});
  all.nodes["n3"]->set_request_handler({});
  ask();
  all.deliver();
  all.pass(2000);
  CHECK(answers == std::vector<std::string>{"n2 did GET /x"});
  all.nodes.erase("n2");
  all.nodes.erase("n3");
  ask();
  CHECK(answers.empty());
  CHECK(times == 3);
}

TEST_CASE("a shard is unavailable from a timed-out wait until it has a leader, and requests wait again at the next failover") {
  three_nodes t;
  auto& n1 = *t.nodes.at("n1");
  t.serving.clear();
  CHECK_FALSE(n1.is_unavailable());
  n1.mark_unavailable();
  n1.tick();
  CHECK(n1.is_unavailable());
  t.serving = "n3";
  CHECK_FALSE(n1.is_unavailable());
  n1.tick();
  t.serving.clear();
  CHECK_FALSE(n1.is_unavailable());
}

}  // namespace crema::cluster::node_requests_test
