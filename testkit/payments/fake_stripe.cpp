// The part of Stripe's API v1 that hosted Checkout and refunds need, as its documentation describes it.
#include <algorithm>
#include <utility>
#include <vector>

#include <crema/external/signature.hpp>
#include "testkit/payments/fake_provider.hpp"

namespace crema::sim {

namespace {

using namespace std::chrono_literals;
using nlohmann::json;

class fake_stripe final : public fake_provider {
 public:
  fake_stripe(testing::service_environment& world, active_orders standing) : fake_provider(world, std::move(standing)) {
    secrets = {{"apiKey", "sk_test_simulation"}, {"webhookSecret", "whsec_simulation"}};
    keys = idempotency_keys{24h, "Idempotency-Key", error(409, "idempotency_error", "idempotency_key_in_use"), error(500, "api_error", "")};
  }

  http_response handle(const http_request& r) override {
    if (r.header("Authorization") != "Bearer " + secrets.at("apiKey")) return error(401, "invalid_request_error", "");
    const bool is_post = r.method == "POST";
    const http_request form{r.method, is_post ? "?" + r.body : r.target};
    const auto path = r.target.substr(0, r.target.find('?'));
    constexpr std::string_view one_session = "/v1/checkout/sessions/";
    if (path == "/v1/checkout/sessions") return is_post ? create_session(form) : list_sessions(form);
    if (path == "/v1/refunds") return is_post ? create_refund(form) : list_refunds(form);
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
  static std::string intent_id(const ledger_payment& p) { return "pi_" + p.id.substr(3); }

  http_response create_session(const http_request& form) {
    const auto lasts = std::chrono::milliseconds(number(form, "expires_at") * 1000 - world_.now().ms);
    if (lasts < 30min || lasts > 24h) {
      world_.count("session refused");
      return error(400, "invalid_request_error", "parameter_invalid_integer");
    }
    auto& p = open({"cs_" + std::to_string(ledger_.size() + 1), form.query("client_reference_id").value(),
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
    if (p->refundable() == 0) return error(400, "invalid_request_error", "charge_already_refunded");
    if (amount > p->refundable()) return error(400, "invalid_request_error", "amount_too_large");
    return json_response(200, refund_object(*p, refund(*p, amount, form.query("metadata[crema_refund]").value(), true), false));
  }

  void on_refund_changed(ledger_payment& p, const ledger_refund& r) override {
    const bool is_new = r.created.ms == world_.now().ms;
    publish(r.state == refund_state::failed ? "refund.failed" : is_new ? "refund.created" : "refund.updated", refund_object(p, r, false));
    if (is_new) publish("charge.refunded", {{"object", "charge"}, {"payment_intent", intent_id(p)}, {"metadata", metadata(p)}});
  }

  http_response list_sessions(const http_request& form) const {
    std::vector<json> all;
    for (const auto& p : ledger_)
      if (auto s = session_object(p, form.query("expand[]") == "data.payment_intent");
          s["status"] == form.query("status").value_or(s["status"]))
        all.push_back(std::move(s));
    return list(std::move(all), form);
  }
  http_response list_refunds(const http_request& form) const {
    std::vector<json> all;
    for (const auto& p : ledger_)
      if (form.query("payment_intent").value_or(intent_id(p)) == intent_id(p))
        for (const auto& r : p.refunds) all.push_back(refund_object(p, r, form.query("expand[]") == "data.payment_intent"));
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
    if (!expands) return intent_id(p);
    const auto* const status = p.state == payment_state::paid         ? "succeeded"
                               : p.state == payment_state::confirming ? "processing"
                                                                      : "requires_payment_method";
    return {{"id", intent_id(p)}, {"status", status}, {"amount", p.amount}, {"currency", p.currency}, {"metadata", metadata(p)}};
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
  static json refund_object(const ledger_payment& p, const ledger_refund& r, bool expands) {
    const bool has_failed = r.state == refund_state::failed;
    return {{"id", r.id},
            {"object", "refund"},
            {"created", r.created.ms / 1000},
            {"amount", r.amount},
            {"currency", p.currency},
            {"status", has_failed                         ? "failed"
                       : r.state == refund_state::pending ? "pending"
                                                          : "succeeded"},
            {"failure_reason", has_failed ? json("expired_or_canceled_card") : json()},
            {"metadata", r.note.empty() ? json::object() : json{{"crema_reference", p.reference}, {"crema_refund", r.note}}},
            {"payment_intent", intent(p, expands)}};
  }

  // The event has the object as it is now, however late it arrives.
  void publish(const std::string& type, const json& object) {
    const json event{{"id", "evt_" + std::to_string(++events_)}, {"object", "event"}, {"type", type}, {"data", {{"object", object}}}};
    world_.send_webhook([this, body = event.dump()]() -> http_request {
      const auto seconds = std::to_string(world_.now().ms / 1000);
      const auto signature = "t=" + seconds + ",v1=" + hmac_sha256_hex(secrets.at("webhookSecret"), seconds + "." + body);
      return {"POST", "/webhooks/stripe", {{"Content-Type", "application/json"}, {"Stripe-Signature", signature}}, body};
    });
  }

  std::uint64_t events_ = 0;
};

}  // namespace

std::unique_ptr<testing::fake_service> make_fake_stripe(testing::service_environment& world, active_orders standing) {
  return std::make_unique<fake_stripe>(world, std::move(standing));
}

}  // namespace crema::sim
