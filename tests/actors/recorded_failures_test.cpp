// A request that records its failure (recording_if_rejected) does so once for each idempotency key or import line.
#include <crema/system_builder.hpp>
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
  s.context<booking>("booking", "booking", "bookings").handles<reserve>().records<noted>().asks<hold>().on_create<reserve>();
  s.context<seat>("seat", "seat", "seats").handles<hold>().records<held>();
  return std::move(s).build();
}

TEST_CASE("recorded failures: the retries of a key or an import line record one failure, also after a restore, and can still succeed") {
  stepped_shards n(theater(), {}, GENERATE(layouts()));
  const bool is_import = GENERATE(false, true);
  const auto attempt = [&](std::uint8_t key) {
    n.wait(1s);
    auto& shard = n.shard_of("booking");
    std::optional<bool> succeeded;
    const line_run line{key, {{256, R"({"command":"reserve"})"}}, 10s};
    if (is_import) shard.node().import_lines(line, [&](const run_outcome& o) { succeeded = !o.rejected; });
    const auto sent = is_import ? nullptr : shard.send("booking", {}, reserve{}, idempotency_key{{0, key}, 1});
    n.wait(1s);
    if (sent && sent->done()) succeeded = sent->ok();
    return succeeded.value();
  };
  const auto count = [&](const std::string& text) {
    return std::ranges::count_if(n.rows<booking>("booking"), [&](const auto& row) { return row.second.mark == text; });
  };
  is_sold_out = true;
  CHECK_FALSE(attempt(1));
  CHECK_FALSE(attempt(1));
  n.crash();
  CHECK_FALSE(attempt(1));
  n.restore(n.size());
  CHECK_FALSE(attempt(1));
  CHECK(count("failed") == 1);
  CHECK_FALSE(attempt(2));
  CHECK(count("failed") == 2);
  is_sold_out = false;
  CHECK((attempt(1) && attempt(1)));
  CHECK(count("booked") == 1);
  n.verify();
}

}  // namespace crema::recorded_failures_test
