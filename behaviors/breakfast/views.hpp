// The views of a customer's orders, of their delivery notes and of the catalogue. Each row has the same id as its order or its food.
#pragma once

#include <crema/declaration.hpp>
#include "catalog.hpp"
#include "delivery.hpp"
#include "order.hpp"

namespace crema::breakfast {

struct shown_order {
  std::int64_t order_id = 0;
  static field_list fields() { return {field<&shown_order::order_id>("orderid")}; }
};

struct shown_catalog {
  std::int64_t catalog_id = 0;
  static field_list fields() { return {field<&shown_catalog::catalog_id>("foodcatlogid")}; }
};

struct shown_delivery {
  std::optional<std::int64_t> delivery_id{};
  std::optional<delivery_status> status{};
  static field_list fields() { return {field<&shown_delivery::delivery_id>("deliveryid"), field<&shown_delivery::status>("status")}; }
};

struct my_order : row<"myOrder", shown_order, customer_id, shown_catalog, qty, shown_delivery> {};

void apply(rows<my_order>&, const ordered&, const event_meta&);
void apply(rows<my_order>&, const delivery_facts&, const event_meta&);

/// What a rider needs to know. The address is removed once the delivery has ended.
struct delivery_note : row<"deliveryNote", shown_order, customer_id, shown_catalog, qty, parcel> {};

void apply(rows<delivery_note>&, const ordered&, const event_meta&);
void apply(rows<delivery_note>&, const delivery_facts&, const event_meta&);

struct offered_catalog {
  std::int64_t catalog_id = 0;
  static field_list fields() { return {field<&offered_catalog::catalog_id>("foodCatalogId")}; }
};

struct catalog_view : row<"foodCatalogView", offered_catalog, food_name, stock, price> {};

void apply(rows<catalog_view>&, const catalog_facts&, const event_meta&);
void apply(rows<catalog_view>&, const catalog_removed&, const event_meta&);
void apply(rows<catalog_view>&, const stock_changed&, const event_meta&);

}  // namespace crema::breakfast
