#include "reservation.hpp"

#include <algorithm>

#include "payment.hpp"
#include "phones.hpp"
#include "receipt.hpp"

namespace crema::preorder {

namespace {

reservation_cancelled cancelled(const reservation_facts& s, timestamp now, bool unpaid) {
  return compose<reservation_cancelled>(s, reservation_status{std::string(reservation_cancelled_status)}, modified_at{now},
                                        cancel_notes{.cancelled = true, .unpaid = unpaid});
}

result<product> product_of(const reserve& c) {
  if (c.is_trusted() || (!c.product_id && !c.product_name && !c.price)) return product(c);
  const auto found = std::ranges::find(phones, c.product_id.value_or(0), &phone::id);
  if (found != phones.end()) return product{found->id, std::string(found->name), found->price};
  std::string known;
  for (const auto& p : phones) known += (known.empty() ? "" : ", ") + std::to_string(p.id);
  return rejection::invalid("productId", "Field 'productId' must name one of the shop's phones: " + known + ".");
}

}  // namespace

result<outcome> decide(const reservation&, const reserve& c, const given& g) {
  if (g.exists) return rejection::already("reservation", "made");
  if (c.status == reservation_cancelled_status)
    return rejection::invalid("status", "Field 'status' must not be 'reservation_cancelled' from the start; leave it out.");
  if (!c.is_trusted() && c.status != wanted_status{}.status)
    return rejection::invalid("status", "Field 'status' is set by the shop; leave it out.");
  const auto reserved = product_of(c);
  if (!reserved) return reserved.why();
  const auto created =
      compose<reservation_created>(c, *reserved, reservation_status{c.status}, created_at{g.now}, modified_at{g.now}, cancel_notes{});
  if (g.reply<payment_created>()) return record_event(created);
  return ask<pay_reservation>(c, *reserved, reservation_id{g.id})
      .recording_if_rejected(created)
      .recording_if_rejected(cancelled(created, g.now, true));
}

result<outcome> decide(const reservation& s, const cancel_reservation& c, const given& g) {
  if (!g.exists) return rejection::no_such("reservation");
  if (!c.is_trusted() && std::chrono::milliseconds(g.now.ms - s.created_at.ms) >= delivery_time)
    return rejection::conflict("The day of this phone's delivery has come, so only the shop can cancel its reservation; ask the shop.");
  return record_event(cancelled(s, g.now, false));
}

}  // namespace crema::preorder
