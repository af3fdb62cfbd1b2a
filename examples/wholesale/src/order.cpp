// The rules of an order. It takes what is in stock, waits for the rest, and gets its invoice number when it is shipped.
#include "order.hpp"

namespace domain {
namespace {

// The limits of the fields rule out an overflow.
line with_amount(const priced_line& l) {
  return compose<line>(l, amount{*multiply(l.unit_price * l.quantity, 1_dec - l.discount, rounding::half_up)});
}

}  // namespace

void evolve(order& s, const back_order_filled& e) {
  for (auto& missing : s.back_orders)
    if (missing.product_id == e.product_id) missing.quantity -= e.quantity;
  std::erase_if(s.back_orders, [](const back_order& missing) { return missing.quantity == 0; });
}

// If the customer rejects the order in the second round, the products get their stock back.
result<outcome> decide(const order&, const place_order& c, const given& g) {
  for (const auto& l : c.lines)
    if (std::ranges::count(c.lines, l.product_id, &requested_line::product_id) > 1)
      return rejection::invalid("lines", "List each product only once.");
  if (g.replies.empty()) return ask_each(c.lines, [](const auto& l) { return ask<take_stock>(l).at(l.product_id); });

  const auto allocations = g.replies_of<allocation>();
  list_of<line> priced;
  shortage missing;
  result<money> total = money{};
  for (std::size_t i = 0; i < c.lines.size(); ++i) {
    const auto& l = priced.lines.emplace_back(with_amount(compose<priced_line>(allocations[i], c.lines[i])));
    if (const auto units = l.quantity - allocations[i].quantity) missing.back_orders.push_back(compose<back_order>(l, quantity{units}));
    total = add(*total, l.amount);
    if (!total) return total.why();
  }
  if (!g.reply<credit_approved>()) return ask<check_credit>(c, amount{*total});
  if (!missing.back_orders.empty()) missing.back_ordered_at = g.now;
  return record_event<order_placed>(c, order_date{day_of(g.local)}, priced, missing);
}

// An old order takes no stock and needs no credit. If it was shipped, the old system has invoiced it and collects the payment.
result<outcome> decide(const order&, const import_order& c, const given& g) {
  if (g.exists) return rejection::already("order", "imported");
  list_of<line> priced;
  for (const auto& l : c.lines) priced.lines.push_back(with_amount(l));
  return record_event<order_imported>(c, priced, is_paid{c.shipped_date.has_value()});
}

result<outcome> decide(const order&, const fill_back_order& c, const given&) { return record_event<back_order_filled>(c); }

// The highest number stays the highest until this step commits, and a step that aborts uses no number. So the numbers have no gaps.
result<outcome> decide(const order& s, const ship_order&, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  if (s.shipped_date) return rejection::already("order", "shipped");
  if (!s.back_orders.empty()) return rejection::conflict("The order waits for goods.");
  const auto last = g.search<order>().order_by_descending(&order::invoice_number).limit(1).for_update().rows();
  const auto highest = last.empty() ? 0 : last[0].state.invoice_number.value_or(0);
  return record_event<order_shipped>(shipped_date{day_of(g.local)}, invoice_number{highest + 1});
}

result<outcome> decide(const order& s, const pay_order&, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  if (s.is_paid) return rejection::already("order", "paid");
  return record_event<order_paid>(is_paid{true});
}

// Repairs the amounts that a faulty release has recorded (docs/how-to/move-from-sql.md). A correct order records nothing.
result<outcome> decide(const order& s, const correct_amounts&, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  list_of<line> priced;
  for (const auto& l : s.lines) priced.lines.push_back(with_amount(compose<priced_line>(l)));
  if (std::ranges::equal(priced.lines, s.lines, {}, &line::amount, &line::amount)) return nothing();
  if (s.invoice_number) return rejection::conflict("The order has been invoiced, so its amounts cannot change.");
  return record_event<amounts_corrected>(priced);
}

}  // namespace domain
