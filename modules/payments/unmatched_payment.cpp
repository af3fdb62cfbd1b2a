#include "modules/payments/unmatched_payment.hpp"

#include <algorithm>
#include <utility>

#include <crema/placement.hpp>
#include "modules/payments/step.hpp"

namespace crema::payments {

namespace {

using unmatched_step = step<unmatched_payment>;

std::int64_t resolved_of(const unmatched_payment& s) { return s.status == unmatched_status::accepted ? s.price.amount : s.at_provider(); }

void change_refund(unmatched_step& d, const refund_entry& changed, const std::string& why) {
  auto after = d.s;
  after.put(changed);
  d.record<unmatched_refund_changed>(refund{changed}, reason{why}, resolved{resolved_of(after) - resolved_of(d.s)});
}

}  // namespace

void evolve(unmatched_payment& s, const unmatched_refund_changed& e) {
  s.put(e.refund);
  s.reason = e.reason;
  if (s.status == unmatched_status::accepted) return;
  if (s.sum_of(refund_status::succeeded) >= s.price.amount)
    s.status = unmatched_status::refunded;
  else
    s.status = s.committed() >= s.price.amount ? unmatched_status::refunding : unmatched_status::unmatched;
}

std::uint64_t unmatched_number(const provider_statement& told) {
  return std::max<std::uint64_t>(1, placement_hash(told.provider + ":" + told.payment_id) & ((std::uint64_t{1} << 48U) - 1));
}

result<outcome> decide(const unmatched_payment& s, const note_unmatched& c, const given& g) {
  const auto& told = c.statement;
  if (g.exists && told.payment_id != s.payment_id)
    return rejection::conflict("The payment " + told.payment_id + " has the same number as " + s.payment_id +
                               "; refund it at the provider.");
  const unmatched_facts named{{told.provider}, {told.reference}, {told.session_id}, {told.payment_id}, {told.price}};
  unmatched_step d(g.exists ? s : compose<unmatched_payment>(s, named), g);
  const bool is_known = g.exists || told.state == session_state::paid;
  if (!g.exists && is_known) d.record<unmatched_payment_found>();
  const auto changes = is_known ? s.changes_by(told, g.now) : std::vector<refund_entry>();
  for (const auto& changed : changes) change_refund(d, changed, told.reason);
  const bool was_refused = told.source == statement_source::refund && !changes.empty() && changes.front().status == refund_status::failed;
  if (was_refused || told.coverage == refund_coverage::unlisted) d.call<fetch_unmatched_refunds>(statement_source::fetch);
  return std::move(d.decided);
}

result<outcome> decide(const unmatched_payment& s, const refund_unmatched&, const given& g) {
  if (!is_unresolved(s)) return rejection::already("payment", "refunded or accepted");
  const refund wanted{{g.random_token(), {}, s.price.amount - s.committed(), refund_status::requested, refund_cause::request, g.now}};
  unmatched_step d(s, g);
  change_refund(d, wanted.refund, {});
  d.call<create_unmatched_refund>(statement_source::refund, wanted);
  return std::move(d.decided);
}

result<outcome> decide(const unmatched_payment& s, const accept_unmatched&, const given&) {
  if (!is_unresolved(s)) return rejection::already("payment", "refunded or accepted");
  return record_event<unmatched_payment_accepted>(resolved{s.price.amount - resolved_of(s)});
}

result<outcome> decide(const unmatched_payment& s, const audit_unmatched&, const given& g) {
  unmatched_step d(s, g);
  if (s.has_unsettled()) d.call<fetch_unmatched_refunds>(statement_source::fetch);
  return std::move(d.decided);
}

}  // namespace crema::payments
