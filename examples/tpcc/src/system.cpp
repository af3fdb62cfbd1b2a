// The declaration: the contexts, their asks, and the invariants. Every aggregate except the items is stored in the shard of its warehouse.
#include "system.hpp"

#include <crema/system_builder.hpp>

#include "delivery.hpp"
#include "district.hpp"
#include "new_order.hpp"
#include "order.hpp"
#include "payment.hpp"
#include "stock_check.hpp"
#include "warehouse.hpp"

namespace domain {

namespace {

constexpr auto home = &w_id::w_id;

// A key is the primary key of the specification's table, as in /customers/key/1-7-2041.
std::string warehouse_key(const w_id& c) { return std::to_string(c.w_id); }
constexpr auto district_key = [](const auto& c) { return warehouse_key(c) + '-' + std::to_string(c.d_id); };
constexpr auto customer_key = [](const auto& c) { return district_key(c) + '-' + std::to_string(c.c_id); };
constexpr auto order_key = [](const auto& c) { return district_key(c) + '-' + std::to_string(c.o_id); };
constexpr auto stock_key = [](const auto& c) { return warehouse_key(c) + '-' + std::to_string(c.i_id); };

// Declares commands that find their aggregate by its key, in the shard of its warehouse.
template <record... Command, class Context, class Key>
Context& keyed(Context&& context, Key key) {
  return context.template handles<Command...>().template keyed_by<Command...>(key).template colocated_with<Command...>(home);
}

void declare_participants(system_builder& s) {
  keyed<import_warehouse, read_warehouse, pay_warehouse>(s.context<warehouse>("warehouse", "warehouse", "warehouses"), warehouse_key)
      .records<warehouse_imported, warehouse_paid>()
      .overlaps<pay_warehouse>()
      .for_import_only<import_warehouse>();

  keyed<import_district, read_district, take_number, pay_district>(s.context<district>("district", "district", "districts"), district_key)
      .records<district_imported, number_taken, district_paid>()
      .overlaps<pay_district>()
      .for_import_only<import_district>();

  keyed<import_customer, read_customer, pay_customer, bill_customer>(s.context<customer>("customer", "customer", "customers"), customer_key)
      .records<customer_imported, customer_paid, customer_billed>()
      .for_import_only<import_customer>()
      .finder("findByName", &customer::w_id, &customer::d_id, &customer::c_last)
      .sum_all("sumByWarehouse", home);

  s.context<item>("item", "item", "items")
      .handles<import_item>()
      .records<item_imported>()
      .for_import_only<import_item>()
      .is_reference_data();

  keyed<import_stock, read_stock, take_stock>(s.context<stock>("stock", "stock", "stocks"), stock_key)
      .records<stock_imported, stock_taken>()
      .for_import_only<import_stock>()
      .sum_all("sumByWarehouse", home);

  keyed<queue_order, find_order, dequeue_order>(s.context<new_order>("neworder", "newOrder", "newOrders"), order_key)
      .records<order_queued, order_dequeued>()
      .index(&new_order::w_id, &new_order::d_id, &new_order::o_id);
}

// Order-Status has no coordinator. It is two queries: of a customer, and of the index of the orders.
void declare_coordinators(system_builder& s) {
  s.context<order>("order", "order", "orders")
      .handles<place_order, import_order, read_order, deliver_order>()
      .records<order_placed, order_imported, order_delivered>()
      .asks<read_warehouse, read_customer, take_stock, take_number, queue_order>()
      .colocated_with<place_order, import_order>(home)
      .on_create<place_order>()
      .for_import_only<import_order>()
      .index(&order::w_id, &order::d_id, &order::c_id, &order::o_id);

  s.context<payment>("payment", "payment", "payments")
      .handles<make_payment, import_payment>()
      .records<payment_made, payment_imported>()
      .asks<pay_customer, pay_district, pay_warehouse>()
      .colocated_with<make_payment, import_payment>(home)
      .on_create<make_payment>()
      .for_import_only<import_payment>()
      .sum_all("sumByWarehouse", home);

  s.context<delivery>("delivery", "delivery", "deliveries")
      .handles<deliver>()
      .records<delivery_made>()
      .asks<dequeue_order, deliver_order, bill_customer>()
      .colocated_with<deliver>(home)
      .on_create<deliver>();

  s.context<stock_check>("stockcheck", "stockCheck", "stockChecks")
      .handles<check_stock>()
      .asks<read_district, find_order, read_order, read_stock>()
      .colocated_with<check_stock>(home)
      .on_create<check_stock>();
}

// An invariant compares two sums under the id of one aggregate. These invariants check the steps that keep the consistency conditions 1, 2
// and 4 of clause 3.3.2 true.
void declare_invariants(system_builder& s) {
  const auto by_payment = matched_by(&payment_no::payment_no);
  const auto by_order = matched_by(&order_no::order_no);
  s.invariant("warehouses", "Each payment is in its warehouse's total.")
      .sums(&amount::amount)
      .left("payments", adds<payment_made>)
      .right("warehouses", by_payment, adds<warehouse_paid>);
  s.invariant("districts", "Each payment is in its district's total.")
      .sums(&amount::amount)
      .left("payments", adds<payment_made>)
      .right("districts", by_payment, adds<district_paid>);
  s.invariant("numbers", "Each order has taken one number.")
      .left("orders", adds<order_placed>)
      .right("numbers", by_order, adds<number_taken>);
  s.invariant("lines", "Each line has taken its stock.")
      .left("lines", adds<order_placed>(&o_summary::ol_cnt))
      .right("stocks", by_order, adds<stock_taken>);
}

}  // namespace

system_declaration declare() {
  system_builder s("tpcc");
  declare_participants(s);
  declare_coordinators(s);
  declare_invariants(s);
  return std::move(s).build();
}

}  // namespace domain
