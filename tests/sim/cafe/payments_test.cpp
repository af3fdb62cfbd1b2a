// Orders paid at faulty providers: the amounts are correct, the runs reach the hard cases, and the canaries are detected.
#include <catch2/catch.hpp>
#include <map>
#include <string>

#include "tests/sim/cafe/workload.hpp"
#include "tests/sim/campaign.hpp"

namespace crema::sim::payments_test {

namespace {

constexpr std::uint64_t ordinary_seeds = 24;
constexpr std::uint64_t canary_seeds = 120;  // only about one seed in 25 reaches the rarest broken rule

campaign with_payments() { return {{cafe::paying_workload()}}; }

run_result run_seed(const campaign& c, std::uint64_t seed) { return run(workload_of(c, seed), plan_of(c, seed)); }

std::map<std::string, std::uint64_t> cases_of_sound_runs(const campaign& c, std::uint64_t seeds) {
  std::map<std::string, std::uint64_t> all;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    INFO(replay_command(c, workload_of(c, seed), plan_of(c, seed)));
    const auto r = run_seed(c, seed);
    REQUIRE(r.found.all() == std::vector<std::string>{});
    if (seed == 1) CHECK(run_seed(c, seed).hash == r.hash);
    for (const auto& [what, times] : r.cases) all[what] += times;
  }
  return all;
}

}  // namespace

TEST_CASE("payments: given faulty providers and node failures, then the till and the open items add up to the provider's net") {
  const auto cases = cases_of_sound_runs(with_payments(), ordinary_seeds);
  for (const auto* met : {"paid",
                          "paid later",
                          "declined",
                          "customer walked away",
                          "customer closed the tab",
                          "refunded at once",
                          "refund failed later",
                          "refunded in the dashboard",
                          "manager's refund",
                          "RefundDue: Refund",
                          "RefundHeld: Offset",
                          "ProviderRefund: Accept",
                          "Dispute: Accept",
                          "UnmatchedPayment: Accept",
                          "paid out",
                          "restored",
                          "key repeated after a restore",
                          "response lost",
                          "repeated while running",
                          "error stored, completed later",
                          "webhook lost",
                          "webhook sent twice"}) {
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

TEST_CASE("payments: given a rule is broken on purpose, when the ordinary seeds run, then its check finds it") {
  const auto [broken, violation] =
      GENERATE(table<std::string, std::string>({{"call-before-commit", "no record contains a call"},
                                                {"change-key", "no record contains a call"},
                                                {"change-request", "differs from the first attempt"},
                                                {"outlive-key", "had forgotten the key"},
                                                {"drop-late-success", "is in no checkout"},
                                                {"ignore-dispute", "has a dispute that is not shown"},
                                                {"absorb-dashboard-refund", "has no item for refunds at the provider"},
                                                {"send-held-refund", "in the dashboard, and again without the manager"},
                                                {"absorb-excess-refund", "no item names the excess"},
                                                {"ignore-lost-payment", "is in no checkout"},
                                                {"refund-lost-order", "in a restore, and was refunded without the manager"},
                                                {"ignore-fees", "has other parts"}}));
  auto c = with_payments();
  c.broken = find_canary(broken);
  if (!c.broken) c.broken_rule = broken;
  bool is_found = false;
  for (std::uint64_t seed = 1; seed <= canary_seeds && !is_found; ++seed)
    for (const auto r = run_seed(c, seed); const auto& text : r.found.all())
      is_found = is_found || text.find(violation) != std::string::npos;
  CAPTURE(broken);
  CHECK(is_found);
}

}  // namespace crema::sim::payments_test
