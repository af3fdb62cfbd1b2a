#include "adjustment.hpp"

#include <algorithm>

namespace cafe {

namespace {

std::string reason_for(const adjustment_facts& a) {
  constexpr const char* by_cause[] = {"Payment without an order", "Refund at the provider", "Dispute", "Payment missing at the provider",
                                      "Refund paid at the counter"};
  return by_cause[static_cast<std::size_t>(a.cause)] + (" (" + a.payment_id.substr(0, 100) + ")");
}

money without_loss(const adjustment_facts& a) { return {a.adjustment.amount - loss_in(a), a.adjustment.currency}; }

// What was sold is unknown, so the shop's usual rate applies.
line_list unknown_sale(const money& amount, const given& g) {
  return with_tax({{.product_name = "Online payment",
                    .amt = amount.amount < 0 ? -amount : amount,
                    .tax_rate = shop_of(g).tax_rate.value_or(decimal{})}});
}

// Chooses how to share an adjustment among the lines. A negative amount is shared by what remains of each line after refunds and earlier
// adjustments. A positive amount goes back to the lines from which earlier adjustments took money. If all those weights are 0, the amounts
// at which the lines were sold are used.
line_list weights_for(const line_list& sold, const std::vector<std::int64_t>& earlier, const money& amount) {
  auto all = sold;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto unrefunded = -take_back(all[i], all[i].qty - all[i].refunded_qty).amt.amount;
    all[i].amt.amount = std::max<std::int64_t>(0, amount.amount < 0 ? unrefunded + earlier[i] : -earlier[i]);
  }
  return total_of(all).amount > 0 ? all : sold;
}

}  // namespace

result<outcome> decide(const order& s, const adjust_order& c, const given&) {
  // The two receipts of a waiver cancel each other out.
  if (c.cause == payments::adjustment_cause::waiver || s.amt.amount == 0) return record_event<order_adjusted>(s, c, weights{s.lines});
  auto totals = s.adjusted;
  totals.resize(s.lines.size());
  const auto chosen = weights_for(s.lines, totals, without_loss(c)), shares = spread_over(chosen, without_loss(c));
  for (std::size_t i = 0; i < totals.size(); ++i) totals[i] += shares[i].amt.amount;
  return record_event<order_adjusted>(c, weights{chosen}, adjusted{totals});
}

result<outcome> decide(const till& s, const issue_adjustment& c, const given& g) {
  const auto& setup = shop_of(g);
  const auto as_non_sale = [&](non_sale_kind kind, const money& amount) {
    return entered_non_sale{{kind, current_day(s, setup, g), time_text_in_shop(g), c.order_id, *c.method, amount, reason_for(c)}};
  };
  if (c.order_id == 0 && c.adjustment.currency != setup.currency)
    return c.mode == payments::payment_mode::test
               ? nothing()
               : record_event<non_sale_entered>(as_non_sale(non_sale_kind::other_currency, c.adjustment));

  const auto of_sale = without_loss(c);
  const bool knows_lines = total_of(c.lines).amount > 0;
  const lines shares{of_sale.amount == 0 ? line_list() : spread_over(knows_lines ? c.lines : unknown_sale(of_sale, g), of_sale)};
  const order_count sold{c.cause == payments::adjustment_cause::sale ? 1 : 0};
  const auto wanted = compose<issue_receipt>(c, shares, sold, paid_in_mode{c.mode}, pickup{}, reason{reason_for(c)}, is_adjustment{true});
  auto decided = of_sale.amount == 0 ? nothing() : decide(s, wanted, g);
  if (!decided || loss_in(c) == 0) return decided;
  return std::move(*decided).also<non_sale_entered>(as_non_sale(non_sale_kind::loss, {loss_in(c), of_sale.currency}));
}

result<outcome> decide(const order&, const confirm_adjustment& c, const given&) { return record_event<adjustment_confirmed>(c); }

std::vector<issue_adjustment> receipts_for(const adjustment_facts& a, const order_id& id, const lines& sold) {
  const auto online = compose<issue_adjustment>(a, id, sold, tender{payment_method::provider});
  if (a.cause != payments::adjustment_cause::waiver) return {online};
  return {online, compose<issue_adjustment>(online, payments::adjustment{-a.adjustment, a.cause}, tender{payment_method::cash})};
}

}  // namespace cafe
