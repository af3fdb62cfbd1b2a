// The breakfast workload. Stock plus live orders equals the supply, and each order agrees with its payment and delivery.
#include "behaviors/breakfast/breakfast.hpp"

#include <algorithm>

#include <crema/testing/expect.hpp>
#include "behaviors/breakfast/catalog.hpp"
#include "behaviors/breakfast/customer.hpp"
#include "behaviors/breakfast/delivery.hpp"
#include "behaviors/breakfast/order.hpp"
#include "behaviors/breakfast/pay.hpp"
#include "behaviors/breakfast/views.hpp"
#include "testkit/sim/workload.hpp"

namespace crema::breakfast {

using namespace sim;
using http::method;
using testing::rng;

namespace {

constexpr std::uint64_t catalogs = 3, customers = 2;
constexpr std::int64_t supplied = 40;  // per food; low enough that some orders run out of stock

std::vector<client_operation> opening() {
  std::vector<client_operation> all;
  for (std::uint64_t i = 0; i < catalogs; ++i)
    all.push_back({method::post, "/foodCatalogs", {{"name", "toast"}, {"stock", supplied}, {"price", 0.5}}});
  for (std::uint64_t i = 0; i < customers; ++i) all.push_back({method::post, "/customers", {{"name", "guest"}}});
  return all;
}

client_operation next(rng& random, const client_knowledge& known) {
  const auto order_id = std::to_string(known.some("orders", random));
  switch (random.below(12)) {
    case 0:
    case 1: return {method::remove, "/orders/" + order_id};
    case 2: return {method::patch, "/deliveries/" + order_id, {{"status", "Delivery Start"}}};
    case 3: return {method::patch, "/deliveries/" + order_id, {{"status", "Delivery Completed"}}};
    case 4: return {method::patch, "/customers/" + std::to_string(1 + random.below(customers)), {{"phone", "010"}}};
    case 5: return {method::put, "/customers/1", {{"name", "guest"}, {"age", 1 + random.below(90)}}};
    case 6: return {method::patch, "/foodCatalogs/" + std::to_string(1 + random.below(catalogs)), {{"price", 0.5}}};
    default: break;
  }
  return {method::post,
          "/orders",
          {{"qty", 1 + random.below(6)}, {"foodcaltalogid", 1 + random.below(catalogs)}, {"customerid", 1 + random.below(customers + 1)}}};
}

bool stands(const order& o) { return o.status != delivery_status::canceled; }

void check_page(std::uint64_t id, const order& o, const delivery& d, const my_order& page, violations& found) {
  const auto signed_id = static_cast<std::int64_t>(id);
  found.expect(page.order_id == signed_id && page.customer_id == o.customer_id && page.catalog_id == o.catalog_id && page.qty == o.qty,
               "myOrder ", id, " does not show its order");
  found.expect(page.delivery_id == signed_id && page.status == d.status, "myOrder ", id, " does not show its delivery");
}

void check_order(std::uint64_t id, const order& o, const final_state& end, bool auto_ship, violations& found) {
  const auto payed = end.facade.get({false, end.system.context_named("pay").index}, id);
  const auto delivered = end.facade.get({false, end.system.context_named("delivery").index}, id);
  const auto shown = end.facade.get({true, 0}, id);
  found.expect(payed && delivered && shown, "order ", id, " lacks its payment, its delivery or its page");
  if (!payed || !delivered || !shown) return;
  const auto& p = *payed->row.as<pay>();
  const auto& d = *delivered->row.as<delivery>();
  const auto signed_id = static_cast<std::int64_t>(id);
  check_page(id, o, d, *shown->row.as<my_order>(), found);
  found.expect(d.order_id == signed_id, "delivery ", id, " does not know its order");
  found.expect(p.order_id == signed_id && p.qty == o.qty && p.catalog_id == o.catalog_id, "order ", id, " and its payment disagree");
  found.expect(stands(o) == (p.status == pay_status::paid), "order ", id, " and its payment disagree on whether it stands");
  found.expect(stands(o) == (d.status != delivery_status::canceled), "order ", id, " and its delivery disagree on whether it stands");
  if (!stands(o)) return;
  const bool was_put_back = std::ranges::any_of(end.recorded<delivery_put_back>(), [&](const auto& e) { return e.first == id; });
  const bool never_started = d.status == delivery_status::ordered && !was_put_back;
  found.expect(o.status == (never_started ? std::nullopt : std::optional(d.status)), "order ", id, " does not show its delivery");
  found.expect(!auto_ship || !never_started, "delivery ", id, " never started");
}

void check_stock(const final_state& end, const std::map<std::uint64_t, order>& orders, violations& found) {
  std::map<std::uint64_t, std::int64_t> left;
  for (const auto* a : end.granted(method::post, "foodCatalogs")) left[id_at_end(a->granted->location)] = supplied;
  for (const auto& [id, e] : end.recorded<catalog_changed>()) left[id] += e.stock_change;
  for (const auto& [id, e] : end.recorded<stock_changed>()) found.expect(e.stock >= 0, "catalogue ", id, " was oversold");
  for (const auto& [id, o] : orders)
    if (stands(o)) left[static_cast<std::uint64_t>(o.catalog_id)] -= o.qty;
  const auto views = end.view<catalog_view>("foodCatalogView");
  const auto offered = end.rows<catalog>("foodCatalog");
  found.expect(views.size() == offered.size(), "there are ", offered.size(), " catalogues, and ", views.size(), " are shown");
  for (const auto& [id, c] : offered) {
    found.expect(c.stock == left[id] && c.stock >= 0, "catalogue ", id, " has ", c.stock, " left, and should have ", left[id]);
    const catalog_view expected{static_cast<std::int64_t>(id), c.name, c.stock, c.price};
    found.expect(views.contains(id) && testing::same(views.at(id), expected), "catalogue ", id, " and its view disagree");
  }
}

void check(const final_state& end, violations& found) {
  const bool auto_ship = std::get<bool>(end.settings.at("autoShip"));
  const auto orders = end.rows<order>("order");
  for (const auto& [id, o] : orders) check_order(id, o, end, auto_ship, found);
  check_stock(end, orders, found);
  found.expect(end.rows<pay>("pay").size() == orders.size(), "there are payments of no order");
  found.expect(end.rows<delivery>("delivery").size() == orders.size(), "there are deliveries of no order");
  const auto pages = end.view<my_order>("myOrder");
  found.expect(pages.size() == orders.size(), "there are ", orders.size(), " orders, and ", pages.size(), " are shown");
  const auto cancels = std::ranges::count_if(orders, [](const auto& o) { return !stands(o.second); });
  found.expect(std::ssize(end.recorded<order_canceled>()) == cancels, "an order was canceled twice");
  for (const auto* a : end.granted(method::remove, "orders")) {
    const auto canceled = orders.find(id_at_end(a->path));
    found.expect(canceled != orders.end() && !stands(canceled->second), "request ", a->number, " canceled an order that stands or is lost");
  }
}

void configure_system(system_settings& settings, rng& random) { settings["autoShip"] = !random.one_in(3); }

}  // namespace

workload simulated_workload() { return {"breakfast", &breakfast, configure_system, opening(), next, check}; }

}  // namespace crema::breakfast
