// Commands are sent to any node and executed exactly once by the leader, across leader changes.
#include "cluster/facade/command_forwarder.hpp"

#include <catch2/catch.hpp>
#include <deque>

#include "core/encoding/codec.hpp"
#include "tests/http/fake_facade.hpp"
#include "tests/support/hand_clock.hpp"
#include "tests/support/leaving_caller.hpp"

namespace crema::cluster::command_forwarder_test {

namespace {

constexpr auto stopped = rejection_kind::stopped;
constexpr auto unknown = rejection_kind::outcome_unknown;

/// Nodes "n1" and "n2". The test controls message delivery.
struct two_nodes {
  struct sent {
    std::string from, to, message;
  };

  std::shared_ptr<command_forwarder> make(const std::string& name, std::uint64_t seed) {
    return std::make_shared<command_forwarder>(system, time, seed, [this, name](const std::string& to, std::string message) {
      under_way.push_back({name, to, std::move(message)});
    });
  }
  void deliver() {
    while (!under_way.empty()) {
      const auto m = std::move(under_way.front());
      under_way.pop_front();
      (m.to == "n1" ? n1 : n2)->receive(m.from, m.message);
    }
  }
  void lead(std::uint64_t term, const std::string& name, const std::shared_ptr<shard_facade>& node) {
    n1->set_leader({term, name, name == "n1" ? node : nullptr});
    n2->set_leader({term, name, name == "n2" ? node : nullptr});
  }
  std::shared_ptr<std::optional<command_response>> order(command_forwarder& at, std::optional<idempotency_key> key = {}) {
    const auto answer = std::make_shared<std::optional<command_response>>();
    command_request r;
    r.command = value::of(fake::place_cup{"010", 2});
    r.idempotency = key;
    r.client = client;
    r.trace = parse_traceparent("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01").value();
    at.ask(std::move(r), [answer](command_response a) {
      CHECK_FALSE(answer->has_value());  // once
      *answer = std::move(a);
    });
    return answer;
  }
  void pass(std::int64_t ms) {
    time.ms += ms;
    n1->tick();
    n2->tick();
  }

  const system_declaration system = fake::make_system();
  hand_clock time;
  const std::shared_ptr<leaving_caller> client = std::make_shared<leaving_caller>();
  std::deque<sent> under_way;
  std::shared_ptr<command_forwarder> n1 = make("n1", 1), n2 = make("n2", 2);
};

idempotency_key a_key() {
  idempotency_key k;
  k.key.fill(7);
  return k;
}

}  // namespace

TEST_CASE("command forwarder: given a local leader, then a command is executed locally and leaves no state behind") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  all.lead(1, "n1", node);
  const auto answer = all.order(*all.n1);
  REQUIRE(answer->has_value());
  CHECK((*answer)->resource.row.as<fake::cup>()->qty == 2);
  CHECK(all.under_way.empty());
  CHECK_FALSE(node->asked.at(0).idempotency);  // the leader needs no key
}

TEST_CASE("command forwarder: given a leader elsewhere, when a command is asked, then that one answers, and it went there under a key") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  all.lead(1, "n2", node);
  const auto answer = all.order(*all.n1);
  CHECK_FALSE(answer->has_value());
  all.deliver();
  REQUIRE(answer->has_value());
  CHECK((*answer)->resource.id == 1);
  CHECK((*answer)->resource.row.as<fake::cup>()->phone_number == "010");
  REQUIRE(node->asked.size() == 1);
  CHECK(node->asked[0].idempotency);
}

TEST_CASE("command forwarder: given no leader, when one is elected in time, then it receives the queued commands") {
  two_nodes all;
  const auto answer = all.order(*all.n1);
  all.pass(1000);
  CHECK_FALSE(answer->has_value());
  all.lead(2, "n2", std::make_shared<fake::facade>());
  all.deliver();
  REQUIRE(answer->has_value());
  CHECK_FALSE((*answer)->refused);
}

TEST_CASE("command forwarder: given a command whose client or time has gone before a leader is known, then it is never sent") {
  two_nodes all;
  const auto answer = all.order(*all.n1);
  if (GENERATE(false, true))
    all.client->gone = true;
  else
    all.time.ms += 5001;
  all.lead(2, "n2", std::make_shared<fake::facade>());
  all.pass(0);
  CHECK(all.under_way.empty());
  REQUIRE(answer->has_value());
  CHECK((*answer)->refused->kind == stopped);
}

TEST_CASE("command forwarder: given a leader that is still answering earlier commands, then a later one is not sent again") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  node->how = fake::facade::mode::hold;
  all.lead(1, "n2", node);
  all.pass(1);
  all.order(*all.n1);
  all.deliver();
  all.pass(10);
  all.order(*all.n1);
  const auto second = std::exchange(all.under_way, {});
  all.pass(400);
  node->release();
  all.deliver();
  all.pass(499);
  CHECK(all.under_way.empty());
  all.pass(1);  // now the leader has been silent
  CHECK(all.under_way.size() == second.size());
}

TEST_CASE("command forwarder: given no leader, when a command times out, then it is not done, or unknown if it has a key") {
  two_nodes all;
  const auto key = GENERATE(std::optional<idempotency_key>(), std::optional(a_key()));
  const auto answer = all.order(*all.n1, key);
  all.pass(5000);
  REQUIRE(answer->has_value());
  CHECK((*answer)->refused->kind == (key ? unknown : stopped));  // an earlier attempt with that key may have executed it
}

TEST_CASE("command forwarder: given a leader that is lost with a command, then the next one gets it under the same key") {
  two_nodes all;
  const auto first = std::make_shared<fake::facade>(), second = std::make_shared<fake::facade>();
  first->how = fake::facade::mode::hold;
  all.lead(1, "n2", first);
  const auto answer = all.order(*all.n1);
  all.deliver();
  REQUIRE(first->held.size() == 1);
  all.lead(2, "n1", second);
  REQUIRE(answer->has_value());
  CHECK(second->asked.at(0).idempotency->key == first->asked.at(0).idempotency->key);
  first->release();  // too late: no caller is waiting
  all.deliver();
}

TEST_CASE("command forwarder: given a message that was lost, when half a second has passed, then it is sent again under the same key") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  all.lead(1, "n2", node);
  const auto answer = all.order(*all.n1);
  all.under_way.clear();
  all.pass(499);
  CHECK(all.under_way.empty());
  all.pass(1);
  all.deliver();
  CHECK(answer->has_value());
}

TEST_CASE("command forwarder: given no response, when a command times out, then its outcome is unknown") {
  two_nodes all;
  all.lead(1, "n2", std::make_shared<fake::facade>());
  const auto answer = all.order(*all.n1);
  all.under_way.clear();
  all.pass(5000);
  REQUIRE(answer->has_value());
  CHECK((*answer)->refused->kind == unknown);
}

TEST_CASE("command forwarder: given a leader here that lost its majority with a command, when no other is found, then nobody knows") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  node->how = fake::facade::mode::hold;
  all.lead(1, "n1", node);
  const auto answer = all.order(*all.n1, a_key());
  all.lead(2, "", nullptr);
  all.n1->node_ended();
  all.pass(5000);
  CHECK(answer->value().refused->kind == unknown);
}

TEST_CASE("command forwarder: given a command that was sent twice, when the first copy is refused, then the second is not carried out") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  node->how = fake::facade::mode::refuse;
  all.lead(1, "n2", node);
  const auto answer = all.order(*all.n1);
  all.pass(500);
  REQUIRE(all.under_way.size() == 2);
  const auto second = all.under_way.back();
  all.under_way.pop_back();
  all.deliver();
  CHECK(completion_of(answer->value().refused) == completion::not_done);
  node->how = fake::facade::mode::answer;

  std::size_t others = 0;
  SECTION("at the same leader") {}
  SECTION("behind a later command") {
    (void)all.order(*all.n1);
    all.deliver();
    others = 1;
  }
  SECTION("in that node's next term") { all.lead(2, "n2", node); }
  all.under_way.push_back(second);
  all.deliver();
  CHECK(node->rows.size() == others);
}

TEST_CASE("command forwarder: given an answer that was lost, when the command comes again, then it gets the same answer") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  node->how = GENERATE(fake::facade::mode::refuse, fake::facade::mode::answer);
  all.lead(1, "n2", node);
  const auto answer = all.order(*all.n1);
  all.n2->receive("n1", all.under_way.front().message);
  all.under_way.clear();
  all.pass(500);
  all.deliver();
  CHECK(answer->value().refused.has_value() == (node->how == fake::facade::mode::refuse));
  CHECK(node->asked.size() == 1);
}

TEST_CASE("command forwarder: given a command that went on to the next leader, when the former one refuses it, then that is no answer") {
  two_nodes all;
  const auto first = std::make_shared<fake::facade>(), second = std::make_shared<fake::facade>();
  first->how = fake::facade::mode::refuse;
  second->how = fake::facade::mode::hold;
  all.lead(1, "n2", first);
  const auto answer = all.order(*all.n1);
  all.n1->set_leader({2, "n1", second});
  all.deliver();
  REQUIRE(first->asked.size() == 1);
  CHECK_FALSE(answer->has_value());
  second->replayed = true;
  second->release();
  CHECK(completion_of(answer->value().refused) == completion::done);
  CHECK_FALSE(answer->value().replayed);  // its caller sent it once, without a key
}

TEST_CASE("command forwarder: given actors that ended without an answer, when others start in the same term, then these get the command") {
  two_nodes all;
  const auto first = std::make_shared<fake::facade>(), second = std::make_shared<fake::facade>();
  first->how = fake::facade::mode::hold;
  all.lead(1, "n2", first);
  const auto answer = all.order(*all.n1);
  all.deliver();
  all.n2->node_ended();
  all.lead(1, "n2", second);
  all.deliver();
  CHECK(completion_of(answer->value().refused) == completion::done);
}

TEST_CASE(
    "command forwarder: given a local leader that lost its term, then unstarted commands and commands with a key go to the next leader") {
  two_nodes all;
  for (const auto& [why, key, goes_on] :
       {std::tuple{stopped, std::optional<idempotency_key>(), true}, std::tuple{unknown, std::optional(a_key()), true},
        std::tuple{unknown, std::optional<idempotency_key>(), false}}) {
    const auto first = std::make_shared<fake::facade>(), second = std::make_shared<fake::facade>();
    first->how = fake::facade::mode::hold;
    all.lead(1, "n1", first);
    const auto answer = all.order(*all.n1, key);
    all.lead(2, "n2", second);
    CHECK_FALSE(answer->has_value());
    first->held.at(0).second({rejection{why, "The node is stopping.", {}, 0}, {}, false});
    all.deliver();
    REQUIRE(answer->has_value());
    CHECK((*answer)->refused.has_value() != goes_on);
    CHECK(second->asked.size() == (goes_on ? 1 : 0));
  }
}

TEST_CASE("command forwarder: given a leader that has failed or hands over, when it refuses its commands, then they go to the next one") {
  two_nodes all;
  const auto first = std::make_shared<fake::facade>(), second = std::make_shared<fake::facade>();
  first->how = fake::facade::mode::hold;
  all.lead(1, "n1", first);
  const auto here = all.order(*all.n1), elsewhere = all.order(*all.n2);
  all.deliver();
  REQUIRE(first->held.size() == 2);
  SECTION("its journal has failed, and nobody knows yet") { first->injected.push_back({{"kind", "zombie"}}); }
  SECTION("it hands over") { all.n1->set_leader({1, "", nullptr}); }
  for (const auto& h : first->held) h.second({rejection{stopped, "The node is stopping.", {}, 0}, {}, false});
  all.deliver();
  CHECK_FALSE(here->has_value());
  CHECK_FALSE(elsewhere->has_value());
  all.lead(2, "n2", second);
  all.deliver();
  for (const auto& answer : {here, elsewhere}) {
    REQUIRE(answer->has_value());
    CHECK_FALSE((*answer)->refused);
  }
}

TEST_CASE("command forwarder: given a restarted node, when an answer from before comes, then no other command gets it") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  node->how = fake::facade::mode::hold;
  all.lead(1, "n2", node);
  (void)all.order(*all.n1);
  all.deliver();
  all.n1 = all.make("n1", 3);
  all.lead(1, "n2", node);
  const auto later = all.order(*all.n1);
  all.deliver();
  REQUIRE(node->held.size() == 2);
  node->held[0].second({rejection{rejection_kind::conflict, "not for this one", {}, 0}, {}, false});
  all.deliver();
  CHECK_FALSE(later->has_value());
}

TEST_CASE("command forwarder: given a local node that stopped without responding, then only commands with a key go to the next leader") {
  two_nodes all;
  const auto first = std::make_shared<fake::facade>(), second = std::make_shared<fake::facade>();
  first->how = fake::facade::mode::hold;
  all.lead(1, "n1", first);
  const auto without = all.order(*all.n1), with = all.order(*all.n1, a_key());
  all.lead(2, "n2", second);
  all.n1->node_ended();
  all.deliver();
  REQUIRE(without->has_value());
  CHECK((*without)->refused->kind == unknown);
  REQUIRE(with->has_value());
  CHECK_FALSE((*with)->refused);
}

TEST_CASE("command forwarder: given a context that is stopped on purpose, then the caller is told so") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  node->how = fake::facade::mode::refuse;
  node->refusal = {stopped, "The context 'cup' is stopped.", {}, 1000};
  for (const auto* const leader : {"n1", "n2"}) {
    all.lead(1, leader, node);
    const auto answer = all.order(*all.n1);
    all.deliver();
    REQUIRE(answer->has_value());
    CHECK((*answer)->refused->detail == "The context 'cup' is stopped.");
  }
}

TEST_CASE("command forwarder: generated keys ascend, and differ from those after a restart") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  all.lead(1, "n1", node);
  for (int i = 0; i < 300; ++i) (void)all.order(*all.n2);
  all.deliver();
  all.n2 = all.make("n2", 99);
  all.lead(1, "n1", node);
  (void)all.order(*all.n2);
  all.deliver();
  REQUIRE(node->asked.size() == 301);
  const auto key = [&](std::size_t i) { return node->asked[i].idempotency.value().key; };
  for (std::size_t i = 1; i < 300; ++i) CHECK(key(i - 1) < key(i));
  CHECK((key(300) < key(0) || key(299) < key(300)));
}

TEST_CASE("command forwarder: a leader counts as recently lost for one second, and not if there never was one") {
  two_nodes all;
  all.lead(1, "", nullptr);
  CHECK_FALSE(all.n2->has_just_lost_leader());
  all.lead(1, "n1", std::make_shared<fake::facade>());
  all.lead(2, "", nullptr);
  all.pass(999);
  all.lead(3, "", nullptr);  // an election without a winner
  CHECK(all.n2->has_just_lost_leader());
  all.pass(1);
  CHECK_FALSE(all.n2->has_just_lost_leader());
}

TEST_CASE("command forwarder: a forwarded command keeps its owner claims") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  all.lead(1, "n1", node);
  (void)all.order(*all.n2);
  auto sent = std::get<forwarded_command>(decode_forwarded(all.under_way.front().message, fake::make_system().catalog()));
  sent.request.principal = principal(principal_kind::device, "3", "Tablet");
  sent.request.trace = {};
  sent.request.owners = {{stored_id_of("phoneNumber"), "010"}};
  all.n1->receive("n2", encode(sent));
  CHECK(node->asked.at(0).principal == sent.request.principal);
  CHECK(node->asked.at(0).owners == sent.request.owners);
}

TEST_CASE(
    "command forwarder: a command of another version is rejected if it is for another context, or lacks a field that is required here") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  all.lead(1, "n1", node);
  (void)all.order(*all.n2);
  const auto types = fake::make_system().catalog();
  auto sent = std::get<forwarded_command>(decode_forwarded(all.under_way.front().message, types));
  auto fields = sent.request.command.type().fields;
  const auto required = std::ranges::find_if(fields, &field_spec::required);
  REQUIRE(required != fields.end());
  *required = removed_field(required->name);
  const record_type without(sent.request.command.type(), fields);
  if (GENERATE(false, true))
    sent.context = stored_id_of("another");
  else
    sent.request.command = value::defaults_of(without);
  all.n1->receive("n2", encode(sent));
  CHECK(node->asked.empty());
  const auto answer = std::get<forwarded_response>(decode_forwarded(all.under_way.back().message, types)).answer;
  CHECK_THAT(answer.refused.value().detail, Catch::Contains("another version"));
  CHECK(completion_of(answer.refused) == completion::unknown);  // a leader of the sender's version may have carried it out
}

TEST_CASE("command forwarder: bytes that are not a command of this system are rejected and not executed") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  all.lead(1, "n1", node);
  (void)all.order(*all.n2);
  const auto good = all.under_way.front().message;
  all.under_way.clear();
  for (std::size_t cut = 0; cut < good.size(); ++cut) try {
      all.n1->receive("n2", good.substr(0, cut));
      CHECK(std::get<forwarded_response>(decode_forwarded(all.under_way.back().message, {})).answer.refused);
      all.under_way.pop_back();
    } catch (const decode_error&) {}
  CHECK(node->asked.empty());
  for (std::size_t at = 0; at < good.size(); ++at) {
    auto spoilt = good;
    spoilt[at] = static_cast<char>(spoilt[at] ^ 0x41);
    try {
      all.n1->receive("n2", spoilt);
    } catch (const decode_error&) {}
  }
  for (const auto& r : node->asked) CHECK(r.context == 0);
}

}  // namespace crema::cluster::command_forwarder_test
