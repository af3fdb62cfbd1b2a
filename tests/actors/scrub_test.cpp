// The scrub of a node's store in virtual time: its rate, and how corruption is reported.
#include <nlohmann/json.hpp>

#include "storage/store.hpp"
#include "tests/actors/health.hpp"
#include "tests/actors/stepped_node.hpp"
#include "tests/actors/test_system.hpp"

namespace crema::scrub_test {

using namespace crema::testing;
using std::chrono::milliseconds;
using storage::scrub_result;

namespace {

constexpr std::uint64_t bytes_per_s = 1000;

// Returns scripted scrub results, chunk by chunk, in a loop.
class store_on_disk final : public storage::wrapping_store {
 public:
  explicit store_on_disk(std::vector<scrub_result> round)
      : wrapping_store(std::shared_ptr<storage::store>(storage::make_memory_store())), pieces(std::move(round)) {
    pieces.back().ended = true;
  }
  scrub_result scrub(storage::scrub_position&, std::uint64_t) const override {
    if (fails) throw storage::storage_error(storage::storage_errc::io, "nobody may read now");
    return pieces[looked_at++ % pieces.size()];
  }

  std::vector<scrub_result> pieces;
  bool fails = false;
  mutable std::size_t looked_at = 0;
};

struct scrubbed_node : stepped_node {
  explicit scrubbed_node(const std::shared_ptr<store_on_disk>& s, std::uint64_t pace = bytes_per_s)
      : stepped_node(test_system(), settings(pace), s) {
    run_until_idle();
  }
  static actors::runtime_settings settings(std::uint64_t pace) {
    actors::runtime_settings s;
    s.partitions = 2;
    s.scrub_bytes_per_s = pace;
    return s;
  }
  std::uint64_t damaged() { return testing::health_of(*this)["storage"]["damagedValues"].get<std::uint64_t>(); }
  bool shows(const std::string& line) { return node().metrics().find("\n" + line + "\n") != std::string::npos; }
};

}  // namespace

TEST_CASE("scrub: it reads at the configured rate, and the next round waits for an hour") {
  const auto disk = std::make_shared<store_on_disk>(std::vector<scrub_result>{{500, {}, false}, {2000, {}, false}, {10, {}, false}});
  scrubbed_node n(disk);
  CHECK(disk->looked_at == 1);
  n.advance(milliseconds(499));
  CHECK(disk->looked_at == 1);
  n.advance(milliseconds(1));
  CHECK(disk->looked_at == 2);
  n.advance(milliseconds(1999));
  CHECK(disk->looked_at == 2);
  CHECK(n.shows("crema_scrub_rounds_total 0"));
  n.advance(milliseconds(1));
  CHECK(disk->looked_at == 3);
  CHECK(n.shows("crema_scrubbed_bytes_total 2510"));
  CHECK(n.shows("crema_scrub_rounds_total 1"));
  n.pass_time(std::chrono::minutes(59));
  n.run_until_idle();
  CHECK(disk->looked_at == 3);
  n.pass_time(std::chrono::minutes(1));
  n.run_until_idle();
  CHECK(disk->looked_at == 4);
}

TEST_CASE("scrub: given damaged values, then health and metrics say how many, and the node goes on") {
  const auto disk =
      std::make_shared<store_on_disk>(std::vector<scrub_result>{{100, {"a", "b"}, false}, {100, {"c"}, false}, {100, {}, false}});
  scrubbed_node n(disk);
  CHECK(n.damaged() == 2);
  n.advance(milliseconds(200));
  CHECK(n.damaged() == 3);
  CHECK(n.shows("crema_damaged_values 3"));
  CHECK(testing::conditions_of(n) == "This node has damaged data (critical): null\n");
  CHECK(n.node().ready());
  CHECK_FALSE(n.ask("account", {}, deposit{100, "open"}).rejected);

  disk->pieces[1].damaged.clear();  // the value was overwritten
  n.pass_time(std::chrono::hours(1));
  n.run_until_idle();
  CHECK(n.damaged() == 3);  // until the next full pass has finished
  n.advance(milliseconds(200));
  CHECK(n.damaged() == 2);
}

TEST_CASE("scrub: given a store that cannot be read now, then it is retried and nothing else is disturbed") {
  const auto disk = std::make_shared<store_on_disk>(std::vector<scrub_result>{{100, {}, false}});
  disk->fails = true;
  scrubbed_node n(disk);
  n.pass_time(std::chrono::hours(1));
  n.run_until_idle();
  CHECK(n.failed_with.empty());
  disk->fails = false;
  n.pass_time(std::chrono::hours(1));
  n.run_until_idle();
  CHECK(disk->looked_at == 1);
}

TEST_CASE("scrub: given a rate of zero, then nothing is read") {
  const auto disk = std::make_shared<store_on_disk>(std::vector<scrub_result>{{100, {"a"}, false}});
  scrubbed_node n(disk, 0);
  n.advance(milliseconds(10000));
  CHECK(disk->looked_at == 0);
}

TEST_CASE("background jobs: a scrub that fails is overdue after its pause, and one that finds damage at once") {
  const auto disk = std::make_shared<store_on_disk>(std::vector<scrub_result>{{0, {}, false}});
  scrubbed_node n(disk);
  const auto pass = [&](std::chrono::minutes time) {
    n.pass_time(time);
    n.run_until_idle();
    return overdue_jobs(n);
  };
  disk->fails = true;
  CHECK(pass(std::chrono::minutes(70)).empty());
  CHECK_THAT(pass(std::chrono::minutes(1)), Catch::Contains("scrub: ") && Catch::Contains("nobody may read now"));
  CHECK(n.shows("crema_background_job_deadline_seconds{background_job=\"scrub\"} -60"));
  disk->fails = false;
  CHECK(pass(std::chrono::hours(1)).empty());
  disk->pieces[0].damaged = {"page 7"};
  CHECK(pass(std::chrono::hours(1)) == "scrub: page 7\n");
}

}  // namespace crema::scrub_test
