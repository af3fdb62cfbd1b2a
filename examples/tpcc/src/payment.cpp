// Payment (clause 2.5).
#include "payment.hpp"

#include "district.hpp"
#include "warehouse.hpp"

namespace domain {

namespace {

// Clause 2.5.2.2 chooses the customer in the middle. The result is 0 if no customer has the name.
c_id customer_named(const make_payment& c, const given& g) {
  const auto namesakes = g.search<customer>()
                             .where(&customer::w_id, c.c_w_id)
                             .where(&customer::d_id, c.c_d_id)
                             .where(&customer::c_last, c.c_last)
                             .order_by(&customer::c_first)
                             .for_update()
                             .rows();
  return {namesakes.empty() ? 0 : namesakes[(namesakes.size() - 1) / 2].state.c_id};
}

}  // namespace

result<outcome> decide(const payment&, const make_payment& c, const given& g) {
  if (g.replies.empty()) {
    const auto who = c.c_id != 0 ? c_id{c.c_id} : customer_named(c, g);
    if (who.c_id == 0) return rejection::no_such("customer");
    note text;
    for (const auto n : {who.c_id, c.c_d_id, c.c_w_id, c.d_id, c.w_id, c.amount}) text.note += std::to_string(n) + ' ';
    const auto home = district_id::of(w_id{c.c_w_id}, d_id{c.c_d_id});
    const payment_no self{g.id};
    return ask_all(ask<pay_customer>(c, home, who, text), ask<pay_district>(c, self), ask<pay_warehouse>(c, self));
  }

  const auto& its_customer = g.require_reply<customer_reply>();
  const places at{place::of(g.require_reply<warehouse_reply>()), place::of(g.require_reply<district_reply>())};
  const h_date now{g.now};
  return record_event<payment_made>(c, c_id{its_customer.c_id}, now, h_data{at.w_place.name + "    " + at.d_place.name})
      .answering<payment_screen>(c, at, its_customer, now);
}

result<outcome> decide(const payment&, const import_payment& c, const given& g) { return record_event<payment_imported>(c, h_date{g.now}); }

}  // namespace domain
