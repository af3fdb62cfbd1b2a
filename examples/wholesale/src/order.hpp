// An order with its lines, its back orders and its invoice number: its fields, events, state and commands.
#pragma once

#include "customer.hpp"
#include "product.hpp"

namespace domain {

struct product_id {
  std::int64_t product_id = 0;
  static field_list fields() { return {field<&product_id::product_id>("productId").mandatory().at_least(1)}; }
};
struct discount {
  decimal discount;
  static field_list fields() { return {field<&discount::discount>("discount").at_least(0).at_most(1).described_as("0.15 is 15 %.")}; }
};
struct requested_line : named<"requested_line", product_id, quantity, discount> {};
struct priced_line : named<"priced_line", product_id, quantity, discount, unit_price> {};
struct line : named<"line", product_id, quantity, discount, unit_price, amount> {};
struct back_order : named<"back_order", product_id, quantity> {};

template <class Line>
struct list_of {
  std::vector<Line> lines;
  static field_list fields() { return {field<&list_of::lines>("lines").mandatory().items(1, 100)}; }
};
struct shortage {
  std::vector<back_order> back_orders;  // the units that the order still waits for
  std::optional<timestamp> back_ordered_at;
  static field_list fields() {
    return {field<&shortage::back_orders>("backOrders").items(0, 100), field<&shortage::back_ordered_at>("backOrderedAt")};
  }
};
struct ship_country {
  std::string ship_country;
  static field_list fields() { return {field<&ship_country::ship_country>("shipCountry").mandatory().length(1, 60)}; }
};
struct order_date {
  calendar_date order_date;
  static field_list fields() { return {field<&order_date::order_date>("orderDate").mandatory()}; }
};
struct shipped_date {
  std::optional<calendar_date> shipped_date;
  static field_list fields() { return {field<&shipped_date::shipped_date>("shippedDate")}; }
};
struct invoice_number {
  std::optional<std::int64_t> invoice_number;
  static field_list fields() { return {field<&invoice_number::invoice_number>("invoiceNumber")}; }
};
struct is_paid {
  bool is_paid = false;
  static field_list fields() { return {field<&is_paid::is_paid>("paid")}; }
};
using order_details = facts<customer_id, ship_country, order_date, list_of<line>>;

struct order_placed : event<"OrderPlaced", order_details, shortage> {};
struct order_imported : event<"OrderImported", order_details, shipped_date, is_paid> {};
struct back_order_filled : event<"BackOrderFilled", product_id, quantity> {};
struct order_shipped : event<"OrderShipped", shipped_date, invoice_number> {};
struct order_paid : event<"OrderPaid", is_paid> {};
struct amounts_corrected : event<"AmountsCorrected", list_of<line>> {};

struct order : state<"order", order_details, shortage, shipped_date, invoice_number, is_paid> {};

void evolve(order&, const back_order_filled&);

struct place_order : command<"place_order", customer_id, ship_country, list_of<requested_line>> {};
struct import_order : command<"import_order", customer_id, ship_country, order_date, shipped_date, list_of<priced_line>> {};
struct fill_back_order : command<"fill_back_order", product_id, quantity> {};
struct ship_order : command<"ship_order"> {};
struct pay_order : command<"pay_order"> {};
struct correct_amounts : command<"correct_amounts"> {};

result<outcome> decide(const order&, const place_order&, const given&);
result<outcome> decide(const order&, const import_order&, const given&);
result<outcome> decide(const order&, const fill_back_order&, const given&);
result<outcome> decide(const order&, const ship_order&, const given&);
result<outcome> decide(const order&, const pay_order&, const given&);
result<outcome> decide(const order&, const correct_amounts&, const given&);

}  // namespace domain
