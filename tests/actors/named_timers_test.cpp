// Named timers: a replaced or cancelled timer is never handled, at any stage of its delivery.
#include <caf/send.hpp>
#include <crema/system_builder.hpp>
#include <nlohmann/json.hpp>

#include "actors/supervision/services.hpp"
#include "tests/actors/backlogs.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::named_timers_test {

using namespace crema::testing;
using namespace std::chrono_literals;

struct client_operation {
  std::string name, tag;  ///< an empty tag cancels
  std::int64_t after_ms = 0;
  static field_list fields() {
    return {field<&client_operation::name>("name"), field<&client_operation::tag>("tag").length(0, 20),
            field<&client_operation::after_ms>("afterMs")};
  }
};
struct history {
  std::string steps;
  static field_list fields() { return {field<&history::steps>("steps").length(0, 4096)}; }
};
struct alarm_clock : state<"alarm_clock", history> {};
struct stepped : event<"Stepped", history> {};
struct set_alarm : command<"set_alarm", client_operation> {};
struct ring : command<"ring", client_operation> {};

result<outcome> decide(const alarm_clock& s, const set_alarm& c, const given&) {
  auto noted = record_event<stepped>(history{s.steps + "(" + c.tag + ")"});
  if (c.tag.empty()) return std::move(noted).cancelling_timer(c.name);
  if (c.tag == "twice") noted = std::move(noted).then_after(c.name, 1ms, compose<ring>(client_operation{c.name, "first"}));
  return std::move(noted).then_after(c.name, std::chrono::milliseconds(c.after_ms), compose<ring>(c));
}
result<outcome> decide(const alarm_clock& s, const ring& c, const given&) {
  if (c.tag == "poison") throw std::runtime_error("it is poison");
  auto noted = record_event<stepped>(history{s.steps + c.tag});
  return c.tag == "snooze" ? std::move(noted).then_after(c.name, 100ms, compose<ring>(client_operation{c.name, "!"})) : std::move(noted);
}

// Asks clock 1, and then a waiter, which takes a second and rejects if the consent is "no".
struct consent {
  std::string consent;
  static field_list fields() { return {field<&consent::consent>("consent")}; }
};
struct guest : state<"guest"> {};
struct asked : event<"Asked"> {};
void evolve(guest&, const asked&) {}
struct ask_for_alarm : command<"ask_for_alarm", client_operation, consent> {};
struct waiter : state<"waiter"> {};
struct call_waiter : command<"call_waiter", consent> {};

result<outcome> decide(const guest&, const ask_for_alarm& c, const given& g) {
  if (g.replies.empty()) return ask<set_alarm>(c).at(1);
  if (g.replies.size() == 1) return ask<call_waiter>(c);
  return record_event<asked>();
}
result<outcome> decide(const waiter&, const call_waiter& c, const given&) {
  if (c.consent == "no") return rejection::conflict("No.");
  return nothing();
}

system_declaration inn() {
  system_builder s("inn");
  s.context<alarm_clock>("clock", "clock", "clocks").handles<set_alarm, ring>().records<stepped>().on_create<set_alarm>();
  s.context<guest>("guest", "guest", "guests")
      .handles<ask_for_alarm>()
      .records<asked>()
      .asks<set_alarm, call_waiter>()
      .on_create<ask_for_alarm>();
  s.context<waiter>("waiter", "waiter", "waiters").handles<call_waiter>();
  return std::move(s).build();
}

actors::runtime_settings slow_waiters() {
  actors::runtime_settings s;
  s.contexts["waiter"].slow_min = s.contexts["waiter"].slow_max = 1s;
  return s;
}

// Clock 1 has the timer "x" with the tag "a", due in 200 ms.
struct inn_shards : stepped_shards {
  explicit inn_shards(const std::string& tag = "a") : stepped_shards(inn(), slow_waiters(), 1) {
    REQUIRE_FALSE((*this)[0].ask("clock", {}, compose<set_alarm>(client_operation{"x", tag, 200})).rejected);
  }
  void set(const client_operation& w) { REQUIRE_FALSE(owning_shard("clock", 1).ask("clock", 1, compose<set_alarm>(w)).rejected); }
  void ask_through_guest(const client_operation& w, const char* says) {
    (void)(*this)[0].send("guest", {}, compose<ask_for_alarm>(w, consent{says}));
    run_until_idle();
  }
  std::string steps() { return rows<alarm_clock>("clock").at(1).steps; }
  std::string steps_at_rest() {
    wait(4s);
    check_at_rest();
    return steps();
  }
};

TEST_CASE("named timers: a timer replaces the one with its name, and no other") {
  inn_shards n;
  n.set({"y", "b", 300});
  n.set({"x", "c", 400});
  REQUIRE_FALSE(n[0].ask("clock", {}, compose<set_alarm>(client_operation{"y", ""})).rejected);
  CHECK(n.rows_in(storage::table::timers) == 2);
  CHECK(n.steps_at_rest() == "(a)(b)(c)bc");
}

TEST_CASE("named timers: a cancelled timer leaves the table and the count at once, also after a restart") {
  inn_shards n;
  if (GENERATE(false, true)) n.crash();
  n.run_until_idle();
  n.set({"x", ""});
  n.check_at_rest();
  CHECK(n.steps_at_rest() == "(a)()");
  CHECK(reports::write(n[0].node().read(operations::trace_causes{0, 1})->write()).dump().find(R"("state":"cancelled")") !=
        std::string::npos);
}

TEST_CASE("named timers: a timer that is dropped after it has fired frees its name, and survives a restore as a dead letter") {
  inn_shards n;
  n[0].switch_context("clock", false);
  n.wait(1s);
  CHECK(change_backlog(n[0], {backlog::outbox, backlog_action::drop}).done == 1);
  n[0].switch_context("clock", true);
  n.set({"x", "b", 100});
  n.wait(1s);
  n.restore(2);
  n.run_until_idle();
  CHECK(change_backlog(n.owning_shard("clock", 1), {backlog::dead_letters, backlog_action::retry}).done == 1);
  CHECK(n.steps_at_rest() == "(a)(b)ba");
}

TEST_CASE("named timers: the later of two timers in one decision wins, and a timer's command can reuse its name") {
  CHECK(inn_shards("twice").steps_at_rest() == "(twice)twice");
  CHECK(inn_shards("snooze").steps_at_rest() == "(snooze)snooze!");
}

TEST_CASE("named timers: a timer that is on its way when it is cancelled is not handled, whatever ends at whichever step") {
  const auto trouble = GENERATE(as<std::string>(), "none", "crash", "timers", "partition");
  bool was_overtaken = false;
  for (int steps = 0, left = 1; left > 0; ++steps) {
    CAPTURE(trouble, steps);
    inn_shards n;
    n[0].pass_time(200ms);
    (void)n[0].send("clock", 1, compose<set_alarm>(client_operation{"x", ""}));
    for (int i = 0; i < steps && left > 0; ++i) left = n.step() ? 1 : 0;
    auto& actors = n[0].shared().directory;
    if (trouble == "crash") n.crash();
    if (trouble == "timers") caf::anon_send_exit(actors.timers.get(), caf::exit_reason::kill);
    if (trouble == "partition") caf::anon_send_exit(actors.partition({0, 1}).get(), caf::exit_reason::kill);
    const auto all = n.steps_at_rest();
    CHECK((all == "(a)()" || all == "(a)a()" || all == "(a)a"));
    for (std::uint64_t at = 1; const auto r = storage::read_record(*n[0].disk()->read(), at, n[0].shared().types); ++at)
      was_overtaken = was_overtaken || (!r->cancelled.empty() && r->cancelled.front().due_ms == 0);
  }
  CHECK(was_overtaken);
}

TEST_CASE("named timers: a timer that comes due under an intent waits for it, and counts only if that is dropped") {
  const auto [tag, says, expected] = GENERATE(table<const char*, const char*, const char*>(
      {{"", "yes", "(a)()"}, {"", "no", "(a)a"}, {"b", "yes", "(a)(b)b"}, {"b", "no", "(a)a"}, {"", "crash", "(a)a"}}));
  CAPTURE(tag, says);
  inn_shards n;
  n.ask_through_guest({"x", tag, 100}, says);
  n.wait(900ms);
  CHECK(n.steps() == "(a)");
  if (says == std::string("crash")) n.crash();
  CHECK(n.steps_at_rest() == expected);
}

TEST_CASE("named timers: a command that has waited for an intent replaces or cancels the timer of that step") {
  const auto [earlier, later, expected] =
      GENERATE(table<const char*, const char*, const char*>({{"b", "", "(a)(b)()"}, {"", "c", "(a)()(c)c"}}));
  inn_shards n;
  n.ask_through_guest({"x", earlier, 2000}, "yes");
  (void)n[0].send("clock", 1, compose<set_alarm>(client_operation{"x", later, 2000}));
  CHECK(n.steps_at_rest() == expected);
}

TEST_CASE("named timers: one that became a dead letter is not cancelled again") {
  inn_shards n("poison");
  n.wait(2s);
  REQUIRE(n.rows_in(storage::table::deadletters) == 1);
  n.set({"x", ""});
  n.check_at_rest();
}

TEST_CASE("named timers: they keep their names through restores into other shards") {
  inn_shards n;
  n.ask_through_guest({"x", "b", 5000}, "yes");  // cancels one that has fired
  n.wait(1500ms);
  n.set({"y", "c", 1000});
  n.set({"y", "d", 1000});
  for (const shard_id shards : {1U, 3U, 2U}) n.restore(shards);
  CHECK(n.rows_in(storage::table::timers) == 2);
  n.run_until_idle();
  n.set({"x", ""});
  CHECK(n.steps_at_rest() == "(a)(b)(c)(d)()d");
}

}  // namespace crema::named_timers_test
