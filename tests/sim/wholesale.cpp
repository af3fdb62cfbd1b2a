#include "tests/sim/wholesale.hpp"

#include <array>
#include <cstdint>
#include <string>

#include "tests/support/wholesale.hpp"

namespace crema::sim {

namespace {

client_operation next_wholesale_operation(testing::rng& random, const client_knowledge& known) {
  using http::method;
  using nlohmann::json;
  const auto id = [&](const std::string& collection) { return known.some(collection, random); };
  const auto some = [&](const std::string& collection) { return "/" + collection + "/" + std::to_string(id(collection)); };
  const json email = std::array<json, 5>{"ann@a.org", "Ann@A.org", "bo@a.org", "cy@a.org", nullptr}.at(random.below(5));
  const json person{{"email", email}, {"region", random.below(3)}};
  const std::string category = random.one_in(2) ? "tea" : "rice", code = random.one_in(2) ? "A" : "B";
  const json lines = json::array({{{"productId", id("products")}}, {{"productId", id("products")}}});
  switch (random.below(24)) {
    case 0:
    case 1: return {method::post, "/customers", person};
    case 2:
    case 3: return {method::put, some("customers"), person};
    case 4: return {method::remove, some("customers"), {}};
    case 5:
    case 6: return {method::post, "/products", {{"category", category}, {"price", random.below(20)}}};
    case 7: return {method::post, some("products") + "/discontinue", json::object()};
    case 8: return {method::remove, some("products"), {}};
    case 9: return {method::post, "/vouchers", {{"code", code}}};
    case 10: return {method::remove, some("vouchers"), {}};
    case 11:
    case 12:
      return {
          method::post, "/orders", {{"lines", lines}, {"rank", random.below(5)}, {"voucherCode", random.one_in(3) ? json(code) : json()}}};
    case 13: return {method::post, some("orders") + "/lines", {{"lines", lines}}};
    case 14: return {method::remove, some("orders"), {}};
    default: break;
  }
  // Runs of one kind make the searches meet.
  constexpr auto kinds = static_cast<std::uint64_t>(wholesale::job_kinds);
  return {method::post,
          "/jobs",
          {{"kind", random.one_in(2) ? known.operation_count / 6 % kinds : random.below(kinds)},
           {"category", category},
           {"price", 1 + random.below(20)},
           {"total", 1 + random.below(2)},
           {"region", random.below(3)},
           {"ids", json::array({id("customers"), id("customers")})},
           {"email", email},
           {"orderId", id("orders")},
           {"productId", id("products")}}};
}

}  // namespace

workload wholesale_workload() {
  workload s{"wholesale", wholesale::declare,       [](system_settings&, testing::rng&) {},
             {},          next_wholesale_operation, [](const final_state&, violations&) {}};
  for (const auto* const category : {"tea", "rice"})
    s.opening.push_back({http::method::post, "/products", {{"category", category}, {"price", 5}}});
  for (const auto region : {0, 1}) s.opening.push_back({http::method::post, "/customers", {{"region", region}}});
  return s;
}

}  // namespace crema::sim
