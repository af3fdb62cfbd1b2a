#include "order.hpp"

#include "catalog.hpp"
#include "customer.hpp"
#include "pay.hpp"

namespace crema::breakfast {

result<outcome> decide(const order&, const place_order& c, const given& g) {
  if (g.exists) return rejection::already("order", "placed");
  if (!g.reply<customer_joined>()) return ask<check_customer>().at(c.customer_id);
  const for_order id{g.id};
  if (!g.reply<stock_changed>()) return ask<take_stock>(c, id).at(c.catalog_id);
  const auto& food = g.require_reply<stock_changed>();
  if (c.seen_price.value_or(food.price) != food.price)
    return rejection{rejection_kind::conflict, "The price of '" + food.name + "' has changed; read it again.", "unitPrice"};
  if (!g.reply<paid>()) return ask<approve_pay>(c, amount{food.price * c.qty});
  return record_event<ordered>(c, reported_status{}, parcel{food.name, g.require_reply<customer_joined>().address});
}

result<outcome> decide(const order& s, const cancel_order&, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  if (s.status == delivery_status::canceled) return nothing();
  if (!g.reply<delivery_canceled>()) return ask<cancel_delivery>();
  return record_event<order_canceled>(s, cancellation{cancellation_status::canceled});
}

result<outcome> decide(const order& s, const note_delivery& c, const given& g) {
  if (!g.exists || s.status == delivery_status::canceled || s.status == c.status) return nothing();
  return record_event<order_status_changed>(s, reported_status{c.status});
}

}  // namespace crema::breakfast
