#include "modules/payments/testing/providers/stripe_account.hpp"

#include <algorithm>
#include <cstdlib>
#include <limits>

#include <crema/external/signature.hpp>

namespace crema::sim {

using namespace std::chrono_literals;
using nlohmann::json;

namespace {

[[noreturn]] void reject_as_missing(const std::string& id, unsigned status = 404) {
  throw provider_api::invalid_request(stripe_objects::error(status, "resource_missing", "No such object: '" + id + "'"), false);
}

// A request for one page of a list.
class stripe_list {
 public:
  struct entry {
    std::string id;
    timestamp created;
    bool is_listed = true;
  };

  stripe_list(const http_request& r, std::string_view filter, const account_options& options)
      : form(r, {"limit", "starting_after", "ending_before", "created[gte]", "created[lte]", filter}),
        expand(stripe_objects::below(form.expand, "data")),
        path_(r.target.substr(0, r.target.find('?'))),
        limit_(std::min(form.integer("limit", 10), options.page_size_max)) {
    if (limit_ < 1 || form.integer("limit", 10) > 100) stripe_form::reject("parameter_invalid_integer", "limit must be from 1 to 100.");
  }

  // Returns one page of the list, newest entry first. `entry_at` and `object_at` take a position below `size`, where 0 is the oldest entry.
  http_response page(std::size_t size, const std::function<entry(std::size_t)>& entry_at,
                     const std::function<json(std::size_t)>& object_at) const {
    const auto from_s = form.integer("created[gte]", 0), to_s = form.integer("created[lte]", std::numeric_limits<std::int64_t>::max());
    const bool is_ascending = form.has("ending_before");
    const auto cursor = form.text_or(is_ascending ? "ending_before" : "starting_after", "");
    json::array_t data;
    bool has_more = false;
    for (auto i = cursor.empty() ? size : position_of(cursor, size, entry_at); !has_more && (is_ascending ? ++i < size : i-- > 0);) {
      const auto one = entry_at(i);
      if (!one.is_listed || one.created.ms / 1000 < from_s || one.created.ms / 1000 > to_s) continue;
      has_more = std::ssize(data) == limit_;
      if (!has_more) data.push_back(object_at(i));
    }
    if (is_ascending) std::ranges::reverse(data);
    return response_with_json(200, {{"object", "list"}, {"url", path_}, {"data", std::move(data)}, {"has_more", has_more}});
  }

  const stripe_form form;
  const stripe_objects::expansions expand;

 private:
  // Returns the position of the entry with this id. An id contains a serial number, which gives the position directly in the lists that can
  // grow long. If the entry at that position has another id, the list is searched.
  static std::size_t position_of(const std::string& id, std::size_t size, const std::function<entry(std::size_t)>& entry_at) {
    const std::size_t serial = std::strtoul(stripe_objects::id_as("", id).c_str(), nullptr, 10);
    if (serial >= 1 && serial <= size && entry_at(serial - 1).id == id) return serial - 1;
    for (std::size_t i = 0; i < size; ++i)
      if (entry_at(i).id == id) return i;
    reject_as_missing(id, 400);
  }

  const std::string path_;
  const std::int64_t limit_;
};

ledger_payment payment_in(const stripe_form& form) {
  const auto quantity = form.integer("line_items[0][quantity]");
  if (form.text("mode") != "payment" || form.has("line_items[1][quantity]") || quantity > 999'999)
    stripe_form::reject("", "The fake takes only mode=payment, and one line item with a quantity of at most 999999.");
  ledger_payment p;
  p.reference = form.text_or("client_reference_id", "");
  p.currency = form.text("line_items[0][price_data][currency]");
  p.amount = quantity * form.integer("line_items[0][price_data][unit_amount]");
  p.description = form.text("line_items[0][price_data][product_data][name]");
  p.success_url = form.url("success_url");
  if (form.has("cancel_url")) p.cancel_url = form.url("cancel_url");
  p.metadata = form.metadata("metadata");
  p.intent_metadata = form.metadata("payment_intent_data[metadata]");
  return p;
}

}  // namespace

bool stripe_account::is_authorized(const http_request& r) const {
  const auto given = r.header("Authorization");
  return given == "Bearer " + options.key || given == "Basic " + base64(options.key + ":") ||
         (!options.live_key.empty() && given == "Bearer " + options.live_key);
}

http_response stripe_account::error_for(failure f) const {
  switch (f) {
    case failure::unauthorized: return stripe_objects::error(401, "", "Invalid API Key provided.");
    case failure::key_too_long: return stripe_objects::error(400, "", "The idempotency key is too long.");
    case failure::key_in_use: return stripe_objects::error(409, "idempotency_key_in_use", "A request with this key is in progress.");
    case failure::key_reused: return stripe_objects::error(400, "", "This key was first used with other parameters.", "idempotency_error");
    case failure::rate_limited: return stripe_objects::error(429, "rate_limit", "Too many requests.");
    case failure::unavailable: return stripe_objects::error(503, "", "The service is unavailable.", "api_error");
    case failure::internal: break;
  }
  return stripe_objects::error(500, "", "An unknown error occurred.", "api_error");
}

http_response stripe_account::execute(const http_request& r) {
  if (match_route(r, "POST /v1/checkout/sessions")) return create_session(r);
  if (match_route(r, "GET /v1/checkout/sessions")) return list_sessions(r);
  if (const auto id = match_route(r, "GET /v1/checkout/sessions/*"))
    return response_with_json(200, objects_.session(existing(*id), stripe_form(r, {}).expand));
  if (const auto id = match_route(r, "POST /v1/checkout/sessions/*/expire")) return expire_session(existing(*id));
  if (match_route(r, "POST /v1/refunds")) return create_refund(r);
  if (match_route(r, "GET /v1/refunds")) return list_refunds(r);
  if (const auto id = match_route(r, "GET /v1/refunds/*")) return get_refund(*id);
  if (match_route(r, "GET /v1/disputes")) return list_disputes(r);
  if (match_route(r, "GET /v1/balance_transactions")) return list_balance(r);
  if (const auto id = match_route(r, "GET /v1/payouts/*")) return get_payout(*id);
  throw invalid_request(stripe_objects::error(404, "", "Unrecognized request URL. The fake has only a part of the API."));
}

void stripe_account::assign_ids(ledger_payment& p, std::size_t serial) const {
  p.id = make_id("cs_", serial);
  p.payment_id = make_id("pi_", serial);
}

ledger_payment& stripe_account::existing(const std::string& id) const {
  auto* const p = find(id);
  if (p == nullptr) reject_as_missing(id);
  return *p;
}

http_response stripe_account::create_session(const http_request& r) {
  const stripe_form form(r, {"mode", "success_url", "cancel_url", "client_reference_id", "expires_at", "locale",
                             "managed_payments[enabled]", "payment_method_types[]", "allowed_payment_method_types[]", "metadata[]",
                             "payment_intent_data[metadata][]", "line_items[][quantity]", "line_items[][price_data][currency]",
                             "line_items[][price_data][unit_amount]", "line_items[][price_data][product_data][name]"});
  auto p = payment_in(form);
  p.is_live = r.header("Authorization") == "Bearer " + options.live_key;
  const auto lifetime = form.has("expires_at") ? std::chrono::milliseconds(form.integer("expires_at") * 1000 - environment_.now().ms) : 24h;
  const auto reject = [](const std::string& code, const std::string& message) {
    throw invalid_request(stripe_objects::error(400, code, message), false);
  };
  if (p.amount > 999'999'999'999) reject("amount_too_large", "The total amount has more than 12 digits.");
  // Stripe's minimum follows exchange rates and the payment method. These are the lowest that it documents.
  if (p.amount < (p.currency == "krw" ? 100 : 30)) reject("amount_too_small", "The total amount is below the minimum.");
  if (options.has_managed_payments && form.text_or("managed_payments[enabled]", "") != "false")
    reject("", "Managed Payments is enabled by default, and needs a tax code. Pass managed_payments[enabled]=false.");
  if (!options.rejection_code.empty()) reject(options.rejection_code, rejection_message);
  if (lifetime < 30min || lifetime > 24h) reject("parameter_invalid_integer", "expires_at must be in 30 minutes to 24 hours.");
  return response_with_json(200, objects_.session(open(std::move(p), r, lifetime)));
}

http_response stripe_account::expire_session(ledger_payment& p) {
  if (p.state != payment_state::open) return stripe_objects::error(400, "", "Only an open Checkout Session can be expired.");
  finish(p, payment_state::expired);
  return response_with_json(200, objects_.session(p));
}

std::string stripe_account::submit_page(ledger_payment& p, page_action action) {
  if (action == page_action::go_back) return p.cancel_url;
  p.was_tried = true;
  if (action == page_action::decline) return "";  // the session stays open for another try
  set_state(p, action == page_action::pay ? payment_state::paid : payment_state::processing);
  publish("checkout.session.completed", p, objects_.session(p));
  constexpr std::string_view placeholder = "{CHECKOUT_SESSION_ID}";
  auto url = p.success_url;
  if (const auto at = url.find(placeholder); at != std::string::npos) url.replace(at, placeholder.size(), p.id);
  return url;
}

void stripe_account::finish(ledger_payment& p, payment_state result) {
  set_state(p, result);
  const std::string event = result == payment_state::expired ? "expired"
                            : result == payment_state::paid  ? "async_payment_succeeded"
                                                             : "async_payment_failed";
  publish("checkout.session." + event, p, objects_.session(p));
}

http_response stripe_account::create_refund(const http_request& r) {
  const stripe_form form(r, {"payment_intent", "charge", "amount", "reason", "metadata[]"});
  auto& p = existing(form.has("charge") ? stripe_objects::id_as("pi_", form.text("charge")) : form.text("payment_intent"));
  const auto amount = form.integer("amount", p.refundable());
  if (p.state != payment_state::paid || !environment_.allows_refund(p))
    return stripe_objects::error(400, "", "There is no charge to refund.");
  if (p.charged_back() > 0) return stripe_objects::error(400, "charge_disputed", "The charge has been charged back.");
  if (p.refundable() == 0) return stripe_objects::error(400, "charge_already_refunded", "The charge has already been refunded.");
  if (amount > p.refundable()) return stripe_objects::error(400, "amount_too_large", "The amount is greater than the unrefunded amount.");
  if (amount == 0) stripe_form::reject("parameter_invalid_integer", "The amount must be positive.");
  const auto& made =
      refund(p, {.amount = amount, .note = form.text_or("metadata[crema_refund]", "no key"), .metadata = form.metadata("metadata")});
  return response_with_json(200, objects_.refund(p, made, form.expand));
}

void stripe_account::set_refund_state(ledger_payment& p, ledger_refund& r, ledger_refund_state to) {
  r.state = to;
  const bool is_new = std::ranges::count(p.movements, &r, &ledger_movement::refund) == 0, has_failed = to == ledger_refund_state::failed;
  if (is_new || has_failed) move_money_of(p, {.is = movement_type::refund, .amount = is_new ? -r.amount : r.amount, .refund = &r});
  publish(has_failed ? "refund.failed" : is_new ? "refund.created" : "refund.updated", p, objects_.refund(p, r));
  if (is_new) publish("charge.refunded", p, objects_.charge(p));
}

json stripe_account::open_dispute(ledger_payment& p, std::int64_t amount, ledger_dispute_state first) {
  const timestamp next_week{(environment_.now().ms / 1000 + 7 * 86'400L) * 1000};
  p.dispute = ledger_dispute{amount, environment_.now(), next_week};
  disputed_.push_back(&p);
  return advance_dispute(p, first, 0, true);
}

json stripe_account::advance_dispute(ledger_payment& p, ledger_dispute_state to, std::int64_t returned, bool is_new) {
  using is = ledger_dispute_state;
  constexpr std::int64_t fee = 1500;  // Stripe keeps it even if the dispute is won
  p.dispute->state = to;
  p.dispute->returned = returned;
  if (to == is::chargeback) move_money_of(p, {movement_type::dispute, -p.dispute->amount, fee});
  if (to == is::won) move_money_of(p, {movement_type::dispute, p.dispute->amount});
  if (returned > 0) move_money_of(p, {movement_type::dispute, returned});
  const std::string event = is_new ? "created" : to == is::chargeback || to == is::under_review ? "updated" : "closed";
  auto object = objects_.dispute(p);
  publish("charge.dispute." + event, p, object);
  return object;
}

http_response stripe_account::get_refund(const std::string& id) const {
  const auto [p, found] = find_refund(id);
  if (found == nullptr) reject_as_missing(id);
  return response_with_json(200, objects_.refund(*p, *found));
}

http_response stripe_account::get_payout(const std::string& id) {
  const auto found = payouts_.find(id);
  if (found == payouts_.end()) reject_as_missing(id);
  auto object = objects_.payout(ledger_.movements[found->second.own]);
  object["reconciliation_status"] = environment_.is_payout_itemized() ? "completed" : "in_progress";
  return response_with_json(200, object);
}

http_response stripe_account::list_sessions(const http_request& r) const {
  const stripe_list list(r, "", options);
  const auto& all = ledger_.payments;
  const auto entry_at = [&](std::size_t i) { return stripe_list::entry{all[i].id, all[i].created, !all[i].is_removed}; };
  return list.page(all.size(), entry_at, [&](std::size_t i) { return objects_.session(all[i], list.expand); });
}

http_response stripe_account::list_refunds(const http_request& r) {
  const stripe_list list(r, "payment_intent", options);
  auto& p = existing(list.form.text("payment_intent"));
  environment_.before_refunds_are_read(p);
  const auto entry_at = [&](std::size_t i) { return stripe_list::entry{p.refunds[i].id, p.refunds[i].created}; };
  return list.page(p.refunds.size(), entry_at, [&](std::size_t i) { return objects_.refund(p, p.refunds[i], list.expand); });
}

http_response stripe_account::list_disputes(const http_request& r) const {
  const stripe_list list(r, "payment_intent", options);
  const auto intent = list.form.text_or("payment_intent", "");
  const auto entry_at = [&](std::size_t i) -> stripe_list::entry {
    const auto& p = *disputed_[i];
    return {stripe_objects::id_as("du_", p.id), p.dispute->created, !p.is_removed && (intent.empty() || intent == p.payment_id)};
  };
  return list.page(disputed_.size(), entry_at, [&](std::size_t i) { return objects_.dispute(*disputed_[i], list.expand); });
}

http_response stripe_account::list_balance(const http_request& r) const {
  const stripe_list list(r, "payout", options);
  const auto payout = list.form.text_or("payout", "");
  const auto& all = ledger_.movements;
  const auto entry_at = [&](std::size_t i) -> stripe_list::entry {
    return {all[i].id, all[i].created, !all[i].is_removed() && (payout.empty() || payout == all[i].payout_id)};
  };
  return list.page(all.size(), entry_at, [&](std::size_t i) { return objects_.transaction(all[i], list.expand); });
}

// Sends a webhook event. The event shows the object's state at the time of this call, even if the event is delivered much later.
void stripe_account::publish(const std::string& type, const ledger_payment& p, json object) {
  json event{{"id", make_id("evt_", ++events_)}, {"object", "event"}, {"type", type}, {"livemode", objects_.livemode(p)}};
  if (options.sends_thin_events)
    event.update({{"object", "v2.core.event"}, {"type", "v1." + type}});
  else
    event["data"]["object"] = std::move(object);
  environment_.send_webhook(type, response_with_json(200, event).body);
}

// The signature has a v0 item, as in Stripe's test mode. A receiver must skip it.
http_request stripe_account::webhook_request(std::string body) const {
  const auto seconds = std::to_string(environment_.now().ms / 1000);
  const auto signature =
      "t=" + seconds + ",v1=" + hmac_sha256_hex(options.webhook_secret, seconds + "." + body) + ",v0=" + std::string(64, '0');
  return {"POST", "/webhooks/stripe", {{"Content-Type", "application/json"}, {"Stripe-Signature", signature}}, std::move(body)};
}

}  // namespace crema::sim
