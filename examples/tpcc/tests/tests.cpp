// Run it in the folder of the example, because the path of the start file is relative.
#include <fstream>
#include <set>
#include <sstream>

#include <crema/testing.hpp>

#include "district.hpp"
#include "new_order.hpp"
#include "order.hpp"
#include "payment.hpp"
#include "system.hpp"
#include "warehouse.hpp"

using namespace crema::testing;
using namespace domain;

namespace {

constexpr const char* start_file = "tests/start.jsonl";

// The consistency conditions 1 to 4 of clause 3.3.2.
void conditions_hold(const system_data& end) {
  std::map<std::int64_t, std::int64_t> paid;
  for (const auto& [id, d] : end.rows<district>()) {
    paid[d.w_id] += d.ytd;
    std::set<std::int64_t> orders, waiting;
    for (const auto& [row_id, o] : end.rows<order>()) {
      if (o.w_id != d.w_id || o.d_id != d.d_id) continue;
      expect(orders.insert(o.o_id).second, "an o_id is used once");
      expect(o.ol_cnt == std::ssize(o.lines), "condition 4");
    }
    for (const auto& [row_id, o] : end.rows<new_order>())
      if (o.w_id == d.w_id && o.d_id == d.d_id) waiting.insert(o.o_id);
    expect(d.next_o_id - 1 == (orders.empty() ? 0 : *orders.rbegin()), "condition 2, for orders");
    expect(waiting.empty() || *waiting.rbegin() == d.next_o_id - 1, "condition 2, for new orders");
    expect(waiting.empty() || *waiting.rbegin() - *waiting.begin() + 1 == std::ssize(waiting), "condition 3");
  }
  for (const auto& [id, w] : end.rows<warehouse>()) expect(w.ytd == paid[w.w_id], "condition 1");
}

void expect_response(const http_response& response, unsigned status, std::initializer_list<std::string_view> parts = {}) {
  expect(response.status == status, "the status " + std::to_string(status) + " of " + response.body);
  for (const auto part : parts) expect(response.body.find(part) != std::string::npos, std::string(part) + " in " + response.body);
}

void import_start(test_node& node) {
  std::ostringstream all;
  all << std::ifstream(start_file).rdbuf();
  const auto response = node.request({"POST", "/actuator/imports/start/lines", {{"Content-Type", "application/octet-stream"}}, all.str()});
  expect_response(response, 200, {R"("imported":19)"});
}

void the_five_transactions() {
  test_node node(declare(), {.shards = 3});
  import_start(node);

  const std::string cups = R"({"w_id":1,"d_id":1,"c_id":3,"wanted":[{"i_id":1,"supply_w_id":1,"quantity":6},)"
                           R"({"i_id":1,"supply_w_id":1,"quantity":5},)";
  expect_response(node.request("POST", "/orders", cups + R"({"i_id":3,"supply_w_id":1,"quantity":1}]})"), 422,
                  {"Item number is not valid."});
  // The total is 1,600 less 20 %, plus 15 %. The stock of cups is 20 - 6 - 5 + 91.
  expect_response(node.request("POST", "/orders", cups + R"({"i_id":2,"supply_w_id":2,"quantity":2}]})"), 200,
                  {R"("o_id":3)", R"("total":1472)", R"("s_quantity":100,"is_brand":true)", R"("all_local":false)"});

  expect_response(node.request("POST", "/payments", R"({"w_id":1,"d_id":1,"c_w_id":1,"c_d_id":1,"c_last":"BAR","amount":700})"), 200,
                  {R"("c_first":"Bo")", R"("c_balance":-700)", R"("c_data":"3 1 1 1 1 700 ")"});
  expect_response(node.request("GET", "/payments/search/sumByWarehouse"), 200, {R"("amount":700)"});

  for (const auto* const delivered : {"[2,0,", "[3,0,", "[0,0,"})
    expect_response(node.request("POST", "/deliveries", R"({"w_id":1,"carrier_id":4})"), 201, {delivered});
  node.crash_and_restart();
  expect(node.rows<new_order>().empty(), "no order waits");

  expect_response(node.request("GET", "/customers/key/1-1-3"), 200, {R"("c_balance":900)"});
  expect_response(node.request("GET", "/orders?w_id=1&d_id=1&c_id=3&sort=o_id,desc&size=1"), 200, {R"("o_id":3)", R"("carrier_id":4)"});

  const auto events = node.events().size();
  expect_response(node.request("POST", "/stockChecks", R"({"w_id":1,"d_id":1,"threshold":101})"), 200, {R"("low_stock":2)"});
  expect_response(node.request("POST", "/stockChecks", R"({"w_id":1,"d_id":1,"threshold":100})"), 200, {R"("low_stock":1)"});
  expect_response(node.request("POST", "/stockChecks", R"({"w_id":2,"d_id":1,"threshold":100})"), 200, {R"("low_stock":0)"});
  expect_equal(node.events().size(), events);

  conditions_hold(node);
  node.verify();
}

// The values are those of the start file. Item 3 does not exist, so the last order is rolled back.
void simulate(simulation& layout) {
  const auto report = layout.starts_from(start_file)
                          .values("w_id", {"1", "2"})
                          .values("c_w_id", {"1", "2"})
                          .values("d_id", {"1"})
                          .values("c_d_id", {"1"})
                          .values("c_id", {"0", "1", "2", "3"})
                          .values("c_last", {R"("BAR")"})
                          .values("carrier_id", {"1"})
                          .values("wanted", {R"([{"i_id":2,"supply_w_id":1,"quantity":3},{"i_id":1,"supply_w_id":1,"quantity":4}])",
                                             R"([{"i_id":1,"supply_w_id":1,"quantity":5},{"i_id":2,"supply_w_id":1,"quantity":6}])",
                                             R"([{"i_id":1,"supply_w_id":2,"quantity":5},{"i_id":1,"supply_w_id":2,"quantity":6}])",
                                             R"([{"i_id":2,"supply_w_id":2,"quantity":7},{"i_id":3,"supply_w_id":2,"quantity":1}])"})
                          .final_check("the conditions 1 to 4", conditions_hold)
                          .run();
  expect(report.events_never_recorded.empty(), "the runs reach every rule");
}

}  // namespace

int main(int argc, char** argv) {
  return run_tests(argc, argv,
                   {
                       {"node: the five transactions", the_five_transactions},
                       {"simulation: one node, with one shard or three", [] { simulate(simulation(declare).seeds(12)); }},
                       {"simulation: three nodes", [] { simulate(simulation(declare).nodes(3).seeds(6)); }},
                       {"simulation: microservices", [] { simulate(simulation(declare).microservices().seeds(4)); }},
                   });
}
