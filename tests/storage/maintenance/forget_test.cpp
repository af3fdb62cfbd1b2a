// Erasure of a person's data: which parts of records are removed, and which are kept.
#include "storage/maintenance/forget.hpp"

#include <catch2/catch.hpp>

#include "tests/storage/small_system.hpp"

namespace crema::forget_test {

using namespace small;

namespace {

constexpr std::uint64_t seed = 7;
const std::string phone = "01012345678";

template <class Event>
journal_record step(std::uint64_t cup, Event event) {
  journal_record r;
  r.subject = {cups, cup, {}};
  r.events = {value::of(std::move(event))};
  return r;
}

}  // namespace

TEST_CASE("forget: given a phone number, then it is another text everywhere, and what is personal beside it goes") {
  eraser e(the_system(), {"phone=" + phone}, seed);
  auto made = step(1, cup_made{phone, 2}), filled = step(1, cup_filled{3, 50});
  auto others = step(2, cup_made{"010", 2}), others_filled = step(2, cup_filled{3, 50});
  for (const auto* const r : {&made, &filled, &others, &others_filled}) e.look(*r);
  e.require_found();
  CHECK(e.aggregates() == 1);

  CHECK(e.erase(made));
  const auto pseudonym = made.events[0].as<cup_made>()->phone;
  CHECK(pseudonym.starts_with("forgotten-"));
  CHECK(made.events[0].as<cup_made>()->qty == 2);
  CHECK(e.erase(filled));
  CHECK_FALSE(filled.events[0].as<cup_filled>()->discount);
  CHECK(filled.events[0].as<cup_filled>()->qty == 3);
  CHECK_FALSE(e.erase(others));
  CHECK_FALSE(e.erase(others_filled));

  // The value is also erased from keys, and from messages of any kind.
  auto carries = step(3, cup_broken{});
  carries.subject.key = phone + "/202102";
  stored_message m;
  m.to = {tallies, 0, phone};
  m.payload = value::of(cup_made{phone, 1});
  carries.messages = {m};
  carries.held = hold{};
  carries.held->messages = {m};
  carries.dead_lettered = dead_letter{};
  carries.dead_lettered->message = m;
  CHECK(e.erase(carries));
  CHECK(carries.subject.key == pseudonym + "/202102");
  for (const auto* const sent : {&carries.messages[0], &carries.held->messages[0], &carries.dead_lettered->message}) {
    CHECK(sent->to.key == pseudonym);
    CHECK(sent->payload.as<cup_made>()->phone == pseudonym);
  }
  CHECK(encode_body(carries, the_types()).find(phone) == std::string::npos);

  // A longer number with the same suffix belongs to another person.
  auto longer = step(4, cup_broken{});
  for (const std::string begin : {"8", "031-"}) {
    longer.subject.key = begin + phone + "|202102";
    CHECK_FALSE(e.erase(longer));
  }
}

TEST_CASE("forget: a phone number is erased from a dead-lettered notification, and no request digest reveals it") {
  eraser e(the_system(), {"phone=" + phone}, seed);
  auto r = step(1, cup_made{phone, 2});
  r.idempotency = idempotency_key{{}, 4711};
  e.look(r);
  CHECK(e.erase(r));
  CHECK(r.idempotency->fingerprint == 0);
  journal_record died;
  died.subject = {desk, 0, {}};
  died.dead_lettered = dead_letter{};
  died.dead_lettered->message.from = {cups, 1, {}};
  died.dead_lettered->message.payload = value::of(notification{phone, "Your cup is ready, " + phone});
  CHECK(e.erase(died));
  CHECK(encode_body(died, the_types()).find(phone) == std::string::npos);
}

TEST_CASE("forget: the person's owner claims are erased from dead letters, and those of others stay") {
  eraser e(the_system(), {"phone=" + phone}, seed);
  e.look(step(1, cup_made{phone, 2}));
  const auto claim_after = [&](std::uint64_t cup, const std::string& text) {
    auto r = step(cup, cup_broken{});
    r.dead_lettered = dead_letter{.owners = {{stored_id_of("phone"), text}}};
    return e.erase(r) ? r.dead_lettered->owners.at(0).text : text;
  };
  CHECK(claim_after(1, "ann").empty());
  CHECK(claim_after(2, phone).empty());
  CHECK(claim_after(2, "010") == "010");
}

TEST_CASE("forget: a pending message about the person must be delivered first") {
  eraser e(the_system(), {"phone=" + phone}, seed);
  auto sends = step(1, cup_made{phone, 2}), takes = step(2, cup_broken{});
  stored_message m;
  m.ref = {{tallies, 0}, {1, 1}};
  m.payload = value::of(cup_made{phone, 1});
  sends.messages = {m};
  e.look(sends);
  CHECK_THROWS_WITH(e.require_found(), Catch::Contains("still pending"));
  takes.consumed = {m.ref};
  e.look(takes);
  e.require_found();
}

TEST_CASE("forget: given a text of the same length as its replacement, then a key that contains it counts as changed") {
  const std::string text(26, '7');
  const eraser e(the_system(), {"phone=" + text}, seed);
  auto r = step(1, cup_broken{});
  r.subject.key = text;
  CHECK(e.erase(r));
  CHECK(r.subject.key.size() == text.size());
  CHECK(r.subject.key != text);
}

TEST_CASE("forget: only the personal fields of an aggregate are erased") {
  eraser e(the_system(), {"cup/1"}, seed);
  auto mine = step(1, cup_made{phone, 2}), other = step(2, cup_made{phone, 2});
  CHECK_THROWS_WITH(e.require_found(), Catch::Contains("no data matches 'cup/1'"));
  e.look(mine);
  e.require_found();
  CHECK(e.erase(mine));
  CHECK(mine.events[0].as<cup_made>()->phone == "(forgotten)");
  CHECK_FALSE(e.erase(other));
}

TEST_CASE("forget: an invalid or unknown subject is rejected, listing the valid choices") {
  const std::pair<const char*, const char*> wrong[] = {{"qty=2", "names no personal field of small; there are phone"},
                                                       {"phone=", "names no personal field"},
                                                       {"cup", "'cup' identifies no person"},
                                                       {"cup/x", "'cup/x' identifies no person"},
                                                       {"mug/1", "'mug/1' identifies no person"}};
  for (const auto& [whom, why] : wrong) CHECK_THROWS_WITH(eraser(the_system(), {whom}, seed), Catch::Contains(why));
  CHECK_THROWS_WITH(eraser(the_system(), {"phone=1"}, seed).require_found(), Catch::Contains("no data matches 'phone=1'"));
}

}  // namespace crema::forget_test
