#include "system.hpp"

#include <crema/system_builder.hpp>

namespace warehouse {

result<outcome> decide(const stock& s, const receive_goods& c, const given&) {
  return record_event<goods_received>(c, on_hand{s.on_hand + c.qty});
}
result<outcome> decide(const stock&, const count_stock& c, const given&) { return record_event<stock_counted>(c); }
result<outcome> decide(const stock& s, const reserve& c, const given& g) {
  if (!g.exists) return rejection::no_such("product");
  if (s.on_hand < c.qty) return rejection::conflict("Only " + std::to_string(s.on_hand) + " are in stock.");
  return record_event<reserved>(c, on_hand{s.on_hand - c.qty});
}

result<outcome> decide(const order&, const place_order& c, const given&) { return record_event<order_placed>(c); }
result<outcome> decide(const order&, const confirm_order&, const given&) {
  return record_event<order_confirmed>(status{order_status::confirmed});
}
result<outcome> decide(const order&, const decline_order& c, const given&) {
  return record_event<order_declined>(c, status{order_status::declined});
}

void apply(rows<demand>& all, const order_placed& e, const event_meta&) {
  all.upsert(e.sku, [&](demand& d) { d.qty += e.qty; });
}

system_declaration declare() {
  system_builder s("warehouse");

  s.context<stock>("stock", "stock", "stocks")
      .handles<receive_goods, count_stock, reserve>()
      .records<goods_received, stock_counted, reserved>()
      .keyed_by<receive_goods, reserve>(&sku::sku)
      .on_create<receive_goods>()
      .on_action<count_stock>("count");

  s.context<order>("order", "order", "orders")
      .handles<place_order, confirm_order, decline_order>()
      .records<order_placed, order_confirmed, order_declined>()
      .on_create<place_order>()
      .on_rejected<reserve, decline_order>([](const reserve&, const rejection& why) { return compose<decline_order>(reason{why.detail}); });

  s.whenever<order_placed>().tell<reserve>(id_as<order_id>);
  s.whenever<reserved>().tell<confirm_order>().at(&reserved::order_id);

  s.view<demand>("order", "demand", "demands").keyed_by(&demand::sku).projects<order_placed>();

  return std::move(s).build();
}

}  // namespace warehouse
