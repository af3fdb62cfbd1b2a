// An order takes the stock of several products, all or nothing. Orders and stock live in the shard of their site, so a test chooses
// which shards a transaction touches.
#pragma once

#include <string>
#include <vector>

#include <crema/system_builder.hpp>

namespace crema::warehouse {

inline constexpr std::int64_t initial_stock = 1000;

struct site {
  std::int64_t site = 1;
  static field_list fields() { return {field<&site::site>("site").at_least(1).at_most(9)}; }
};
struct product {
  std::string sku;
  std::int64_t qty = 1;
  static field_list fields() {
    return {field<&product::sku>("sku").mandatory().length(1, 8), field<&product::qty>("qty").at_least(1).at_most(2 * initial_stock)};
  }
};
struct line : facts<site, product> {};
struct basket {
  std::string buyer;
  std::vector<line> lines;
  static field_list fields() {
    return {field<&basket::buyer>("buyer").is_personal(), field<&basket::lines>("lines").mandatory().items(1, 5)};
  }
};
struct order_id {
  std::int64_t order_id = 0;
  static field_list fields() { return {field<&order_id::order_id>("orderId")}; }
};
struct left {
  std::int64_t left = initial_stock;
  static field_list fields() { return {field<&left::left>("left")}; }
};

using movement = facts<site, product, order_id>;
struct taken : event<"Taken", movement, left> {};
struct stock : state<"stock", movement, left> {};
struct take : command<"take", movement> {};

struct placed : event<"Placed", site, basket> {};
struct order : state<"order", site, basket> {};
struct place : command<"place", site, basket> {};

/// Row 1 of the view: over all orders.
struct extremes {
  std::int64_t orders = 0, units = 0, largest = 0;
  std::string best_buyer;
  static field_list fields() {
    return {field<&extremes::orders>("orders"), field<&extremes::units>("units"), field<&extremes::largest>("largest"),
            field<&extremes::best_buyer>("bestBuyer").is_personal()};
  }
};
struct report : row<"report", extremes> {};

inline std::int64_t units_of(const basket& b) {
  std::int64_t sum = 0;
  for (const auto& l : b.lines) sum += l.qty;
  return sum;
}

inline result<outcome> decide(const stock& s, const take& c, const given&) {
  if (s.left < c.qty) return rejection::conflict("Not enough of " + c.sku + ".");
  return record_event<taken>(c, left{s.left - c.qty});
}

inline result<outcome> decide(const order&, const place& c, const given& g) {
  if (!g.replies.empty()) return record_event<placed>(c);
  return ask_each(c.lines, [&](const line& l) { return ask<take>(l, order_id{g.id}); });
}

inline void apply(rows<report>& all, const placed& e, const event_meta&) {
  all.upsert(1, [&](report& r) {
    ++r.orders;
    if (units_of(e) <= r.largest) return;
    r.largest = units_of(e);
    r.best_buyer = e.buyer;
  });
}
inline void apply(rows<report>& all, const taken& e, const event_meta&) {
  all.upsert(1, [&](report& r) { r.units += e.qty; });
}

inline system_declaration declare() {
  system_builder s("warehouse");
  s.context<order>("order", "order", "orders")
      .handles<place>()
      .records<placed>()
      .asks<take>()
      .colocated_with<place>(&site::site)
      .on_create<place>();
  s.context<stock>("stock", "stock", "stocks")
      .handles<take>()
      .records<taken>()
      .keyed_by<take>([](const auto& c) { return std::to_string(c.site) + "/" + c.sku; })
      .colocated_with<take>(&site::site);
  s.invariant("units", "An order has the stock of all its lines.")
      .left("orders", adds<placed>([](const placed& e) { return units_of(e); }))
      .right("stocks", matched_by(&order_id::order_id), adds<taken>(&product::qty));
  s.view<report>("order", "report", "reports").projects<placed, taken>();  // without a placement
  return std::move(s).build();
}

}  // namespace crema::warehouse
