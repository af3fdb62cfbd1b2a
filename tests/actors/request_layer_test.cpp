// The request layer: leaders, resends, duplicates and deadlines, for each kind of repetition.
#include <catch2/catch.hpp>
#include <optional>
#include <vector>

#include "actors/network/requests/request_endpoint.hpp"
#include "core/encoding/wire.hpp"
#include "tests/support/connected_layers.hpp"

namespace crema::actors::request_layer_test {

using namespace std::chrono_literals;
using reason = call_failure::reason;

namespace {

int encodings = 0;

struct text {
  std::string is;
  std::string encode() const {
    ++encodings;
    return is;
  }
  static text decode(std::string_view bytes) { return bytes == "?" ? throw decode_error("unreadable") : text{std::string(bytes)}; }
};

template <message_kind Kind, repetition Repeats>
struct message : text {
  static constexpr auto kind = Kind;
  static constexpr auto repeats = Repeats;
  using response = text;
  static message decode(std::string_view bytes) { return {text::decode(bytes)}; }
};
using question = message<message_kind::watermark, repetition::idempotent>;
using query = message<message_kind::shard_query, repetition::single_flight>;
using command = message<message_kind::command, repetition::keyed>;
using change = message<message_kind::operator_change, repetition::at_most_once>;

struct outcome {
  std::optional<std::string> response;
  std::optional<call_failure> failure;
  bool is_open() const { return !response && !failure; }
};

/// Nodes "n1" to "n3", with "n2" as the leader of term 1. "n1" asks. A handler responds with its node's name, unless it holds requests.
struct three_nodes : tests::connected_layers {
  three_nodes() {
    for (const auto* const name : {"n1", "n2", "n3"}) restart(name);
    elect(1, "n2");
    asker.emplace(*layers["n1"], 0);
  }
  void restart(const std::string& name) {
    servers.erase(name);
    start(name);
    serve(name);
  }
  void serve(const std::string& name, stamp_guard guard = {}) {
    servers.erase(name);
    auto& at = servers.try_emplace(name, *layers[name], 0, std::move(guard)).first->second;
    const auto handler = [this, name](shard_id, const text&, const responder<text>& respond) {
      handled.push_back(respond);
      if (!holds) respond({name});
    };
    at.handle<question>(handler);
    at.handle<query>(handler);
    at.handle<command>(handler);
    at.handle<change>(handler);
  }
  template <class Message>
  std::shared_ptr<outcome> call(const call_options& options = {5s}, destination to = 0) {
    const auto told = std::make_shared<outcome>();
    asker->call(std::move(to), Message{}, options, [told](request_result<text> r) {
      CHECK(told->is_open());
      if (r.response != nullptr)
        told->response = r.response->is;
      else
        told->failure = r.failure;
    });
    return told;
  }
  request_handle ask() {
    return asker->request(0, question{}, "a test", [this](const text& t) { answers.push_back(t.is); });
  }
  /// After this, the next change needs one message to "n2".
  void exchange_sessions() {
    call<change>();
    deliver();
    handled.clear();
  }

  bool holds = false;
  std::vector<responder<text>> handled;
  std::vector<std::string> answers;
  std::map<std::string, request_endpoint> servers;
  std::optional<request_endpoint> asker;
};

}  // namespace

TEMPLATE_TEST_CASE("request layer: the leader responds, and one in this process without any encoding", "", question, query, command,
                   change) {
  three_nodes t;
  const auto remote = t.call<TestType>();
  t.deliver();
  CHECK(remote->response == "n2");
  t.elect(2, "n1");
  encodings = 0;
  CHECK(t.call<TestType>()->response == "n1");
  CHECK(encodings == 0);
  CHECK(t.handled.size() == 2);
  CHECK_FALSE(t.route("n1").tick());
}

TEMPLATE_TEST_CASE("request layer: a request waits for a leader, and for its handler", "", question, query, command, change) {
  three_nodes t;
  const std::string next = GENERATE("n1", "n3");
  t.elect(2, "");
  t.servers.erase(next);
  const auto told = t.call<TestType>();
  t.pass(1000);
  CHECK(t.under_way.empty());
  t.elect(2, next);
  CHECK(t.under_way.size() == (next == "n3" ? 1 : 0));
  t.deliver();
  CHECK(told->is_open());
  t.serve(next);
  if (next == "n3") t.pass(1);
  t.deliver();
  CHECK(told->response == next);
}

TEMPLATE_TEST_CASE("request layer: given any lost message, then the request is sent again, and a change is executed once", "", question,
                   query, command, change) {
  three_nodes t;
  const int messages = TestType::repeats == repetition::at_most_once ? 4 : 2;
  const auto told = t.call<TestType>();
  for (auto before = GENERATE_COPY(range(0, messages)); before > 0; --before) t.deliver_one();
  REQUIRE(t.under_way.size() == 1);
  t.under_way.clear();
  t.pass(249);
  CHECK(t.under_way.empty());
  t.pass(251);
  t.deliver();
  CHECK(told->response == "n2");
  if (changes_state(TestType::repeats)) CHECK(t.handled.size() == 1);
}

TEMPLATE_TEST_CASE("request layer: a slow handler does not get the copies of its request", "", query, command, change) {
  three_nodes t;
  t.holds = true;
  if (GENERATE(false, true)) t.elect(2, "n1");
  const auto told = t.call<TestType>();
  for (int i = 0; i < 8; ++i) {
    t.deliver();
    t.pass(500);
  }
  REQUIRE(t.handled.size() == 1);
  t.handled[0]({"late"});
  t.deliver();
  CHECK(told->response == "late");
}

TEMPLATE_TEST_CASE("request layer: a call that times out is not done only if no node can have had it", "", command, change) {
  three_nodes t;
  t.exchange_sessions();
  const bool has_leader = GENERATE(false, true);
  if (!has_leader) t.elect(2, "");
  const auto told = t.call<TestType>();
  t.pass(4999);
  CHECK(told->is_open());
  t.pass(1);
  CHECK(told->failure.value().progress == (has_leader ? completion::unknown : completion::not_done));
}

TEMPLATE_TEST_CASE("request layer: once a change has its response, no late copy is executed", "", command, change) {
  three_nodes t;
  t.exchange_sessions();
  t.call<TestType>();
  const auto copy = t.under_way.front();
  t.deliver();
  SECTION("at the same leader") {}
  SECTION("behind a later request") {
    t.call<TestType>();
    t.deliver();
  }
  SECTION("in that node's next term") { t.elect(2, "n2"); }
  t.handled.clear();
  t.under_way.push_back(copy);
  t.deliver();
  CHECK(t.handled.empty());
}

TEMPLATE_TEST_CASE("request layer: a node that has declined an attempt declines its late copy, too", "", command, change) {
  three_nodes t;
  t.exchange_sessions();
  t.servers.erase("n2");
  t.call<TestType>();
  const auto copy = t.under_way.front();
  t.deliver();
  t.serve("n2");
  t.under_way.push_back(copy);
  t.deliver();
  CHECK(t.handled.empty());
}

TEMPLATE_TEST_CASE("request layer: a response to a node's earlier run matches no request", "", question, command) {
  three_nodes t;
  t.holds = true;
  t.call<TestType>();
  t.deliver();
  t.asker.reset();
  t.restart("n1");
  t.asker.emplace(*t.layers["n1"], 0);
  const auto later = t.call<TestType>();
  t.handled.at(0)({"not for this one"});
  t.deliver();
  CHECK(later->is_open());
}

TEST_CASE("request layer: given a leader that is still responding to earlier commands, then a later one is not sent again") {
  three_nodes t;
  t.holds = true;
  t.call<command>();
  t.deliver();
  t.pass(10);
  t.call<command>();
  t.under_way.clear();
  t.pass(400);
  t.handled.at(0)({});
  t.deliver();
  t.pass(499);
  CHECK(t.under_way.empty());
  t.pass(1);  // now the leader has been silent
  CHECK(t.under_way.size() == 1);
}

TEST_CASE("request layer: given a command that went on to the next leader, then the former leader's response does not count") {
  three_nodes t;
  t.holds = true;
  const auto told = t.call<command>();
  t.deliver();
  t.elect(2, "n1");
  REQUIRE(t.handled.size() == 2);
  CHECK(t.handled[1].origin().needs_key);
  CHECK(t.handled[1].origin().number == t.handled[0].origin().number);
  t.handled[0]({"rejected"});
  t.deliver();
  CHECK(told->is_open());
  t.handled[1]({"done"});
  CHECK(told->response == "done");
}

TEST_CASE("request layer: given a local handler that gives a command up, then it goes on only if it is not done or has a key") {
  three_nodes t;
  const bool has_key = GENERATE(false, true), is_not_done = GENERATE(false, true);
  t.elect(2, "n1");
  t.holds = true;
  const auto told = t.call<command>({.time_limit = 5s, .has_key = has_key});
  t.holds = false;
  t.elect(3, "n2");
  CHECK(t.under_way.empty());
  CHECK(t.route("n1").has_unrepeatable_request() == !has_key);
  if (is_not_done)
    t.handled.at(0).decline();
  else
    t.servers.at("n1").close();
  t.deliver();
  if (has_key || is_not_done)
    CHECK(told->response == "n2");
  else
    CHECK(told->failure.value().progress == completion::unknown);
}

TEST_CASE("request layer: a change that a local handler has taken does not expire") {
  three_nodes t;
  t.elect(2, "n1");
  t.holds = true;
  const auto told = t.call<command>();
  t.pass(60'000);
  CHECK(told->is_open());
}

TEST_CASE("request layer: given a handler that ended without a reply, then its successor in the same term gets the command") {
  three_nodes t;
  t.holds = true;
  const auto told = t.call<command>();
  t.deliver();
  t.holds = false;
  t.serve("n2");
  t.handled.at(0)({"too late"});
  t.deliver();
  t.pass(1);
  t.deliver();
  CHECK(told->response == "n2");
}

TEST_CASE("request layer: given a change without a key whose response is lost, then no other process executes it") {
  three_nodes t;
  t.exchange_sessions();
  const auto told = t.call<change>({1min});
  t.deliver_one();
  t.under_way.clear();
  const bool restarts = GENERATE(false, true);
  if (restarts) t.restart("n2");
  t.elect(2, GENERATE("n2", "n3", ""));
  t.cut_off = "n2";  // a copy that cannot be sent proves nothing about the first
  t.pass(5'000);
  t.cut_off.clear();
  t.pass(500);
  t.deliver();
  CHECK(t.handled.size() == 1);
  CHECK((restarts ? told->failure.value().progress == completion::unknown : told->response == "n2"));
}

TEST_CASE("request layer: given a silent former leader, then a change that it cannot have executed goes to the next one") {
  three_nodes t;
  const auto told = t.call<change>();
  const auto late = std::exchange(t.under_way, {}).front();
  t.elect(2, "n3");
  t.deliver();
  CHECK(told->response == "n3");
  t.under_way.push_back(late);
  t.deliver();
  CHECK(t.handled.size() == 1);
}

TEST_CASE("request layer: a lost connection fails what is bound to its node, and the next tick sends the rest again") {
  three_nodes t;
  t.exchange_sessions();
  const auto changed = t.call<change>(), named = t.call<query>({5s}, destination::on_node(0, "n2"));
  const auto read = t.call<query>(), ordered = t.call<command>();
  t.under_way.clear();
  t.route("n1").on_connection_lost("n3");
  CHECK(changed->is_open());
  t.route("n1").on_connection_lost("n2");
  CHECK(changed->failure.value().progress == completion::unknown);
  CHECK(named->failure.value().node == "n2");
  t.pass(1);
  t.deliver();
  CHECK(read->response);
  CHECK(ordered->response);
}

TEST_CASE("request layer: a call waits only briefly for a leader that cannot be reached, and not at all for a named node") {
  three_nodes t;
  t.cut_off = "n2";
  CHECK(t.call<change>({5s}, destination::on_node(0, "n2"))->failure);
  const auto told = t.call<change>({.time_limit = 1min, .leader_wait_max = 5s});
  t.pass(4999);
  CHECK(told->is_open());
  t.pass(1);
  CHECK(told->failure.value().progress == completion::not_done);
}

TEST_CASE("request layer: a read fails when its shard is down, and outlasts its time limit while the shard restarts") {
  three_nodes t;
  t.elect(2, "");
  const auto told = t.call<query>({.time_limit = 5s, .follows_availability = true});
  SECTION("down") { t.route("n1").set_availability(availability::down); }
  SECTION("restarting") {
    t.route("n1").set_availability(availability::restarting);
    t.pass(60'000);
    t.route("n1").set_availability(availability::up);
    t.pass(answer_after_restart_within.count() - 1);
  }
  CHECK(told->is_open());
  t.pass(1);
  CHECK(told->failure);
}

TEST_CASE("request layer: batched calls wait for the previous response, but only until the next tick") {
  three_nodes t;
  for (int i = 0; i < 3; ++i) t.call<query>({.time_limit = 5s, .is_batched = true});
  REQUIRE(t.under_way.size() == 1);
  SECTION("it arrives") {
    t.deliver_one();
    t.deliver_one();
  }
  SECTION("it is lost") {
    t.under_way.clear();
    t.pass(1);
  }
  CHECK(t.under_way.size() == 2);
}

TEST_CASE("request layer: a request is repeated, and listed as a wait, until it has a response or is cancelled") {
  three_nodes t;
  t.holds = true;
  auto handle = t.ask();
  for (int i = 0; i < 100; ++i) {
    t.deliver();
    t.pass(500);
  }
  CHECK(t.handled.size() == 100);
  CHECK(t.asker->waits().at(0).purpose == "a test");
  CHECK(t.asker->waits().at(0).waited_ms == 50'000);
  const auto ending = GENERATE(0, 1, 2);
  if (ending == 1) handle = {};
  if (ending == 2) t.asker->close();
  for (const auto& respond : t.handled) respond({"news"});
  t.deliver();
  CHECK(t.answers.size() == (ending == 0 ? 1 : 0));
  CHECK(t.asker->waits().empty());
  CHECK_FALSE(t.route("n1").tick());
}

TEST_CASE("request layer: a poll is neither sent nor listed before the resend interval has passed") {
  three_nodes t;
  const auto handle = t.asker->poll(0, question{}, "a test", [](const text&) {});
  t.pass(499);
  t.elect(2, "n3");
  CHECK(t.under_way.empty());
  CHECK(t.asker->waits().empty());
  t.pass(1);
  CHECK(t.under_way.size() == 1);
}

TEST_CASE("request layer: closing an endpoint fails its open calls and later ones") {
  three_nodes t;
  const auto told = t.call<command>();
  t.asker->close();
  CHECK(told->failure.value().progress == completion::unknown);
  CHECK(t.call<command>()->failure.value().progress == completion::not_done);
}

TEST_CASE("request layer: a guard that holds back or drops a request or its response leaves the request open") {
  three_nodes t;
  if (GENERATE(false, true)) t.elect(2, "n1");
  auto failing = GENERATE(0, 1, 2, 3);  // stamp and admit of the request, then of the response
  const auto guard = [&](int stamps, int admits) {
    return stamp_guard{
        [&failing, stamps](shard_id, message_kind) { return failing == stamps ? std::nullopt : std::optional<std::string>("s"); },
        [&failing, admits](shard_id, message_kind, std::string_view stamp) { return failing != admits && stamp == "s"; }};
  };
  t.asker.emplace(*t.layers["n1"], 0, guard(0, 3));
  t.serve(t.leader.node, guard(2, 1));
  const auto handle = t.ask();
  t.deliver();
  CHECK(t.answers.empty());
  failing = -1;
  t.pass(250);
  t.deliver();
  CHECK(t.answers.size() == 1);
}

TEST_CASE("request layer: a message without a response is sent once, and one that cannot be decoded is dropped") {
  three_nodes t;
  t.asker->send(0, question{{"?"}});
  t.asker->send(0, question{});
  t.deliver_one();
  t.deliver_one();
  CHECK(t.handled.size() == 1);
  t.pass(1000);
  CHECK(t.under_way.empty());
}

TEST_CASE("request layer: an envelope has the documented bytes, and a truncated one is rejected") {
  using namespace std::string_view_literals;
  const request_header header{message_kind::shard_query, repetition::keyed, 1, 2, 3, 4, 5, 6, 7, 8, 9, true};
  const auto bytes = request_envelope{request_envelope::type::decline, header, completion::not_done, "s", "p"}.encode();
  CHECK(bytes == "\2\3\2\1\2\3\0\0\0\0\0\0\0\4\5\6\7\10\11\1\1\1sp"sv);
  CHECK(request_envelope::decode(bytes).encode() == bytes);
  for (std::size_t cut = 0; cut + 1 < bytes.size(); ++cut) CHECK_THROWS_AS(request_envelope::decode(bytes.substr(0, cut)), decode_error);
}

}  // namespace crema::actors::request_layer_test
