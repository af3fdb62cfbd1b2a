// A product and its stock: its fields, events, state and commands.
#pragma once

#include <crema/decider.hpp>
#include <crema/money.hpp>

namespace domain {

using namespace crema;

struct product_name {
  std::string product_name;
  static field_list fields() { return {field<&product_name::product_name>("productName").mandatory().length(1, 80)}; }
};
struct unit_price {
  money unit_price;
  static field_list fields() { return {field<&unit_price::unit_price>("unitPrice").mandatory().at_least(0).at_most(10'000'000'000)}; }
};
struct stock {
  std::int64_t units_in_stock = 0;  // without the units that orders have taken, even if these orders are not shipped yet
  static field_list fields() { return {field<&stock::units_in_stock>("unitsInStock").at_least(0).at_most(1'000'000'000)}; }
};
struct quantity {
  std::int64_t quantity = 0;
  static field_list fields() { return {field<&quantity::quantity>("quantity").mandatory().at_least(1).at_most(1'000'000)}; }
};
using product_details = facts<product_name, unit_price, stock>;

struct product_added : event<"ProductAdded", product_details> {};
struct product_imported : event<"ProductImported", product_details> {};
struct stock_taken : event<"StockTaken", quantity, stock> {};
struct goods_received : event<"GoodsReceived", quantity, stock> {};

struct product : state<"product", product_details> {};

struct add_product : command<"add_product", product_details> {};
struct import_product : command<"import_product", product_details> {};
struct receive_goods : command<"receive_goods", quantity> {};
struct take_stock : command<"take_stock", quantity> {};
struct allocation : named<"Allocation", unit_price, quantity> {};  // the answer to take_stock, with the units that were in stock

result<outcome> decide(const product&, const add_product&, const given&);
result<outcome> decide(const product&, const import_product&, const given&);
result<outcome> decide(const product&, const receive_goods&, const given&);
result<outcome> decide(const product&, const take_stock&, const given&);

}  // namespace domain
