// A node computes its invariants from committed events. A saga leaves them pending, a stopped context breaks them, and they survive a
// restart.

#include <nlohmann/json.hpp>

#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "core/encoding/codec.hpp"
#include "core/reports/invariant_sums.hpp"
#include "storage/layout/layout.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "tests/actors/health.hpp"
#include "tests/actors/stepped_node.hpp"
#include "tests/support/damaged_store.hpp"

namespace crema::invariant_checker_test {

using namespace crema::cafeteria;
using crema::testing::stepped_node;
using nlohmann::json;
using std::chrono::milliseconds;

namespace {

constexpr milliseconds pending{2000}, written_down_after{60'300};

actors::runtime_settings patient(std::size_t open_max = 10000) {
  actors::runtime_settings s;
  s.invariants_pending = std::chrono::duration_cast<std::chrono::seconds>(pending);
  s.invariants_open_max = open_max;
  return s;
}

place_order coffee(std::int64_t amt = 1000) { return {"01012345679", "coffee", 2, amt}; }

json invariant_of(const json& all, const std::string& name) {
  for (const auto& b : all.at("invariants"))
    if (b.at("name") == name) return b;
  FAIL("there is no invariant " << name);
  return {};
}

std::string status_of(stepped_node& n, const std::string& invariant) {
  return invariant_of(n.node().show(operations::show_invariants{}), invariant).at("status");
}

/// The invariants without their ages.
json sums_of(stepped_node& n) {
  auto all = n.node().show(operations::show_invariants{});
  for (auto& b : all["invariants"]) {
    b.erase("status");
    b.erase("violated");
    for (auto& d : b["differences"]) d.erase("status");
  }
  all.erase("status");
  return all;
}

}  // namespace

TEST_CASE("invariants: given valid orders and a canceled one, then every invariant holds and reports its sums") {
  stepped_node n(crema::cafeteria::cafeteria(), patient());
  n.run_until_idle();
  CHECK(n.node().show(operations::show_invariants{}).at("at").is_null());
  for (const auto amt : {1000, 0, 300}) REQUIRE_FALSE(n.ask("order", {}, coffee(amt)).rejected);
  REQUIRE_FALSE(n.ask("order", 1, cancel_order{}).rejected);
  const auto all = n.node().show(operations::show_invariants{});
  CHECK(all.at("status") == "satisfied");
  CHECK(all.at("behind") == 0);
  CHECK(all.at("upTo") == n.node().next_offset() - 1);
  CHECK(all.at("at").get<std::string>().ends_with("Z"));
  CHECK(all.at("pendingSeconds") == 2);
  CHECK(invariant_of(all, "payments").at("left") == json{{"name", "orders"}, {"sum", 2}});
  CHECK(invariant_of(all, "amounts").at("right") == json{{"name", "paid"}, {"sum", 300}});
}

TEST_CASE(
    "invariants: given a context that is stopped, when an order is placed, then its invariant is pending, then violated, and holds once it "
    "runs") {
  stepped_node n(crema::cafeteria::cafeteria(), patient());
  n.run_until_idle();
  n.advance(pending * 2);
  n.switch_context("drink", false);
  REQUIRE_FALSE(n.ask("order", {}, coffee()).rejected);
  const auto drinks = invariant_of(n.node().show(operations::show_invariants{}), "drinks");
  CHECK(drinks.at("status") == "pending");
  REQUIRE(drinks.at("differences").size() == 1);
  CHECK(drinks.at("differences")[0].at("of") == "order/1");
  CHECK(drinks.at("differences")[0].at("left") == 1);
  CHECK(drinks.at("differences")[0].at("right") == 0);
  CHECK(status_of(n, "payments") == "satisfied");

  n.advance(pending);
  CHECK(status_of(n, "drinks") == "pending");
  n.advance(milliseconds(1));
  CHECK(status_of(n, "drinks") == "violated");
  CHECK(n.node().show(operations::show_invariants{}).at("status") == "violated");
  CHECK(n.node().metrics().find("crema_invariant_violations{invariant=\"drinks\"} 1") != std::string::npos);
  CHECK(testing::conditions_of(n) == "drink is stopped (critical): {\"invariants\":[\"drinks\"],\"messages\":1}\n");

  n.switch_context("drink", true);
  n.advance(milliseconds(100));
  CHECK(n.node().show(operations::show_invariants{}).at("status") == "satisfied");
  CHECK(n.node().metrics().find("crema_invariant_violations{invariant=\"drinks\"} 0") != std::string::npos);
  CHECK(testing::conditions_of(n).empty());
}

TEST_CASE("invariants: given a crash before or after what was counted was written down, then the next start comes to the same") {
  for (const auto open_max : {std::size_t{0}, std::size_t{2}, std::size_t{10000}}) {
    stepped_node n(crema::cafeteria::cafeteria(), patient(open_max));
    n.run_until_idle();
    const auto written = [&] { return n.disk()->read()->get(storage::table::meta, storage::invariants_key()).has_value(); };
    n.switch_context("drink", false);
    for (int i = 0; i < 5; ++i) REQUIRE_FALSE(n.ask("order", {}, coffee()).rejected);
    const auto first = sums_of(n);
    CHECK_FALSE(written());
    n.crash();
    n.run_until_idle();
    CHECK(invariant_of(n.node().show(operations::show_invariants{}), "payments").at("left").at("sum") == 5);

    n.advance(written_down_after);
    REQUIRE(written());
    const auto before = sums_of(n);
    n.stop();
    CHECK(storage::verify(*n.disk(), n.system(), [](const std::string&, std::uint64_t) {}).clean());
    n.start();
    CHECK(sums_of(n) == before);  // nothing has run yet, so these are the stored sums
    n.switch_context("drink", true);
    CHECK(n.node().show(operations::show_invariants{}).at("status") == "satisfied");
  }
}

TEST_CASE("invariants: given a difference from an earlier run, then it is pending again for as long as a saga may take") {
  stepped_node n(crema::cafeteria::cafeteria(), patient());
  n.run_until_idle();
  n.switch_context("drink", false);
  REQUIRE_FALSE(n.ask("order", {}, coffee()).rejected);
  n.stop();
  n.clock().advance(std::chrono::hours(1));
  n.start();
  CHECK(n.node().show(operations::show_invariants{}).at("status") != "violated");
  n.switch_context("drink", true);
  CHECK(n.node().show(operations::show_invariants{}).at("status") == "satisfied");
}

TEST_CASE("invariants: given incorrect stored sums, then verify detects them, and a rebuild corrects them") {
  stepped_node n(crema::cafeteria::cafeteria(), patient());
  n.run_until_idle();
  REQUIRE_FALSE(n.ask("order", {}, coffee()).rejected);
  n.advance(written_down_after);
  n.stop();
  auto bytes = std::string(*n.disk()->read()->get(storage::table::meta, storage::invariants_key()));
  invariant_sums wrong(n.system(), 10);
  wrong.count(value::of(ordered{}), 7, {});
  wire::reader in(bytes);
  (void)in.varint();
  (void)in.varint();
  bytes.resize(bytes.size() - in.rest().size());
  {
    const auto t = n.disk()->write();
    t->put(storage::table::meta, storage::invariants_key(), bytes + wrong.encode());
    t->commit();
  }
  const auto quietly = [](const std::string&, std::uint64_t) {};
  const auto report = storage::verify(*n.disk(), n.system(), quietly);
  REQUIRE_FALSE(report.clean());
  CHECK(report.faults[0] == "The invariant 'payments' does not match the journal.");
  CHECK(storage::rebuild_and_verify(*n.disk(), n.system(), quietly).clean());
  n.start();
  n.run_until_idle();
  CHECK(n.node().show(operations::show_invariants{}).at("status") == "satisfied");
  CHECK(invariant_of(n.node().show(operations::show_invariants{}), "payments").at("left").at("sum") == 1);
}

TEST_CASE("invariants: given events that break a rule, when no work is pending, then verify names their aggregate") {
  stepped_node n(crema::cafeteria::cafeteria(), patient());
  n.run_until_idle();
  REQUIRE_FALSE(n.ask("order", {}, coffee()).rejected);
  n.stop();
  auto strict = n.system();
  auto& entries = std::ranges::find(strict.invariants, "payments", &invariant_declaration::name)->entries;
  entries.pop_back();
  entries.pop_back();  // as if no payment had been recorded
  const auto report = storage::verify(*n.disk(), strict, [](const std::string&, std::uint64_t) {});
  REQUIRE(report.faults.size() == 1);
  CHECK(report.faults[0] == "The invariant 'payments' is violated, and nothing is in progress: order/1 has 1 orders and 0 payments.");
}

TEST_CASE("invariants: given an invariant checker that is killed while orders come, then nothing is missed and nothing counts twice") {
  auto settings = patient();
  settings.faults_enabled = true;
  stepped_node n(crema::cafeteria::cafeteria(), settings);
  n.run_until_idle();
  for (int i = 0; i < 5; ++i) {
    const auto under_way = n.send("order", {}, coffee());
    REQUIRE(n.node().try_read(operations::add_fault{{{"target", "invariantChecker"}, {"kind", "crash"}, {"count", 1}}}).ok());
    n.advance(milliseconds(300));
    REQUIRE(under_way->ok());
  }
  const auto all = n.node().show(operations::show_invariants{});
  CHECK(all.at("status") == "satisfied");
  CHECK(all.at("behind") == 0);
  CHECK(invariant_of(all, "payments").at("left").at("sum") == 5);
}

TEST_CASE("background jobs: views that miss an event for a minute are overdue") {
  stepped_node n(crema::cafeteria::cafeteria(), patient());
  n.run_until_idle();
  n.advance(std::chrono::minutes(2));
  CHECK(testing::overdue_jobs(n).empty());
  n.switch_context("customercenter", false);
  REQUIRE_FALSE(n.ask("order", {}, coffee()).rejected);
  n.advance(std::chrono::seconds(59));
  CHECK(testing::overdue_jobs(n).empty());
  n.advance(std::chrono::seconds(2));
  CHECK_THAT(testing::overdue_jobs(n), Catch::Contains("views/mypages: The context 'customercenter' is stopped."));
  n.switch_context("customercenter", true);
  n.advance(std::chrono::seconds(1));
  CHECK(testing::overdue_jobs(n).empty());
}

TEST_CASE("background jobs: invariants that cannot read the journal are overdue, in the store's words") {
  stepped_node before(crema::cafeteria::cafeteria(), patient());
  before.run_until_idle();
  for (int i = 0; i < 2; ++i) REQUIRE_FALSE(before.ask("order", {}, coffee()).rejected);
  before.advance(std::chrono::seconds(1));
  before.stop();
  const auto disk = std::make_shared<testing::damaged_store>(before.disk());
  disk->damage(storage::table::journal, storage::journal_key(1));
  stepped_node n(crema::cafeteria::cafeteria(), patient(), disk);
  n.advance(std::chrono::seconds(1));
  CHECK_THAT(testing::overdue_jobs(n), Catch::Contains("invariants: a value in 'journal' is damaged"));
  disk->heal();
  n.advance(std::chrono::seconds(10));
  CHECK(testing::overdue_jobs(n).empty());
}

}  // namespace crema::invariant_checker_test
