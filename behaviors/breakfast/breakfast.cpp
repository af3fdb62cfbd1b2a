#include "breakfast.hpp"

#include <utility>

#include <crema/system_builder.hpp>
#include "catalog.hpp"
#include "customer.hpp"
#include "delivery.hpp"
#include "order.hpp"
#include "pay.hpp"
#include "views.hpp"

namespace crema::breakfast {

system_declaration breakfast() {
  system_builder s("breakfast");
  s.staff_roles({"rider"});
  s.spring_compatible();
  s.setting({"autoShip", true, "Whether deliveries start automatically."});
  s.add_event_attribute("me", true);

  s.context<customer>("customer", "customer", "customers")
      .handles<join, replace_customer, change_customer, leave, check_customer>()
      .records<customer_joined, customer_changed, customer_left>()
      .on_create<join>()
      .on_replace<replace_customer>()
      .on_patch<change_customer>()
      .on_remove<leave>()
      .permits("customer", {"create"})
      .permits_own("customer", &customer::own_id, {"read", "replace", "change", "remove"});

  s.context<catalog>("foodCatalog", "foodCatalog", "foodCatalogs")
      .handles<register_catalog, replace_catalog, change_catalog, remove_catalog, take_stock, give_back_stock>()
      .records<catalog_registered, catalog_changed, catalog_removed, stock_changed>()
      .overlaps<take_stock, give_back_stock>()
      .on_create<register_catalog>()
      .on_replace<replace_catalog>()
      .on_patch<change_catalog>()
      .on_remove<remove_catalog>()
      .permits("customer", {"read"});

  s.context<order>("order", "order", "orders")
      .handles<place_order, cancel_order, note_delivery>()
      .records<ordered, order_canceled, order_status_changed>()
      .on_create<place_order>()
      .colocated_with<place_order>(&place_order::catalog_id)
      .asks<check_customer, take_stock, approve_pay, cancel_delivery>()
      .on_remove<cancel_order>()
      .finder("findByCustomerid", &order::customer_id)
      .permits_own("customer", &order::customer_id, {"read", "create", "remove"});

  s.context<pay>("pay", "pay", "pays")
      .handles<approve_pay, cancel_pay>()
      .records<paid, canceled>()
      .finder("findByOrderid", &pay::order_id)
      .index(&pay::amount);

  s.context<delivery>("delivery", "delivery", "deliveries")
      .handles<prepare_delivery, start_delivery, complete_delivery, cancel_delivery, put_back_delivery>()
      .records<delivery_ordered, shipped, delivered, delivery_canceled, delivery_put_back>()
      .on_status<start_delivery>("Delivery Start")
      .on_status<complete_delivery>("Delivery Completed")
      .on_status<put_back_delivery>("Ordered")
      .finder("findByOrderId", &delivery::order_id)
      .finder_among("findByStatus", &delivery::status, {"Ordered", "Delivery Start"})
      .permits("rider", {"read", "Delivery Start", "Delivery Completed", "Ordered"});

  // Policies.
  s.whenever<ordered>().tell<prepare_delivery>();
  s.whenever<shipped>().tell<note_delivery>();
  s.whenever<delivered>().tell<note_delivery>();
  s.whenever<delivery_put_back>().tell<note_delivery>();

  s.whenever<delivery_canceled>().tell<cancel_pay>();
  s.whenever<canceled>()
      .tell<give_back_stock>([](const canceled& e) { return compose<give_back_stock>(qty{e.qty}, for_order{e.order_id}); })
      .at(&canceled::catalog_id);

  // Invariants. Each is checked separately for each order.
  s.invariant("payments", "Every ordered item is paid for.")
      .sums(&qty::qty)
      .left("ordered", adds<ordered>, subtracts<order_canceled>)
      .right("paid", adds<paid>(&paid_order::qty), subtracts<canceled>(&paid_order::qty));

  s.invariant("stock", "Every ordered item is deducted from the stock.")
      .sums(&qty::qty)
      .left("ordered", adds<ordered>, subtracts<order_canceled>)
      .right("taken", matched_by(&for_order::for_order), subtracts<stock_changed>(&stock_change::stock_change));

  s.invariant("deliveries", "Each valid order has a delivery.")
      .left("orders", adds<ordered>, subtracts<order_canceled>)
      .right("deliveries", adds<delivery_ordered>, subtracts<delivery_canceled>);

  // Views.
  s.view<my_order>("customer", "myOrder", "myOrders")
      .per_aggregate()
      .projects<ordered, delivery_ordered, shipped, delivered, delivery_canceled, delivery_put_back>()
      .finder("findByCustomerid", &my_order::customer_id)
      .permits_own("customer", &my_order::customer_id, {"read"});

  s.view<delivery_note>("delivery", "deliveryNote", "deliveryNotes")
      .per_aggregate()
      .projects<ordered, delivered, delivery_canceled>()
      .permits_own("customer", &delivery_note::customer_id, {"read"})
      .permits("rider", {"read"});

  s.view<catalog_view>("foodCatalog", "foodCatalogView", "foodCatalogViews")
      .per_aggregate()
      .projects<catalog_registered, catalog_changed, catalog_removed, stock_changed>()
      .finder("findByName", &catalog_view::name)
      .permits("customer", {"read"});

  return std::move(s).build();
}

}  // namespace crema::breakfast
