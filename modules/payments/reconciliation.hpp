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

inline constexpr std::int64_t day_ms = 24L * 3'600'000;
/// A run lists this much of the time before the last completed one: a provider may list a movement late.
inline constexpr std::int64_t overlap_ms = 2 * day_ms;

enum class reconciliation_status : std::uint8_t { running, completed, failed };
constexpr auto texts(reconciliation_status) { return one_of("Running", "Completed", "Failed"); }

/// A run that somebody has asked for must complete within this time, however often another one replaces it.
inline constexpr std::int64_t run_ms_max = 3'600'000;

/// What the runs so far have proven.
struct comparison_progress {
  std::optional<timestamp> compared_until{}, due_at{};
  std::string last_error{};
  static field_list fields() {
    using p = comparison_progress;
    return {field<&p::compared_until>("comparedUntil").described_as("All movements up to this time have been read."),
            field<&p::due_at>("dueAt").described_as("When a run must have completed. Null: the last one has."),
            field<&p::last_error>("lastError").length(0, reason_length_max).hide()};
  }
};

/// The run lists another provider than payment.provider, so it proves nothing about that one.
struct is_former_provider {
  bool is_former_provider = false;
  static field_list fields() { return {field<&is_former_provider::is_former_provider>("isFormerProvider").hide()}; }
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

/// It has only passed on statements.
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
/// For a webhook that does not name its checkout. It lets the present run end first.
struct reconcile_soon : command<"reconcile_payments_soon", provider> {};
/// A webhook about money of a checkout that does not exist, as after a restore.
struct note_stray_statement : command<"note_stray_payment_statement", statement> {};
/// Returns nullopt if the statement is not about money.
std::optional<note_stray_statement> as_stray_statement(const note_statement& c);
struct continue_listing : command<"continue_movements_list", run, cursor> {};

result<outcome> decide(const reconciliation&, const reconcile&, const given&);
result<outcome> decide(const reconciliation&, const reconcile_soon&, const given&);
result<outcome> decide(const reconciliation&, const note_stray_statement&, const given&);
result<outcome> decide(const reconciliation&, const continue_listing&, const given&);
result<outcome> decide(const reconciliation&, const note_page&, const given&);
result<outcome> decide(const reconciliation&, const note_list_failed&, const given&);

}  // namespace crema::payments
