#include "modules/payments/testing/providers/toss_account.hpp"

#include <algorithm>
#include <cctype>
#include <cstdlib>

#include <crema/external/signature.hpp>
#include "core/encoding/json.hpp"

namespace crema::sim {

using nlohmann::json;

namespace {
namespace toss {

constexpr std::int64_t korea_offset_ms = 9 * 3'600'000L;
constexpr char declined_code[] = "REJECT_CARD_COMPANY", declined_message[] = "The card company declined the payment.";

http_response error(unsigned status, const std::string& code, const std::string& message) {
  return response_with_json(status, {{"code", code}, {"message", message}});
}
http_response not_found() { return error(404, "NOT_FOUND_PAYMENT", "There is no such payment."); }
http_response duplicated() { return error(400, "DUPLICATED_ORDER_ID", "A payment with this orderId was already approved."); }

void require(bool holds, const std::string& rule) {
  if (!holds) throw provider_api::invalid_request(error(400, "INVALID_REQUEST", rule));
}

// The times in a query are in Korea, and have no offset.
std::int64_t seconds_in(const http_request& r, const std::string& name) {
  timestamp at;
  require(parse_iso_text(r.query(name).value_or("") + "+09:00", at), name + " is required, as yyyy-MM-ddTHH:mm:ss.");
  return at.ms / 1000;
}

std::size_t count_in(const http_request& r, const std::string& name, const char* absent) {
  const auto n = std::strtoul(r.query(name).value_or(absent).c_str(), nullptr, 10);
  require(n >= 1 && n <= 5000, name + " is 1 to 5000.");
  return n;
}

bool is_order_id(const std::string& id) {
  return id.size() >= 6 && id.size() <= 64 &&
         std::ranges::all_of(id, [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; });
}

std::string with_query(const std::string& url, const std::vector<std::pair<std::string, std::string>>& query) {
  return url + (url.find('?') == std::string::npos ? "?" : "&") + form_encoded(query);
}

std::int64_t tax_free_left(const ledger_payment& p) {
  auto left = p.tax_free;
  for (const auto& r : p.refunds) left -= r.returned() > 0 ? r.tax_free : 0;
  return left;
}
std::int64_t taxed_left(const ledger_payment& p) { return p.refundable() - tax_free_left(p); }

std::string status_of(const ledger_payment& p) {
  switch (p.state) {
    case payment_state::open: return "READY";
    case payment_state::authorized:
    case payment_state::processing: return "IN_PROGRESS";
    case payment_state::declined: return "ABORTED";
    case payment_state::expired: return "EXPIRED";
    case payment_state::paid: break;
  }
  return p.refundable() == p.amount ? "DONE" : p.refundable() == 0 ? "CANCELED" : "PARTIAL_CANCELED";
}

json payment_object(const ledger_payment& p) {
  constexpr std::array cancel_statuses{"IN_PROGRESS", "DONE", "ABORTED"};  // by ledger_refund_state
  json cancels, failure;                                                   // null if there is none
  for (const auto& c : p.refunds)
    cancels.push_back({{"transactionKey", c.id},
                       {"cancelAmount", c.amount},
                       {"taxFreeAmount", c.tax_free},
                       {"cancelReason", c.note.empty() ? "In the dashboard" : c.note},
                       {"cancelStatus", cancel_statuses.at(static_cast<std::size_t>(c.state))}});
  if (p.state == payment_state::declined) failure = {{"code", declined_code}, {"message", declined_message}};
  if (p.state == payment_state::expired) failure = {{"code", "EXPIRED_PAYMENT"}, {"message", "The payment has expired."}};
  const auto vat = p.state == payment_state::paid ? (2 * taxed_left(p) + 11) / 22 : 0;  // an eleventh, rounded half up
  return {{"paymentKey", p.id},
          {"orderId", p.reference},
          {"status", status_of(p)},
          {"totalAmount", p.amount},
          {"currency", "KRW"},
          {"balanceAmount", p.refundable()},
          {"vat", vat},
          {"checkout", {{"url", p.page_url}}},
          {"cancels", cancels},
          {"failure", failure}};
}

}  // namespace toss
}  // namespace

bool toss_account::is_authorized(const http_request& r) const { return r.header("Authorization") == "Basic " + base64(options.key + ":"); }

http_response toss_account::error_for(failure f) const {
  switch (f) {
    case failure::unauthorized: return toss::error(401, "UNAUTHORIZED_KEY", "The key is wrong, or no colon follows it.");
    case failure::key_too_long: return toss::error(400, "INVALID_IDEMPOTENCY_KEY", "The idempotency key is too long.");
    case failure::key_in_use: return toss::error(409, "IDEMPOTENT_REQUEST_PROCESSING", "A request with this key is in progress.");
    case failure::rate_limited: return toss::error(403, "FORBIDDEN_CONSECUTIVE_REQUEST", "Too many requests. Try again later.");
    default: return toss::error(500, "FAILED_INTERNAL_SYSTEM_PROCESSING", "An internal operation failed. Try again later.");
  }
}

http_response toss_account::execute(const http_request& r) {
  try {
    if (match_route(r, "POST /v1/payments")) return create(r);
    if (match_route(r, "POST /v1/payments/confirm")) return confirm(json::parse(r.body));
    if (const auto key = match_route(r, "POST /v1/payments/*/cancel")) return cancel(find(*key), json::parse(r.body));
  } catch (const json::exception& e) { throw invalid_request(toss::error(400, "INVALID_REQUEST", e.what())); }
  if (const auto key = match_route(r, "GET /v1/payments/*")) return look_up(find(*key));
  if (match_route(r, "GET /v1/transactions")) return list_transactions(r);
  if (match_route(r, "GET /v1/settlements")) return list_settlements(r);
  throw invalid_request(toss::error(404, "NOT_FOUND", "The fake has only a part of the API."));
}

bool toss_account::is_paid(const std::string& order_id) const {
  return std::ranges::count(find_by_reference(order_id), payment_state::paid, &ledger_payment::state) > 0;
}

http_response toss_account::create(const http_request& r) {
  const auto body = json::parse(r.body);
  ledger_payment p{.reference = body.at("orderId"),
                   .currency = "krw",
                   .amount = body.at("amount"),
                   .tax_free = body.value("taxFreeAmount", std::int64_t{0}),
                   .description = body.at("orderName"),
                   .success_url = body.at("successUrl"),
                   .cancel_url = body.at("failUrl")};
  toss::require(body.at("method") == "CARD" && body.value("currency", "KRW") == "KRW", "The fake has only CARD and KRW.");
  toss::require(toss::is_order_id(p.reference), "orderId has 6 to 64 letters, digits, - and _.");
  toss::require(has_length_up_to(p.description, 100), "orderName has 1 to 100 characters.");
  toss::require(is_web_address(p.success_url) && is_web_address(p.cancel_url), "successUrl and failUrl need their origin.");
  toss::require(p.tax_free >= 0 && p.tax_free <= p.amount, "taxFreeAmount is from 0 to amount.");
  if (!options.rejection_code.empty()) return toss::error(400, options.rejection_code, rejection_message);
  if (p.amount < 100) return toss::error(400, "BELOW_MINIMUM_AMOUNT", "A card payment is at least 100 won.");
  if (is_paid(p.reference)) return toss::duplicated();
  return response_with_json(200, toss::payment_object(open(std::move(p), r, std::chrono::minutes(30))));
}

std::string toss_account::submit_page(ledger_payment& p, page_action action) {
  if (action == page_action::go_back) return toss::with_query(p.cancel_url, {{"code", "PAY_PROCESS_CANCELED"}, {"message", "Canceled"}});
  if (action == page_action::decline) {
    finish(p, payment_state::declined);
    return toss::with_query(p.cancel_url, {{"code", toss::declined_code}, {"message", "Declined"}, {"orderId", p.reference}});
  }
  p.state = payment_state::authorized;  // no webhook reports this
  expire_after(p, options.confirm_time);
  return toss::with_query(p.success_url, {{"paymentKey", p.id}, {"orderId", p.reference}, {"amount", std::to_string(p.amount)}});
}

http_response toss_account::confirm(const json& body) {
  using answer = account_environment::card_answer;
  auto* const p = find(body.at("paymentKey"));
  if (p == nullptr) return toss::not_found();
  if (body.at("orderId") != p->reference || body.at("amount") != p->amount)
    return toss::error(403, "FORBIDDEN_REQUEST", "orderId or amount differs from what the customer approved.");
  switch (p->state) {
    case payment_state::authorized: break;
    case payment_state::paid: return toss::error(400, "ALREADY_PROCESSED_PAYMENT", "This payment was already processed.");
    case payment_state::processing: return toss::error(400, "ALREADY_PROCESSING_REQUEST", "This payment is being processed.");
    default: return toss::error(404, "NOT_FOUND_PAYMENT_SESSION", "The customer has not approved this payment, or it has ended.");
  }
  if (is_paid(p->reference)) return toss::duplicated();
  switch (environment_.ask_card_company(*p)) {
    case answer::approved: break;
    case answer::unreachable: return toss::error(400, "PROVIDER_ERROR", "The card company has not answered.");
    case answer::late:
      p->state = payment_state::processing;
      return toss::error(500, "FAILED_PAYMENT_INTERNAL_SYSTEM_PROCESSING", "The payment was not completed.");
    case answer::declined:
      finish(*p, payment_state::declined);
      return toss::error(403, "REJECT_CARD_PAYMENT", "The limit is exceeded, or the balance is too low.");
  }
  finish(*p, payment_state::paid);
  return response_with_json(200, toss::payment_object(*p));
}

void toss_account::finish(ledger_payment& p, payment_state result) {
  set_state(p, result);
  publish(p);
}

void toss_account::charge(ledger_payment& p) {
  provider_account::charge(p);
  add_transaction({&p, nullptr, "tx_" + p.id});
}

http_response toss_account::look_up(ledger_payment* p) {
  if (p == nullptr || (options.hides_unapproved && p->state != payment_state::paid)) return toss::not_found();
  environment_.before_refunds_are_read(*p);
  return response_with_json(200, toss::payment_object(*p));
}

http_response toss_account::cancel(ledger_payment* p, const json& body) {
  if (p == nullptr) return toss::not_found();
  if (p->state != payment_state::paid || !environment_.allows_refund(*p))
    return toss::error(403, "NOT_CANCELABLE_PAYMENT", "This payment cannot be canceled.");
  if (p->refundable() == 0) return toss::error(400, "ALREADY_CANCELED_PAYMENT", "This payment was already canceled.");
  ledger_refund r{.amount = body.value("cancelAmount", p->refundable()), .note = body.at("cancelReason")};
  r.tax_free = body.contains("cancelAmount") ? body.value("taxFreeAmount", std::int64_t{0}) : toss::tax_free_left(*p);
  toss::require(has_length_up_to(r.note, 200) && r.amount > 0, "cancelReason has 1 to 200 characters, and cancelAmount is positive.");
  if (r.amount > p->refundable()) return toss::error(403, "NOT_CANCELABLE_AMOUNT", "cancelAmount is more than the balance.");
  if (r.tax_free > std::min(r.amount, toss::tax_free_left(*p)) || r.amount - r.tax_free > toss::taxed_left(*p))
    return toss::error(400, "INVALID_TAX_FREE_AMOUNT", "The taxed or the tax-free part is more than its balance.");
  refund(*p, std::move(r));
  return response_with_json(200, toss::payment_object(*p));
}

ledger_refund& toss_account::refund(ledger_payment& p, ledger_refund r) {
  r.tax_free = std::max(r.tax_free, r.amount - toss::taxed_left(p));  // the dashboard returns the taxed part first
  auto& made = provider_account::refund(p, std::move(r));
  add_transaction({&p, &made, made.id});
  return made;
}

// When a refund succeeds, Toss also returns the refund's share of its fee to the merchant.
void toss_account::set_refund_state(ledger_payment& p, ledger_refund& r, ledger_refund_state to) {
  r.state = to;
  if (to == ledger_refund_state::succeeded) move_money_of(p, {movement_type::refund, -r.amount, -r.amount * fee_percent / 100, &p, &r});
  publish(p);
}

void toss_account::add_transaction(transaction t) {
  positions_[t.key] = transactions_.size();
  transactions_.push_back(std::move(t));
}

http_response toss_account::list_transactions(const http_request& r) const {
  const auto from_s = toss::seconds_in(r, "startDate"), to_s = toss::seconds_in(r, "endDate");
  const auto limit = toss::count_in(r, "limit", "100");
  const auto after = r.query("startingAfter");
  toss::require(!after || positions_.contains(*after), "startingAfter names no transaction.");
  auto page = json::array();
  for (auto i = after ? positions_.at(*after) + 1 : 0; i < transactions_.size() && page.size() < limit; ++i) {
    const auto& [p, c, key] = transactions_[i];
    const auto at_s = (c == nullptr ? p->paid_at : c->created).ms / 1000;
    if (p->is_removed || at_s < from_s || at_s > to_s) continue;
    const auto* const status = c == nullptr ? "DONE" : c->amount == p->amount ? "CANCELED" : "PARTIAL_CANCELED";
    page.push_back({{"transactionKey", key},
                    {"paymentKey", p->id},
                    {"orderId", p->reference},
                    {"status", status},
                    {"amount", c == nullptr ? p->amount : c->amount},
                    {"currency", "KRW"}});
  }
  return response_with_json(200, page);
}

// The date in Korea.
std::string toss_account::payout_id() const { return to_iso_text(timestamp{environment_.now().ms + toss::korea_offset_ms}).substr(0, 10); }

// Toss reports no total for a payout, only the settlements (one for each movement) that the payout consists of. To simulate a payout that
// is too small, the missing amount is therefore subtracted from the last settlement.
http_response toss_account::list_settlements(const http_request& r) const {
  const auto from = r.query("startDate"), to = r.query("endDate");
  toss::require(r.query("dateType") == "paidOutDate" && from && to, "The fake needs dateType=paidOutDate, startDate and endDate.");
  const auto size = toss::count_in(r, "size", "100"), skipped = (toss::count_in(r, "page", "1") - 1) * size;
  auto page = json::array();
  std::size_t seen = 0;
  for (auto payout = payouts_.lower_bound(*from); payout != payouts_.end() && payout->first <= *to; ++payout) {
    const auto [first_part, own] = payout->second;
    for (auto i = first_part; i < own && page.size() < size; ++i) {
      const auto& m = ledger_.movements[i];
      if (m.is_removed() || ++seen <= skipped) continue;
      const auto paid = m.amount - m.fee - (i + 1 == own ? ledger_.movements[own].missing : 0);
      page.push_back(
          {{"paymentKey", m.payment->id}, {"amount", m.amount}, {"fee", m.fee}, {"payOutAmount", paid}, {"paidOutDate", m.payout_id}});
    }
  }
  return response_with_json(200, page);
}

void toss_account::publish(const ledger_payment& p) {
  const std::string type = "PAYMENT_STATUS_CHANGED";
  environment_.send_webhook(type, response_with_json(200, {{"eventType", type}, {"data", toss::payment_object(p)}}).body);
}

http_request toss_account::webhook_request(std::string body) const {
  return {"POST", "/webhooks/toss", {{"Content-Type", "application/json"}}, std::move(body)};
}

}  // namespace crema::sim
