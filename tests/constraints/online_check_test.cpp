// The background check of existing rows, after a constraint is added, after a restore, and after a loss of data.
#include "actors/supervision/services.hpp"
#include "storage/tables/constraint_progress.hpp"
#include "tests/actors/disk_image.hpp"
#include "tests/constraints/shop.hpp"

namespace crema::mail_order {

using Catch::Contains;
using names = std::set<std::string>;
using testing::layouts;

namespace {

std::optional<storage::constraint_progress> progress_of_customers(testing::stepped_node& n) {
  return storage::read_constraint_progress(*n.disk()->read(), n.system(), n.system().context_named("customer"));
}

}  // namespace

TEST_CASE("online check: given violating rows, when constraints are added, then health lists them until they are corrected") {
  shop n(unconstrained, GENERATE(layouts()));
  const auto ann = n.add_customer("ann@x"), twin = n.add_customer("ANN@x");
  n.add_customer("bob@x");
  const auto tea = n.add_product("tea"), gone = n.add_product("gone", true);
  n.add_order(tea, "tea");
  const auto by_id = n.add_order(gone), by_key = n.add_order(tea, "gone");
  CHECK(n.is_checked());

  n.restart_with(declare());
  CHECK_THAT(n.reported(condition_type::constraints_unchecked), Contains("The constraints of customer are being checked"));
  n.finish_check();
  CHECK(n.violators() == names{name_of("customer", ann), name_of("customer", twin), name_of("order", by_id), name_of("order", by_key)});
  const auto report = n.reported(condition_type::constraint_violated);
  CHECK_THAT(report, Contains("Rows of customer violate a constraint") && Contains(": another customer has the same 'email'."));
  CHECK_THAT(report, Contains(name_of("order", by_id) + ": 'lines.productId' refers to an aggregate that does not exist."));
  CHECK_THAT(report, Contains(name_of("order", by_key) + ": 'gift' refers") && !Contains("@x") && !Contains("gone"));

  n.change(ann, "ann@x");  // a step that keeps the violating value is accepted
  n.change(twin, "twin@x");
  n.wait(11s, 1s);
  CHECK(n.violators() == names{name_of("order", by_id), name_of("order", by_key)});
  n.add_product("gone");
  n.wait(11s, 1s);
  CHECK(n.reported(condition_type::constraint_violated).empty());
  n.check_at_rest();
}

TEST_CASE("online check: a system without constraints has no checker and stores nothing, and an empty context is checked at the start") {
  shop n(unconstrained, {1});
  const auto has_entries = [&] {
    return std::ranges::any_of(testing::image_of(n[0]), [](const auto& e) { return e.first.second.starts_with("constraints/"); });
  };
  CHECK_FALSE(n[0].shared().directory.constraint_checker.get());
  CHECK_FALSE(has_entries());
  n.restart_with(declare());
  CHECK(n.is_checked());
  CHECK(has_entries());
  n.restart_with(declare(unconstrained));
  CHECK_FALSE(has_entries());
}

TEST_CASE("online check: a crash loses little progress, a finished check is not repeated, and the check records nothing") {
  shop n(unconstrained, {1});
  for (int i = 0; i < 100; ++i) n.add_customer("c" + std::to_string(i % 99) + "@x");
  const auto end = storage::next_sequence(*n[0].disk()->read());
  n.restart_with(declare());
  for (int i = 0; i < 100'000 && progress_of_customers(n[0]).value_or(storage::constraint_progress{}).reached_id < 40; ++i)
    if (!n.step()) n[0].pass_time(10ms);
  const auto before = progress_of_customers(n[0]).value();
  REQUIRE((before.reached_id >= 40 && before.is_walking()));
  n.crash();
  CHECK(progress_of_customers(n[0]) == before);
  n.finish_check();
  CHECK(n.violators() == names{"customer/1", "customer/100"});
  CHECK(n[0].shared().active <= std::int64_t(100 - before.reached_id + 1));
  CHECK(storage::next_sequence(*n[0].disk()->read()) == end);

  n.crash();
  CHECK(n.is_checked());
  CHECK(n.violators().size() == 2);
  n.wait(1s);
  CHECK(n[0].shared().active == 2);  // only the listed rows were activated
  CHECK(n[0].shared().traces.recent(10, {}).empty());
}

TEST_CASE("online check: given more violating rows than the list holds, then they are counted, and listed as others are corrected") {
  shop n(unconstrained, {1});
  for (int i = 0; i < 70; ++i) n.add_customer("same@x");
  n.upgrade();
  CHECK(n.violators().size() == 50);
  CHECK_THAT(n.reported(condition_type::constraint_violated),
             Contains("customer/10 and 40 more: another") && Contains("From customer/51 on, the check has found 20 more rows."));
  for (std::uint64_t id = 1; id <= 50; ++id) n.change(id, "c" + std::to_string(id) + "@x");
  n.wait(11s, 1s);
  CHECK(n.violators().size() == 20);
  CHECK(n.violators().contains("customer/70"));
  CHECK_THAT(n.reported(condition_type::constraint_violated), !Contains("more rows"));
}

TEST_CASE("online check: it runs again for a constraint that was removed and added again, and for a new version of the context") {
  shop n(edition{}, {2});
  const auto ann = n.add_customer("ann@x");
  n.upgrade(unconstrained);
  const auto twin = n.add_customer("ann@x");
  n.upgrade();
  CHECK(n.violators() == names{name_of("customer", ann), name_of("customer", twin)});
  n.restart_with(declare({.customer_version = 2}));
  CHECK_FALSE(n.is_checked());
  n.finish_check();
  CHECK(n.violators().size() == 2);
}

TEST_CASE("online check: while a referenced microservice is down, the check waits and says why, and other contexts are checked") {
  shop n(unconstrained, {1, true});
  const auto dangling = n.add_order(n.add_product("gone", true));
  n.add_customer("ann@x");
  const auto products = n.shard_of("product").shared().settings.place.shard;
  n.restart_with(declare());
  n.kill(products);
  n.wait(30s, 500ms);
  CHECK_THAT(n.reported(condition_type::constraints_unchecked),
             Contains("constraints of order") && Contains("The check is waiting: ") && !Contains("constraints of customer"));
  CHECK(n.reported(condition_type::constraint_violated).empty());
  n.restart(products);
  n.finish_check();
  CHECK(n.violators() == names{name_of("order", dangling)});
}

TEST_CASE("online check: when another shard loses a referenced aggregate, then the row that refers to it is reported") {
  shop n(edition{}, {1, true});
  const auto kept = n.add_product("tea");
  n.add_order(kept);
  auto& products = n.shard_of("product");
  const auto backup = testing::image_of(products);
  const auto dangling = n.add_order(n.add_product("lost"));
  testing::put_back(products, backup);
  testing::recover(products);
  n.wait(10s);
  CHECK(n.violators() == names{name_of("order", dangling)});
}

TEST_CASE("online check: when a shard loses the change that freed a unique value, then both shards report the duplicate") {
  shop n(edition{}, {2});
  const auto ann = n.add_customer("ann@x");
  auto& hers = n.owning_shard("customer", ann);
  const auto backup = testing::image_of(hers);
  n.change(ann, "anna@x");
  const auto heir = n.add_customer("ann@x");
  REQUIRE(&n.owning_shard("customer", heir) != &hers);
  testing::put_back(hers, backup);
  testing::recover(hers);
  n.wait(10s);
  CHECK(n.violators() == names{name_of("customer", ann), name_of("customer", heir)});
}

TEST_CASE("restore: constraints are checked again and stay enforced in another number of shards, where old ids need the shard map") {
  const auto [before, after] = GENERATE(std::pair<shard_id, shard_id>{1, 3}, std::pair<shard_id, shard_id>{2, 3},
                                        std::pair<shard_id, shard_id>{3, 1}, std::pair<shard_id, shard_id>{2, 2});
  shop n(edition{}, {before});
  std::map<std::string, std::uint64_t> products;
  for (const std::string code : {"a", "b", "c", "d", "e", "f"}) {
    n.add_customer(code + "@x");
    n.add_order(products[code] = n.add_product(code));
  }
  const auto gone = n.add_product("gone", true);
  n.restore(after);
  CHECK_FALSE(n.is_checked());
  n.finish_check();
  CHECK(n.violators().empty());
  for (const auto& [code, id] : products) {
    CHECK(n.try_sign_up(code + "@X").rejected.value().kind == rejection_kind::conflict);
    CHECK(n.try_offer(code, true).rejected.value().kind == rejection_kind::conflict);
    n.add_order(id, code);
  }
  CHECK(n.try_order(gone).rejected.value().kind == rejection_kind::invalid);
  n.check_at_rest();
}

}  // namespace crema::mail_order
