#include "modules/payments/reconciliation.hpp"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include <crema/payments.hpp>
#include "modules/payments/limits.hpp"
#include "modules/payments/settings.hpp"

namespace crema::payments {

namespace {

// Returns the time from which the next run reads the provider's list. If the last run did not complete, its whole period is read again.
timestamp next_since(const reconciliation& s, timestamp now) {
  return s.status == reconciliation_status::completed ? timestamp{std::min(s.began_at, now).ms - overlap_ms} : s.since;
}

outcome begin_run(outcome decided, const reconciliation& s, const run_request& wanted, const given& g) {
  const provider chosen{wanted.provider.value_or(std::string(provider_in(*g.settings)))};
  const bool has_run = s.run > 0 && s.mode == mode_in(*g.settings);
  timestamp unread_since{g.now.ms - overlap_ms};
  std::optional<timestamp> other;
  if (has_run && chosen.provider == s.provider) {
    unread_since = next_since(s, g.now);
    other = s.other_since;
  } else if (has_run) {
    unread_since = s.other_since.value_or(unread_since);
    other = next_since(s, g.now);
  }
  const auto since = std::min(unread_since, wanted.since.value_or(g.now));
  const auto began =
      compose<reconciliation_began>(run{s.run + 1}, chosen, mode{mode_in(*g.settings)}, period{std::max(since, timestamp{}), g.now},
                                    other_since{other}, is_former_provider{chosen.provider != provider_in(*g.settings)});
  return std::move(decided).also(began).then_call_at<list_movements>(began.provider, began, cursor{});
}

outcome continue_run(outcome decided, const reconciliation& s, const cursor& next, const given& g) {
  if (!next.cursor.empty()) return std::move(decided).then_call_at<list_movements>(s.provider, s, next);
  auto completed = std::move(decided).also<reconciliation_completed>(s);
  if (s.next_provider.empty()) return completed;
  return begin_run(std::move(completed), compose<reconciliation>(s, status{reconciliation_status::completed}),
                   {.provider = s.next_provider}, g);
}

bool is_present_run(const reconciliation& s, const run& reported) {
  return s.status == reconciliation_status::running && s.run == reported.run;
}

}  // namespace

void evolve(reconciliation& s, const reconciliation_began& e) {
  const comparison_progress earlier{s.mode == e.mode ? s.compared_until : std::nullopt,
                                    s.due_at || e.is_former_provider ? s.due_at : timestamp{e.began_at.ms + run_ms_max}, s.last_error};
  s = compose<reconciliation>(reconciliation{}, e, next_provider{s.next_provider == e.provider ? "" : s.next_provider}, earlier);
}
void evolve(reconciliation& s, const page_listed& e) {
  s = compose<reconciliation>(s, e);
  s.listed += std::ssize(e.entries) + std::ssize(e.others);
}
void evolve(reconciliation& s, const reconciliation_completed& e) {
  const auto proven =
      s.is_former_provider ? comparison_progress{s.compared_until, s.due_at, s.last_error} : comparison_progress{e.began_at};
  s = compose<reconciliation>(s, e, status{reconciliation_status::completed}, proven);
}
// A failed run is not retried before the next scheduled time, so the reconciliation is reported as overdue at once.
void evolve(reconciliation& s, const reconciliation_failed& e) {
  s = compose<reconciliation>(s, e, status{reconciliation_status::failed}, comparison_progress{s.compared_until, s.began_at, e.reason});
}

std::optional<note_stray_statement> as_stray_statement(const note_statement& c) {
  if (c.statement.state != session_state::paid && !c.statement.mentions_refunds()) return std::nullopt;
  return compose<note_stray_statement>(c);
}

result<outcome> decide(const reconciliation& s, const reconcile& c, const given& g) {
  if (c.provider && c.provider != stripe_name && c.provider != toss_name)
    return rejection::invalid("provider", "Field 'provider' must be stripe or toss.");
  if (!has_provider(g)) return rejection::conflict("There is no payment provider to compare with; set payment.provider.");
  if (c.provider && c.provider != provider_in(*g.settings) && c.provider != s.provider && !s.other_since)
    return rejection::invalid(
        "provider",
        "Field 'provider' names a provider that this system has never reconciled. Leave the field out, or set payment.provider.");
  return begin_run({}, s, c, g);
}

result<outcome> decide(const reconciliation& s, const reconcile_soon& c, const given& g) {
  if (s.run == 0 || s.status != reconciliation_status::running) return begin_run({}, s, {.provider = c.provider}, g);
  return s.next_provider == c.provider ? nothing() : record_event<rerun_requested>(next_provider{c.provider});
}

// Handles a provider's report for which no checkout exists. If the report is about a completed payment, that payment is listed at once as
// an open item for a manager. A report about a refund lacks the details of the refunded payment, so a reconciliation run is requested,
// which reads those details from the provider's list.
result<outcome> decide(const reconciliation& s, const note_stray_statement& c, const given& g) {
  if (c.statement.state == session_state::paid) return record_event<stray_statement_noted>(c);
  return decide(s, compose<reconcile_soon>(provider{c.statement.provider}), g);
}

result<outcome> decide(const reconciliation& s, const note_page& c, const given& g) {
  if (!is_present_run(s, c)) return nothing();
  if (s.mode != mode_in(*g.settings)) return has_provider(g) ? begin_run({}, s, {}, g) : nothing();
  if (!c.entries.empty()) return record_event<page_listed>(s, c);  // the run continues when a checkout acknowledges the page
  return continue_run(c.others.empty() ? nothing() : record_event<page_listed>(s, c), s, c, g);
}

result<outcome> decide(const reconciliation& s, const continue_listing& c, const given& g) {
  return is_present_run(s, c) ? continue_run({}, s, c, g) : nothing();
}

result<outcome> decide(const reconciliation& s, const note_list_failed& c, const given& g) {
  if (!is_present_run(s, c)) return nothing();
  auto failed = record_event<reconciliation_failed>(s, c);
  return s.next_provider.empty() ? failed : begin_run(std::move(failed), s, {.provider = s.next_provider}, g);
}

}  // namespace crema::payments
