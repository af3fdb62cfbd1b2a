#include <crema/calendar.hpp>

#include <catch2/catch.hpp>

#include "core/encoding/json.hpp"

namespace crema::calendar_test {

using namespace std::chrono_literals;

TEST_CASE("calendar: months keep their day, or end at the last day of a shorter month") {
  CHECK(add_months({20270131}, 1).yyyymmdd == 20270228);
  CHECK(add_months({20270131}, 2).yyyymmdd == 20270331);
  CHECK(add_months({20270131}, 13).yyyymmdd == 20280229);
  CHECK(add_months({20280229}, -12).yyyymmdd == 20270228);
  CHECK(add_days({20280101}, -1).yyyymmdd == 20271231);
}

TEST_CASE("calendar: a skipped local time moves forward by the gap, and a repeated one is its first occurrence") {
  const auto utc = [](calendar_date date, std::chrono::milliseconds time, const char* zone) {
    return to_iso_text(to_instant(date, time, zone));
  };
  CHECK(utc({20210328}, 2h - 1ms, "Europe/Berlin") == "2021-03-28T00:59:59.999Z");
  CHECK(utc({20210328}, 2h + 30min, "Europe/Berlin") == "2021-03-28T01:30:00.000Z");
  CHECK(utc({20210328}, 9h, "Europe/Berlin") == "2021-03-28T07:00:00.000Z");
  CHECK(utc({20211031}, 2h + 30min, "Europe/Berlin") == "2021-10-31T00:30:00.000Z");
  CHECK(utc({20211031}, 3h, "Europe/Berlin") == "2021-10-31T02:00:00.000Z");
  CHECK(utc({20181104}, 0h, "America/Sao_Paulo") == "2018-11-04T03:00:00.000Z");
  CHECK(day_of(to_local(to_instant({20210131}, 15h, "UTC"), "Asia/Seoul")).yyyymmdd == 20210201);
}

TEST_CASE("calendar: unknown zones and dates that do not exist throw") {
  for (const auto* const zone : {"Asia/Soul", "", "localtime"}) CHECK_THROWS_AS(to_local({}, zone), std::invalid_argument);
  for (const auto date : {0, 20270229, 20271301, 20270100}) CHECK_THROWS_AS(add_days({date}, 1), std::invalid_argument);
  CHECK_THROWS_AS(add_days({99991231}, 1), std::out_of_range);
}

}  // namespace crema::calendar_test
