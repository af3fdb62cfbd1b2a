#include "modules/payments/payment_ledger.hpp"

#include <algorithm>

namespace crema::payments {

namespace {

std::int64_t withdrawn_by_bank(const payment_ledger& b) {
  std::int64_t sum = 0;
  for (const auto& d : b.disputes) sum += d.withdrawn;
  return sum;
}

std::int64_t expected_net(const payment_ledger& b) { return b.price.amount - b.at_provider() - withdrawn_by_bank(b); }
std::int64_t not_charged(const payment_ledger& b) {
  return b.charged == 0 ? expected_net(b) : b.price.amount - b.charged.value_or(b.price.amount);
}

std::int64_t outside_missing(const payment_ledger& b) { return std::max<std::int64_t>(0, not_charged(b)) - b.offset_missing; }
std::int64_t outside_refunds(const payment_ledger& b) { return b.unrequested() - b.offset_refunds; }
std::int64_t outside_disputes(const payment_ledger& b) { return withdrawn_by_bank(b) - b.offset_disputes; }

// Returns the amount due to the customer, minus what has been returned or is being returned. The result is negative if a refund that seemed
// to have failed was sent again, and both have succeeded.
std::int64_t due_less_returned(const payment_ledger& b) {
  return b.refund_due - b.waived - (b.committed() - b.unrequested()) - b.offset_refunds - b.offset_disputes - b.offset_missing;
}

// Returns the amount by which the customer would get back more than the price, if the whole refund that is due were sent. This can happen
// if the customer already has money from another source, such as a chargeback.
std::int64_t beyond_price(const payment_ledger& b) { return std::max<std::int64_t>(0, b.refund_due + outside_money(b) - b.price.amount); }

// The next three functions return the differences from the provider's records that a manager can accept: in the amount charged, in refunds,
// and in disputes. Each result includes the part that a manager has already accepted.
std::int64_t payment_difference(const payment_ledger& b) { return b.offset_missing - not_charged(b); }
std::int64_t refund_difference(const payment_ledger& b) { return std::min<std::int64_t>(0, due_less_returned(b)) - outside_refunds(b); }
std::int64_t dispute_difference(const payment_ledger& b) { return -outside_disputes(b); }

std::vector<item_resolution> ways_to_repay(const payment_ledger& b) {
  std::vector<item_resolution> ways;
  if (beyond_price(b) == 0 && b.refunds.size() < refunds_max) ways.push_back(item_resolution::refund);
  if (beyond_price(b) == 0) ways.push_back(item_resolution::waive);
  if (outside_money(b) > 0) ways.insert(holds_refunds(b) ? ways.begin() : ways.end(), item_resolution::offset);
  return ways;
}

// Returns the latest stalled refund: a refund that cannot proceed at the provider until a person acts. Returns null if there is none, or if
// a manager has already accepted the open item that reports this refund.
const refund_entry* stalled_refund(const payment_ledger& b) {
  const auto last = std::find_if(b.refunds.rbegin(), b.refunds.rend(), [](const refund_entry& r) { return !r.stall_reason.empty(); });
  return last == b.refunds.rend() || last->provider_id == b.seen_stall ? nullptr : &*last;
}

open_item item_of_unclaimed(const payment_ledger& b) {
  using r = item_resolution;
  const money net{balance_of(b).provider_net, b.price.currency};
  if (b.precedes_lists) return {item_kind::unmatched_payment, net, {r::exclude}};
  return {item_kind::unmatched_payment, net,
          net.amount > 0 ? std::vector{r::accept, r::refund, r::exclude} : std::vector{r::accept, r::exclude}};
}

}  // namespace

std::int64_t outside_money(const payment_ledger& b) { return outside_refunds(b) + outside_disputes(b) + outside_missing(b); }
std::int64_t outstanding(const payment_ledger& b) { return b.is_excluded ? 0 : std::max<std::int64_t>(0, due_less_returned(b)); }
bool holds_refunds(const payment_ledger& b) { return outside_money(b) > b.tolerated || beyond_price(b) > 0; }

bool is_rest_refunded_outside(const payment_ledger& b) {
  return has_order(b) && due_less_returned(b) == 0 && outside_refunds(b) > 0 && outside_refunds(b) == b.price.amount - b.refund_due;
}

std::array<std::pair<adjustment_cause, std::int64_t>, 5> adjustments_of(const payment_ledger& b) {
  return {{{adjustment_cause::sale, b.accepted_sale},
           {adjustment_cause::missing_payment, b.accepted_missing},
           {adjustment_cause::refund, b.accepted_refunds - b.granted},
           {adjustment_cause::dispute, b.accepted_disputes},
           {adjustment_cause::waiver, b.waived}}};
}

payment_balance balance_of(const payment_ledger& b) {
  auto takings = has_order(b) ? b.price.amount - (b.refund_due - b.granted) : 0;
  for (const auto& [cause, amount] : adjustments_of(b)) takings += amount;
  return {takings, b.is_excluded ? takings : expected_net(b) - not_charged(b) - (b.precedes_lists ? b.price.amount : 0)};
}

std::int64_t loss_of(const payment_ledger& b) { return std::min<std::int64_t>(0, balance_of(b).takings - b.waived); }

refund_balance refund_balance_of(const payment_ledger& b) {
  const auto in_money = [&](std::int64_t amount) { return money{amount, b.price.currency}; };
  const auto refunded = b.sum_of(refund_status::succeeded);
  const auto owed = std::max<std::int64_t>(0, outstanding(b) - beyond_price(b)), held = holds_refunds(b) ? owed : 0;
  return {in_money(refunded + b.waived + b.offset_disputes), in_money(b.committed() - refunded + held), in_money(owed - held)};
}

std::vector<open_item> open_items_of(const payment_ledger& b) {
  if (b.is_excluded || (is_unclaimed(b) && balance_of(b).provider_net == 0)) return {};
  if (is_unclaimed(b)) return {item_of_unclaimed(b)};
  std::vector<open_item> items;
  if (const auto owed = outstanding(b); owed > 0)
    items.push_back({holds_refunds(b) ? item_kind::refund_held : item_kind::refund_due, {owed, b.price.currency}, ways_to_repay(b)});
  const auto add = [&](item_kind kind, std::int64_t amount) {
    if (amount != 0) items.push_back({kind, {amount, b.price.currency}, {item_resolution::accept}});
  };
  const bool is_excess = b.waived > 0 || due_less_returned(b) < 0;
  add(is_excess ? item_kind::excess_refund : item_kind::provider_refund, refund_difference(b) - b.accepted_refunds);
  add(item_kind::dispute, dispute_difference(b) - b.accepted_disputes);
  add(item_kind::missing_payment, payment_difference(b) - b.accepted_missing);
  if (const auto* const r = stalled_refund(b))
    items.push_back({item_kind::refund_stalled, {0, b.price.currency}, {item_resolution::accept}, r->stall_reason});
  return items;
}

void accept_item(payment_ledger& b, item_kind kind) {
  const bool is_all = kind == item_kind::unmatched_payment;
  if (const auto* const r = kind == item_kind::refund_stalled ? stalled_refund(b) : nullptr) b.seen_stall = r->provider_id;
  if (is_all) b.accepted_sale = b.price.amount;
  if (is_all || kind == item_kind::missing_payment) b.accepted_missing = payment_difference(b);
  if (is_all || kind == item_kind::provider_refund || kind == item_kind::excess_refund) b.accepted_refunds = refund_difference(b);
  if (is_all || kind == item_kind::dispute) b.accepted_disputes = dispute_difference(b);
}

void offset_outstanding(payment_ledger& b) {
  b.offset_refunds += std::min(outstanding(b), outside_refunds(b));
  b.offset_disputes += std::min(outstanding(b), outside_disputes(b));
  b.offset_missing += std::min(outstanding(b), outside_missing(b));
  b.accepted_missing = std::max(b.accepted_missing, -outside_missing(b));
  b.accepted_refunds = std::max(b.accepted_refunds, refund_difference(b));
  b.accepted_disputes = std::max(b.accepted_disputes, dispute_difference(b));
}

void release_offsets(payment_ledger& b) {
  b.offset_refunds = std::min(b.offset_refunds, b.unrequested());
  b.offset_disputes = std::min(b.offset_disputes, withdrawn_by_bank(b));
  b.offset_missing = std::clamp<std::int64_t>(not_charged(b), 0, b.offset_missing);
  b.tolerated = std::min(b.tolerated, outside_money(b));
}

}  // namespace crema::payments
