// Record encoding: fields that a message shares with its record are stored once, and every value survives a round trip.
#include "storage/layout/record.hpp"

#include <catch2/catch.hpp>

#include "core/encoding/codec.hpp"
#include "tests/storage/small_system.hpp"

namespace crema::record_test {

using namespace small;

namespace {

trace_context trace_of(std::uint8_t trace, std::uint8_t span, bool sampled = true) {
  trace_context t;
  t.trace_id.fill(trace);
  t.span_id.fill(span);
  t.sampled = sampled;
  return t;
}

stored_message to_cup_2() {
  stored_message m;
  m.to = {cups, 2, {}};
  m.from = {cups, 1, {}};
  m.ref.where = {cups, 2};
  m.correlation = {cups, 1, {}};
  m.trace = trace_of(1, 2);
  m.payload = value::of(fill_cup{5});
  return m;
}

journal_record cup_1_with(std::vector<stored_message> messages) {
  journal_record r;
  r.at.ms = 1000;
  r.subject = {cups, 1, {}};
  r.correlation = r.subject;
  r.trace = trace_of(1, 2);
  r.version = 1;
  r.events = {value::of(cup_made{"010", 5})};
  r.messages = std::move(messages);
  return r;
}

journal_record back(const journal_record& r) { return decode_body(7, 1, encode_body(r, the_types()), the_system().catalog()); }

bool same(const trace_context& a, const trace_context& b) {
  const auto state = [](const trace_context& t) { return t.state ? *t.state : std::string(); };
  return a.trace_id == b.trace_id && a.span_id == b.span_id && a.sampled == b.sampled && state(a) == state(b);
}

void check_same(const stored_message& a, const stored_message& b) {
  CHECK(a.ref.where == b.ref.where);
  CHECK(a.to == b.to);
  CHECK(a.from == b.from);
  CHECK(a.correlation == b.correlation);
  CHECK(same(a.trace, b.trace));
  CHECK(a.principal == b.principal);
  CHECK(a.due_ms == b.due_ms);
  CHECK(a.first_id == b.first_id);
  CHECK(a.first_timeline == b.first_timeline);
  REQUIRE(b.payload.as<fill_cup>() != nullptr);
  CHECK(b.payload.as<fill_cup>()->qty == a.payload.as<fill_cup>()->qty);
}

// One message for each field that can differ from the enclosing record, and one that differs in all fields.
std::vector<stored_message> messages_that_differ() {
  const std::vector<std::function<void(stored_message&)>> differences{
      [](stored_message&) {},
      [](stored_message& m) {
        m.from = {tallies, 3, "a key"};
      },
      [](stored_message& m) {
        m.correlation = {tallies, 0, "another key"};
      },
      [](stored_message& m) { m.trace = trace_of(9, 2); },
      [](stored_message& m) { m.trace = trace_of(1, 9); },
      [](stored_message& m) { m.trace.sampled = false; },
      [](stored_message& m) { m.trace.state = std::make_shared<const std::string>("vendor=1"); },
      [](stored_message& m) {
        m.first_id = {41, 2};
        m.first_timeline = 0x0123456789abcdef;
      },
      [](stored_message& m) { m.principal = principal(principal_kind::device, "3", "Tablet"); },
      [](stored_message& m) { m.due_ms = 123'456; },
      [](stored_message& m) {
        m.ref.where = {desk, call_partition};
      },
      [](stored_message& m) {
        m.to = {tallies, 0, "to a key"};
      },
  };
  std::vector<stored_message> all;
  auto different_in_all = to_cup_2();
  for (const auto& differ : differences) {
    differ(all.emplace_back(to_cup_2()));
    differ(different_in_all);
  }
  all.push_back(different_in_all);
  return all;
}

}  // namespace

TEST_CASE("record: messages that differ from their record survive a round trip, with the record's numbers") {
  const auto messages = messages_that_differ();
  const auto r = back(cup_1_with(messages));
  REQUIRE(r.messages.size() == messages.size());
  for (std::size_t i = 0; i < messages.size(); ++i) {
    INFO("message " << i);
    check_same(messages[i], r.messages[i]);
    CHECK(r.messages[i].ref.id == message_id{7, static_cast<std::uint32_t>(i + 1)});
    CHECK(r.messages[i].causation == 7);
  }
}

TEST_CASE("record: an intent survives a round trip, with or without its transaction and its command") {
  const auto transaction = GENERATE(std::optional<transaction_id>(), std::optional(transaction_id{3, 400, 5000}));
  const bool overlaps = GENERATE(false, true);
  auto r = cup_1_with({});
  r.events.clear();
  r.intent = intent{transaction,           {tallies, 3, {}},      {3, 77}, overlaps ? value::of(fill_cup{5}) : value(),
                    {filled(5), broken()}, messages_that_differ()};
  const auto b = back(r);
  REQUIRE(b.is_open());
  CHECK(b.events.empty());
  CHECK(b.messages.empty());
  CHECK(b.intent->transaction == transaction);
  CHECK(b.intent->coordinator == r.intent->coordinator);
  CHECK(b.intent->reservation == r.intent->reservation);
  CHECK((b.intent->command.as<fill_cup>() != nullptr) == overlaps);
  REQUIRE(b.intent->events.size() == 2);
  CHECK(b.intent->events[0].as<cup_filled>()->qty == 5);
  REQUIRE(b.intent->effects.size() == r.intent->effects.size());
  for (std::size_t i = 0; i < b.intent->effects.size(); ++i) check_same(r.intent->effects[i], b.intent->effects[i]);
  CHECK(decode_head(7, encode_body(r, the_types()), the_types()).events == 0);  // so no feed shows it
}

TEST_CASE("record: the links between a coordinator and its participants survive a round trip") {
  auto coordinator = cup_1_with({}), participant = cup_1_with({});
  coordinator.participant_steps = {{0, 8}, {63, 5}};
  coordinator.participants = {{{0, 0}, stored_id{3}, 7}, {{63, 5}, stored_id{65535}, 1U << 31U}};
  coordinator.commit_decision = transaction_id{0, 400, 5000};
  participant.coordinator = record_ref{2, 7};
  participant.caller_span = 0xf123456789abcdef;
  CHECK(back(coordinator).participant_steps == coordinator.participant_steps);
  CHECK(back(coordinator).participants == coordinator.participants);
  CHECK(back(coordinator).commit_decision == coordinator.commit_decision);
  CHECK_FALSE(back(coordinator).is_asked());
  CHECK(back(participant).coordinator == participant.coordinator);
  CHECK(back(participant).caller_span == participant.caller_span);
  CHECK_FALSE(back(participant).is_open());
}

TEST_CASE("record: a record of another aggregate's conversation, or without a trace, survives a round trip") {
  auto r = cup_1_with({});
  r.correlation = {tallies, 9, "a key"};
  r.trace = {};
  r.trace.sampled = false;
  r.principal = principal(principal_kind::user, "kim");
  const auto b = back(r);
  CHECK(b.principal == r.principal);
  CHECK(b.correlation == r.correlation);
  CHECK(same(b.trace, r.trace));
  CHECK(b.at == r.at);
}

TEST_CASE("record: given a message of the same sender, conversation and trace, then these take no bytes") {
  const auto alone = encode_body(cup_1_with({}), the_types()).size();
  const auto with_message = encode_body(cup_1_with({to_cup_2()}), the_types()).size();
  const auto payload = std::string_view("fillCup").size() + 1 + 1 + 1 + 3;  // name and its length, version, length, a field
  CHECK(with_message - alone == payload + 8);                               // part, flags, partition, address of four, causation
}

TEST_CASE("record: a message outside a record is decoded with its own number") {
  for (auto m : messages_that_differ()) {
    m.ref.id = {42, 3};
    std::string bytes;
    encode_message(m, bytes, the_types());
    wire::reader in(bytes);
    const auto b = decode_message(in, the_system().catalog());
    CHECK(in.done());
    check_same(m, b);
    CHECK(b.ref.id == m.ref.id);
  }
}

TEST_CASE("record: a message keeps its own or absent trace state if its record has another") {
  auto r = cup_1_with({to_cup_2(), to_cup_2(), to_cup_2()});
  r.trace.state = std::make_shared<const std::string>("vendor=1");
  r.messages[0].trace.state = r.trace.state;
  r.messages[1].trace.state = std::make_shared<const std::string>("other=2");
  const auto b = back(r);
  CHECK(*b.trace.state == "vendor=1");
  CHECK(*b.messages[0].trace.state == "vendor=1");
  CHECK(*b.messages[1].trace.state == "other=2");
  CHECK(b.messages[2].trace.state == nullptr);
}

TEST_CASE("record: unknown flags are rejected") {
  auto bytes = encode_body(cup_1_with({}), the_types());
  bytes[0] = static_cast<char>(bytes[0] | 64);
  CHECK_THROWS_WITH(decode_body(7, 1, bytes, the_system().catalog()), Catch::Contains("unknown flags"));
}

TEST_CASE("record: a dead letter stores how its message arrived, and the conditions of a request") {
  dead_letter plain{to_cup_2(), "it fell", 5, {1000}};
  plain.was = dead_letter_kind::ask;
  const auto ask = decode_dead_letter(encode_dead_letter(plain, the_types()), the_system().catalog());
  CHECK(ask.was == dead_letter_kind::ask);
  CHECK(ask.error == "it fell");
  CHECK(ask.attempts == 5);
  for (const bool creates : {false, true}) {
    for (const bool all : {false, true}) {
      auto letter = plain;
      letter.was = dead_letter_kind::request;
      letter.creates = creates;
      if (all) letter.expected_version = 300;
      if (all) letter.owners = {{stored_id_of("guest"), "ann"}, {stored_id_of("host"), "7"}};
      if (all) letter.idempotency = idempotency_key{{1, 2, 3}, 7};
      if (all) letter.kept = {"address.city", "fax"};
      const auto b = decode_dead_letter(encode_dead_letter(letter, the_types()), the_system().catalog());
      CHECK(b.was == dead_letter_kind::request);
      CHECK(b.creates == creates);
      CHECK(b.owners == letter.owners);
      CHECK(b.kept == letter.kept);
      CHECK(b.expected_version == letter.expected_version);
      REQUIRE(b.idempotency.has_value() == all);
      if (all) CHECK(b.idempotency->key == letter.idempotency->key);
      if (all) CHECK(b.idempotency->fingerprint == 7);
    }
  }
  auto unknown = encode_dead_letter(plain, the_types());
  unknown.back() = 3;
  CHECK_THROWS_WITH(decode_dead_letter(unknown, the_system().catalog()), Catch::Contains("of an unknown kind"));
}

}  // namespace crema::record_test
