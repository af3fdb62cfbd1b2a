// The aggregate that reads the provider's list of balance movements, page by page. Policies pass each movement to the aggregate that
// compares it: a checkout or an account movement. The next page is requested only when the checkouts have kept up, so memory use does not
// grow with the list. A system has only one reconciliation aggregate, and a new run replaces a run that has not ended.
//
// Pure; called by its entity, one message at a time.
#pragma once

#include <cstdint>
#include <optional>

#include <crema/decider.hpp>
#include "modules/payments/calls.hpp"

namespace crema::payments {

inline constexpr std::int64_t day_ms = 24L * 3'600'000;
/// Consecutive runs overlap by this time, because a provider may list a movement late. A run reads the provider's list from the start time
/// of the last completed run, minus this overlap.
inline constexpr std::int64_t overlap_ms = 2 * day_ms;

enum class reconciliation_status : std::uint8_t { running, completed, failed };
constexpr auto texts(reconciliation_status) { return one_of("Running", "Completed", "Failed"); }

/// A run is overdue if it has not completed this long after it was requested. If a new run replaces an unfinished run, the earlier deadline
/// still applies.
inline constexpr std::int64_t run_ms_max = 3'600'000;

/// How far the completed runs have compared the provider's list. Health uses it to report an overdue reconciliation.
struct comparison_progress {
  std::optional<timestamp> compared_until{}, due_at{};
  std::string last_error{};
  static field_list fields() {
    using p = comparison_progress;
    return {field<&p::compared_until>("comparedUntil").described_as("All movements up to this time have been read."),
            field<&p::due_at>("dueAt").described_as("The deadline by which a run must complete. Null if the last run has completed."),
            field<&p::last_error>("lastError").length(0, reason_length_max).hide()};
  }
};

/// Whether the run lists a provider other than payment.provider. Such a run does not advance the progress of the current provider.
struct is_former_provider {
  bool is_former_provider = false;
  static field_list fields() { return {field<&is_former_provider::is_former_provider>("isFormerProvider").hide()}; }
};

/// Crema supports two providers, and a run reads the list of only one. This field remembers the position for the provider that the current
/// run does not read: the time from which its list must be read next. Null if that provider's list was never read in the current mode (test
/// or live).
struct other_since {
  std::optional<timestamp> other_since{};
  static field_list fields() { return {field<&other_since::other_since>("otherSince").hide()}; }
};

/// The provider for which another run starts when the current run ends. Empty if no run is queued.
struct next_provider {
  std::string next_provider{};
  static field_list fields() { return {field<&next_provider::next_provider>("nextProvider").hide()}; }
};

struct reconciliation_began : event<"ReconciliationBegan", run, provider, mode, period, other_since, is_former_provider> {};
struct page_listed : event<"MovementsPageListed", run, provider, mode, entries, cursor> {};
struct rerun_requested : event<"ReconciliationRerunRequested", next_provider> {};
struct reconciliation_completed : event<"ReconciliationCompleted", provider, period> {};
struct reconciliation_failed : event<"ReconciliationFailed", reason> {};
struct stray_statement_noted : event<"StrayStatementNoted", statement> {};

struct reconciliation_progress {
  std::int64_t listed = 0;
  static field_list fields() {
    return {field<&reconciliation_progress::listed>("listed").described_as("The entries that this run has read.")};
  }
};
struct reconciliation : state<"reconciliation", status<reconciliation_status>, run, provider, mode, period, reconciliation_progress, reason,
                              other_since, is_former_provider, next_provider, comparison_progress> {};

/// A reconciliation aggregate that has never run is archived. It has only forwarded reports about payments that have no checkout.
inline bool archived(const reconciliation& s) { return s.run == 0; }

void evolve(reconciliation&, const reconciliation_began&);
void evolve(reconciliation&, const page_listed&);
void evolve(reconciliation&, const reconciliation_completed&);
void evolve(reconciliation&, const reconciliation_failed&);
inline void evolve(reconciliation&, const stray_statement_noted&) {}

struct run_request {
  std::optional<timestamp> since{};
  std::optional<std::string> provider{};
  static field_list fields() {
    return {field<&run_request::since>("since").described_as("Lists movements from this time on, if that is earlier than usual."),
            field<&run_request::provider>("provider").described_as("Default: payment.provider.").with_example("\"stripe\"")};
  }
};
struct reconcile : command<"reconcile_payments", run_request> {};
/// Starts a run, for a webhook that does not name its checkout. If a run is in progress, the new run starts after it has ended.
struct reconcile_soon : command<"reconcile_payments_soon", provider> {};
/// Carries a webhook about a payment or refund whose checkout does not exist, for example because a restore has lost it.
struct note_stray_statement : command<"note_stray_payment_statement", statement> {};
/// Wraps a provider's report whose checkout does not exist, so that the reconciliation can handle it. Returns nullopt if the report has
/// neither a payment nor a refund.
std::optional<note_stray_statement> as_stray_statement(const note_statement& c);
struct continue_listing : command<"continue_movements_list", run, cursor> {};

result<outcome> decide(const reconciliation&, const reconcile&, const given&);
result<outcome> decide(const reconciliation&, const reconcile_soon&, const given&);
result<outcome> decide(const reconciliation&, const note_stray_statement&, const given&);
result<outcome> decide(const reconciliation&, const continue_listing&, const given&);
result<outcome> decide(const reconciliation&, const note_page&, const given&);
result<outcome> decide(const reconciliation&, const note_list_failed&, const given&);

}  // namespace crema::payments
