// Orders paid at faulty providers: the amounts are correct, the runs reach the hard cases, and the canaries are detected.
#include <catch2/catch.hpp>
#include <map>
#include <string>

#include "tests/sim/campaign.hpp"

namespace crema::sim::payments_test {

namespace {

campaign with_payments() {
  campaign c;
  c.payments = true;
  return c;
}

run_result run_seed(const campaign& c, std::uint64_t seed) { return run(workload_of(c, seed), plan_of(c, seed)); }

std::map<std::string, std::uint64_t> cases_of_sound_runs(const campaign& c, std::uint64_t seeds) {
  std::map<std::string, std::uint64_t> all;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    INFO(replay_command(workload_of(c, seed), plan_of(c, seed)));
    const auto r = run_seed(c, seed);
    REQUIRE(r.found.all() == std::vector<std::string>{});
    if (seed == 1) CHECK(run_seed(c, seed).hash == r.hash);
    for (const auto& [what, times] : r.cases) all[what] += times;
  }
  return all;
}

}  // namespace

TEST_CASE("payments: given faulty providers and node failures, then each valid order is paid once, and other payments are refunded") {
  const auto cases = cases_of_sound_runs(with_payments(), 24);
  for (const auto* met : {"paid", "paid later", "declined", "customer walked away", "customer closed the tab", "refunded at once",
                          "refund failed later", "refunded in the dashboard", "manager's refund", "manager's retry-refund", "response lost",
                          "repeated while running", "error stored, completed later", "webhook lost", "webhook sent twice"}) {
    CAPTURE(met);
    CHECK(cases.contains(met));
  }
}

TEST_CASE("payments: given faulty providers and cluster failures, then the amounts are correct") {
  auto c = with_payments();
  c.nodes = 3;
  CHECK(cases_of_sound_runs(c, 4).contains("paid"));
}

TEST_CASE("payments: given faulty providers and three shards, then the amounts are correct") {
  auto c = with_payments();
  c.shards = 3;
  CHECK(cases_of_sound_runs(c, 6).contains("paid"));
}

TEST_CASE("payments: given a rule of calls is broken on purpose, when few seeds run, then its check finds it") {
  const auto [broken, violation] = GENERATE(table<canary, std::string>({{canary::call_before_commit, "no record has released a call"},
                                                                        {canary::change_key, "no record has released a call"},
                                                                        {canary::change_request, "has other bytes than the first"},
                                                                        {canary::outlive_key, "had forgotten the key"},
                                                                        {canary::drop_late_success, "belongs to no order that stands"}}));
  auto c = with_payments();
  c.broken = broken;
  bool is_found = false;
  for (std::uint64_t seed = 1; seed <= 20 && !is_found; ++seed)
    for (const auto r = run_seed(c, seed); const auto& text : r.found.all())
      is_found = is_found || text.find(violation) != std::string::npos;
  CAPTURE(name_of(broken));
  CHECK(is_found);
}

}  // namespace crema::sim::payments_test
