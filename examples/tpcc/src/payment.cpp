// Payment (clause 2.5).
#include "payment.hpp"

#include "district.hpp"
#include "surname.hpp"
#include "warehouse.hpp"

namespace domain {

result<outcome> decide(const payment&, const make_payment& c, const given& g) {
  const auto home = district_id::of(w_id{c.c_w_id}, d_id{c.c_d_id});
  const auto* const by_name = g.reply<namesake_reply>();
  if (c.c_id == 0 && by_name == nullptr) return ask<pick_namesake>(c, home);

  const c_id who{by_name != nullptr ? by_name->c_id : c.c_id};
  const auto* const its_customer = g.reply<customer_reply>();
  if (its_customer == nullptr) {
    note text;
    for (const auto n : {who.c_id, c.c_d_id, c.c_w_id, c.d_id, c.w_id, c.amount}) text.note += std::to_string(n) + ' ';
    const payment_no self{g.id};
    return ask_all(ask<pay_customer>(c, home, who, text), ask<pay_district>(c, self), ask<pay_warehouse>(c, self));
  }

  const places at{place::of(*g.reply<warehouse_reply>()), place::of(*g.reply<district_reply>())};
  const h_date now{g.now};
  return record_event<payment_made>(c, who, now, h_data{at.w_place.name + "    " + at.d_place.name})
      .answering<payment_screen>(c, at, *its_customer, now);
}

result<outcome> decide(const payment&, const import_payment& c, const given& g) { return record_event<payment_imported>(c, h_date{g.now}); }

}  // namespace domain
