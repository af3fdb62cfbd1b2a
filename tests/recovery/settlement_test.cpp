// An operator resolves the open items of a loss, or writes them off. Then invariants, health and verify are green, and show the next fault.
#include "core/operations/settlement.hpp"

#include <nlohmann/json.hpp>

#include "actors/network/journal_message.hpp"
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/tables/lost_records.hpp"
#include "storage/tables/open_items.hpp"
#include "tests/actors/health.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::settlement_test {

using nlohmann::json;
using namespace std::chrono_literals;

namespace {

// Each valid order counts twice, so that it lacks a payment.
system_declaration lacking_payments() {
  auto system = cafeteria::cafeteria();
  auto& entries = std::ranges::find(system.invariants, "payments", &invariant_declaration::name)->entries;
  for (const auto& e : std::vector(entries))
    if (e.side == invariant_side::left) entries.push_back(e);
  return system;
}

actors::runtime_settings with_open_max(std::size_t open_max) {
  actors::runtime_settings s;
  s.invariants_pending = 1s;
  s.invariants_open_max = open_max;
  return s;
}

struct damaged_cafeteria : testing::stepped_shards {
  explicit damaged_cafeteria(testing::layout in, std::size_t open_max = 100)
      : stepped_shards(lacking_payments(), with_open_max(open_max), in) {}

  std::uint64_t place() {
    const auto placed = shard_of("order").send("order", {}, cafeteria::place_order{"01012345679", "coffee", 2, 1000});
    run_until_idle();
    REQUIRE(placed->ok());
    return placed->answer->resource.id;
  }
  // The last shard lists the order, which another one has.
  std::string open_item(std::uint64_t order) {
    auto& last = (*this)[size() - 1];
    storage::journal_record r;
    r.at = now();
    r.subject = r.correlation = {last.system().context_named("order").index, order, {}};
    const auto [key, entry] = storage::open_item_entries(r, {0, size()}, {size() - 1}, last.system()).at(0);
    const auto tx = last.disk()->write();
    tx->put(storage::table::meta, key, entry);
    tx->commit();
    return "order/" + std::to_string(order);
  }

  result<json> settle(const settlement_request& wanted) {
    const auto in_all_shards = [this](const json& step, const settlement_handler& done) {
      std::vector<result<json>> answers;
      if (step.at("step") == fails_at) return done(rejection::stopped("A shard is down."));
      for (shard_id s = 0; s < size(); ++s)
        (*this)[s].node().run(operations::run_settlement_step{step}, [&](const auto& a) { answers.push_back(a); });
      run_until_idle();
      for (int i = 0; i < 200 && answers.size() < size(); ++i) wait(100ms);
      REQUIRE(answers.size() == size());
      auto all = json::array();
      for (const auto& a : answers) {
        if (!a) return done(a);
        all.push_back(*a);
      }
      done(result<json>(all));
    };
    std::optional<result<json>> outcome;
    settle_open_items(wanted, in_all_shards, [&](const result<json>& o) { outcome = o; });
    return outcome.value();
  }

  json listed(const char* which) {
    auto all = json::array();
    for (shard_id s = 0; s < size(); ++s)
      for (const auto report = (*this)[s].node().show(operations::list_losses{}); const auto& item : report.at(which)) all.push_back(item);
    return all;
  }
  bool is_satisfied() {
    wait(3s);
    bool satisfied = true;
    for (shard_id s = 0; s < size(); ++s)
      satisfied = satisfied && (*this)[s].node().show(operations::show_invariants{}).at("status") == "satisfied";
    return satisfied;
  }

  std::string fails_at;
};

}  // namespace

TEST_CASE("settlement: given items that are written off, then all is green, also after a crash and in other shards") {
  const auto in = GENERATE(testing::layouts());
  const std::size_t open_max = GENERATE(0U, 100U);  // 0: the ids are in groups
  CAPTURE(in.shards, in.is_split, open_max);
  damaged_cafeteria c(in, open_max);
  const auto first = c.open_item(c.place()), second = c.open_item(c.place());
  const auto last = c.size() - 1;
  CHECK_FALSE(c.is_satisfied());
  CHECK(testing::health_of(c[last]).at("losses").at("status") == "DEGRADED");
  const auto faults = storage::verify(*c[last].disk(), c[last].system(), [](const std::string&, std::uint64_t) {}).faults;
  REQUIRE(faults.size() == 1);
  CHECK_THAT(faults[0], Catch::Contains("losses list"));

  REQUIRE(c.settle({first, true, "lost", "kim"}).ok());
  CHECK(c.listed("open").size() == 1);
  CHECK_FALSE(c.is_satisfied());
  CHECK(*c.settle({{}, true, "lost", "kim"}) == json{{"settled", json::array({second})}, {"complete", true}});
  CHECK_FALSE(testing::health_of(c[last]).contains("losses"));
  c.crash();
  CHECK(c.is_satisfied());
  c.verify();
  const auto invariants = c.shard_of("order").node().show(operations::show_invariants{});
  CHECK(invariants.at("invariants").at(0).at("writtenOff") == json{{"ids", 2}, {"difference", 2}});

  c.restore(in.is_split ? 3 * (c.size() - 1) / in.shards + 1 : 3);
  CHECK(c.is_satisfied());
  const auto settled = c.listed("settled");
  REQUIRE(settled.size() == 2);
  CHECK(settled[0].at("settlement").at("by") == "kim");
  CHECK(settled[0].at("settlement").at("how") == "writtenOff");
  c.place();
  CHECK_FALSE(c.is_satisfied());
}

TEST_CASE("settlement: given an invariant that differs, then its item is resolved only once that is corrected") {
  damaged_cafeteria c(GENERATE(testing::layouts()));
  const auto order = c.place();
  const auto id = c.open_item(order);
  const auto rejected = c.settle({id});
  REQUIRE_FALSE(rejected.ok());
  CHECK(rejected.why().kind == rejection_kind::conflict);
  CHECK_THAT(rejected.why().detail, Catch::Contains("'payments' is violated: for " + id + ", orders minus payments is 1."));

  c.owning_shard("order", order).send("order", order, cafeteria::cancel_order{});
  c.run_until_idle();
  REQUIRE(c.settle({id}).ok());  // it waits for the amounts of the cancellation
  CHECK(c.listed("settled").at(0).at("settlement").at("how") == "resolved");
  CHECK(c.settle({id}).why().kind == rejection_kind::not_found);
  CHECK(c.is_satisfied());
  c.verify();
}

TEST_CASE("settlement: given a difference that changes after its write-off, then the item can be written off again") {
  damaged_cafeteria c(testing::layout{1, true});
  const auto id = c.open_item(1);
  REQUIRE(c.settle({id, true, "first"}).ok());
  REQUIRE(c.place() == 1);
  CHECK(c.settle({{}, true, "all that are open"}).ok());
  CHECK_FALSE(c.is_satisfied());
  CHECK(c.settle({"order/2", true, "no item"}).why().kind == rejection_kind::not_found);
  REQUIRE(c.settle({id, true, "second"}).ok());
  CHECK(c.is_satisfied());
  CHECK(c.listed("settled").at(0).at("settlement").at("reason") == "second");
}

TEST_CASE("settlement: given a recovered shard that must count its invariants again, then the first request settles the item") {
  damaged_cafeteria c(testing::layout{1, true}, 0);
  const auto id = c.open_item(c.place());
  const auto disk = c.shard_of("order").disk();
  const auto end = storage::next_sequence(*disk->read());
  {
    const auto tx = disk->write();
    storage::put_lost_records(*tx, end, end);
    tx->commit();
  }
  c.crash();
  c.run_until_idle();
  CHECK(c.settle({id, true, "lost"}).ok());
}

TEST_CASE("settlement: given a step that fails, then the item stays open, and the same request settles it") {
  damaged_cafeteria c(testing::layout{1, true});
  const settlement_request wanted{c.open_item(c.place()), true, "lost"};
  c.fails_at = GENERATE("invariants", "close");
  CHECK_FALSE(c.settle(wanted).ok());
  CHECK(c.listed("open").size() == 1);
  c.fails_at.clear();
  CHECK(c.settle(wanted).ok());
  CHECK(c.is_satisfied());
}

TEST_CASE("settlement: given amounts that do not reach their invariant, then nothing is written off") {
  damaged_cafeteria c(testing::layout{1, true});
  c.intercepts = [](const testing::shard_message& b) { return b.responds_to<actors::journal_request>(); };
  const auto rejected = c.settle({c.open_item(c.place()), true, "lost"});
  REQUIRE_FALSE(rejected.ok());
  CHECK_THAT(rejected.why().detail, Catch::Contains("not up to date"));
  CHECK(c.listed("open").size() == 1);
}

}  // namespace crema::settlement_test
