// The rules of an order. Each is a pure function of the state, the command and `given`, which has the time, the id and other inputs.
#include "order.hpp"

#include <set>

namespace domain {

constexpr std::chrono::minutes hold_time{10};
const money seat_price{15000, "KRW"};

result<outcome> decide(const order&, const place_order& c, const given& g) {
  if (std::set(c.seats.begin(), c.seats.end()).size() < c.seats.size()) return rejection::invalid("seats", "Name each seat once.");
  if (g.replies.empty())
    return ask_each(c.seats, [&](const std::string& name) { return ask<take_seat>(c, seat_name{name}, order_id{g.id}); });
  if (payments::has_provider(g) && !g.reply<payments::checkout_requested>())
    return payments::ask_for_payment(g, seat_price * std::ssize(c.seats), "Tickets", "seats");
  return record_event<order_placed>(c, status{order_status::placed}).then_after(hold_time, expire_order{});
}

result<outcome> decide(const order& s, const pay_order&, const given& g) {
  if (payments::has_provider(g)) return rejection::conflict("Pay on the provider's page; see this order's checkout.");
  if (!g.exists) return rejection::no_such("order");
  if (s.status != order_status::placed) return rejection::conflict("This order is no longer open.");
  return record_event<order_paid>(s, status{order_status::paid});
}

result<outcome> decide(const order& s, const confirm_order&, const given&) {
  return s.status == order_status::placed ? record_event<order_paid>(s, status{order_status::paid}) : nothing();
}

result<outcome> decide(const order& s, const expire_order&, const given&) {
  if (s.status != order_status::placed) return nothing();
  return record_event<order_expired>(s, status{order_status::expired});
}

result<outcome> decide(const order& s, const cancel_order&, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  if (s.status != order_status::placed) return rejection::conflict("This order is no longer open.");
  return record_event<order_canceled>(s, status{order_status::canceled});
}

}  // namespace domain
