// A café in Seoul, tested through a node's HTTP API in virtual time. The clock starts on Thursday, 2021-02-25, at 13:00 local time.
// Money in won is written as a plain number here, in requests and in responses.
#include <nlohmann/json.hpp>
#include <set>

#include <crema/testing/test_node.hpp>
#include "catch.hpp"
#include "drink.hpp"
#include "report.hpp"
#include "samples.hpp"
#include "system.hpp"

namespace cafe::cafe_test {

using namespace std::chrono_literals;
using nlohmann::json;

namespace {

// Three iced lattes with 10 % tax, and milk without.
const json usual = R"({"lines": [{"productId": 1, "qty": 3, "options": ["iced"]}, {"productId": 2, "qty": 1}], "amt": 17000,
                       "paymentMethod": "Cash"})"_json;
const json one_milk = R"({"lines": [{"productId": 2, "qty": 1}], "amt": 2000})"_json;
const json one_latte_back = R"({"reason": "Spilled", "lines": [{"line": 0, "qty": 1}]})"_json;

json with(json body, const json& changes) {
  body.update(changes);
  return body;
}

json with_money(json body) {
  static const std::set<std::string> amounts{"amt", "price", "unitPrice", "cashReceived", "cashFloat", "cashCounted", "alreadyRefunded"};
  if (!body.is_structured()) return body;
  for (const auto& member : body.items()) {
    auto& v = member.value();
    v = v.is_number() && amounts.contains(member.key()) ? json{{"amount", v}, {"currency", "KRW"}} : with_money(v);
  }
  return body;
}

json with_numbers(json body) {
  if (body.contains("amount") && body["currency"] == "KRW") return body["amount"];
  if (body.is_structured())
    for (auto& v : body) v = with_numbers(v);
  return body;
}

json euros(std::int64_t cents) { return {{"amount", cents}, {"currency", "EUR"}}; }

struct test_cafe {
  testing::test_node node;

  explicit test_cafe(const json& shop_changes = json::object(), system_settings settings = {}) : node(declare(), {std::move(settings)}) {
    post("/shops", with(R"({"name": "Dal", "taxId": "123-45-67890", "currency": "KRW", "timeZone": "Asia/Seoul", "taxRate": 10,
                            "dayEndsAt": "04:00", "cashFloat": 50000})"_json,
                        shop_changes));
    post("/products", R"({"productName": "Latte", "price": 4500, "options": [{"name": "iced", "price": 500, "group": "heat"},
                          {"name": "hot", "price": 0, "group": "heat"}]})"_json);
    post("/products", R"({"productName": "Milk", "price": 2000, "taxRate": 0})"_json);
  }

  json send(const char* method, const std::string& path, const json& body = {}) {
    const auto answer = node.request(method, path, body.is_null() ? "" : with_money(body).dump());
    INFO(path << ": " << answer.body);
    REQUIRE(answer.status < 300);
    return answer.body.empty() ? json() : with_numbers(json::parse(answer.body));
  }
  json get(const std::string& path) { return send("GET", path); }
  json post(const std::string& path, const json& body) { return send("POST", path, body); }
  /// Returns the order's path.
  std::string sell(const json& changes = json::object()) {
    const std::string url = post("/orders", with(usual, changes))["_links"]["self"]["href"];
    return url.substr(url.find("/orders/"));
  }
  void make(int id) {
    for (const auto* next : {"Receipted", "Made"}) send("PATCH", "/drinks/" + std::to_string(id), {{"status", next}});
  }
  /// Returns a summary such as "409 amt". Checks that nothing is recorded.
  std::string rejection_text(const std::string& path, const json& body, const char* method = "POST") {
    const auto before = node.events().size();
    const auto answer = node.request(method, path, with_money(body).dump());
    CHECK(node.events().size() == before);
    const auto problem = json::parse(answer.body);
    detail = problem.value("detail", "");
    return std::to_string(answer.status) + (problem.contains("field") ? " " + problem.value("field", "") : "");
  }
  /// One member of each receipt.
  std::vector<std::int64_t> receipts(const char* member) {
    std::vector<std::int64_t> all;
    const auto list = get("/receipts");
    for (const auto& r : list["_embedded"]["receipts"]) all.push_back(r[member]);
    return all;
  }

  std::string detail;  ///< of the last rejection
};

using numbers = std::vector<std::int64_t>;

place_order milk_for_guest(std::int32_t network, const std::string& digest = "digest") {
  return compose<place_order>(place_order{}, basket_items{{{2, 1}}}, amt{krw(2000)}, guest_digest{digest}, guest_network{network},
                              contact{.email = "kim@example.com"});
}

}  // namespace

TEST_CASE("a void needs a reason, and is listed with the day's refunds") {
  test_cafe c;
  for (int i = 0; i < 2; ++i) c.sell();
  CHECK(c.rejection_text("/orders/1/void", json::object()).ends_with(" reason"));
  CHECK(c.rejection_text("/orders/1/void", {{"reason", " "}}) == "422 reason");
  c.post("/orders/1/void", {{"reason", "Wrong order"}});
  c.make(2);
  c.post("/orders/2/refund", {{"reason", "Spilled"}});
  c.post("/orders/" + std::to_string(c.node.create(milk_for_guest(1))) + "/void", {{"reason", "Gone"}});
  const auto listed = c.get("/reversals")["_embedded"]["reversals"];
  REQUIRE(listed.size() == 3);
  CHECK((listed[2]["reason"] == "Gone" && listed[2]["day"] == listed[0]["day"] && listed[2]["paymentMethod"].is_null()));
  CHECK((listed[0]["reason"] == "Wrong order" && listed[0]["isVoid"] == true));
  CHECK((listed[1]["reason"] == "Spilled" && listed[1]["isVoid"] == false));
}

TEST_CASE("the shop hides its cash float, and keeps it unless it is sent or the currency changes") {
  test_cafe c;
  CHECK_FALSE(c.post("/shops", {{"name", "Byeol"}, {"currency", "KRW"}}).contains("cashFloat"));
  CHECK(c.get("/cashFloats/1")["cashFloat"] == 50000);
  c.post("/shops", {{"name", "Mond"}, {"currency", "EUR"}});
  CHECK_FALSE(c.get("/cashFloats/1").contains("cashFloat"));
}

TEST_CASE("a sold basket has a receipt, a pickup number and a ticket, and keeps its lines when the menu changes") {
  test_cafe c;
  c.sell({{"note", "No straw"}, {"cashReceived", 20000}});
  c.send("PATCH", "/products/1", R"({"productName": "Caffè latte", "price": 1, "taxRate": 20, "options": []})"_json);
  const auto o = c.get("/orders/1");
  CHECK(o["productName"] == "Latte +1");
  CHECK(o["lines"][0] == R"({"productId": 1, "productName": "Latte", "options": [{"name": "iced", "price": 500, "group": "heat"}], "qty": 3,
                             "unitPrice": 5000, "amt": 15000, "taxRate": 10, "tax": 1364, "refundedQty": 0, "readyMade": false})"_json);
  CHECK(o["receipts"][0]["taxes"] == R"([{"taxRate": 0, "amt": 2000, "tax": 0}, {"taxRate": 10, "amt": 15000, "tax": 1364}])"_json);
  CHECK(o["receipts"][0]["cashReceived"] == 20000);
  for (const auto* member : {"lines", "note", "pickupNumber", "day"}) CHECK(c.get("/drinks/1")[member] == o.at(member));
  CHECK(c.get("/mypages/1")["receipts"] == o["receipts"]);
  CHECK(c.get("/tills/1")["cashExpected"] == 67000);
  CHECK(c.node.notifications().empty());
  c.node.verify();
}

TEST_CASE("an invalid basket is rejected with a message for the customer") {
  test_cafe c;
  const auto ordering = [&](const char* changes) { return c.rejection_text("/orders", with(usual, json::parse(changes))); };
  CHECK(ordering(R"({"lines": []})") == "422 lines");
  CHECK(ordering(R"({"lines": [{"productId": 9, "qty": 1}]})") == "422 lines[0].productId");
  CHECK(ordering(R"({"lines": [{"productId": 2, "qty": 1, "options": ["iced"]}]})") == "422 lines[0].options");
  CHECK(ordering(R"({"lines": [{"productId": 1, "qty": 1, "options": ["iced", "hot"]}]})") == "422 lines[0].options");
  CHECK(ordering(R"({"amt": 16999})") == "409 amt");
  CHECK(ordering(R"({"cashReceived": 16999})") == "422 cashReceived");
  CHECK(ordering(R"({"paymentMethod": "Provider"})") == "409 paymentMethod");
  CHECK(ordering(R"({"lines": [{"productId": 1, "qty": 1, "unitPrice": 4000}]})") == "409 lines[0].unitPrice");
  CHECK(c.detail == "The price of Latte has changed from 4,000 KRW to 4,500 KRW.");
  c.post("/products/2/availability", {{"soldOut", true}});
  CHECK(ordering(R"({"language": "ko"})") == "409 lines[1].productId");
  CHECK(c.detail == "Milk: 품절입니다. 다른 메뉴를 골라 주세요.");
}

TEST_CASE("a product is not sold without its required choice") {
  test_cafe c;
  c.send("PATCH", "/products/1", R"({"requiredGroups": ["heat"]})"_json);
  CHECK(c.rejection_text("/products/1", R"({"options": []})"_json, "PATCH") == "422 requiredGroups");
  const auto plain_latte = R"({"lines": [{"productId": 1, "qty": 1}], "amt": 4500})"_json;
  c.sell({{"paymentMethod", "Counter"}});
  for (const auto* path : {"/orders", "/orders/1/amend"}) CHECK(c.rejection_text(path, plain_latte) == "422 lines[0].options");
  CHECK(c.detail.find("heat") != std::string::npos);
  c.send("PATCH", "/products/1", R"({"requiredGroups": []})"_json);
  c.sell(plain_latte);
}

TEST_CASE("an order to take away has its own tax rates, also after an amendment") {
  test_cafe c(R"({"takeAwayTaxRate": 8})"_json);
  const auto rates = [&](const std::string& path) {
    const auto sold = c.get(path)["lines"];
    return numbers{sold[0]["taxRate"], sold[1]["taxRate"]};
  };
  CHECK(rates(c.sell({{"dining", "TakeAway"}})) == numbers{8, 0});
  CHECK(c.get("/drinks/1")["dining"] == "TakeAway");
  c.send("PATCH", "/products/1", {{"takeAwayTaxRate", 7}});
  CHECK(rates(c.sell({{"paymentMethod", "Counter"}})) == numbers{10, 0});
  c.post("/orders/2/amend", {{"lines", usual["lines"]}, {"amt", 17000}, {"dining", "TakeAway"}});
  CHECK(rates("/orders/2") == numbers{7, 0});
}

TEST_CASE("the tax of a month is summed by rate and payment method, less refunds") {
  test_cafe c(R"({"taxRate": 5.5})"_json);
  c.sell();
  c.make(1);
  c.post("/orders/1/refund", one_latte_back);
  c.node.advance(72h);
  c.sell();
  c.sell({{"paymentMethod", "Terminal"}});
  c.node.advance(24h);
  c.sell();
  auto table = json::array();
  for (const auto& sum : c.get("/dailySales/search/sumByTaxRateAndPaymentMethod?day[lte]=2021-02-28&sort=taxRate&sort=paymentMethod"))
    table.push_back({sum["taxRate"], sum["paymentMethod"], sum["net"], sum["tax"], sum["sumAmt"]});
  CHECK(table == R"([[0, "Cash", 4000, 0, 4000], [0, "Terminal", 2000, 0, 2000],
                     [5.5, "Cash", 23697, 1303, 25000], [5.5, "Terminal", 14218, 782, 15000]])"_json);
  c.node.verify();
}

TEST_CASE("the report keeps apart the currencies of one day") {
  test_cafe c;
  c.sell(one_milk);
  const lines in_euros{with_tax({{.product_name = "Milk", .qty = 1, .amt = {150, "EUR"}}})};
  c.node.send(till_number, compose<issue_receipt>(issue_receipt{}, order_id{1}, in_euros, tender{payment_method::cash}, order_count{1}));
  CHECK(c.get("/dailySales/search/sumByDay?day=2021-02-25").size() == 2);
}

TEST_CASE("a count of the drawer is recorded, and changes nothing") {
  test_cafe c;
  c.sell();
  const auto before = c.get("/tills/1");
  CHECK(c.rejection_text("/tills/1/count", {{"cashCounted", euros(0)}}) == "422 cashCounted");
  c.post("/tills/1/count", {{"cashCounted", 66000}});
  CHECK(c.get("/drawerCounts/1")["cashDifference"] == -1000);
  CHECK(c.get("/tills/1") == before);
}

TEST_CASE("a reopened drink is open again everywhere, and a ready-made one never is") {
  test_cafe c;
  c.send("PATCH", "/products/2", {{"readyMade", true}});
  c.sell();
  const auto unmade = c.get("/tills/1")["unmade"];
  c.make(1);
  c.post("/drinks/1/reopen", json::object());
  c.sell(one_milk);
  for (const auto* path : {"/mypages/1", "/pickups/1"}) CHECK(c.get(path)["status"] == "Receipted");
  CHECK(c.get("/mypages/2")["status"] == "HandedOver");
  CHECK(c.get("/pickups")["page"]["totalElements"] == 1);
  CHECK((unmade.size() == 1 && c.get("/tills/1")["unmade"] == unmade));
  c.node.verify();
}

TEST_CASE("a bad menu or shop is rejected") {
  test_cafe c;
  CHECK(c.rejection_text("/products/2", {{"productName", "Latte"}}, "PATCH") == "409 productName");
  CHECK(c.rejection_text("/products/2", R"({"options": [{"name": "a", "price": 0}, {"name": "a", "price": 0}]})"_json, "PATCH") ==
        "422 options");
  CHECK(c.rejection_text("/products/2", {{"taxRate", 100.5}}, "PATCH") == "422 taxRate");
  CHECK(c.rejection_text("/products/2/availability", json::object()) == "422 soldOut");
  CHECK(c.rejection_text("/pictures", {{"dataUrl", "data:image/svg+xml;base64,AAAA"}}) == "422 dataUrl");
  CHECK(c.rejection_text("/shops", {{"currency", "KRW"}}) == "422 name");
  for (const auto* time : {"4:00", "24:00", "03:60", "12:01"})
    CHECK(c.rejection_text("/shops", {{"name", "Dal"}, {"currency", "KRW"}, {"dayEndsAt", time}}) == "422 dayEndsAt");
}

TEST_CASE("opening hours hold to the minute, also across the end of the week") {
  test_cafe c(R"({"openingHours": [{"weekday": "Sunday", "opens": "13:01", "closes": "01:00"}]})"_json);
  c.node.advance(72h);
  CHECK(c.rejection_text("/orders", usual) == "409 ignoreOpeningHours");
  CHECK_FALSE(c.node.try_create(compose<place_order>(milk_for_guest(1), ignores_opening_hours{true})));
  c.sell({{"ignoreOpeningHours", true}});
  c.node.advance(1min);
  c.sell();
  c.node.advance(11h + 58min);
  c.sell();
  c.node.advance(1min);
  CHECK(c.rejection_text("/orders", usual) == "409 ignoreOpeningHours");
}

TEST_CASE("guests have a limited number of unpaid orders, and none reaches the board") {
  test_cafe c(json::object(), {{"guests.unpaidMax", std::int64_t{3}}, {"guests.unpaidPerAddressMax", std::int64_t{2}}});
  const auto orders = [&](std::int32_t network) { return c.node.try_create(milk_for_guest(network)).ok(); };
  CHECK((orders(1) && orders(1) && !orders(1) && orders(2) && !orders(2)));
  CHECK(c.get("/drinks")["page"]["totalElements"] == 0);
  CHECK(c.rejection_text("/orders/1/pay", {{"paymentMethod", "Cash"}, {"amt", 1}}) == "409 amt");
  c.post("/orders/1/pay", {{"paymentMethod", "Terminal"}, {"amt", 2000}});
  CHECK((orders(4) && !orders(3)));
  c.node.send(c.node.rows<order>().rbegin()->first, cancel_order{});
  CHECK_FALSE(orders(3));
  c.node.advance(16min);
  CHECK(c.get("/orders/1")["status"] == "Ordered");
  CHECK(c.get("/orders/2")["status"] == "Expired");
  CHECK(c.node.notifications().size() == 1);  // for the paid order
  c.node.verify();
  CHECK((orders(1) && orders(1)));
}

TEST_CASE("given a full quota, then the oldest unpaid order of the network with the most yields to a guest elsewhere") {
  test_cafe c(json::object(), {{"guests.unpaidMax", std::int64_t{5}}});
  const auto orders = [&](std::int32_t network) { return c.node.try_create(milk_for_guest(network)).ok(); };
  for (const auto network : {0x200, 0x100, 0x111, 0x122, 0x133}) REQUIRE(orders(network));
  CHECK_FALSE(orders(0x144));  // a further address of that network
  CHECK(orders(0x300));
  CHECK(c.get("/orders/1")["status"] == "AwaitingPayment");
  CHECK(c.get("/orders/2")["status"] == "OrderCanceled");
  CHECK((orders(0x400) && orders(0x500) && !orders(0x600)));
  c.node.verify();
}

TEST_CASE("given a full address, then the oldest unpaid order of the guest with the most yields to another guest there") {
  test_cafe c(json::object(), {{"guests.unpaidPerAddressMax", std::int64_t{3}}});
  const auto wifi = guest_network::on_site + 1, owners_phone = guest_network::on_site + 2;
  const auto orders = [&](std::int32_t network, const char* guest) { return c.node.try_create(milk_for_guest(network, guest)).ok(); };
  CHECK((orders(wifi, "kim") && orders(wifi, "eve") && orders(wifi, "eve") && !orders(wifi, "eve") && !orders(wifi, "kim")));
  CHECK((orders(owners_phone, "eve") && orders(wifi, "lee") && !orders(wifi, "park")));
  CHECK(c.get("/orders/1")["status"] == "AwaitingPayment");
  CHECK(c.get("/orders/2")["status"] == "OrderCanceled");
  c.node.verify();
}

TEST_CASE("only staff can say that an order is paid") {
  test_cafe c;
  const auto in_cash = compose<place_order>(milk_for_guest(1), tender{payment_method::cash});
  CHECK(c.node.try_create(in_cash).why().field == "paymentMethod");
  CHECK(c.node.try_create(compose<place_order>(in_cash, guest_digest{}, sender{"[customer]"})).why().field == "paymentMethod");
  CHECK(c.node.try_create(compose<place_order>(milk_for_guest(1), optional_phone_number{"01012345678"})).why().field == "phoneNumber");
  CHECK(c.node.try_create(compose<place_order>(in_cash, guest_digest{}, sender{"[barista]"})));
}

TEST_CASE("until it is paid, an order can be amended at its own prices") {
  test_cafe c;
  c.sell({{"paymentMethod", "Counter"}});
  c.send("PATCH", "/products/2", {{"price", 9999}, {"soldOut", true}});
  CHECK(c.rejection_text("/orders/1/amend", R"({"lines": [{"productId": 2, "qty": 2}], "amt": 4000})"_json) == "409 lines[0].productId");
  c.post("/orders/1/amend", one_milk);
  CHECK(c.get("/tills/1")["unpaid"][0]["amt"] == 2000);
  const json in_cash{{"paymentMethod", "Cash"}, {"amt", 2000}};
  CHECK(c.rejection_text("/orders/1/pay", in_cash) == "409 lines");
  c.post("/products/2/availability", {{"soldOut", false}});
  c.post("/orders/1/pay", in_cash);
  CHECK(c.get("/drinks/1")["productName"] == "Milk");
  CHECK(c.rejection_text("/orders/1/amend", one_milk) == "409");
  CHECK(c.receipts("amt") == numbers{2000});
  c.node.verify();
}

TEST_CASE("until it is made, an order can be voided") {
  test_cafe c;
  c.sell();
  c.sell();
  c.send("PATCH", "/drinks/1", {{"status", "Receipted"}});
  CHECK(c.rejection_text("/orders/1/refund", {{"reason", "Early"}}) == "409");
  CHECK(c.rejection_text("/orders/1", {{"status", "OrderCanceled"}}, "PATCH") == "409");
  c.post("/orders/1/void", {{"reason", "Wrong order"}});
  CHECK(c.get("/drinks/1")["status"] == "DrinkCanceled");
  CHECK(c.get("/mypages/1")["status"] == "OrderCanceled");
  c.make(2);
  CHECK(c.get("/pickups")["page"]["totalElements"] == 1);
  CHECK(c.get("/pickups/2")["status"] == "Made");
  for (const auto* path : {"/orders/1/void", "/orders/2/void"}) CHECK(c.rejection_text(path, {{"reason", "Wrong order"}}) == "409");
  CHECK(c.receipts("amt") == numbers{17000, 17000, -17000});
  CHECK(c.receipts("pickupNumber") == numbers{1, 2, 1});
  CHECK(c.get("/tills/1")["unmade"].empty());
  c.node.verify();
}

TEST_CASE("money in another currency is rejected wherever it is sent") {
  test_cafe c;
  c.sell();
  c.make(1);
  c.sell({{"paymentMethod", "Counter"}});
  CHECK(c.rejection_text("/shops", {{"name", "Dal"}, {"currency", "KRW"}, {"cashFloat", euros(1)}}) == "422 cashFloat");
  CHECK(c.rejection_text("/products", {{"productName", "Tea"}, {"price", euros(1)}}) == "422 price");
  CHECK(c.rejection_text("/products/2", {{"options", {{{"name", "warm"}, {"price", euros(1)}}}}}, "PATCH") == "422 options");
  CHECK(c.rejection_text("/orders", with(usual, {{"amt", euros(17000)}})) == "409 amt");
  CHECK(c.rejection_text("/orders", with(usual, {{"cashReceived", euros(17000)}})) == "422 cashReceived");
  CHECK(c.rejection_text("/orders", with(one_milk, {{"lines", {{{"productId", 2}, {"qty", 1}, {"unitPrice", euros(2000)}}}}})) ==
        "409 lines[0].unitPrice");
  CHECK(c.rejection_text("/orders/2/amend", with(one_milk, {{"amt", euros(2000)}})) == "409 amt");
  CHECK(c.rejection_text("/orders/2/pay", {{"paymentMethod", "Cash"}, {"amt", euros(17000)}}) == "409 amt");
  CHECK(c.rejection_text("/orders/1/refund", with(one_latte_back, {{"alreadyRefunded", euros(0)}})) == "409 alreadyRefunded");
  CHECK(c.rejection_text("/tills/1/close", {{"day", "2021-02-25"}, {"cashCounted", euros(0)}}) == "422 cashCounted");
}

TEST_CASE("until the first order the currency can change, and then each product needs a new price") {
  test_cafe c;
  c.post("/shops", {{"name", "Dal"}, {"currency", "EUR"}});
  CHECK(c.rejection_text("/orders", one_milk) == "409 lines[0].productId");
  c.post("/products/1/availability", {{"soldOut", true}});
  CHECK(c.rejection_text("/products/1", {{"price", euros(350)}}, "PATCH") == "422 options");
  c.send("PATCH", "/products/2", {{"price", euros(150)}});
  c.sell(with(one_milk, {{"amt", euros(150)}}));
  CHECK(c.get("/tills/1")["cashExpected"] == euros(150));
  CHECK(c.rejection_text("/shops", {{"name", "Dal"}, {"currency", "KRW"}}) == "409 currency");
  c.node.verify();
}

TEST_CASE("an order with the maximum number of receipts can still be refunded") {
  test_cafe c;
  c.sell(R"({"lines": [{"productId": 1, "qty": 100}], "amt": 450000})"_json);
  c.make(1);
  json refunded_before{{"alreadyRefunded", 0}};
  for (std::size_t n = 2; n < receipts_max; ++n)
    refunded_before["alreadyRefunded"] = c.post("/orders/1/refund", with(one_latte_back, refunded_before))["refunded"];
  CHECK(c.rejection_text("/orders/1/refund", with(one_latte_back, refunded_before)) == "409");
  c.post("/orders/1/refund", with(refunded_before, {{"reason", "Enough"}}));
  CHECK(c.get("/orders/1")["receipts"].size() == receipts_max);
  c.node.verify();
}

TEST_CASE("refunds by line add up to the sale, and two that are sent at once count once") {
  test_cafe c;
  c.sell();
  c.make(1);
  CHECK(c.rejection_text("/orders/1/refund", json::object()) == "422 reason");
  CHECK(c.rejection_text("/orders/1/refund", R"({"reason": "x", "lines": [{"line": 2, "qty": 1}]})"_json) == "422 lines[0].line");
  CHECK(c.rejection_text("/orders/1/refund", R"({"reason": "x", "lines": [{"line": 0, "qty": 2}, {"line": 0, "qty": 2}]})"_json) ==
        "422 lines[1].qty");
  c.post("/orders/1/refund", one_latte_back);
  CHECK(c.rejection_text("/orders/1/refund", one_latte_back) == "409 alreadyRefunded");
  c.post("/orders/1/refund", with(one_latte_back, {{"alreadyRefunded", 5000}}));
  c.post("/orders/1/refund", {{"reason", "Cold"}, {"alreadyRefunded", 10000}});
  CHECK(c.rejection_text("/orders/1/refund", {{"reason", "Again"}, {"alreadyRefunded", 17000}}) == "409");
  CHECK(c.receipts("amt") == numbers{17000, -5000, -5000, -7000});
  CHECK(c.receipts("tax") == numbers{1364, -455, -454, -455});
  CHECK(c.get("/receipts/search/findByAmount?amount=-5000&day=2021-02-25")["_embedded"]["receipts"].size() == 2);
  c.node.verify();
}

TEST_CASE("a day ends after midnight, names its open orders, and its closing never changes") {
  test_cafe c;
  c.sell({{"phoneNumber", "01012345678"}});
  c.make(1);
  c.node.advance(12h);
  c.sell({{"paymentMethod", "Terminal"}});
  c.sell({{"paymentMethod", "Counter"}});
  CHECK(c.rejection_text("/tills/1/close", {{"day", "2021-02-26"}, {"cashCounted", 0}}) == "409 day");
  c.post("/tills/1/close", {{"day", "2021-02-25"}, {"cashCounted", 66900}});
  CHECK(c.rejection_text("/tills/1/close", {{"day", "2021-02-25"}, {"cashCounted", 67000}}) == "409 day");
  const auto closed = c.get("/closedDays/1");
  CHECK(closed["byMethod"] == R"([{"paymentMethod": "Cash", "sales": 17000, "refunds": 0, "tax": 1364},
                                  {"paymentMethod": "Terminal", "sales": 17000, "refunds": 0, "tax": 1364}])"_json);
  CHECK(closed["cashDifference"] == -100);
  CHECK(closed["unmade"] == R"([{"orderId": 2, "productName": "Latte +1", "amt": 17000, "pickupNumber": 2, "day": "2021-02-25"}])"_json);
  CHECK(closed["unpaid"] == R"([{"orderId": 3, "productName": "Latte +1", "amt": 17000}])"_json);

  const auto late = c.get(c.sell());
  CHECK((late["day"] == "2021-02-25" && late["pickupNumber"] == 3));
  const auto report = c.get("/dailySales/search/sumByProduct?day=2021-02-25");
  c.node.advance(96h);
  c.post("/orders/1/refund", one_latte_back);
  CHECK(c.get("/closedDays/1") == closed);
  CHECK(c.get("/dailySales/search/sumByProduct?day=2021-02-25") == report);
  CHECK(c.get("/closedDays/2")["cashCounted"] == nullptr);
  CHECK(c.get("/dailySales/search/sumByProduct?day=2021-03-01")[0]["refunds"] == 5000);
  CHECK(c.get("/tills/1")["cashExpected"] == 45000);
  c.node.verify();
}

TEST_CASE("the till counts the open orders that exceed its list's limit") {
  test_cafe c;
  for (std::size_t n = 0; n <= open_orders_max; ++n) c.sell();
  CHECK(c.get("/tills/1")["unlisted"] == 1);
  c.make(1);
  CHECK(c.get("/tills/1")["unlisted"] == 0);
}

TEST_CASE("receipts have no gaps after rejected orders, a stopped till and a crash") {
  test_cafe c;
  c.sell();
  CHECK(c.rejection_text("/orders", with(usual, {{"amt", 1}})) == "409 amt");
  c.node.stop_context("till");
  c.sell();
  c.node.start_context("till");
  c.node.crash_and_restart();
  c.sell();
  CHECK(c.receipts("receiptNumber") == numbers{1, 2, 3});
  c.node.verify();
}

TEST_CASE("a customer gets her receipt, and is told when her order is ready") {
  test_cafe c;
  c.sell(R"({"phoneNumber": "01012345678", "lines": [{"productId": 1, "qty": 2}], "amt": 9000})"_json);
  c.make(1);
  const auto told = c.node.notifications();
  REQUIRE(told.size() == 2);
  CHECK(told[0].text ==
        "Your receipt\n\nDal\n123-45-67890\nPickup number 1\nReceipt 1, 2021-02-25 13:00\n\n"
        "Latte × 2: 9,000 KRW\nTotal: 9,000 KRW\nIncluded tax 10%: 818 KRW\nCash");
  CHECK(told[1].text == "Your order is ready\n\nDal\nPickup number 1\nLatte × 2: 9,000 KRW\nTotal: 9,000 KRW");
}

}  // namespace cafe::cafe_test
