// Decisions that ask several participants, policies that tell several, and actions that a state does not offer.
#include <crema/system_builder.hpp>
#include "tests/actors/scenarios.hpp"

namespace crema::scatter_gather_test {

using namespace crema::testing;

struct place {
  std::int64_t place = 0;
  static field_list fields() { return {field<&place::place>("place")}; }
};
struct places {
  std::vector<std::int64_t> places;
  static field_list fields() { return {field<&places::places>("places").items(0, 8)}; }
};
struct taken {
  bool taken = false;
  static field_list fields() { return {field<&taken::taken>("taken")}; }
};

struct seat : state<"seat", place, taken> {};
struct seat_changed : event<"SeatChanged", place, taken> {};
struct take_seat : command<"take_seat", place> {};
struct look_at_seat : command<"look_at_seat"> {};
struct free_seat : command<"free_seat", place> {};

result<outcome> decide(const seat& s, const take_seat& c, const given&) {
  if (s.taken) return rejection::conflict("Seat " + std::to_string(c.place) + " is taken.");
  return record_event<seat_changed>(c, taken{true});
}
result<outcome> decide(const seat&, const free_seat& c, const given&) { return record_event<seat_changed>(c, taken{false}); }
result<outcome> decide(const seat& s, const look_at_seat&, const given&) { return nothing().answering<seat_changed>(s); }

struct party : state<"party", places, taken> {};
struct seated : event<"Seated", places, taken> {};
struct left : event<"Left", places, taken> {};
struct seat_party : command<"seat_party", places> {};
struct seat_couple : command<"seat_couple", place> {};
struct seat_critic : command<"seat_critic", place> {};
struct leave : command<"leave"> {};

auto ask_for(std::int64_t number) { return ask(take_seat{number}).at(number); }

outcome seated_as_replied(const given& g) {
  places replied;
  for (const auto& changed : g.replies_of<seat_changed>()) replied.places.push_back(changed.place);
  return record_event<seated>(replied, taken{true});
}
result<outcome> decide(const party&, const seat_party& c, const given& g) {
  if (g.replies.empty()) return ask_each(c.places, ask_for);
  return seated_as_replied(g);
}
result<outcome> decide(const party&, const seat_couple& c, const given& g) {
  if (g.replies.empty()) return ask_all(ask_for(c.place), ask_for(c.place + 1));
  return seated_as_replied(g);
}
result<outcome> decide(const party&, const seat_critic& c, const given& g) {
  if (g.replies.empty()) return ask_all(ask_for(c.place), ask(look_at_seat{}).at(c.place));
  return seated_as_replied(g);
}
result<outcome> decide(const party& s, const leave&, const given&) { return record_event<left>(s, taken{false}); }

system_declaration theatre() {
  system_builder s("theatre");
  s.context<seat>("seat", "seat", "seats").handles<take_seat, free_seat, look_at_seat>().records<seat_changed>();
  s.context<party>("party", "party", "parties")
      .handles<seat_party, seat_couple, seat_critic, leave>()
      .records<seated, left>()
      .asks<take_seat, look_at_seat>()
      .on_action<leave>("leave", &party::taken);
  s.whenever<left>()
      .tell_each<free_seat>([](const left& e) {
        std::vector<free_seat> all;
        for (const auto number : e.places) all.push_back({number});
        return all;
      })
      .at(&free_seat::place);
  return std::move(s).build();
}

using numbers = std::vector<std::int64_t>;

seat_party party_at(numbers wanted) { return compose<seat_party>(places{std::move(wanted)}); }

numbers taken_seats(stepped_node& n) {
  numbers all;
  for (const auto& [id, s] : all_rows<seat>(n, "seat"))
    if (s.taken) all.push_back(static_cast<std::int64_t>(id));
  return all;
}

TEST_CASE("scatter-gather: given parties that want the same seat, in any order of the actors, then each has all of its seats or none") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    INFO("seed " << seed);
    stepped_node n(theatre(), few_partitions());
    n.run_until_idle();
    const std::vector<numbers> wanted{{7, 3, 5}, {5, 9}, {1, 2}};
    const answers all{n.send("party", {}, party_at(wanted[0])), n.send("party", {}, party_at(wanted[1])),
                      n.send("party", {}, seat_couple{1})};
    rng random(seed);
    settle_in_any_order(n, random);

    numbers promised;
    for (std::size_t i = 0; i < all.size(); ++i) {
      REQUIRE(all[i]->answers == 1);
      if (!all[i]->ok()) continue;
      CHECK(all[i]->answer->resource.row.as<party>()->places == wanted[i]);  // the replies are in the order of the asks
      promised.insert(promised.end(), wanted[i].begin(), wanted[i].end());
    }
    std::ranges::sort(promised);
    CHECK(count_ok(all) == 2);
    CHECK(taken_seats(n) == promised);
  }
}

TEST_CASE("scatter-gather: given several rejections, in any order of the actors, then the caller gets that of the first ask") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    stepped_node n(theatre(), few_partitions());
    n.run_until_idle();
    REQUIRE_FALSE(n.ask("party", {}, party_at({2, 3})).rejected);
    const auto sent = n.send("party", {}, party_at({1, 3, 2}));
    rng random(seed);
    settle_in_any_order(n, random);
    CHECK(sent->answer.value().rejected.value().detail == "Seat 3 is taken.");
    CHECK(taken_seats(n) == numbers{2, 3});
  }
}

TEST_CASE(
    "scatter-gather: given one rejection while another ask is open, when the caller asks for that other seat at once, then it is free") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    INFO("seed " << seed);
    stepped_node n(theatre(), few_partitions());
    n.run_until_idle();
    REQUIRE_FALSE(n.ask("party", {}, party_at({2})).rejected);
    command_request first;
    first.context = n.system().context_named("party").index;
    first.command = value::of(party_at({2, 1}));
    std::shared_ptr<stepped_node::pending> second;
    n.node().ask(first, [&](const command_response& a) { second = a.rejected ? n.send("party", {}, party_at({1})) : nullptr; });
    rng random(seed);
    settle_in_any_order(n, random);
    REQUIRE(second);
    CHECK(second->ok());
    CHECK(taken_seats(n) == numbers{1, 2});
  }
}

TEST_CASE(
    "scatter-gather: given two asks to one aggregate, of which the second records nothing, then the second sees the first one's step") {
  stepped_node n(theatre(), few_partitions());
  n.run_until_idle();
  const auto answer = n.ask("party", {}, seat_critic{3});
  REQUIRE_FALSE(answer.rejected);
  CHECK(answer.resource.row.as<party>()->places == numbers{3, 3});
}

TEST_CASE("scatter-gather: given no participants to ask, then the command fails instead of succeeding without an event") {
  stepped_node n(theatre(), few_partitions());
  n.run_until_idle();
  const auto sent = n.send("party", {}, party_at({}));
  n.advance(std::chrono::seconds(4));
  REQUIRE(sent->done());
  CHECK_FALSE(sent->ok());
}

TEST_CASE("scatter-gather: given a policy with several receivers, when the node crashes before delivery, then each gets the command once") {
  stepped_node n(theatre(), few_partitions());
  n.run_until_idle();
  const auto id = n.ask("party", {}, party_at({4, 8, 15})).resource.id;
  REQUIRE_FALSE(n.ask("party", {}, party_at({16})).rejected);
  n.switch_context("seat", false);
  REQUIRE_FALSE(n.ask("party", id, leave{}).rejected);
  n.crash();
  n.run_until_idle();
  n.switch_context("seat", true);
  n.run_until_idle();
  CHECK(taken_seats(n) == numbers{16});
  CHECK(std::ranges::count(n.event_names(), "SeatChanged") == 4 + 3);
}

TEST_CASE("actions: given a state that does not offer one, then a request is rejected, though its rule would accept it") {
  stepped_node n(theatre(), few_partitions());
  n.run_until_idle();
  const auto id = n.ask("party", {}, party_at({1})).resource.id;
  REQUIRE_FALSE(n.ask("party", id, leave{}).rejected);
  const auto again = n.ask("party", id, leave{});
  REQUIRE(again.rejected);
  CHECK(again.rejected->kind == rejection_kind::conflict);
  CHECK(again.rejected->detail == "In its current state, party 1 does not offer 'leave'. Its _links name the actions that it offers.");
  CHECK(std::ranges::count(n.event_names(), "Left") == 1);
}

}  // namespace crema::scatter_gather_test
