// Commands are sent to any node and executed exactly once by the leader, across leader changes. Resends and duplicates are
// tested in tests/actors/request_layer_test.cpp.
#include "cluster/facade/command_forwarder.hpp"

#include <catch2/catch.hpp>
#include <map>

#include "core/encoding/codec.hpp"
#include "tests/http/fake_facade.hpp"
#include "tests/support/connected_layers.hpp"
#include "tests/support/leaving_caller.hpp"

namespace crema::cluster::command_forwarder_test {

namespace {

constexpr auto stopped = rejection_kind::stopped;
constexpr auto unknown = rejection_kind::outcome_unknown;

/// Nodes "n1" and "n2". The test controls message delivery.
struct two_nodes : tests::connected_layers {
  std::shared_ptr<command_forwarder> make(const std::string& name) {
    return std::make_shared<command_forwarder>(system, time, start(name), 0);
  }
  /// The former leader's actors get no more commands, but do not end.
  void lead(std::uint64_t term, const std::string& name, const std::shared_ptr<shard_facade>& node) {
    for (const auto& forwarder : {n1, n2}) forwarder->stop_serving();
    elect(term, name);
    if (node) (name == "n1" ? n1 : n2)->serve(term, node);
  }
  /// Delivers the first message under way after `edit` has changed its command.
  void deliver_edited(const auto& edit) {
    auto& payload = under_way.front().envelope.payload;
    auto command = forwarded_command::decode(payload, system.catalog());
    edit(command);
    payload = command.encode();
    deliver();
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

  const system_declaration system = fake::make_system();
  const std::shared_ptr<leaving_caller> client = std::make_shared<leaving_caller>();
  std::shared_ptr<command_forwarder> n1 = make("n1"), n2 = make("n2");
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
  CHECK((*answer)->rejected->kind == stopped);
}

TEST_CASE("command forwarder: given no leader, when a command times out, then it is not done, or unknown if it has a key") {
  two_nodes all;
  const auto key = GENERATE(std::optional<idempotency_key>(), std::optional(a_key()));
  const auto answer = all.order(*all.n1, key);
  all.pass(5000);
  REQUIRE(answer->has_value());
  CHECK((*answer)->rejected->kind == (key ? unknown : stopped));  // an earlier attempt with that key may have executed it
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

TEST_CASE("command forwarder: given a leader here that lost its majority with a command, when no other is found, then nobody knows") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  node->how = fake::facade::mode::hold;
  all.lead(1, "n1", node);
  const auto answer = all.order(*all.n1, a_key());
  all.lead(2, "", nullptr);
  all.n1->actors_ended();
  all.pass(5000);
  CHECK(answer->value().rejected->kind == unknown);
}

TEST_CASE("command forwarder: given a command that went on to the next leader, when the former one rejects it, then that is no answer") {
  two_nodes all;
  const auto first = std::make_shared<fake::facade>(), second = std::make_shared<fake::facade>();
  first->how = fake::facade::mode::reject;
  second->how = fake::facade::mode::hold;
  all.lead(1, "n2", first);
  const auto answer = all.order(*all.n1);
  all.route("n1").set_leader({2, "n1"});
  all.n1->serve(2, second);
  all.deliver();
  REQUIRE(first->asked.size() == 1);
  CHECK_FALSE(answer->has_value());
  second->replayed = true;
  second->release();
  CHECK(completion_of(answer->value().rejected) == completion::done);
  CHECK_FALSE(answer->value().replayed);  // its caller sent it once, without a key
}

TEST_CASE("command forwarder: given actors that ended without an answer, when others start in the same term, then these get the command") {
  two_nodes all;
  const auto first = std::make_shared<fake::facade>(), second = std::make_shared<fake::facade>();
  first->how = fake::facade::mode::hold;
  all.lead(1, "n2", first);
  const auto answer = all.order(*all.n1);
  all.deliver();
  all.n2->actors_ended();
  all.lead(1, "n2", second);
  all.deliver();
  all.pass(1);
  all.deliver();
  CHECK(completion_of(answer->value().rejected) == completion::done);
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
    CHECK((*answer)->rejected.has_value() != goes_on);
    CHECK(second->asked.size() == (goes_on ? 1 : 0));
  }
}

TEST_CASE("command forwarder: given a leader that has failed or hands over, when it rejects its commands, then they go to the next one") {
  two_nodes all;
  const auto first = std::make_shared<fake::facade>(), second = std::make_shared<fake::facade>();
  first->how = fake::facade::mode::hold;
  all.lead(1, "n1", first);
  const auto here = all.order(*all.n1), elsewhere = all.order(*all.n2);
  all.deliver();
  REQUIRE(first->held.size() == 2);
  SECTION("its journal has failed, and nobody knows yet") { first->injected.push_back({.kind = "zombie"}); }
  SECTION("it hands over") { all.n1->stop_serving(); }
  for (const auto& h : first->held) h.second({rejection{stopped, "The node is stopping.", {}, 0}, {}, false});
  all.deliver();
  CHECK_FALSE(here->has_value());
  CHECK_FALSE(elsewhere->has_value());
  all.lead(2, "n2", second);
  all.deliver();
  for (const auto& answer : {here, elsewhere}) {
    REQUIRE(answer->has_value());
    CHECK_FALSE((*answer)->rejected);
  }
}

TEST_CASE("command forwarder: given a local node that stopped without responding, then only commands with a key go to the next leader") {
  two_nodes all;
  const auto first = std::make_shared<fake::facade>(), second = std::make_shared<fake::facade>();
  first->how = fake::facade::mode::hold;
  all.lead(1, "n1", first);
  const auto without = all.order(*all.n1), with = all.order(*all.n1, a_key());
  all.lead(2, "n2", second);
  all.n1->actors_ended();
  all.deliver();
  REQUIRE(without->has_value());
  CHECK((*without)->rejected->kind == unknown);
  REQUIRE(with->has_value());
  CHECK_FALSE((*with)->rejected);
}

TEST_CASE("command forwarder: actors get no command of a later term, and a later attempt has only the time that is left") {
  two_nodes all;
  const auto first = std::make_shared<fake::facade>(), second = std::make_shared<fake::facade>();
  all.lead(1, "n1", first);
  all.elect(2, "n1");
  const auto answer = all.order(*all.n1);
  all.pass(1000);
  CHECK(first->asked.empty());
  all.lead(2, "n1", second);
  CHECK(second->asked.at(0).time_limit == std::chrono::seconds(4));
  CHECK(answer->has_value());
}

TEST_CASE("command forwarder: given a context that is stopped on purpose, then the caller is told so") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  node->how = fake::facade::mode::reject;
  node->next_rejection = {stopped, "The context 'cup' is stopped.", {}, 1000};
  for (const auto* const leader : {"n1", "n2"}) {
    all.lead(1, leader, node);
    const auto answer = all.order(*all.n1);
    all.deliver();
    REQUIRE(answer->has_value());
    CHECK((*answer)->rejected->detail == "The context 'cup' is stopped.");
  }
}

TEST_CASE("command forwarder: given a command that a lost leader may have executed, when the next one has lost data, then nobody knows") {
  two_nodes all;
  const auto first = std::make_shared<fake::facade>(), second = std::make_shared<fake::facade>();
  first->how = fake::facade::mode::hold;
  second->how = fake::facade::mode::reject;
  const auto kind = GENERATE(rejection_kind::fenced, rejection_kind::stopped);
  second->next_rejection = {kind, "It has lost data.", {}, 0};
  all.lead(1, "n2", first);
  const auto repeated = all.order(*all.n1);
  all.deliver();
  all.lead(2, "n1", second);
  CHECK(repeated->value().rejected->kind == rejection_kind::outcome_unknown);
  CHECK(all.order(*all.n1)->value().rejected->kind == kind);
}

TEST_CASE("command forwarder: generated keys ascend, and differ from those after a restart") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  all.lead(1, "n1", node);
  for (int i = 0; i < 300; ++i) (void)all.order(*all.n2);
  all.deliver();
  all.n2.reset();
  all.n2 = all.make("n2");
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
  const principal tablet(principal_kind::device, "3", "Tablet");
  const owner_claims owners{{stored_id_of("phoneNumber"), "010"}};
  all.deliver_edited([&](forwarded_command& sent) {
    sent.request.principal = tablet;
    sent.request.trace = {};
    sent.request.owners = owners;
  });
  CHECK(node->asked.at(0).principal == tablet);
  CHECK(node->asked.at(0).owners == owners);
}

TEST_CASE(
    "command forwarder: a command of another version is rejected if it is for another context, or lacks a field that is required here") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  all.lead(1, "n1", node);
  const auto told = all.order(*all.n2);
  const auto& type = type_of<fake::place_cup>();
  auto fields = type.fields;
  const auto required = std::ranges::find_if(fields, &field_spec::required);
  REQUIRE(required != fields.end());
  *required = removed_field(required->name);
  const record_type without(type, fields);
  const bool is_for_other_context = GENERATE(false, true);
  all.deliver_edited([&](forwarded_command& sent) {
    if (is_for_other_context)
      sent.context = stored_id_of("another");
    else
      sent.request.command = value::defaults_of(without);
  });
  CHECK(node->asked.empty());
  const auto& answer = told->value();
  CHECK_THAT(answer.rejected.value().detail, Catch::Contains("another version"));
  CHECK(completion_of(answer.rejected) == completion::unknown);  // a leader of the sender's version may have carried it out
}

TEST_CASE("command forwarder: bytes that are not a command of this system are rejected and not executed") {
  two_nodes all;
  const auto node = std::make_shared<fake::facade>();
  all.lead(1, "n1", node);
  const auto send_spoilt = [&](const auto& spoil) {
    (void)all.order(*all.n2);
    spoil(all.under_way.front().envelope.payload);
    all.deliver();
  };
  std::size_t bytes = 0;
  send_spoilt([&](std::string& payload) { bytes = std::exchange(payload, {}).size(); });
  for (std::size_t cut = 1; cut < bytes; ++cut) send_spoilt([cut](std::string& payload) { payload.resize(cut); });
  CHECK(node->asked.empty());
  for (std::size_t at = 0; at < bytes; ++at)
    send_spoilt([at](std::string& payload) { payload[at] = static_cast<char>(payload[at] ^ 0x41); });
  for (const auto& r : node->asked) CHECK(r.context == 0);
}

}  // namespace crema::cluster::command_forwarder_test
