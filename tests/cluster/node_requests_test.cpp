// Operator requests that one node receives and another node handles.
#include "cluster/facade/node_requests.hpp"

#include <catch2/catch.hpp>
#include <deque>
#include <map>
#include <optional>

#include "core/encoding/codec.hpp"
#include "tests/support/hand_clock.hpp"

namespace crema::cluster::node_requests_test {

namespace {

/// Nodes "n1" to "n3", with "n2" as leader. The test controls message delivery.
struct three_nodes {
  struct sent {
    std::string from, to, message;
  };
  struct told {
    int times = 0;
    std::optional<node_response> answer;
    std::string refused;
  };

  three_nodes() {
    for (const std::string name : {"n1", "n2", "n3"}) {
      node_requests::parts p{time, 1, name, [this] { return leader; }, {}, {}};
      p.reachable = [this, name] {
        std::vector<std::string> others;
        for (const auto& [other, there] : nodes)
          if (other != name && other != cut_off) others.push_back(other);
        return others;
      };
      p.send = [this, name](const std::string& to, std::string message) {
        if (to != cut_off) under_way.push_back({name, to, std::move(message)});
        return to != cut_off;
      };
      nodes[name] = std::make_shared<node_requests>(std::move(p));
      nodes[name]->answer_by([name](const node_request& r, const std::function<void(node_response)>& done) {
        done({200, "application/json", "", name + " did " + r.method + " " + r.target + r.body});
      });
    }
  }
  void deliver() {
    while (!under_way.empty()) {
      const auto m = std::move(under_way.front());
      under_way.pop_front();
      nodes.at(m.to)->receive(m.from, m.message);
    }
  }
  std::shared_ptr<told> ask_leader(const std::string& at, const std::string& method = "POST") {
    const auto t = std::make_shared<told>();
    nodes.at(at)->ask_leader({method, "/x", "!", ""}, [t](result<node_response> a) {
      ++t->times;
      if (a)
        t->answer = std::move(*a);
      else
        t->refused = a.why().detail;
    });
    return t;
  }
  void pass(std::int64_t ms) {
    time.ms += ms;
    for (const auto& [name, n] : nodes) n->tick();
  }

  hand_clock time;
  std::string leader = "n2", cut_off;
  std::deque<sent> under_way;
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
  all.nodes["n1"]->lose("n2");
  all.pass(200'000);
  CHECK(t->times == 1);
}

TEST_CASE("node requests: given no response, then the caller gets an error with the reason") {
  three_nodes all;
  SECTION("nobody leads") {
    all.leader.clear();
    const auto t = all.ask_leader("n1");
    all.pass(4'999);
    CHECK(t->times == 0);
    all.pass(1);
    CHECK(t->refused.starts_with("Only the leader has this information, and no leader"));
  }
  SECTION("it cannot be reached") {
    all.cut_off = "n2";
    const auto t = all.ask_leader("n1");
    all.pass(5'000);
    CHECK(t->refused.starts_with("Only the leader has this information, and no leader"));
  }
  SECTION("its link goes down") {
    const auto t = all.ask_leader("n1");
    all.nodes["n1"]->lose("n3");
    CHECK(t->times == 0);
    all.nodes["n1"]->lose("n2");
    CHECK(t->refused.starts_with("The node 'n2' did not answer"));
    all.deliver();  // too late
    CHECK(t->times == 1);
  }
  SECTION("it has ended") {
    all.nodes["n2"]->answer_by({});
    const auto t = all.ask_leader("n1");
    all.deliver();
    all.pass(119'999);
    CHECK(t->times == 0);
    all.pass(1);
    CHECK(t->times == 1);
  }
}

TEST_CASE("node requests: given a lost leader, then read-only requests go to the next leader, which may be the local node") {
  three_nodes all;
  const auto read = all.ask_leader("n1", "GET"), written = all.ask_leader("n1", "POST");
  const auto next = GENERATE(std::string("n3"), std::string("n1"));
  SECTION("its link goes down") {
    all.nodes["n1"]->lose("n2");
    CHECK(written->refused.starts_with("The node 'n2' did not answer"));
  }
  SECTION("it leads no longer when it is asked") {
    all.leader.clear();
    all.deliver();
    CHECK(written->times == 0);
  }
  all.under_way.clear();
  all.leader = next;
  all.pass(100);
  all.deliver();
  REQUIRE(read->answer);
  CHECK(read->answer->body == next + " did GET /x!");
  CHECK(written->times == 1);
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
  all.nodes["n3"]->answer_by({});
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

TEST_CASE("node requests: malformed messages are rejected") {
  three_nodes all;
  (void)all.ask_leader("n1");
  const auto good = all.under_way.front().message;
  for (std::size_t cut = 0; cut < good.size(); ++cut) CHECK_THROWS_AS(all.nodes["n2"]->receive("n1", good.substr(0, cut)), decode_error);
  CHECK_THROWS_AS(all.nodes["n2"]->receive("n1", "\x07\x01"), decode_error);
}

TEST_CASE("a shard is unavailable from a timed-out wait until it has a leader, and requests wait again at the next failover") {
  three_nodes t;
  auto& n1 = *t.nodes.at("n1");
  t.leader.clear();
  CHECK_FALSE(n1.is_unavailable());
  n1.mark_unavailable();
  n1.tick();
  CHECK(n1.is_unavailable());
  t.leader = "n3";
  CHECK_FALSE(n1.is_unavailable());
  n1.tick();
  t.leader.clear();
  CHECK_FALSE(n1.is_unavailable());
}

}  // namespace crema::cluster::node_requests_test
