// Reads the provider's list of payments and refunds, page by page. Policies pass each entry to its checkout, which compares it.
// There is one; a new run replaces one that has not ended.
//
// Pure; called by its entity, one message at a time.
#pragma once

#include <cstdint>
#include <optional>

#include <crema/decider.hpp>
#include "modules/payments/calls.hpp"

namespace crema::payments {

inline constexpr std::int64_t day_ms = 24 * 3'600'000;
/// A run lists this much of the time before the last completed one: Stripe lists a payment by when its session began.
inline constexpr std::int64_t overlap_ms = 2 * day_ms;
inline constexpr std::int64_t first_period_ms = 30 * day_ms;

enum class reconciliation_status : std::uint8_t { running, completed, failed };
constexpr auto texts(reconciliation_status) { return one_of("Running", "Completed", "Failed"); }

struct reconciliation_began : event<"ReconciliationBegan", run, provider, period> {};
struct page_listed : event<"PaymentsPageListed", entries> {};
struct reconciliation_completed : event<"ReconciliationCompleted", provider, period> {};
struct reconciliation_failed : event<"ReconciliationFailed", reason> {};

struct reconciliation_progress {
  std::int64_t listed = 0;
  static field_list fields() {
    return {field<&reconciliation_progress::listed>("listed").described_as(
        "Payments and refunds of this run that have a reference of Crema's form.")};
  }
};
struct reconciliation : state<"reconciliation", status<reconciliation_status>, run, provider, period, reconciliation_progress, reason> {};

void evolve(reconciliation&, const reconciliation_began&);
void evolve(reconciliation&, const page_listed&);
void evolve(reconciliation&, const reconciliation_completed&);
void evolve(reconciliation&, const reconciliation_failed&);

struct earliest {
  std::optional<timestamp> since;
  static field_list fields() {
    return {field<&earliest::since>("since").described_as("Lists payments from this time on, if that is earlier than usual.")};
  }
};
struct reconcile : command<"reconcile_payments", earliest> {};

result<outcome> decide(const reconciliation&, const reconcile&, const given&);
result<outcome> decide(const reconciliation&, const note_page&, const given&);
result<outcome> decide(const reconciliation&, const note_list_failed&, const given&);

}  // namespace crema::payments
