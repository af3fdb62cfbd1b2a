#include "modules/payments/testing/providers/provider_account.hpp"

namespace crema::sim {

ledger_payment* provider_account::find(const std::string& id) const { return by_id_.contains(id) ? by_id_.at(id) : nullptr; }

std::vector<ledger_payment*> provider_account::find_by_reference(const std::string& reference) const {
  return by_reference_.contains(reference) ? by_reference_.at(reference) : std::vector<ledger_payment*>();
}

std::pair<ledger_payment*, ledger_refund*> provider_account::find_refund(const std::string& id) const {
  const auto found = refunds_.find(id);
  if (found == refunds_.end() || found->second.first->is_removed) return {};
  return found->second;
}

ledger_payment& provider_account::add(ledger_payment p) {
  auto& added = ledger_.payments.emplace_back(std::move(p));
  if (added.id.empty()) assign_ids(added, ledger_.payments.size());
  added.created = environment_.now();
  by_id_[added.id] = by_id_[added.payment_id] = &added;
  by_reference_[added.reference].push_back(&added);
  return added;
}

ledger_payment& provider_account::add_paid(ledger_payment p) {
  auto& added = add(std::move(p));
  added.was_tried = true;
  added.state = payment_state::paid;
  charge(added);
  return added;
}

void provider_account::remove(ledger_payment& p) {
  p.is_removed = true;
  p.state = payment_state::expired;  // so that no outcome that was scheduled for the payment takes effect
  by_id_.erase(p.id);
  by_id_.erase(p.payment_id);
  std::erase(by_reference_[p.reference], &p);
}

ledger_payment& provider_account::open(ledger_payment p, const http_request& r, std::chrono::milliseconds lifetime) {
  auto& added = add(std::move(p));
  const auto host = r.header("Host");
  added.page_url = (host ? "http://" + std::string(*host) : "https://provider.example") + "/pay/" + added.id;
  environment_.on_opened(added);
  expire_after(added, lifetime);
  return added;
}

void provider_account::expire_after(ledger_payment& p, std::chrono::milliseconds delay) {
  p.expires_at = {environment_.now().ms + delay.count()};
  environment_.after(delay, [this, &p, was = p.state] {
    if (p.state == was) finish(p, payment_state::expired);
  });
}

void provider_account::set_state(ledger_payment& p, payment_state to) {
  p.state = to;
  if (to != payment_state::paid) return;
  charge(p);
  environment_.on_paid(p);
}

void provider_account::charge(ledger_payment& p) {
  p.paid_at = environment_.now();
  auto& m = move_money_of(p, {movement_type::payment, p.amount});
  m.fee = m.amount * fee_percent / 100;
}

ledger_refund& provider_account::refund(ledger_payment& p, ledger_refund r) {
  auto& added = p.refunds.emplace_back(std::move(r));
  added.id = make_id("re_", refunds_.size() + 1);
  added.created = environment_.now();
  refunds_[added.id] = {&p, &added};
  environment_.process_refund(p, added);
  return added;
}

ledger_movement& provider_account::move_money_of(ledger_payment& p, ledger_movement m) {
  m.payment = &p;
  m.currency = p.currency;
  environment_.convert(m);
  return *p.movements.emplace_back(&move(std::move(m)));
}

ledger_movement& provider_account::move(ledger_movement m) {
  if (m.currency.empty()) m.currency = ledger_.movements.empty() ? "krw" : ledger_.movements.front().currency;
  if (m.failed_payout != nullptr) ledger_.failed_payouts.insert(m.failed_payout->payout_id);
  auto& added = ledger_.movements.emplace_back(std::move(m));
  added.id = make_id("txn_", ledger_.movements.size());
  added.created = environment_.now();
  environment_.on_moved(added);
  return added;
}

const ledger_movement* provider_account::pay_out(std::int64_t missing) {
  auto& all = ledger_.movements;
  const payout_range range{first_unpaid_, all.size()};
  auto amount = -missing;
  for (auto i = range.first_part; i < range.own; ++i) amount += all[i].is_removed() ? 0 : all[i].amount - all[i].fee;
  if (amount <= 0) return nullptr;
  const auto id = payout_id();
  for (auto i = range.first_part; i < range.own; ++i) all[i].payout_id = id;
  payouts_.emplace(id, range);
  first_unpaid_ = range.own + 1;
  return &move(
      {.is = movement_type::payout, .amount = -amount, .payout_id = id, .currency = all[range.first_part].currency, .missing = missing});
}

}  // namespace crema::sim
