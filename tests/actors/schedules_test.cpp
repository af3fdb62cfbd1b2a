// Schedules: each due time fires once in the cluster, whatever happens to nodes, clocks and data.
#include <crema/system_builder.hpp>
#include <nlohmann/json.hpp>

#include "core/encoding/json.hpp"
#include "storage/layout/schedule_marks.hpp"
#include "tests/actors/health.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::schedules_test {

using namespace crema::testing;
using namespace std::chrono_literals;

struct lines {
  std::string text;
  static field_list fields() { return {field<&lines::text>("text").length(0, 4096)}; }
};
struct diary : state<"diary", lines> {};
struct written : event<"Written", lines> {};
struct write_down : command<"write_down", lines> {};
result<outcome> decide(const diary& s, const write_down& c, const given&) { return record_event<written>(lines{s.text + c.text}); }

std::string clock_of(timestamp t) { return to_iso_text(t).substr(11, 5); }

// "05:00 ", or "restored since 05:00 ". With the setting "silent", there is no command.
std::optional<write_down> entry_for(const due_time& due) {
  if (due.settings->contains("silent")) return std::nullopt;
  return compose<write_down>(lines{(due.is_after_restore ? "restored since " + clock_of(due.since) : clock_of(due.at)) + " "});
}

using option = std::function<void(schedule_builder)>;
void to_diary_2(schedule_builder b) { b.at(2); }

system_declaration hourly(const option& declare = to_diary_2, bool is_keyed = false) {
  system_builder s("diaries");
  auto c = s.context<diary>("diary", "diary", "diaries").handles<write_down>().records<written>();
  if (is_keyed) c.keyed_by<write_down>([](const write_down&) { return std::string("only"); });
  declare(s.schedule<write_down>("hourly", "0 * * * *", entry_for));
  return std::move(s).build();
}

// It begins at 04:00 UTC.
struct diaries : stepped_shards {
  explicit diaries(system_declaration system = hourly(), shard_id shards = 1, actors::runtime_settings settings = {})
      : stepped_shards(std::move(system), std::move(settings), shards) {}
  void pass(std::chrono::minutes time) { wait(time, 5min); }
  void jump(std::chrono::hours by) {
    (*this)[0].clock().jump(by);
    wait(40s, 10s);
  }
  std::string text() {
    std::string all;
    for (const auto& [id, d] : rows<diary>("diary")) all += (all.empty() ? "" : "| ") + d.text;
    return all;
  }
};

TEST_CASE("schedules: each due time fires once in all shards together, for an aggregate by id, by key, or a new one") {
  const auto shards = GENERATE(1U, 3U);
  const auto [to, is_keyed, expected] =
      GENERATE(table<unsigned, bool, const char*>({{2, false, "05:00 06:00 "}, {0, true, "05:00 06:00 "}, {0, false, "05:00 | 06:00 "}}));
  diaries n(hourly(
                [receiver_id = to](schedule_builder b) {
                  if (receiver_id != 0) b.at(receiver_id);
                },
                is_keyed),
            shards);
  n.wait(1h - 1ms, 1h - 1ms);
  CHECK(n.text().empty());
  n.wait(10s, 10s);
  n.crash();
  n.pass(70min);
  CHECK(n.text() == expected);
  n.check_at_rest();
}

TEST_CASE("schedules: a crash or a restore at any step around a due time neither loses nor repeats it") {
  const auto restores = GENERATE(false, true);
  for (int steps = 0, left = 1; left > 0; ++steps) {
    CAPTURE(restores, steps);
    diaries n(hourly([](schedule_builder b) { b.at(1); }), 2);
    for (shard_id s = 0; s < 2; ++s) n[s].pass_time(1h);
    for (int i = 0; i < steps && left > 0; ++i) left = n.step() ? 1 : 0;
    restores ? (void)n.restore(3) : n.crash();
    n.wait(1s, 500ms);
    CHECK(n.text() == "05:00 ");
    n.check_at_rest();
  }
}

TEST_CASE("schedules: due times that were missed are caught up or skipped, as declared") {
  const auto [most, down, expected] =
      GENERATE(table<unsigned, std::chrono::milliseconds, const char*>({{1, 210min, "07:00 "},
                                                                        {2, 210min, "06:00 07:00 "},
                                                                        {1000, 210min, "05:00 06:00 07:00 "},
                                                                        {0, 181min, "07:00 "},
                                                                        {0, 181min + 1ms, ""}}));
  diaries n(hourly([count = most](schedule_builder b) { b.at(2).catches_up(count); }));
  n.crash(down);
  n.run_until_idle();
  CHECK(n.text() == expected);
  n.crash();
  n.wait(60min, 30s);  // a longer step would miss the due time
  CHECK(n.text() == expected + std::string("08:00 "));
}

TEST_CASE("schedules: a clock that is set back repeats no due time") {
  diaries n;
  n.pass(130min);
  n.jump(-2h);
  if (GENERATE(false, true)) n.crash();
  n.pass(180min);
  CHECK(n.text() == "05:00 06:00 07:00 ");
}

TEST_CASE("schedules: they still fire after the clock was a year ahead") {
  diaries n;
  n.pass(10min);
  n.jump(365 * 24h);
  CHECK(n.text() == "04:00 ");
  n.jump(-365 * 24h);
  if (GENERATE(false, true)) n.crash();
  n.pass(120min);
  CHECK(n.text() == "04:00 05:00 06:00 ");
  n.verify();
}

TEST_CASE("schedules: settings give the expression and the time zone, and the report shows the last and the next due time") {
  actors::runtime_settings s;
  s.time_zone = "Asia/Seoul";
  s.system["hourly.cron"] = std::string("30 14 * * *");
  const auto [zone, due] = GENERATE(table<std::string, std::string>({{"", "05:30"}, {"Asia/Shanghai", "06:30"}}));
  s.system["hourly.timeZone"] = zone;
  diaries n(hourly(), 2, s);
  CHECK_FALSE(n[0].node().show(operations::list_schedules{}).at(0).contains("lastDue"));
  n.pass(180min);
  CHECK(n.text() == due + " ");
  const auto shown = n[0].node().show(operations::list_schedules{}).at(0);
  CHECK(shown["timeZone"] == (zone.empty() ? "Asia/Seoul" : zone));
  CHECK(shown["lastDue"].get<std::string>().starts_with("2021-02-25T" + due));
  CHECK(shown["nextDue"].get<std::string>().starts_with("2021-02-26T" + due));
  CHECK(n[1].node().show(operations::list_schedules{}).empty());
}

TEST_CASE("schedules: without an expression, or without a command, nothing is recorded") {
  actors::runtime_settings s;
  s.system[GENERATE("hourly.cron", "silent")] = std::string();
  diaries n(hourly(), 1, s);
  n.pass(130min);
  CHECK(n.rows_in(storage::table::journal) == 0);
}

TEST_CASE("schedules: a restore to an earlier moment catches up what it has cut off") {
  diaries n(hourly([](schedule_builder b) { b.at(2).catches_up(5); }));
  REQUIRE_FALSE(n[0].ask("diary", {}, compose<write_down>(lines{"first "})).rejected);
  n.pass(130min);
  n.restore(1, {GENERATE(1U, 3U), {}});
  n.run_until_idle();
  CHECK(n.text() == "first | 05:00 06:00 ");
}

TEST_CASE("schedules: the command after a restore is sent once in the cluster") {
  diaries n(hourly([](schedule_builder b) { b.at(2).also_after_restore(); }));
  n.pass(70min);
  n.restore(3);
  n.run_until_idle();
  n.crash();
  n.run_until_idle();
  CHECK(n.text() == "05:00 restored since 05:00 ");
}

TEST_CASE("schedules: the command after a restore waits for a clock that is behind the data, unless the data are a day ahead") {
  const auto [behind, waits] = GENERATE(table<std::chrono::hours, bool>({{1h, true}, {25h, false}}));
  actors::runtime_settings s;
  s.system["hourly.cron"] = std::string();
  diaries n(hourly([](schedule_builder b) { b.at(2).also_after_restore(); }), 1, s);
  n.run_until_idle();
  REQUIRE_FALSE(n[0].ask("diary", {}, compose<write_down>(lines{"first "})).rejected);
  n.jump(-behind);
  n.restore(1);
  n.pass(55min);
  CHECK((n.text() == "first ") == waits);
  n.pass(10min);
  CHECK(n.text() == "first | restored since 04:00 ");
}

TEST_CASE("schedules: verify detects a mark that does not match the journal") {
  diaries n;
  n.pass(70min);
  const auto tx = n[0].disk()->write();
  tx->put(storage::table::meta, storage::schedule_key("hourly"), storage::schedule_mark{{1}, true}.encode());
  tx->commit();
  CHECK_THAT(storage::verify(*n[0].disk(), n[0].system()).faults.at(0), Catch::Contains("'hourly'"));
}

TEST_CASE("schedules: a mistake in the declaration is named") {
  CHECK_THROWS_WITH(hourly([](schedule_builder b) { b.catches_up(1001); }), Catch::Contains("1000 due times at most"));
  CHECK_THROWS_WITH(hourly(to_diary_2, true), Catch::Contains("cannot have .at()"));
}

TEST_CASE("background jobs: a schedule that cannot make its command is overdue until it fires again") {
  system_builder s("diaries");
  s.context<diary>("diary", "diary", "diaries").handles<write_down>().records<written>();
  s.schedule<write_down>("hourly", "0 * * * *", [](const due_time& due) {
    return clock_of(due.at) == "05:00" ? throw std::runtime_error("no ink") : entry_for(due);
  });
  diaries n(std::move(s).build());
  n.pass(65min);
  CHECK(overdue_jobs(n[0]) == "schedules/hourly: no ink\n");
  n.pass(60min);
  CHECK(overdue_jobs(n[0]).empty());
}

TEST_CASE("background jobs: work that a schedule begins is overdue an hour after a due time, and then its invariant is not satisfied") {
  system_builder s("diaries");
  s.context<diary>("diary", "diary", "diaries").handles<write_down>().records<written>();
  timestamp until;
  s.schedule<write_down>("hourly", "0 * * * *", entry_for).at(1).progress_from<diary>([&](const diary&) {
    return work_progress{until, {}, "no ink"};
  });
  s.invariant("pages", "Each page is written.").compared_by("hourly").left("due", adds<written>).right("written", adds<written>);
  diaries n(std::move(s).build());
  until = n[0].clock().wall();
  const auto invariants = [&] { return n[0].node().show(operations::show_invariants{}); };
  n.pass(115min);
  CHECK((overdue_jobs(n[0]).empty() && invariants()["status"] == "satisfied" &&
         invariants()["invariants"][0]["comparedUntil"] == to_iso_text(until)));
  n.pass(10min);
  CHECK((overdue_jobs(n[0]) == "hourly: no ink\n" && invariants()["status"] == "pending"));
}

TEST_CASE("background jobs: work that has never succeeded is overdue an hour after its first due time") {
  system_builder s("diaries");
  s.context<diary>("diary", "diary", "diaries").handles<write_down>().records<written>();
  s.schedule<write_down>("hourly", "0 * * * *", entry_for).at(1).progress_from<diary>([](const diary&) { return work_progress{}; });
  diaries n(std::move(s).build());
  const bool never_begins = GENERATE(false, true);
  if (never_begins) n[0].switch_context("diary", false);
  n.pass(60min);
  CHECK(overdue_jobs(n[0]).empty());
  n.pass(65min);
  CHECK(overdue_jobs(n[0]) == "hourly: \n");
}

}  // namespace crema::schedules_test
