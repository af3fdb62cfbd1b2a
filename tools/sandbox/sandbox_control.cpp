// The routes below /sandbox. README.md describes them.
#include "modules/payments/testing/providers/stripe_account.hpp"
#include "tools/sandbox/sandbox.hpp"

namespace crema::sim {

using nlohmann::json;

namespace {

void require_that(bool holds, const std::string& rule) {
  if (!holds) throw std::invalid_argument(rule);
}

std::int64_t positive_amount(const json& given) {
  require_that(given.at("amount") >= 1 && given.at("amount") <= 999'999'999, "amount must be positive, with at most 9 digits");
  return given.at("amount");
}

json describe_payment(const hosted_account& provider, const ledger_payment& p) {
  constexpr std::array statuses{"open", "authorized", "processing", "paid", "declined", "expired"};  // by payment_state
  auto refunds = json::array();
  for (const auto& r : p.refunds)
    refunds.push_back({{"id", r.id}, {"amount", r.amount}, {"status", r.returned() > 0 ? "succeeded" : "failed"}});
  return {{"id", p.id},         {"provider", provider.name}, {"reference", p.reference},
          {"amount", p.amount}, {"currency", p.currency},    {"status", statuses.at(static_cast<std::size_t>(p.state))},
          {"url", p.page_url},  {"charged", p.charged()},    {"refunded", p.charged() - p.refundable()},
          {"refunds", refunds}};
}

struct ledger_sums {
  std::int64_t charges = 0, charged = 0, refunded = 0, net = 0;

  void add(const ledger_payment& p) {
    ++charges;
    charged += p.amount;
    refunded += p.amount - p.refundable();
    net += p.net();
  }
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ledger_sums, charges, charged, refunded, net)

std::vector<ledger_dispute_state> next_dispute_states(const ledger_payment& p) {
  using is = ledger_dispute_state;
  if (!p.dispute) return {is::inquiry, is::chargeback};
  switch (p.dispute->state) {
    case is::inquiry: return {is::closed, is::chargeback};
    case is::chargeback: return {is::under_review, is::won, is::lost};
    case is::under_review: return {is::won, is::lost};
    default: throw std::invalid_argument("this payment's dispute is closed");
  }
}

}  // namespace

// The content type is ignored, so that `curl -d` is enough.
json sandbox::control(const http_request& r) {
  const auto body = r.body.empty() ? json::object() : json::parse(r.body);
  if (match_route(r, "GET /sandbox/ledger")) return ledger(!r.query("totals"));
  if (match_route(r, "GET /sandbox/payments")) return payments(r.query("reference").value_or(""));
  if (match_route(r, "GET /sandbox/messages")) return kakao_.messages();
  if (match_route(r, "GET /sandbox/requests")) return recorded_;
  if (match_route(r, "POST /sandbox/payments")) return add_payment(body);
  if (match_route(r, "POST /sandbox/payouts")) return pay_out(body);
  if (const auto id = match_route(r, "PATCH /sandbox/payments/*")) return alter_payment(payment(*id), body);
  if (const auto id = match_route(r, "POST /sandbox/payments/*/refund")) return refund_in_dashboard(payment(*id), body);
  if (const auto id = match_route(r, "POST /sandbox/payments/*/dispute")) return dispute(payment(*id), body);

  if (const auto id = match_route(r, "DELETE /sandbox/payments/*"))
    owner_of(*id).account->remove(payment(*id));
  else if (const auto refund_id = match_route(r, "POST /sandbox/refunds/*/fail"))
    fail_refund(*refund_id);
  else if (match_route(r, "POST /sandbox/fees"))
    charge_fee(body);
  else if (match_route(r, "PUT /sandbox/faults"))
    set_faults(body);
  else if (match_route(r, "POST /sandbox/webhooks"))
    set_webhooks(body);
  else if (match_route(r, "POST /sandbox/clock"))
    clock_.advance(body.at("byMs"));
  else if (match_route(r, "POST /sandbox/settle"))
    clock_.settle();
  else
    throw std::out_of_range("This is Crema's payment sandbox. tools/sandbox/README.md lists its routes, such as /sandbox/ledger.");
  return json::object();
}

hosted_account& sandbox::provider_named(const std::string& name) {
  require_that(name == stripe_.name || name == toss_.name, "provider must be stripe or toss");
  return name == stripe_.name ? stripe_ : toss_;
}

ledger_payment& sandbox::payment(const std::string& id) {
  auto* const p = owner_of(id).account->find(id);
  if (p == nullptr) throw std::out_of_range("there is no such payment: GET /sandbox/payments lists them");
  return *p;
}

json sandbox::ledger(bool has_references) const {
  ledger_sums total;
  std::map<std::string, ledger_sums> references;
  for (const auto* const provider : {&stripe_, &toss_}) {
    for (const auto& p : provider->account->ledger().payments) {
      if (p.state != payment_state::paid) continue;
      total.add(p);
      if (has_references) references[p.reference].add(p);
    }
  }
  json result = total;
  if (has_references) result["references"] = references;
  return result;
}

json sandbox::payments(const std::string& reference) const {
  auto found = json::array();
  for (const auto* const provider : {&stripe_, &toss_})
    for (const auto& p : provider->account->ledger().payments)
      if (!p.is_removed && (reference.empty() || p.reference == reference)) found.push_back(describe_payment(*provider, p));
  return found;
}

json sandbox::add_payment(const json& body) {
  const auto given =
      with_defaults(body, {{"provider", ""}, {"reference", ""}, {"currency", "krw"}, {"amount", 0}, {"metadata", json::object()}});
  const auto& provider = provider_named(given["provider"]);
  ledger_payment p{.reference = given["reference"], .currency = given["currency"], .amount = positive_amount(given)};
  p.metadata = p.intent_metadata = given["metadata"].get<ledger_metadata>();
  return describe_payment(provider, provider.account->add_paid(std::move(p)));
}

json sandbox::alter_payment(ledger_payment& p, const json& body) {
  const auto given = with_defaults(body, {{"amount", p.amount}, {"status", ""}});
  const auto amount = positive_amount(given);
  const bool expires = body.contains("status"), is_waiting = p.state == payment_state::open || p.state == payment_state::authorized;
  require_that(!expires || (given["status"] == "expired" && is_waiting), "status can only become expired, while the payment waits");
  if (!p.movements.empty()) p.movements.front()->amount = p.movements.front()->amount * amount / p.amount;
  p.amount = amount;
  if (expires) owner_of(p.id).account->finish(p, payment_state::expired);
  return describe_payment(owner_of(p.id), p);
}

json sandbox::refund_in_dashboard(ledger_payment& p, const json& body) {
  const auto amount = positive_amount(with_defaults(body, {{"amount", p.net()}}));
  require_that(amount <= p.net(), "amount must be at most what is left of the payment: " + std::to_string(p.net()));
  owner_of(p.id).account->refund(p, {.amount = amount});
  return describe_payment(owner_of(p.id), p);
}

json sandbox::dispute(ledger_payment& p, const json& body) {
  const std::string status = with_defaults(body, {{"status", "needs_response"}})["status"];
  auto* const stripe = dynamic_cast<stripe_account*>(owner_of(p.id).account.get());
  if (stripe == nullptr || p.state != payment_state::paid) throw std::invalid_argument("only a paid payment at Stripe can be disputed");
  std::string allowed;
  for (const auto next : next_dispute_states(p)) {
    const std::string name = stripe_objects::dispute_statuses.at(static_cast<std::size_t>(next));
    if (name == status) return p.dispute ? stripe->advance_dispute(p, next) : stripe->open_dispute(p, p.amount, next);
    allowed += " " + name;
  }
  throw std::invalid_argument("status must be one of:" + allowed);
}

json sandbox::pay_out(const json& body) {
  const auto given = with_defaults(body, {{"provider", ""}, {"missing", 0}});
  const std::int64_t missing = given["missing"];
  require_that(missing >= 0, "missing must not be negative");
  const auto* const payout = provider_named(given["provider"]).account->pay_out(missing);
  return {{"amount", payout == nullptr ? 0 : -payout->amount}};
}

void sandbox::fail_refund(const std::string& id) {
  const auto [p, refund] = stripe_.account->find_refund(id);
  if (refund == nullptr) throw std::out_of_range("Stripe has no such refund: GET /sandbox/payments lists them");
  stripe_.fail_refund(*p, *refund);
}

void sandbox::charge_fee(const json& body) {
  stripe_.account->move({ledger_movement::type::fee, -positive_amount(with_defaults(body, {{"amount", 0}}))});
}

void sandbox::set_faults(const json& body) {
  faults_.replace(body);
  stripe_.apply_faults();
  toss_.apply_faults();
}

void sandbox::set_webhooks(const json& body) {
  const auto given = with_defaults(body, {{"stripe", json::array()}, {"toss", json::array()}, {"events", json::array()}});
  for (auto* const provider : {&stripe_, &toss_}) {
    given[provider->name].get_to(provider->webhook_urls);
    given["events"].get_to(provider->event_types);
  }
}

}  // namespace crema::sim
