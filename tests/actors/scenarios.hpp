// Short scenarios that tests interrupt at every possible step. Each is prepared, started, and checked once the node is idle: an
// acknowledged request was applied completely and exactly once, and a rejected request had no effect.
#pragma once

#include <functional>

#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/drink.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "behaviors/cafeteria/payment.hpp"
#include "behaviors/cafeteria/sale.hpp"
#include "behaviors/rewards/gift.hpp"
#include "behaviors/rewards/mission.hpp"
#include "behaviors/rewards/rewards.hpp"
#include "behaviors/rewards/wallet.hpp"
#include "testkit/rng.hpp"
#include "tests/actors/at_rest_checks.hpp"
#include "tests/actors/test_system.hpp"

namespace crema::testing {

using answers = std::vector<std::shared_ptr<stepped_node::pending>>;

struct scenario {
  std::string name;
  system_declaration (*system)();
  std::function<void(stepped_node&)> prepare;
  std::function<answers(stepped_node&)> begin;
  std::function<void(stepped_node&, const answers&)> check;
};

std::int64_t count_ok(const answers& all);

template <record Row>
std::map<std::uint64_t, Row> all_rows(stepped_node& n, std::string_view context) {
  std::map<std::uint64_t, Row> all;
  page_request every;
  every.limit = 10000;
  const auto page = n.node().list({false, n.system().context_named(context).index}, every);
  for (const auto& r : page->rows) all.emplace(r.id, *r.row.template as<Row>());
  return all;
}

/// Checks that orders, payments, drinks and sales are consistent.
void check_cafeteria(stepped_node& n);

scenario place_orders();

scenario cancel_orders();

/// Creates a wallet, and sends the request to exchange it.
std::shared_ptr<stepped_node::pending> begin_exchange(stepped_node& n);

/// Checks that a wallet has a gift if and only if it was exchanged.
void check_exchange(stepped_node& n);

/// Like n.run_until_idle(), but the seed determines the order of actors and commits.
void settle_in_any_order(stepped_node& n, rng& random);

void check_accounts(stepped_node& n);

std::size_t times(const std::string& text, const std::string& part);

scenario account_mix();

std::vector<scenario> all_scenarios();

actors::runtime_settings few_partitions();
/// One step per commit, which separates effects that are otherwise released together.
actors::runtime_settings queues_one_by_one();

/// A node of test_system() that has started, and is idle.
struct plain_node : stepped_node {
  explicit plain_node(actors::runtime_settings s = few_partitions(), std::shared_ptr<storage::store> disk = nullptr)
      : stepped_node(test_system(), std::move(s), std::move(disk)) {
    run_until_idle();
  }
};

/// The contexts in use with the default settings. No scenario reaches the others.
inline std::vector<context_declaration> used_contexts(system_declaration system) {
  std::erase_if(system.contexts, [](const context_declaration& c) { return !c.is_used({}); });
  return std::move(system.contexts);
}

}  // namespace crema::testing
