// Due times of cron expressions, on the days when clocks change too; and the settings of a schedule.
#include <catch2/catch.hpp>

#include "core/base/calendar/cron_calendar.hpp"
#include "core/encoding/json.hpp"
#include "tests/config/fixture.hpp"

namespace crema::cron_test {

namespace {

constexpr std::int64_t minute_ms = 60'000, hour_ms = 60 * minute_ms;
constexpr std::int64_t berlin_forward_ms = 1616893200000, berlin_back_ms = 1635642000000;  // 2021-03-28 and 2021-10-31, 01:00 UTC

// In UTC, as "28T01:00". A search from any minute, in either direction, finds one of these times.
std::string due_around(std::int64_t change_ms, std::int64_t reach_ms, const char* expression, const char* zone = "Europe/Berlin") {
  const cron_calendar calendar(expression, zone);
  std::string all;
  auto last = calendar.last_until(change_ms - reach_ms).value(), next = calendar.next_after(last).value();
  for (auto now = change_ms - reach_ms; now < change_ms + reach_ms; now += 10 * minute_ms) {
    for (; next <= now; next = calendar.next_after(last).value()) all += to_iso_text({last = next}).substr(8, 8) + " ";
    CAPTURE(now);
    REQUIRE(calendar.next_after(now) == next);
    REQUIRE(calendar.last_until(now) == last);
  }
  return all;
}

}  // namespace

TEST_CASE("cron: a time that is skipped when clocks go forward is due once, at the change") {
  CHECK(due_around(berlin_forward_ms, 25 * hour_ms, "30 2 * * *") == "27T01:30 28T01:00 29T00:30 ");
  CHECK(due_around(berlin_forward_ms, 61 * minute_ms, "*/30 * * * *") == "28T00:00 28T00:30 28T01:00 28T01:30 ");
}

TEST_CASE("cron: a time that is repeated when clocks go back is due once, the first time") {
  CHECK(due_around(berlin_back_ms, 26 * hour_ms, "30 2 * * *") == "30T00:30 31T00:30 01T01:30 ");
  CHECK(due_around(berlin_back_ms, 100 * minute_ms, "*/30 * * * *") == "30T23:30 31T00:00 31T00:30 31T02:00 31T02:30 ");
}

TEST_CASE("cron: a day that a time zone left out fires once") {
  constexpr std::int64_t samoa_change_ms = 1325239200000;  // 2011-12-30 was skipped
  CHECK(due_around(samoa_change_ms, 24 * hour_ms, "0 12 * * *", "Pacific/Apia") == "29T22:00 30T10:00 30T22:00 ");
}

TEST_CASE("cron: valid and invalid expressions") {
  for (const auto* good : {"30 4 * * *", "*/2 * * * * *", "0 0 L * *", "0 9 * * MON-FRI", "0 0 29 2 *", "@daily"})
    CHECK(is_cron_expression(good));
  for (const auto* bad :
       {"", "daily", "30 4 * *", "60 4 * * *", "*/0 * * * *", "0 0 30 2 *", "0 0 0 * * * 2030", "\xff * * * *", "매 * * * *"})
    CHECK_FALSE(is_cron_expression(bad));
  CHECK_THROWS_WITH(cron_calendar("* * * * *", "Asia/Nowhere"), Catch::Contains("Asia/Nowhere"));
}

TEST_CASE("cron: a wrong expression or time zone of a schedule is rejected with the name of its setting") {
  auto system = config::sample_system();
  system.schedules.push_back({"nightly"});
  system.settings = {{"nightly.cron", std::string("30 4 * * *"), "When."}, {"nightly.timeZone", std::string(), "Where."}};
  auto all = config::runtime_settings();
  config::add_system(all, system);
  const auto set = [&](const char* name, const char* to) { return config::load(all, {{}, {}, {{name, to, "--set"}}}); };
  CHECK_THROWS_WITH(set("nightly.cron", "30 25 * * *"), Catch::Contains("nightly.cron") && Catch::Contains("cron expression"));
  CHECK_THROWS_WITH(set("nightly.timeZone", "Asia/Soul"), Catch::Contains("nightly.timeZone"));
  CHECK(std::get<std::string>(config::settings_of(set("nightly.cron", ""), system).runtime.system.at("nightly.cron")).empty());
}

}  // namespace crema::cron_test
