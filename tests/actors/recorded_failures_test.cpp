// A request that records its failure (recording_if_rejected) does so once for each idempotency key or import line.
#include <crema/system_builder.hpp>
#include "core/import/line_id.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::recorded_failures_test {

using namespace crema::testing;
using namespace std::chrono_literals;

struct mark {
  std::string mark;
  static field_list fields() { return {field<&mark::mark>("mark")}; }
};
struct booking : state<"booking", mark> {};
struct reserve : command<"reserve"> {};
struct noted : event<"Noted", mark> {};
struct seat : state<"seat", mark> {};
struct hold : command<"hold"> {};
struct held : event<"Held", mark> {};

bool is_sold_out = false;

result<outcome> decide(const seat&, const hold&, const given&) {
  if (is_sold_out) return rejection::conflict("Sold out.");
  return record_event<held>(mark{"held"});
}
result<outcome> decide(const booking&, const reserve&, const given& g) {
  if (g.replies.empty()) return ask(hold{}).recording_if_rejected<noted>(mark{"failed"});
  return record_event<noted>(mark{"booked"});
}

system_declaration theater() {
  system_builder s("theater");
  s.context<booking>("booking", "booking", "bookings").handles<reserve>().records<noted>().asks<hold>();
  s.context<seat>("seat", "seat", "seats").handles<hold>().records<held>();
  return std::move(s).build();
}

TEST_CASE("recorded failures: the retries of a key or an import line record one failure, also after a restore, and can still succeed") {
  stepped_shards n(theater(), {}, GENERATE(layouts()));
  const auto key = GENERATE(idempotency_key{{0, 1}, 1}, line_id{7, 256}.to_key("a line"));
  const auto attempt = [&](const idempotency_key& with) {
    n.wait(1s);
    const auto sent = n.shard_of("booking").send("booking", {}, reserve{}, with);
    n.wait(1s);
    REQUIRE(sent->done());
    return sent->ok();
  };
  const auto count = [&](const std::string& text) {
    return std::ranges::count_if(n.rows<booking>("booking"), [&](const auto& row) { return row.second.mark == text; });
  };
  is_sold_out = true;
  CHECK_FALSE(attempt(key));
  CHECK_FALSE(attempt(key));
  n.crash();
  CHECK_FALSE(attempt(key));
  n.restore(n.size());
  CHECK_FALSE(attempt(key));
  CHECK(count("failed") == 1);
  CHECK_FALSE(attempt({{0, 2}, 1}));
  CHECK(count("failed") == 2);
  is_sold_out = false;
  CHECK((attempt(key) && attempt(key)));
  CHECK(count("booked") == 1);
  n.verify();
}

}  // namespace crema::recorded_failures_test
