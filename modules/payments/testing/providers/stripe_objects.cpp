#include "modules/payments/testing/providers/stripe_objects.hpp"

namespace crema::sim {

using nlohmann::json;

http_response stripe_objects::error(unsigned status, const std::string& code, const std::string& message, const std::string& type) {
  json details{{"type", type}, {"message", message}};
  if (!code.empty()) details["code"] = code;
  return response_with_json(status, {{"error", details}});
}

stripe_objects::expansions stripe_objects::below(const expansions& paths, const std::string& field) {
  expansions rest;
  for (const auto& path : paths) {
    if (path == field) rest.emplace_back();
    if (path.starts_with(field + ".")) rest.push_back(path.substr(field.size() + 1));
  }
  return rest;
}

json stripe_objects::session(const ledger_payment& p, const expansions& expand) const {
  const bool is_open = p.state == payment_state::open;
  return {{"id", p.id},
          {"object", "checkout.session"},
          {"created", p.created.ms / 1000},
          {"expires_at", p.expires_at.ms / 1000},
          {"livemode", livemode(p)},
          {"client_reference_id", p.reference},
          {"metadata", p.metadata},
          {"status", is_open                             ? "open"
                     : p.state == payment_state::expired ? "expired"
                                                         : "complete"},
          {"payment_status", p.state == payment_state::paid ? "paid" : "unpaid"},
          {"url", is_open ? json(p.page_url) : json()},
          {"amount_total", p.amount},
          {"currency", p.currency},
          {"payment_intent", intent_field(p, expand)}};
}

json stripe_objects::intent_field(const ledger_payment& p, const expansions& of_parent) const {
  if (!p.was_tried) return nullptr;
  const auto expand = below(of_parent, "payment_intent");
  if (expand.empty()) return p.payment_id;
  json intent{{"id", p.payment_id},
              {"object", "payment_intent"},
              {"amount", p.amount},
              {"amount_received", p.charged()},
              {"currency", p.currency},
              {"metadata", p.intent_metadata},
              {"latest_charge", below(expand, "latest_charge").empty() ? json(id_as("ch_", p.id)) : charge(p)}};
  switch (p.state) {
    case payment_state::paid: intent["status"] = "succeeded"; break;
    case payment_state::processing: intent["status"] = "processing"; break;
    case payment_state::expired: intent["status"] = "canceled"; break;
    default:
      intent["status"] = "requires_payment_method";
      intent["last_payment_error"] = {{"type", "card_error"}, {"code", "card_declined"}, {"message", "Your card was declined."}};
  }
  return intent;
}

json stripe_objects::charge(const ledger_payment& p, const expansions& expand) const {
  return {{"id", id_as("ch_", p.id)},
          {"object", "charge"},
          {"metadata", p.intent_metadata},
          {"balance_transaction", p.movements.empty() ? json() : json(p.movements.front()->id)},
          {"payment_intent", intent_field(p, expand)}};
}

json stripe_objects::refund(const ledger_payment& p, const ledger_refund& r, const expansions& expand) const {
  const bool has_failed = r.state == ledger_refund_state::failed, is_pending = r.state == ledger_refund_state::pending;
  const std::array<json, 4> pending_statuses{"pending", nullptr, "pending", "not_known_yet"};
  const std::array<json, 3> pending_reasons{"processing", "insufficient_funds", nullptr};
  json object{{"id", r.id},
              {"object", "refund"},
              {"created", r.created.ms / 1000},
              {"amount", r.amount},
              {"currency", p.currency},
              {"status", is_pending ? choice_for(r.id, pending_statuses) : json(has_failed ? "failed" : "succeeded")},
              {"pending_reason", is_pending ? choice_for(r.id, pending_reasons) : json()},
              {"failure_reason", has_failed ? json("expired_or_canceled_card") : json()},
              {"metadata", r.metadata},
              {"payment_intent", intent_field(p, expand)}};
  for (const auto* const m : p.movements)
    if (m->refund == &r) object[m->amount > 0 ? "failure_balance_transaction" : "balance_transaction"] = m->id;
  return object;
}

json stripe_objects::dispute(const ledger_payment& p, const expansions& expand) const {
  auto transactions = json::array();
  for (const auto* const m : p.movements)
    if (m->is == ledger_movement::type::dispute) transactions.push_back(transaction_without_source(*m));
  return {{"id", id_as("du_", p.id)},
          {"object", "dispute"},
          {"created", p.dispute->created.ms / 1000},
          {"amount", p.dispute->amount},
          {"currency", p.currency},
          {"status", dispute_statuses.at(static_cast<std::size_t>(p.dispute->state))},
          {"reason", "fraudulent"},
          {"evidence_details", {{"due_by", p.dispute->respond_by.ms / 1000}}},
          {"balance_transactions", transactions},
          {"payment_intent", intent_field(p, expand)}};
}

json stripe_objects::payout(const ledger_movement& m) const {
  const bool has_failed = ledger_.has_failed(m);
  return {{"id", m.payout_id},
          {"object", "payout"},
          {"created", m.created.ms / 1000},
          {"automatic", true},
          {"status", has_failed ? "failed" : "paid"},
          {"failure_code", has_failed ? json("account_closed") : json()}};
}

json stripe_objects::transaction(const ledger_movement& m, const expansions& expand) const {
  const auto of_source = below(expand, "source");
  auto object = transaction_without_source(m), origin = source(m, of_source);
  object["source"] = std::move(of_source.empty() && !origin.is_null() ? origin.at("id") : origin);
  return object;
}

json stripe_objects::transaction_without_source(const ledger_movement& m) const {
  const auto [type, category] = type_and_category(m);
  return {{"id", m.id},
          {"object", "balance_transaction"},
          {"created", m.created.ms / 1000},
          {"type", type},
          {"reporting_category", category},
          {"amount", m.amount},
          {"fee", m.fee},
          {"net", m.amount - m.fee},
          {"currency", m.currency},
          {"exchange_rate", m.exchange_rate > 0 ? json(m.exchange_rate) : json()}};
}

json stripe_objects::source(const ledger_movement& m, const expansions& expand) const {
  using type = ledger_movement::type;
  switch (m.is) {
    case type::payment: return charge(*m.payment, expand);
    case type::refund: return refund(*m.payment, *m.refund, expand);
    case type::dispute: return dispute(*m.payment, expand);
    case type::payout: return payout(m);
    case type::payout_failure: return payout(*m.failed_payout);
    case type::unreadable: return {{"id", "xx_" + m.id}, {"object", "not_known_yet"}, {"balance_transactions", {nullptr}}};
    default: return nullptr;
  }
}

stripe_objects::labels stripe_objects::type_and_category(const ledger_movement& m) const {
  using type = ledger_movement::type;
  constexpr std::array of_failed_refunds{labels{"refund_failure", "refund_failure"}, labels{"adjustment", "other_adjustment"}};
  constexpr std::array of_others{labels{"adjustment", "other_adjustment"}, labels{"reserve_transaction", "risk_reserved_funds"},
                                 labels{"topup_reversal", "topup_reversal"}, labels{"not_known_yet", "not_known_yet"}};
  switch (m.is) {
    case type::payment: return {"charge", "charge"};
    case type::refund: return m.amount < 0 ? labels{"refund", "refund"} : choice_for(m.id, of_failed_refunds);
    case type::dispute: return {"adjustment", m.amount < 0 ? "dispute" : "dispute_reversal"};
    case type::fee: return {"stripe_fee", "fee"};
    case type::adjustment:
    case type::unreadable: return choice_for(m.id, of_others);
    case type::reserve: return {m.amount < 0 ? "payout_minimum_balance_hold" : "payout_minimum_balance_release", "other"};
    case type::payout_failure: return {"payout_failure", "payout_reversal"};
    case type::payout: break;
  }
  return {"payout", "payout"};
}

}  // namespace crema::sim
