// The durable part: a stock for each product, and orders that reserve from it.
#pragma once

#include <crema/declaration.hpp>

namespace warehouse {

using namespace crema;

struct sku {
  std::string sku;
  static field_list fields() { return {field<&sku::sku>("sku").mandatory().length(1, 32)}; }
};
struct qty {
  std::int64_t qty = 0;
  static field_list fields() { return {field<&qty::qty>("qty").mandatory().at_least(1).at_most(10'000)}; }
};
struct on_hand {
  std::int64_t on_hand = 0;
  static field_list fields() { return {field<&on_hand::on_hand>("onHand").mandatory().at_least(0).at_most(1'000'000'000)}; }
};
struct order_id {
  std::int64_t order_id = 0;
  static field_list fields() { return {field<&order_id::order_id>("orderId")}; }
};
struct reason {
  std::string reason;
  static field_list fields() { return {field<&reason::reason>("reason")}; }
};

struct stock : state<"stock", sku, on_hand> {};
struct receive_goods : command<"receive_goods", sku, qty> {};
struct count_stock : command<"count_stock", on_hand> {};
struct reserve : command<"reserve", sku, qty, order_id> {};
struct goods_received : event<"GoodsReceived", sku, qty, on_hand> {};
struct stock_counted : event<"StockCounted", on_hand> {};
struct reserved : event<"Reserved", order_id, on_hand> {};

enum class order_status { placed, confirmed, declined };
constexpr auto texts(order_status) { return one_of("Placed", "Confirmed", "Declined"); }

struct order : state<"order", sku, qty, reason, status<order_status>> {};
struct place_order : command<"place_order", sku, qty> {};
struct confirm_order : command<"confirm_order"> {};
struct decline_order : command<"decline_order", reason> {};
struct order_placed : event<"OrderPlaced", sku, qty> {};
struct order_confirmed : event<"OrderConfirmed", status<order_status>> {};
struct order_declined : event<"OrderDeclined", reason, status<order_status>> {};

/// How much of a product was ordered, whether it was in stock or not.
struct demand : row<"demand", sku, qty> {};

system_declaration declare();

}  // namespace warehouse
