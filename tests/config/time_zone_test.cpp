// Time zones from the system's database.
#include "config/text_formats.hpp"

#include <catch2/catch.hpp>

#include "config/registry.hpp"
#include "core/encoding/json.hpp"

namespace crema::config::time_zone_test {

namespace {

std::string shown(const std::string& zone, const std::string& utc) {
  timestamp at;
  REQUIRE(parse_iso_text(utc, at));
  return to_iso_text(local_time_in(zone)(at)).substr(0, 23);
}

}  // namespace

TEST_CASE("time zone: times are converted to local time, including summer time and half-hour offsets") {
  CHECK(shown("UTC", "2021-01-31T23:30:00.123Z") == "2021-01-31T23:30:00.123");
  CHECK(shown("Asia/Seoul", "2021-01-31T23:30:00.123Z") == "2021-02-01T08:30:00.123");
  CHECK(shown("America/New_York", "2021-03-14T06:59:59.999Z") == "2021-03-14T01:59:59.999");
  CHECK(shown("America/New_York", "2021-03-14T07:00:00.000Z") == "2021-03-14T03:00:00.000");
  CHECK(shown("Asia/Kolkata", "1969-12-31T23:59:59.999Z") == "1970-01-01T05:29:59.999");
}

TEST_CASE("time zone: a name that is not in the database is invalid") {
  for (const auto* name : {"Asia/Soul", "", "KST+9", "../../etc/passwd", "asia"}) {
    INFO(name);
    CHECK_FALSE(is_time_zone(name));
    CHECK_THROWS_AS(local_time_in(name), config_error);
  }
}

}  // namespace crema::config::time_zone_test
