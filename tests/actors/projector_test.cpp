#include <crema/system_builder.hpp>

#include "actors/supervision/services.hpp"
#include "storage/tables/projection.hpp"
#include "tests/actors/health.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::projector_test {

struct floors {
  std::int64_t floor = 0;
  static field_list fields() { return {field<&floors::floor>("floor")}; }
};
struct lift : state<"lift", floors> {};
struct moved : event<"Moved", floors> {};
struct stuck : event<"Stuck", floors> {};
struct move_lift : command<"move_lift", floors> {};
struct incident : row<"incident", floors> {};
result<outcome> decide(const lift&, const move_lift& c, const given&) { return record_event<moved>(c); }

system_declaration building() {
  system_builder s("building");
  s.context<lift>("lift", "lift", "lifts").handles<move_lift>().records<moved, stuck>();
  s.view<incident>("lift", "incident", "incidents").per_aggregate().on<stuck>([](rows<incident>& all, const stuck& e, const event_meta& m) {
    all.put(m.id, compose<incident>(e));
  });
  return std::move(s).build();
}

TEST_CASE("projector: the checkpoint of a view without changes advances, so that a start does not read the whole journal") {
  testing::stepped_shards shards(building(), {}, 1);
  auto& n = shards[0];
  n.run_until_idle();
  for (int i = 0; i < 2100; ++i) REQUIRE_FALSE(n.ask("lift", {}, move_lift{}).rejected);
  n.run_until_idle();
  CHECK(storage::projection(storage::views_of(n.system(), 0), *n.disk()).position() > 2000);
}

TEST_CASE("background jobs: a view whose projector stalls before its first event is overdue a minute after that event") {
  using namespace std::chrono_literals;
  actors::runtime_settings settings;
  settings.faults_enabled = true;
  testing::stepped_shards shards(building(), settings, 1);
  auto& n = shards[0];
  REQUIRE(n.node().try_read(operations::add_fault{{{"target", "lift/projector"}, {"kind", "stall"}, {"durationMs", 600'000}}}).ok());
  shards.wait(2min, 1min);
  CHECK(testing::overdue_jobs(n).empty());
  REQUIRE_FALSE(n.ask("lift", {}, move_lift{}).rejected);
  shards.wait(59s, 1s);
  CHECK(testing::overdue_jobs(n).empty());
  shards.wait(2s, 1s);
  CHECK(testing::overdue_jobs(n) == "views/incidents: \n");
  n.node().read(operations::remove_faults{});
  shards.wait(1s);
  CHECK(testing::overdue_jobs(n).empty());
}

}  // namespace crema::projector_test
