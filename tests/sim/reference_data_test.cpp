// A menu in several shards, under the faults of the simulation.
#include <catch2/catch.hpp>

#include "storage/tables/reference_part.hpp"
#include "testkit/seeds.hpp"
#include "testkit/sim/simulation.hpp"
#include "tests/support/price_list.hpp"

namespace crema::sim::reference_data_test {

namespace {

using http::method;

constexpr shard_id shards = 3;
constexpr std::size_t first_products = 3;
constexpr int price = 100, wrong_price = 101;

client_operation new_product(std::size_t n) { return {method::post, "/products", {{"name", std::to_string(n)}, {"price", price}}}; }

client_operation next(testing::rng& random, const client_knowledge& known) {
  if (random.one_in(6)) return new_product(known.asked);
  if (random.one_in(6))
    return {
        method::patch, "/products/" + std::to_string(known.some("products", random)), {{"price", random.one_in(3) ? 2 * price : price}}};
  return {method::post,
          "/orders",
          {{"customer", std::to_string(random.below(9))},
           {"name", std::to_string(random.below(first_products))},
           {"price", random.one_in(4) ? wrong_price : price}}};
}

// The first products were acknowledged before any order was sent, so none is unlisted (422).
void check_orders(const final_state& end, violations& found) {
  for (const auto& a : end.requests) {
    if (a.verb != method::post || a.path != "/orders" || !end.requests[std::stoul(a.body.value("name", ""))].granted) continue;
    found.expect(a.last_status != 422 && !(a.granted && a.body.at("price") == wrong_price), "request ", a.number, " has not met the menu");
  }
}

void check_copy(const final_state& end, violations& found) {
  std::map<std::uint64_t, std::int64_t> copied, original;
  for (shard_id owner = 0; owner < shards; ++owner)
    for (const auto& r : storage::reference_part::read_rows(*end.store.read(), owner, end.system.context_named("menu")))
      copied[r.id] = r.row.as<price_list::product>()->price;
  for (const auto& [id, p] : end.rows<price_list::product>("menu")) original[id] = p.price;
  found.expect(copied == original, "the first shard's copy is not the menu");
}

}  // namespace

TEST_CASE("simulated menu: given shards and faults, then orders match the menu, and the copy converges to the original") {
  workload s{"prices", price_list::declaration, [](system_settings&, testing::rng&) {}, {}, next, {}};
  for (std::size_t n = 0; n < first_products; ++n) s.opening.push_back(new_product(n));
  std::size_t orders = 0;
  s.check = [&](const final_state& end, violations& found) {
    check_orders(end, found);
    check_copy(end, found);
    orders += end.granted(method::post, "orders").size();
  };
  const auto [first, last] = testing::seeds(20);
  for (auto seed = first; seed <= last; ++seed) {
    CAPTURE(seed);
    REQUIRE(run(s, {.seed = seed, .faults = faults_of(seed), .broken = {}, .shards = shards}).found.all() == std::vector<std::string>{});
  }
  CHECK(orders > last - first);
}

}  // namespace crema::sim::reference_data_test
