// The declaration: the three contexts, with their constraints and indexes.
#include "system.hpp"

#include <crema/system_builder.hpp>

#include "order.hpp"

namespace domain {

system_declaration declare() {
  system_builder s("wholesale");

  s.context<customer>("customer", "customer", "customers")
      .handles<add_customer, import_customer, change_billing, check_credit>()
      .records<customer_added, customer_imported, billing_changed>()
      .keyed_by<add_customer, import_customer, check_credit>(&customer_id::customer_id)
      .unique_ignoring_case(&customer::email)
      .on_create<add_customer>()
      .on_patch<change_billing>()
      .for_import_only<import_customer>();

  s.context<product>("product", "product", "products")
      .handles<add_product, import_product, receive_goods, take_stock>()
      .records<product_added, product_imported, goods_received, stock_taken>()
      .asks<fill_back_order>()
      .on_create<add_product>()
      .on_action<receive_goods>("receive")
      .for_import_only<import_product>();

  s.context<order>("order", "order", "orders")
      .handles<place_order, import_order, fill_back_order, ship_order, pay_order, correct_amounts>()
      .records<order_placed, order_imported, back_order_filled, order_shipped, order_paid, amounts_corrected>()
      .asks<take_stock, check_credit>()
      .references(&order::customer_id, "customer")
      .references(inside(&order::lines, &line::product_id), "product")
      .unique(&order::invoice_number)
      .index(&order::customer_id, &order::is_paid)
      .index(&order::order_date)
      .finder("findByBackOrder", inside(&order::back_orders, &back_order::product_id))
      .on_create<place_order>()
      .on_action<ship_order>("ship", [](const order& o) { return !o.shipped_date && o.back_orders.empty(); })
      .on_action<pay_order>("pay", [](const order& o) { return !o.is_paid; })
      .for_import_only<import_order, correct_amounts>();

  return std::move(s).build();
}

}  // namespace domain
