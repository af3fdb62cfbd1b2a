#include "modules/payments/refund_ledger.hpp"

#include <algorithm>

namespace crema::payments {

namespace {

// A provider may complete a request after its error, but not after it has forgotten the request's key.
constexpr std::int64_t completes_within_ms = 24L * 3'600'000;

// Our key counts only until the provider has named the refund: it may carry out one request twice.
bool is_same_refund(const refund_entry& a, const refund_entry& b) {
  if (!a.provider_id.empty() && !b.provider_id.empty()) return a.provider_id == b.provider_id;
  return !a.key.empty() && a.key == b.key;
}

// The statuses are declared in the order in which they can follow each other. But a failure without a provider id was only inferred, so the
// provider's statement overrides it.
bool moves_forward(const refund_entry& known, const refund_entry& told) {
  return told.status > known.status || (known.provider_id.empty() && !told.provider_id.empty()) ||
         (told.status == known.status && told.stall_reason != known.stall_reason);
}

}  // namespace

std::int64_t refund_ledger::sum_of(refund_status status) const noexcept {
  std::int64_t sum = 0;
  for (const auto& r : refunds) sum += r.status == status ? r.amount : 0;
  return sum;
}

std::int64_t refund_ledger::at_provider() const noexcept { return sum_of(refund_status::pending) + sum_of(refund_status::succeeded); }

std::int64_t refund_ledger::committed() const noexcept {
  return at_provider() + sum_of(refund_status::requested) + sum_of(refund_status::unknown);
}

std::int64_t refund_ledger::unrequested() const noexcept {
  std::int64_t sum = 0;
  for (const auto& r : refunds) sum += r.cause == refund_cause::provider && r.status != refund_status::failed ? r.amount : 0;
  return sum;
}

bool refund_ledger::has(const std::string& provider_id) const noexcept {
  return !provider_id.empty() && std::ranges::count(refunds, provider_id, &refund_entry::provider_id) > 0;
}

bool refund_ledger::has_unsettled() const noexcept { return sum_of(refund_status::pending) + sum_of(refund_status::unknown) > 0; }

void refund_ledger::put(const refund_entry& changed) {
  const auto known = std::ranges::find_if(refunds, [&](const auto& r) { return is_same_refund(r, changed); });
  if (known == refunds.end())
    refunds.push_back(changed);
  else
    *known = changed;
}

std::vector<refund_entry> refund_ledger::changes_by(const provider_statement& told, timestamp now) const {
  std::vector<refund_entry> changes;
  auto after = *this;  // two refunds of one statement may have the same key
  for (const auto& r : told.refunds) {
    const auto known = std::ranges::find_if(after.refunds, [&](const auto& k) { return is_same_refund(k, r); });
    const bool is_duplicate = std::ranges::count(after.refunds, r.key, &refund_entry::key) > 0;
    if (known == after.refunds.end())
      changes.push_back(
          {is_duplicate ? "" : r.key, r.provider_id, r.amount, r.status, refund_cause::provider, now, r.tax_free, false, r.stall_reason});
    else if (moves_forward(*known, r) && (known->provider_id.empty() || !r.provider_id.empty()))
      changes.push_back(
          {known->key, r.provider_id, r.amount, r.status, known->cause, known->requested_at, known->tax_free, false, r.stall_reason});
    else
      continue;
    after.put(changes.back());
  }
  if (told.coverage != refund_coverage::all) return changes;
  for (const auto& known : refunds) {
    const bool is_listed = std::ranges::any_of(told.refunds, [&](const auto& r) { return is_same_refund(known, r); });
    if (!is_listed && known.status == refund_status::unknown && now.ms - known.requested_at.ms >= completes_within_ms)
      changes.emplace_back(known).status = refund_status::failed;
  }
  return changes;
}

}  // namespace crema::payments
