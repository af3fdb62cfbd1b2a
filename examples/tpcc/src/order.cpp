// New-Order (clause 2.4), and the other rules of an order. A rule runs again after each round of asks, and tells from the replies that it
// already has which round comes next.
#include "order.hpp"

#include <algorithm>

#include "district.hpp"
#include "new_order.hpp"
#include "warehouse.hpp"

namespace domain {

namespace {

template <class Line>
o_summary summary_of(const std::vector<Line>& all, const w_id& home, const given& g) {
  return {g.now, std::ssize(all), std::ranges::all_of(all, [&](const Line& l) { return l.supply_w_id == home.w_id; })};
}

total sum_of(const lines& all) {
  total sum;
  for (const auto& l : all.lines) sum.total += l.amount;
  return sum;
}

// The last round of New-Order: all participants have replied.
result<outcome> record_order(const place_order& c, o_id number, const given& g) {
  const auto stocks = g.replies_of<stock_reply>();
  lines stored;
  screen_lines shown;
  for (std::size_t n = 0; n < c.wanted.size(); ++n) {
    const auto& l = c.wanted[n];
    const auto* const its_item = g.find<item>(l.i_id);
    if (its_item == nullptr) return unknown_item();
    const amount price{l.quantity * its_item->i_price};
    const is_brand brand{stocks[n].is_brand && is_original(its_item->i_data)};
    stored.lines.push_back(order_line::of(l, price, stocks[n]));
    shown.screen_lines.push_back(screen_line::of(l, price, *its_item, stocks[n], brand));
  }
  const auto& terms = g.require_reply<customer_terms>();
  const taxes rates{g.require_reply<warehouse_reply>().tax, g.require_reply<district_reply>().tax};
  const total due{sum_of(stored).total * (10'000 - terms.c_discount) * (10'000 + rates.w_tax + rates.d_tax) / 100'000'000};
  const auto summary = summary_of(c.wanted, c, g);
  return record_event<order_placed>(c, number, summary, stored).answering<order_screen>(c, number, terms, rates, summary, shown, due);
}

}  // namespace

result<outcome> decide(const order&, const place_order& c, const given& g) {
  const order_no self{g.id};
  const auto take = [&](const wanted_line& l) {
    return ask<take_stock>(c, l, w_id{l.supply_w_id}, is_remote{l.supply_w_id != c.w_id}, self);
  };
  if (g.replies.empty()) return ask_all(ask<read_warehouse>(c), ask<read_customer>(c), ask_each(c.wanted, take));

  // All orders of a district contend for the district's lock, so the district is asked late, and stays locked for the shortest time.
  const auto* const its_district = g.reply<district_reply>();
  if (its_district == nullptr) return ask<take_number>(c, self);

  const o_id number{its_district->next_o_id};
  if (g.reply<order_queued>() == nullptr) return ask<queue_order>(c, number, self);
  return record_order(c, number, g);
}

result<outcome> decide(const order&, const import_order& c, const given& g) {
  if (!c.carrier_id && g.replies.empty()) return ask<queue_order>(c, order_no{g.id});
  return record_event<order_imported>(c, summary_of(c.lines, c, g), delivery_d{c.carrier_id ? std::optional(g.now) : std::nullopt});
}

result<outcome> decide(const order& s, const read_order&, const given&) {
  i_ids all;
  for (const auto& l : s.lines) all.i_ids.push_back(l.i_id);
  return nothing().answering<order_items>(all);
}

result<outcome> decide(const order& s, const deliver_order& c, const given& g) {
  return record_event<order_delivered>(c, delivery_d{g.now}).answering<order_bill>(s, sum_of(s));
}

}  // namespace domain
