#include "config/text_formats.hpp"

#include <catch2/catch.hpp>

namespace crema::config::text_formats_test {

TEST_CASE("text formats: only existing currencies and time zones are accepted") {
  const auto accepts = [](const text_format& format, const char* text) {
    return static_cast<bool>(built_in_formats().parsers.at(&format)(text));
  };
  for (const auto* code : {"AED", "KRW", "XCG", "ZWG"}) CHECK(accepts(text_format::currency, code));
  for (const auto* code : {"", "WON", "krw", "KRWX", "₩", "RW ", "DEM", "XXX", "XAU", "XTS"})
    CHECK_FALSE(accepts(text_format::currency, code));
  for (const auto* zone : {"UTC", "Etc/GMT+9", "America/Port-au-Prince"}) CHECK(accepts(text_format::time_zone, zone));
  for (const auto* zone : {"Asia/Soul", "Asia", "Asia//Seoul", "localtime", "/usr/share/zoneinfo/UTC"})
    CHECK_FALSE(accepts(text_format::time_zone, zone));
}

}  // namespace crema::config::text_formats_test
