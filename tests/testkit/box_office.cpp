#include "tests/testkit/box_office.hpp"

#include <crema/system_builder.hpp>

namespace crema::box_office {

namespace {
bool has(const given& g, bug planted) { return g.setting<std::int64_t>("bug") == static_cast<std::int64_t>(planted); }
}  // namespace

result<outcome> decide(const order&, const place& c, const given& g) {
  static std::int64_t calls = 0;
  if (g.exists) return rejection::already("order", "placed");
  if (has(g, bug::needs_password) && c.buyer != "sesame") return rejection::invalid("buyer", "Only sesame may order.");
  if (const auto* paid = g.reply<charged>())
    return record_event<placed>(c, *paid, status{order_status::held}).then_after(hold_time, expire{});
  total sum{has(g, bug::impure) ? ++calls : 0};
  for (const auto& s : c.seats) sum.total += s.price.amount;
  return ask<charge>(sum);
}

result<outcome> decide(const order& s, const confirm&, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  if (s.status == order_status::expired && !has(g, bug::late_confirm)) return rejection::conflict("This order has expired.");
  return record_once<confirmed>(s, g, status{order_status::confirmed});
}

result<outcome> decide(const order& s, const expire&, const given& g) {
  if (s.status == order_status::held) return record_once<expired>(s, g, status{order_status::expired});
  return has(g, bug::endless_timer) ? nothing().then_after(hold_time, expire{}) : nothing();
}

result<outcome> decide(const payment&, const charge& c, const given&) { return record_event<charged>(c); }

result<outcome> decide(const payment& s, const refund&, const given& g) {
  return g.exists ? record_event<refunded>(s, is_refunded{true}) : nothing();
}

void evolve(payment& s, const charged& e) { s = compose<payment>(e, is_refunded{false}); }

system_declaration declare(bug planted, bool with_view) {
  system_builder s("boxoffice");
  s.setting({"bug", static_cast<std::int64_t>(planted), "The bug that is planted.", 0, 9});
  s.context<order>("order", "order", "orders")
      .handles<place, confirm, expire>()
      .records<placed, confirmed, expired>()
      .asks<charge>()
      .on_create<place>()
      .on_action<confirm>("confirm")
      .finder("findByStatus", &order::status);
  s.context<payment>("payment", "payment", "payments").handles<charge, refund>().records<charged, refunded>();
  if (planted != bug::no_refund) s.whenever<expired>().tell<refund>();
  s.whenever<placed>().notify("order", [planted](const placed& e) {
    static int sent = 0;
    return notification{e.buyer, planted == bug::impure_notification ? std::to_string(++sent) : "Your seats are held.", "order"};
  });
  s.invariant("payments", "Each order that has not expired is paid.")
      .sums(&total::total)
      .left("ordered", adds<placed>, subtracts<expired>)
      .right("paid", adds<charged>, subtracts<refunded>);
  if (with_view)
    s.view<takings>("order", "taking", "takings")
        .adds_up(&takings::total)
        .finder("findByTill", &takings::till)
        .sum("sumByTill", "findByTill")
        .on<placed>(
            [](rows<takings>& all, const placed& e, const event_meta&) { all.upsert(1, [&](takings& row) { row.total += e.total; }); });
  return std::move(s).build();
}

}  // namespace crema::box_office
