// Which dead letters can be replayed, and that a replay has no duplicate effects.
#include <nlohmann/json.hpp>

#include "core/messages/completion.hpp"
#include "tests/actors/at_rest_checks.hpp"
#include "tests/actors/backlogs.hpp"
#include "tests/actors/health.hpp"
#include "tests/actors/test_system.hpp"

namespace crema::dead_letters_test {

using namespace crema::testing;
using std::chrono::milliseconds;

namespace {

const idempotency_key its_key{{4, 2}, 7};

bool is_rule_repaired = false;

// The test system, with a rule that rejects every `Command` until it is repaired.
template <record Command>
system_declaration rejecting() {
  static command_handler original;
  is_rule_repaired = false;
  auto system = test_system();
  auto& handlers = system.contexts[system.receiver_of(type_of<Command>())->index].commands;
  auto& handler = *std::ranges::find(handlers, &type_of<Command>(), &command_handler::type);
  original = handler;
  handler.decide = [](const void* state, const void* command, const given& g) -> result<outcome> {
    if (!is_rule_repaired) return rejection::conflict("Not today.");
    return original.decide(state, command, g);
  };
  return system;
}

struct post_office : stepped_node {
  explicit post_office(system_declaration system) : stepped_node(std::move(system)) { run_until_idle(); }
  explicit post_office(actors::runtime_settings s = {}) : stepped_node(test_system(), std::move(s)) { run_until_idle(); }

  nlohmann::json letter() { return only_dead_letter(*this); }
  /// Replays the only dead letter. Returns the reason why that has failed, if it has.
  std::optional<std::string> replay() {
    std::optional<std::optional<std::string>> told;
    resolve_dead_letter(node(), letter()["id"].get<std::uint64_t>(), true, [&](auto why) { told = std::move(why); });
    advance(milliseconds(100));
    REQUIRE(told);
    return *told;
  }
  void check_rejects(const std::string& reason) {
    CHECK(letter()["state"] == "given up");
    CHECK_THAT(letter()["reason"].get<std::string>(), Catch::Contains(reason));
    const auto why = replay();
    REQUIRE(why);
    CHECK_THAT(*why, Catch::Contains("cannot be replayed") && Catch::Contains(reason));
    CHECK(node().show(operations::list_dead_letters{}).size() == 1);
  }
  /// The rejected command survives a restart and a second rejection. It is handled once its rule is repaired.
  void check_keeps_until_repaired(const std::string& command) {
    advance(milliseconds(1000));
    check_at_rest(*this);
    crash();
    run_until_idle();
    CHECK_FALSE(replay());
    CHECK(letter()["message"] == command);
    CHECK(letter()["error"] == "Not today.");
    is_rule_repaired = true;
    CHECK_FALSE(replay());
    CHECK(node().show(operations::list_dead_letters{}).empty());
    check_at_rest(*this);
  }
  /// A request that failed so often that it is a dead letter.
  void give_up(idempotency_key key) {
    const fault five_times("decide:t", 5);
    const auto p = send("account", {}, deposit{7, "t"}, key);
    advance(milliseconds(2000));
    REQUIRE(p->done());
    REQUIRE(completion_of(p->answer->rejected) == completion::unknown);  // a replay may still execute it
  }
};

}  // namespace

TEST_CASE("dead letters: a timer that its rule rejects is kept, and the trace shows it") {
  post_office n(rejecting<ring>());
  const auto id = n.ask("account", {}, deposit{1, "open"}).resource.id;
  REQUIRE_FALSE(n.ask("account", id, remind_later{300, "renew"}).rejected);
  n.check_keeps_until_repaired("ring");
  CHECK(n.row<account>("account", id)->tags == "open,(renew),renew,");
  CHECK_THAT(reports::write(n.node().read(operations::trace_causes{n.system().context_named("account").index, id})->write()).dump(),
             Catch::Contains("deadLetter"));
}

TEST_CASE("dead letters: many are replayed in order and up to the limit, for which skipped ones do not count") {
  actors::runtime_settings settings;
  settings.backlog_change_max = 2;
  stepped_node n(rejecting<note>(), settings);
  n.run_until_idle();
  const fault five_times("decide:t", 5);
  (void)n.send("account", {}, deposit{7, "t"});
  n.advance(milliseconds(2000));
  const auto id = n.ask("account", {}, deposit{1, "a"}).resource.id;
  for (const auto* tag : {"b", "c"}) (void)n.ask("account", id, deposit{1, tag});
  const std::string of_request = "account could not handle some requests (info): {\"messages\":1}\n";
  CHECK(testing::conditions_of(n) == "shadow could not handle messages (warning): {\"messages\":3}\n" + of_request);
  is_rule_repaired = true;
  for (const bool is_dry_run : {true, false}) {
    const auto outcome = change_backlog(n, {backlog::dead_letters, backlog_action::retry, {}, is_dry_run});
    CHECK((outcome.done == 2 && outcome.skipped == 1 && outcome.more == 1));
    CHECK_THAT(outcome.entries.at(0).reason.value(), Catch::Contains("without an Idempotency-Key"));
  }
  CHECK(change_backlog(n, {backlog::dead_letters, backlog_action::retry}).done == 1);
  CHECK(testing::conditions_of(n) == of_request);
  CHECK(n.row<shadow>("shadow", id)->tags == "a,b,c,");
  n.crash();
  n.run_until_idle();
  CHECK(testing::conditions_of(n) == of_request);
}

TEST_CASE("dead letters: the outcome of a drop is unknown if the node stops before its commit") {
  post_office n;
  n.give_up(its_key);
  reports::backlog_change outcome;
  n.node().run(operations::change_backlog{{backlog::dead_letters, backlog_action::drop}}, [&](const auto& o) { outcome = *o; });
  n.crash();
  CHECK((outcome.unknown == 1 && outcome.done == 0));
}

TEST_CASE("dead letters: a policy's command that its rule rejects is kept") {
  post_office n(rejecting<note>());
  const auto id = n.ask("account", {}, deposit{7, "t"}).resource.id;
  n.check_keeps_until_repaired("note");
  CHECK(n.row<shadow>("shadow", id)->sum == 7);
}

TEST_CASE("dead letters: given an ask, when its caller asked again since, then it is given up and books nothing more") {
  post_office n;
  const auto id = n.ask("account", {}, deposit{100, "open"}).resource.id;
  {
    const fault five_times("book:t", 5);
    const auto p = n.send("account", id, transfer{7, "t", "l"}, its_key);
    n.advance(milliseconds(2000));
    REQUIRE(p->answer->rejected->kind == rejection_kind::failed);
  }
  CHECK_FALSE(n.ask("account", id, transfer{7, "t", "l"}, its_key).rejected);
  CHECK(n.letter()["kind"] == "ask");
  n.check_rejects("it is an ask");
  CHECK(n.row<ledger>("ledger", 1)->sum == 7);
  check_at_rest(n);
}

TEST_CASE("dead letters: given a request, when it is replayed, then it is carried out under its key, once") {
  post_office n;
  n.give_up(its_key);
  CHECK(n.letter()["kind"] == "request");
  CHECK(n.letter()["state"] == "replayable");
  const bool crashed = GENERATE(false, true);
  if (crashed) {
    n.crash();
    n.run_until_idle();
  }
  CHECK_FALSE(n.replay());
  CHECK(n.node().show(operations::list_dead_letters{}).empty());
  const auto again = n.ask("account", {}, deposit{7, "t"}, its_key);
  CHECK(again.replayed);
  CHECK(n.row<account>("account", again.resource.id)->balance == 7);
  CHECK(n.rows_in(storage::table::state) == 2);  // the account and its shadow
  const auto tree =
      reports::write(n.node().read(operations::trace_causes{n.system().context_named("account").index, again.resource.id})->write()).dump();
  CHECK(tree.find("Deposited") != std::string::npos);
  check_at_rest(n);
}

TEST_CASE("dead letters: given a request, when it fails or is rejected again, then there is still one dead letter") {
  post_office n;
  n.give_up(its_key);
  const auto first = n.letter()["id"];
  {
    const fault always("decide:t");
    std::optional<std::string> why;
    resolve_dead_letter(n.node(), first.get<std::uint64_t>(), true, [&](auto w) { why = std::move(w); });
    n.advance(milliseconds(60000));
    REQUIRE(why);
    CHECK_THAT(*why, Catch::Contains("failed"));
  }
  CHECK(n.letter()["id"] != first);
  CHECK_FALSE(n.replay());
  CHECK(n.node().show(operations::list_dead_letters{}).empty());
  check_at_rest(n);
}

TEST_CASE("dead letters: given a request whose key was answered since, is used now, is too old, or is none, then it is given up") {
  post_office n;
  SECTION("answered") {
    n.give_up(its_key);
    CHECK_FALSE(n.ask("account", {}, deposit{7, "t"}, its_key).rejected);
    n.check_rejects("already has a response");
    CHECK(n.rows_in(storage::table::state) == 2);
  }
  SECTION("in use") {
    n.give_up(its_key);
    const auto p = n.send("account", {}, deposit{7, "t"}, its_key);
    const auto letter = n.letter()["id"].get<std::uint64_t>();
    std::optional<std::string> why;
    resolve_dead_letter(n.node(), letter, true, [&](auto w) { why = std::move(w); });
    REQUIRE(why);
    CHECK_THAT(*why, Catch::Contains("is being handled"));
    n.run_until_idle();
    CHECK(p->ok());
    CHECK(n.rows_in(storage::table::state) == 2);
  }
  SECTION("too old") {
    n.give_up(its_key);
    n.clock().advance(std::chrono::hours(24) - milliseconds(3000));
    CHECK(n.letter()["state"] == "replayable");
    n.clock().advance(milliseconds(3001));
    n.check_rejects("runtime.idempotencyHours");
  }
  SECTION("none") {
    const fault five_times("decide:t", 5);
    const auto p = n.send("account", {}, deposit{7, "t"});
    n.advance(milliseconds(2000));
    REQUIRE(p->done());
    n.check_rejects("without an Idempotency-Key");
  }
  n.advance(milliseconds(1000));
  check_at_rest(n);
}

}  // namespace crema::dead_letters_test
