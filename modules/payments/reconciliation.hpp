// Reads the provider's list of balance movements, page by page. Policies pass each to the aggregate that compares it: a checkout or an
// account movement. The next page is requested when the checkouts have kept up, so a run's memory does not grow with the list.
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
/// A run lists this much of the time before the last completed one: a provider may list a movement late.
inline constexpr std::int64_t overlap_ms = 2 * day_ms;

enum class reconciliation_status : std::uint8_t { running, completed, failed };
constexpr auto texts(reconciliation_status) { return one_of("Running", "Completed", "Failed"); }

/// Whether the last run that ended before this one has failed.
struct follows_failure {
  bool follows_failure = false;
  static field_list fields() { return {field<&follows_failure::follows_failure>("followsFailure").hide()}; }
};

/// Where the next run for the other provider starts, if that was ever listed in this mode.
struct other_since {
  std::optional<timestamp> other_since{};
  static field_list fields() { return {field<&other_since::other_since>("otherSince").hide()}; }
};

/// The provider whose run follows this one; empty: none.
struct next_provider {
  std::string next_provider{};
  static field_list fields() { return {field<&next_provider::next_provider>("nextProvider").hide()}; }
};

struct reconciliation_began : event<"ReconciliationBegan", run, provider, mode, period, other_since> {};
struct page_listed : event<"MovementsPageListed", run, provider, mode, entries, cursor> {};
struct rerun_requested : event<"ReconciliationRerunRequested", next_provider> {};
struct reconciliation_completed : event<"ReconciliationCompleted", provider, period, follows_failure> {};
struct reconciliation_failed : event<"ReconciliationFailed", reason, follows_failure> {};

struct reconciliation_progress {
  std::int64_t listed = 0;
  static field_list fields() {
    return {field<&reconciliation_progress::listed>("listed").described_as("The entries that this run has read.")};
  }
};
struct reconciliation : state<"reconciliation", status<reconciliation_status>, run, provider, mode, period, reconciliation_progress, reason,
                              other_since, next_provider, follows_failure> {};

void evolve(reconciliation&, const reconciliation_began&);
void evolve(reconciliation&, const page_listed&);
void evolve(reconciliation&, const reconciliation_completed&);
void evolve(reconciliation&, const reconciliation_failed&);

struct run_request {
  std::optional<timestamp> since{};
  std::optional<std::string> provider{};
  static field_list fields() {
    return {field<&run_request::since>("since").described_as("Lists movements from this time on, if that is earlier than usual."),
            field<&run_request::provider>("provider").described_as("Default: payment.provider.").with_example("\"stripe\"")};
  }
};
struct reconcile : command<"reconcile_payments", run_request> {};
/// For a webhook that does not name its checkout. It lets the present run end first.
struct reconcile_soon : command<"reconcile_payments_soon", provider> {};
struct continue_listing : command<"continue_movements_list", run, cursor> {};

result<outcome> decide(const reconciliation&, const reconcile&, const given&);
result<outcome> decide(const reconciliation&, const reconcile_soon&, const given&);
result<outcome> decide(const reconciliation&, const continue_listing&, const given&);
result<outcome> decide(const reconciliation&, const note_page&, const given&);
result<outcome> decide(const reconciliation&, const note_list_failed&, const given&);

}  // namespace crema::payments
