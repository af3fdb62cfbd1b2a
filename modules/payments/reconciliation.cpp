#include "modules/payments/reconciliation.hpp"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include <crema/payments.hpp>
#include "modules/payments/settings.hpp"

namespace crema::payments {

namespace {

// A run that has not completed leaves its whole period to the next one.
std::int64_t usual_since_ms(const reconciliation& s, std::string_view chosen, timestamp now) {
  if (s.provider != chosen) return now.ms - first_period_ms;
  return s.status == reconciliation_status::completed ? std::min(s.began_at.ms, now.ms) - overlap_ms : s.since.ms;
}

bool is_present_run(const reconciliation& s, const run& told) { return s.status == reconciliation_status::running && s.run == told.run; }

}  // namespace

void evolve(reconciliation& s, const reconciliation_began& e) { s = compose<reconciliation>(reconciliation{}, e); }
void evolve(reconciliation& s, const page_listed& e) { s.listed += std::ssize(e.entries); }
void evolve(reconciliation& s, const reconciliation_completed& e) {
  s = compose<reconciliation>(s, e, status{reconciliation_status::completed});
}
void evolve(reconciliation& s, const reconciliation_failed& e) { s = compose<reconciliation>(s, e, status{reconciliation_status::failed}); }

result<outcome> decide(const reconciliation& s, const reconcile& c, const given& g) {
  if (!has_provider(g)) return rejection::conflict("There is no payment provider to compare with; set payment.provider.");
  const provider chosen{std::string(provider_in(*g.settings))};
  const auto since_ms = std::min(usual_since_ms(s, chosen.provider, g.now), c.since.value_or(g.now).ms);
  const auto began = compose<reconciliation_began>(run{s.run + 1}, chosen, period{{std::max<std::int64_t>(0, since_ms)}, g.now});
  return record_event(began).then_call_at<list_payments>(chosen.provider, began, cursor{});
}

result<outcome> decide(const reconciliation& s, const note_page& c, const given&) {
  if (!is_present_run(s, c)) return nothing();
  auto listed = c.entries.empty() ? nothing() : record_event<page_listed>(c);
  if (c.cursor.empty()) return std::move(listed).also<reconciliation_completed>(s);
  return std::move(listed).then_call_at<list_payments>(s.provider, s, c);
}

result<outcome> decide(const reconciliation& s, const note_list_failed& c, const given&) {
  return is_present_run(s, c) ? record_event<reconciliation_failed>(c) : nothing();
}

}  // namespace crema::payments
