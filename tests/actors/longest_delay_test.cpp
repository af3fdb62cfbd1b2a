// Programs say "never" with the largest value of a type.
#include <limits>

#include <crema/calendar.hpp>
#include <crema/system_builder.hpp>
#include "tests/actors/stepped_node.hpp"

namespace crema::longest_delay_test {

using namespace crema::testing;
using namespace std::chrono_literals;
using std::chrono::milliseconds;

constexpr auto int64_max = std::numeric_limits<std::int64_t>::max();

struct rings {
  std::int64_t rings = 0;
  static field_list fields() { return {field<&rings::rings>("rings")}; }
};
struct alarm : state<"alarm", rings> {};
struct wind : command<"wind"> {};
struct ring : command<"ring"> {};
struct rang : event<"Rang", rings> {};

result<outcome> decide(const alarm& s, const ring&, const given&) { return record_event<rang>(rings{s.rings + 1}); }
result<outcome> decide(const alarm&, const wind&, const given&) {
  auto timers = record_event<rang>(rings{0})
                    .then_after(milliseconds::max(), ring{})
                    .then_after("hours", std::chrono::hours::max(), ring{})
                    .then_at(timestamp{int64_max}, ring{})
                    .then_after(std::chrono::hours::min(), ring{});
  timers.timers.push_back({milliseconds::max(), value::of(ring{})});
  return timers;
}

TEST_CASE("durations: a timer with the longest delay waits, and one with the shortest fires") {
  system_builder s("alarms");
  s.context<alarm>("alarm", "alarm", "alarms").handles<wind, ring>().records<rang>();
  stepped_node n(std::move(s).build());
  n.run_until_idle();
  REQUIRE_FALSE(n.ask("alarm", {}, wind{}).rejected);
  n.advance(5s);
  n.crash();
  n.advance(5s);
  CHECK(n.row<alarm>("alarm", 1).value_or(alarm{}).rings == 1);
  CHECK(n.rows_in(storage::table::timers) == 4);
}

TEST_CASE("durations: they are exact up to 200 years, and saturate beyond") {
  using detail::bounded_duration;
  constexpr auto longest = bounded_duration::longest;
  CHECK(bounded_duration(longest - 1ms).ms() == longest - 1ms);
  CHECK(bounded_duration(longest + 1ms).ms() == longest);
  CHECK(bounded_duration(std::chrono::years::min()).ms() == -longest);
  CHECK(bounded_duration(std::chrono::duration<std::uint64_t>::max()).ms() == longest);
  CHECK(to_instant({20210505}, std::chrono::hours::max(), "UTC").ms == to_instant({20210505}, 0h, "UTC").ms + longest.count());
  CHECK(day_of(to_local({int64_max}, "Asia/Seoul")) == calendar_date{99991231});
  CHECK_THROWS_AS(add_days({20210505}, int64_max), std::out_of_range);
  CHECK_THROWS_AS(add_months({20210505}, int64_max), std::out_of_range);
}

}  // namespace crema::longest_delay_test
