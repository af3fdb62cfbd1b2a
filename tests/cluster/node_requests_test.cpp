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
    for (const std::string name : {"n1", "n2", "n3"}) start(name);
  }
  void start(const std::string& name) {
    node_requests::parts p{time, 1000 * ++starts, name, [this] { return leader; }, {}, {}};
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
    nodes[name]->answer_by([this, name](const node_request& r, const std::function<void(node_response)>& done) {
      ++handled;
      done({200, "application/json", "", name + " did " + r.method + " " + r.target + r.body});
    });
  }
  void deliver_one() {
    const auto m = std::move(under_way.front());
    under_way.pop_front();
    nodes.at(m.to)->receive(m.from, m.message);
  }
  /// After this, the next change of "n1" needs one message to "n2".
  void exchange_sessions() {
    (void)ask_leader("n1");
    deliver();
    handled = 0;
  }
  void deliver() {
    while (!under_way.empty()) deliver_one();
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
  std::uint64_t starts = 0;
  int handled = 0;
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
    all.exchange_sessions();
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
  all.exchange_sessions();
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

TEST_CASE("node requests: given a lost message, then the request is sent again, and a change is carried out once") {
  three_nodes all;
  const auto [method, messages] = GENERATE(std::pair<std::string, int>("POST", 4), std::pair<std::string, int>("GET", 2));
  const auto t = all.ask_leader("n1", method);
  const int count = messages;  // Clang 14 cannot capture a structured binding
  for (auto before = GENERATE_COPY(range(0, count)); before > 0; --before) all.deliver_one();
  REQUIRE(all.under_way.size() == 1);
  all.under_way.clear();
  all.pass(500);
  all.deliver();
  REQUIRE(t->answer);
  CHECK(t->answer->body == "n2 did " + method + " /x!");
  CHECK(t->times == 1);
  if (method == "POST") CHECK(all.handled == 1);
}

TEST_CASE("node requests: given a slow leader, then it ignores the copies of a request") {
  three_nodes all;
  std::vector<std::function<void(node_response)>> begun;
  all.nodes["n2"]->answer_by([&](const node_request&, std::function<void(node_response)> done) { begun.push_back(std::move(done)); });
  const auto t = all.ask_leader("n1", GENERATE("POST", "GET"));
  for (int i = 0; i < 20; ++i) {
    all.deliver();
    all.pass(500);
  }
  REQUIRE(begun.size() == 1);
  begun.front()({204, "", "", ""});
  all.deliver();
  CHECK(t->answer);
  CHECK(begun.size() == 1);
}

TEST_CASE("node requests: given a change whose answer is lost, then no other process carries it out") {
  three_nodes all;
  all.exchange_sessions();
  const auto t = all.ask_leader("n1");
  all.deliver_one();
  all.under_way.clear();
  const bool restarts = GENERATE(false, true);
  if (restarts) all.start("n2");
  all.leader = GENERATE("n2", "n3", "");
  all.cut_off = "n2";  // a copy that cannot be sent proves nothing about the first
  all.pass(5'000);
  all.cut_off.clear();
  all.pass(500);
  all.deliver();
  CHECK(all.handled == 1);
  CHECK(t->times == 1);
  CHECK((restarts ? t->refused.starts_with("The node 'n2' did not answer") : t->answer.has_value()));
}

TEST_CASE("node requests: given a change that a node has refused, then it refuses a late copy too, also as the leader") {
  three_nodes all;
  all.exchange_sessions();
  const auto t = all.ask_leader("n1");
  const auto copy = all.under_way.front();
  all.leader.clear();
  all.deliver();
  all.pass(5'000);
  CHECK(t->refused.starts_with("Only the leader has this information, and no leader"));
  all.leader = "n2";
  all.under_way.push_back(copy);
  all.deliver();
  CHECK(all.handled == 0);
}

TEST_CASE("node requests: given a silent former leader, then what it cannot have changed goes to the next one") {
  three_nodes all;
  const auto t = all.ask_leader("n1", GENERATE("POST", "GET"));
  const auto late = all.under_way.front();
  all.under_way.clear();
  all.leader = "n3";
  all.pass(500);
  all.deliver();
  REQUIRE(t->answer);
  CHECK(t->answer->body.starts_with("n3 did"));
  all.under_way.push_back(late);
  all.deliver();
  CHECK(all.handled == 1);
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
