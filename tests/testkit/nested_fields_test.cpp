// Nested fields in a whole node: the index, the bounds of a list, and faults.
#include <catch2/catch.hpp>

#include <crema/testing.hpp>
#include "tests/nested/baskets.hpp"

namespace crema::nested_fields_test {

using namespace baskets;
using Catch::Contains;

namespace {

open_basket with_seats(std::vector<std::int64_t> numbers) {
  return compose<open_basket>(lines{{{"tea", 1, {5, "EUR"}}}}, seats{std::move(numbers)}, extras{});
}

}  // namespace

TEST_CASE("nested fields: given a list that changes, then its finder follows, and finds a row once") {
  testing::test_node node(declaration());
  const auto finds = [&](int seat, int count) {
    CHECK_THAT(node.request("GET", "/baskets/search/findBySeat?seats=" + std::to_string(seat)).body,
               Contains("\"totalElements\":" + std::to_string(count)));
  };
  const auto id = node.create(with_seats({7, 8, 7}));
  node.create(with_seats({8}));
  finds(7, 1);
  finds(8, 2);
  node.send(id, compose<change_seats>(other_seats{{{9, 7}}}));
  finds(7, 1);
  finds(8, 1);
  finds(9, 1);
  node.verify();
}

TEST_CASE("nested fields: given a full list, when one more is added, then a caller is rejected and a message becomes a dead letter") {
  testing::test_node node([] {
    system_builder s("baskets");
    declare(s);
    s.whenever<basket_opened>().tell<add_seat>([](const basket_opened&) { return compose<add_seat>(seat{4}); });
    return std::move(s).build();
  }());
  const auto id = node.create(with_seats({1, 2}));
  CHECK(node.try_send(id, compose<add_seat>(seat{5})).why().kind == rejection_kind::conflict);
  CHECK(node.row<basket>(id).seats == std::vector<std::int64_t>{1, 2, 4});
  node.verify();

  const auto full = node.create(with_seats({1, 2, 3}));
  node.advance(std::chrono::minutes(10));
  CHECK(node.row<basket>(full).seats.size() == 3);
  CHECK_THROWS_WITH(node.verify(), Contains("'seats' would have more than 3 items"));
}

TEST_CASE("nested fields: given faults on one node and on three, then rows and indexes agree with the journal") {
  for (const std::size_t nodes : {1U, 3U}) {
    const auto report = testing::simulation(declaration).nodes(nodes).seeds(5).values("card", {"\"40001111\""}).try_run();
    INFO(to_string(report));
    CHECK(report.passed());
  }
}

}  // namespace crema::nested_fields_test
