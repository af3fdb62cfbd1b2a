// The pause between two counts. The test controls both clocks.
#include "core/feed/event_feed.hpp"

#include <catch2/catch.hpp>
#include <utility>

namespace crema::pace_test {

TEST_CASE("pace: the pause is longer only while over half of the cores are used, and never for a request that depends on it") {
  feed::feed_settings settings;
  feed::pace four_cores(settings, 4);
  four_cores.record_cpu_time(100, 200);
  CHECK(four_cores.pause_ms(false) == settings.linger_ms);
  four_cores.record_cpu_time(200, 401);
  CHECK(four_cores.pause_ms(false) == settings.busy_linger_ms);
  CHECK(four_cores.pause_ms(true) == settings.linger_ms);
  const auto usual = std::exchange(settings.busy_linger_ms, 0);
  CHECK(four_cores.pause_ms(false) == settings.linger_ms);
  settings.busy_linger_ms = usual;
  four_cores.record_cpu_time(300, 500);
  CHECK(four_cores.pause_ms(false) == settings.linger_ms);
}

}  // namespace crema::pace_test
