#include "modules/payments/refund_ledger.hpp"

#include <algorithm>

namespace crema::payments {

namespace {

// A provider may still complete a request after it has returned an error, but not after it has forgotten the request's idempotency key.
constexpr std::int64_t completes_within_ms = 24L * 3'600'000;

// Compares the provider's ids if both refunds have one, and otherwise Crema's idempotency keys. The ids take precedence, because the
// provider may execute one request twice, which makes two refunds with one key.
bool is_same_refund(const refund_entry& a, const refund_entry& b) {
  if (!a.provider_id.empty() && !b.provider_id.empty()) return a.provider_id == b.provider_id;
  return !a.key.empty() && a.key == b.key;
}

// Whether the provider's report replaces the known entry of a refund. It does so in three cases:
// - The reported status comes later in the enum.
// - Only the report has a provider id. Crema may merely have inferred the known status, such as a failure, so the report overrides it.
// - The status is the same, but the reason why the refund is stalled has changed.
bool moves_forward(const refund_entry& known, const refund_entry& reported) {
  return reported.status > known.status || (known.provider_id.empty() && !reported.provider_id.empty()) ||
         (reported.status == known.status && reported.stall_reason != known.stall_reason);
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

std::vector<refund_entry> refund_ledger::changes_by(const provider_statement& reported, timestamp now) const {
  std::vector<refund_entry> changes;
  auto after = *this;  // two refunds of one statement may have the same key
  for (const auto& r : reported.refunds) {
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
  if (reported.coverage != refund_coverage::all) return changes;
  for (const auto& known : refunds) {
    const bool is_listed = std::ranges::any_of(reported.refunds, [&](const auto& r) { return is_same_refund(known, r); });
    if (!is_listed && known.status == refund_status::unknown && now.ms - known.requested_at.ms >= completes_within_ms)
      changes.emplace_back(known).status = refund_status::failed;
  }
  return changes;
}

}  // namespace crema::payments
