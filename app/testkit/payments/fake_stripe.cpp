// The part of Stripe's API v1 that hosted Checkout, refunds and the balance need, as its documentation describes it. The customers' banks
// dispute payments at random. Where the specification leaves a choice, or a set of values is open, it draws from them.
#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <crema/external/signature.hpp>
#include "app/testkit/payments/fake_provider.hpp"

namespace crema::sim {

namespace {

using namespace std::chrono_literals;
using nlohmann::json;
using dispute_state = ledger_dispute_state;

class fake_stripe final : public fake_provider {
 public:
  fake_stripe(testing::service_environment& world, merchant_records merchant) : fake_provider(world, std::move(merchant)) {
    secrets = {{"apiKey", "sk_test_simulation"}, {"webhookSecret", "whsec_simulation"}};
    keys = idempotency_keys{24h, "Idempotency-Key", error(409, "idempotency_error", "idempotency_key_in_use"), error(500, "api_error", "")};
    refunds_fail_late_ = true;
  }

  http_response handle(const http_request& r) override {
    if (r.header("Authorization") != "Bearer " + secrets.at("apiKey")) return error(401, "invalid_request_error", "");
    const bool is_post = r.method == "POST";
    const http_request form{r.method, is_post ? "?" + r.body : r.target};
    const auto path = r.target.substr(0, r.target.find('?'));
    constexpr std::string_view one_session = "/v1/checkout/sessions/";
    if (path == "/v1/checkout/sessions" && is_post) return create_session(form);
    if (path == "/v1/refunds") return is_post ? create_refund(form) : list_refunds(form);
    if (path == "/v1/disputes") return list_disputes(form);
    if (path == "/v1/balance_transactions") return list_balance(form);
    if (path.starts_with("/v1/payouts/"))
      return json_response(200, {{"reconciliation_status", is_quiet() || world_.one_in(2) ? "completed" : "in_progress"}});
    if (!path.starts_with(one_session)) throw std::invalid_argument("the fake has no such endpoint");
    const auto rest = path.substr(one_session.size());
    auto* const p = find(rest.substr(0, rest.find('/')));
    if (p == nullptr) return error(404, "invalid_request_error", "resource_missing");
    if (is_post && !expire(*p)) return error(400, "invalid_request_error", "");
    return json_response(200, session_object(*p, form.query("expand[]") == "payment_intent"));
  }

 private:
  static http_response error(unsigned status, const std::string& type, const std::string& code) {
    json details{{"type", type}, {"message", "The simulation says " + std::to_string(status) + "."}};
    if (!code.empty()) details["code"] = code;
    return json_response(status, {{"error", details}});
  }
  static std::int64_t number(const http_request& form, std::string_view name) { return std::stoll(form.query(name).value()); }

  http_response create_session(const http_request& form) {
    const auto lasts = std::chrono::milliseconds(number(form, "expires_at") * 1000 - world_.now().ms);
    if (lasts < 30min || lasts > 24h || form.query("managed_payments[enabled]") != "false") {
      world_.count("session refused");
      return error(400, "invalid_request_error", "parameter_invalid_integer");
    }
    const auto serial = std::to_string(ledger_.payments.size() + 1);
    auto& p = open({"cs_" + serial, "pi_" + serial, form.query("client_reference_id").value(),
                    form.query("line_items[0][price_data][currency]").value(),
                    number(form, "line_items[0][price_data][unit_amount]") * number(form, "line_items[0][quantity]"),
                    form.query("success_url").value(), form.query("cancel_url").value()});
    world_.after(lasts, [this, &p] { expire(p); });
    return json_response(200, session_object(p, false));
  }

  bool expire(ledger_payment& p) {
    if (p.state != payment_state::open) return false;
    p.state = payment_state::expired;
    publish("checkout.session.expired", session_object(p, false));
    return true;
  }

  void submit(ledger_payment& p) override {
    const auto luck = world_.below(8);
    if (luck == 0) {
      world_.count("declined");  // the page stays open
      if (world_.one_in(2)) return;
    }
    if (luck < 6) {
      take_money(p);
    } else {
      p.state = payment_state::confirming;
      world_.after(some_time(72h), [this, &p] { settle(p); });
    }
    publish("checkout.session.completed", session_object(p, false));
    send_back(p.success_url);
  }

  // Of a payment method that confirms later, such as a bank debit.
  void settle(ledger_payment& p) {
    const bool fails = world_.one_in(3);
    world_.count(fails ? "declined later" : "paid later");
    if (fails)
      p.state = payment_state::declined;
    else
      take_money(p);
    publish(fails ? "checkout.session.async_payment_failed" : "checkout.session.async_payment_succeeded", session_object(p, false));
  }

  http_response create_refund(const http_request& form) {
    auto* const p = find("cs_" + form.query("payment_intent").value().substr(3));
    if (p == nullptr) return error(404, "invalid_request_error", "resource_missing");
    const auto amount = form.query("amount") ? number(form, "amount") : p->refundable();
    note_refund_request(*p);
    if (p->charged_back() > 0) return error(400, "invalid_request_error", "charge_disputed");
    if (p->refundable() == 0) return error(400, "invalid_request_error", "charge_already_refunded");
    if (amount > p->refundable()) return error(400, "invalid_request_error", "amount_too_large");
    return json_response(200, refund_object(*p, refund(*p, amount, form.query("metadata[crema_refund]").value()), false));
  }

  void on_refund_changed(ledger_payment& p, const ledger_refund& r) override {
    const bool is_new = std::ranges::count(ledger_.movements, &r, &ledger_movement::refund) == 0;
    if (is_new || r.state == refund_state::failed) move({movement_type::refund, converted(r.amount) * (is_new ? -1 : 1), 0, &p, &r});
    publish(r.state == refund_state::failed ? "refund.failed" : is_new ? "refund.created" : "refund.updated", refund_object(p, r, false));
    if (is_new) publish("charge.refunded", {{"object", "charge"}, {"payment_intent", p.payment_id}, {"metadata", metadata(p)}});
  }

  std::int64_t converted(std::int64_t amount) const { return !converts_ ? amount : rounds_ ? amount / 14 + 1 : amount * 3; }
  std::string payout_id() const override { return "po_" + std::to_string(ledger_.movements.size()); }

  void on_paid(ledger_payment& p) override {
    move({movement_type::payment, converted(p.amount), converted(p.amount) * 3 / 100, &p});
    constexpr std::array others{movement_type::fee, movement_type::adjustment, movement_type::unreadable};
    if (world_.one_in(6)) move({others.at(world_.below(others.size())), -20});
    if (world_.one_in(4)) world_.after(some_time(20 * 24h), [this, &p] { open_dispute(p); });
  }

  void on_paid_out(const ledger_movement& payout) override {
    if (is_quiet()) return;
    if (world_.one_in(4)) {  // the account has a minimum balance
      move({movement_type::reserve, -50});
      move({movement_type::reserve, 50});
    }
    if (!world_.one_in(8)) return;
    world_.after(some_time(72h), [this, &payout] {
      if (is_quiet()) return;
      world_.count("payout failed");
      move({.is = movement_type::payout_failure, .amount = -payout.amount, .failed_payout = &payout});
    });
  }

  // The bank does not know what was refunded.
  void open_dispute(ledger_payment& p) {
    const timestamp next_week{(world_.now().ms / 1000 + 7 * 86'400) * 1000};
    p.dispute = ledger_dispute{world_.one_in(4) ? p.amount / 2 : p.amount, world_.now(), next_week};
    advance_dispute(p, world_.one_in(4) ? dispute_state::inquiry : dispute_state::chargeback, "charge.dispute.created");
  }
  void advance_dispute(ledger_payment& p, dispute_state to, const std::string& event) {
    p.dispute->state = to;
    world_.count("dispute " + status_of(to));
    if (to == dispute_state::chargeback) move({movement_type::dispute, -converted(p.dispute->amount), converted(1500), &p});
    if (to == dispute_state::won) move({movement_type::dispute, converted(p.dispute->amount), 0, &p});
    if (to == dispute_state::lost && !(converts_ && rounds_) && p.dispute->amount > 9 && world_.one_in(3)) {
      world_.count("dispute partly won");
      p.dispute->returned = p.dispute->amount / 3;
      move({movement_type::dispute, converted(p.dispute->returned), 0, &p});
    }
    publish(event, dispute_object(p, false));
    alert_manager(p);
    if ((to != dispute_state::inquiry && to != dispute_state::chargeback) || world_.one_in(4)) return;
    const auto outcomes = to == dispute_state::inquiry ? std::array{dispute_state::closed, dispute_state::chargeback}
                                                       : std::array{dispute_state::won, dispute_state::lost};
    world_.after(some_time(20 * 24h), [this, &p, next = outcomes[world_.below(2)]] {
      advance_dispute(p, next, next == dispute_state::chargeback ? "charge.dispute.updated" : "charge.dispute.closed");
    });
  }

  http_response list_refunds(const http_request& form) {
    auto* const p = find("cs_" + form.query("payment_intent").value().substr(3));
    if (p == nullptr) return error(404, "invalid_request_error", "resource_missing");
    begin_reading_refunds(*p);
    std::vector<json> all;
    for (const auto& r : p->refunds) all.push_back(refund_object(*p, r, false));
    return list(std::move(all), form);
  }
  http_response list_disputes(const http_request& form) const {
    std::vector<json> all;
    for (const auto& p : ledger_.payments)
      if (p.dispute && form.query("payment_intent").value_or(p.payment_id) == p.payment_id)
        all.push_back(dispute_object(p, form.query("expand[]") == "data.payment_intent"));
    return list(std::move(all), form);
  }
  http_response list_balance(const http_request& form) const {
    const bool expands = form.target.find("=data.source") != std::string::npos;
    std::vector<json> all;
    for (const auto& m : ledger_.movements) {
      if (form.query("payout").value_or(m.payout_id) != m.payout_id) continue;
      const auto source = source_object(m);
      all.emplace_back(transaction_object(m))["source"] = expands || source.is_null() ? source : source.at("id");
    }
    return list(std::move(all), form);
  }
  // Newest first. Pages are short, so that a run has several.
  static http_response list(std::vector<json> all, const http_request& form) {
    constexpr std::ptrdiff_t page_max = 10;
    std::erase_if(all, [&](const json& one) {
      return (form.query("created[gte]") && one["created"] < number(form, "created[gte]")) ||
             (form.query("created[lte]") && one["created"] > number(form, "created[lte]"));
    });
    std::ranges::stable_sort(all, {}, [](const json& one) { return one["created"].get<std::int64_t>(); });
    auto from = all.rbegin();
    if (const auto after = form.query("starting_after")) {
      from = std::find_if(from, all.rend(), [&](const json& one) { return one["id"] == *after; });
      if (from++ == all.rend()) return error(400, "invalid_request_error", "resource_missing");
    }
    const auto to = from + std::min(page_max, all.rend() - from);
    return json_response(200, {{"object", "list"}, {"data", std::vector(from, to)}, {"has_more", to != all.rend()}});
  }

  static json metadata(const ledger_payment& p) { return {{"crema_reference", p.reference}}; }
  static json intent(const ledger_payment& p, bool expands) {
    if (p.state == payment_state::open || p.state == payment_state::expired) return nullptr;
    if (!expands) return p.payment_id;
    const auto* const status = p.state == payment_state::paid         ? "succeeded"
                               : p.state == payment_state::confirming ? "processing"
                                                                      : "requires_payment_method";
    return {{"id", p.payment_id},     {"status", status},
            {"amount", p.amount},     {"amount_received", p.state == payment_state::paid ? p.amount : 0},
            {"currency", p.currency}, {"metadata", metadata(p)}};
  }
  static json session_object(const ledger_payment& p, bool expands) {
    const bool is_open = p.state == payment_state::open;
    return {{"id", p.id},
            {"object", "checkout.session"},
            {"created", p.created.ms / 1000},
            {"client_reference_id", p.reference},
            {"metadata", metadata(p)},
            {"status", is_open                             ? "open"
                       : p.state == payment_state::expired ? "expired"
                                                           : "complete"},
            {"payment_status", p.state == payment_state::paid ? "paid" : "unpaid"},
            {"url", is_open ? json(p.page()) : json()},
            {"amount_total", p.amount},
            {"currency", p.currency},
            {"payment_intent", intent(p, expands)}};
  }
  // The same object always gets the same choice.
  template <class T, std::size_t N>
  const T& choice_for(const std::string& id, const std::array<T, N>& choices) const {
    return choices.at((std::stoull(id.substr(id.find('_') + 1)) + choices_seed_) % N);
  }
  json transaction_id(const ledger_refund& r, bool of_failure) const {
    for (const auto& m : ledger_.movements)
      if (m.refund == &r && (m.amount > 0) == of_failure) return m.id;
    return nullptr;
  }
  json refund_object(const ledger_payment& p, const ledger_refund& r, bool expands) const {
    const bool has_failed = r.state == refund_state::failed, is_pending = r.state == refund_state::pending;
    const std::array<json, 4> pending_statuses{"pending", nullptr, "pending", "not_known_yet"};
    const std::array<json, 3> pending_reasons{"processing", "insufficient_funds", nullptr};
    return {{"id", r.id},
            {"balance_transaction", transaction_id(r, false)},
            {"failure_balance_transaction", transaction_id(r, true)},
            {"pending_reason", is_pending ? choice_for(r.id, pending_reasons) : json()},
            {"object", "refund"},
            {"created", r.created.ms / 1000},
            {"amount", r.amount},
            {"currency", p.currency},
            {"status", is_pending ? choice_for(r.id, pending_statuses) : json(has_failed ? "failed" : "succeeded")},
            {"failure_reason", has_failed ? json("expired_or_canceled_card") : json()},
            {"metadata", r.note.empty() ? json::object() : json{{"crema_reference", p.reference}, {"crema_refund", r.note}}},
            {"payment_intent", intent(p, expands)}};
  }
  static std::string status_of(dispute_state state) {
    return std::array{"warning_needs_response", "warning_closed", "needs_response", "won", "lost"}.at(static_cast<std::size_t>(state));
  }
  json dispute_object(const ledger_payment& p, bool expands) const {
    auto transactions = json::array();
    for (const auto& m : ledger_.movements)
      if (m.payment == &p && m.is == movement_type::dispute) transactions.push_back(transaction_object(m));
    return {{"id", "du_" + p.id.substr(3)},
            {"object", "dispute"},
            {"created", p.dispute->created.ms / 1000},
            {"amount", p.dispute->amount},
            {"currency", p.currency},
            {"status", status_of(p.dispute->state)},
            {"reason", "fraudulent"},
            {"evidence_details", {{"due_by", p.dispute->respond_by.ms / 1000}}},
            {"balance_transactions", transactions},
            {"payment_intent", intent(p, expands)}};
  }
  json payout_object(const ledger_movement& payout) const {
    const bool has_failed = ledger_.has_failed(payout);
    return {{"id", payout.payout_id},
            {"object", "payout"},
            {"automatic", true},
            {"status", has_failed ? "failed" : "paid"},
            {"failure_code", has_failed ? json("account_closed") : json()}};
  }
  json source_object(const ledger_movement& m) const {
    switch (m.is) {
      case movement_type::payment:
        return {{"id", "ch_" + m.payment->id.substr(3)},
                {"object", "charge"},
                {"balance_transaction", m.id},
                {"payment_intent", intent(*m.payment, true)}};
      case movement_type::refund: return refund_object(*m.payment, *m.refund, true);
      case movement_type::dispute: return dispute_object(*m.payment, true);
      case movement_type::payout: return payout_object(m);
      case movement_type::payout_failure: return payout_object(*m.failed_payout);
      case movement_type::unreadable: return {{"id", "xx_" + m.id}, {"object", "not_known_yet"}, {"balance_transactions", {nullptr}}};
      default: return nullptr;
    }
  }
  using labels = std::pair<const char*, const char*>;
  labels type_and_category(const ledger_movement& m) const {
    constexpr std::array of_failed_refunds{labels{"refund_failure", "refund_failure"}, labels{"adjustment", "other_adjustment"}};
    constexpr std::array of_others{labels{"adjustment", "other_adjustment"}, labels{"reserve_transaction", "risk_reserved_funds"},
                                   labels{"topup_reversal", "topup_reversal"}, labels{"not_known_yet", "not_known_yet"}};
    switch (m.is) {
      case movement_type::payment: return {"charge", "charge"};
      case movement_type::refund: return m.amount < 0 ? labels{"refund", "refund"} : choice_for(m.id, of_failed_refunds);
      case movement_type::dispute: return {"adjustment", m.amount < 0 ? "dispute" : "dispute_reversal"};
      case movement_type::fee: return {"stripe_fee", "fee"};
      case movement_type::adjustment:
      case movement_type::unreadable: return choice_for(m.id, of_others);
      case movement_type::reserve: return {m.amount < 0 ? "payout_minimum_balance_hold" : "payout_minimum_balance_release", "other"};
      case movement_type::payout_failure: return {"payout_failure", "payout_reversal"};
      case movement_type::payout: break;
    }
    return {"payout", "payout"};
  }
  json transaction_object(const ledger_movement& m) const {
    const auto [type, category] = type_and_category(m);
    return {
        {"id", m.id},   {"object", "balance_transaction"}, {"created", m.created.ms / 1000},
        {"type", type}, {"reporting_category", category},  {"amount", m.amount},
        {"fee", m.fee}, {"net", m.amount - m.fee},         {"currency", converts_ ? other_currency() : ledger_.payments.front().currency}};
  }
  std::string other_currency() const { return ledger_.payments.front().currency == "usd" ? "eur" : "usd"; }

  // The event has the object as it is now, however late it arrives.
  void publish(const std::string& type, const json& object) {
    const json event{{"id", "evt_" + std::to_string(++events_)}, {"object", "event"}, {"type", type}, {"data", {{"object", object}}}};
    world_.send_webhook([this, body = event.dump()]() -> http_request {
      const auto seconds = std::to_string(world_.now().ms / 1000);
      const auto signature = "t=" + seconds + ",v1=" + hmac_sha256_hex(secrets.at("webhookSecret"), seconds + "." + body);
      return {"POST", "/webhooks/stripe", {{"Content-Type", "application/json"}, {"Stripe-Signature", signature}}, body};
    });
  }

  const bool converts_ = world_.one_in(2);  // the balance has another currency than the payments
  const bool rounds_ = world_.one_in(2);    // to larger units
  const std::uint64_t choices_seed_ = world_.below(12);
  std::uint64_t events_ = 0;
};

}  // namespace

std::unique_ptr<testing::fake_service> make_fake_stripe(testing::service_environment& world, merchant_records merchant) {
  return std::make_unique<fake_stripe>(world, std::move(merchant));
}

}  // namespace crema::sim
