// Toss Payments' payment window, created through its server API: requests, and what responses and webhooks mean. Pure.
// Sources: Toss Payments' API reference, idempotency guide, error codes and webhook guide.
//
// Only a confirmation request takes money. Webhooks and the browser's return are not signed, so they only prompt Crema to query Toss. Toss
// documents that query only for approved payments. It may also show earlier states, but nothing depends on that.
#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <stdexcept>
#include <vector>

#include <crema/external/signature.hpp>
#include "modules/payments/checkout.hpp"
#include "modules/payments/limits.hpp"
#include "modules/payments/provider.hpp"
#include "modules/payments/reconciliation.hpp"

namespace crema::payments {

namespace toss {
namespace {

// The start of the cancelReason that Crema sends with a refund; the refund's key follows it. The key goes there because cancelReason is the
// only text that Toss returns for a cancel (its term for a refund).
constexpr std::string_view refund_prefix = "Refund ";
constexpr std::array<std::string_view, 3> key_errors{"UNAUTHORIZED_KEY", "INVALID_API_KEY", "INCORRECT_BASIC_AUTH_FORMAT"};
// These errors have the status 400 or 403, like a decline, but do not prove that the request had no effect.
constexpr std::array<std::string_view, 6> open_errors{"PROVIDER_ERROR",
                                                      "FORBIDDEN_CONSECUTIVE_REQUEST",
                                                      "ALREADY_PROCESSED_PAYMENT",
                                                      "ALREADY_PROCESSING_REQUEST",
                                                      "CARD_PROCESSING_ERROR",
                                                      "UNAPPROVED_ORDER_ID"};
// Errors of a confirmation that are caused by the merchant's contract, and not by the customer's card.
constexpr std::array<std::string_view, 3> merchant_errors{"INVALID_UNREGISTERED_SUBMALL", "NOT_REGISTERED_BUSINESS",
                                                          "NOT_FOUND_TERMINAL_ID"};
constexpr std::int64_t approves_within_ms = 15L * 60'000;  // the ten minutes that Toss allows for a confirmation, plus a margin

http_request post(std::string path, const json& body, std::string_view key) {
  return {"POST",
          std::move(path),
          {{"Idempotency-Key", std::string(key)}, {"Content-Type", "application/json"}},
          body.dump(-1, ' ', false, json::error_handler_t::replace)};
}

std::string payment_path(const subject& c) { return "/v1/payments/" + percent_encoded(c.session_id); }
http_request make_fetch(const subject& c, const call_context&) { return {"GET", payment_path(c)}; }

// The path for calls about refunds. Toss uses the same paymentKey for the session and the payment.
std::string paid_path(const subject& c) { return "/v1/payments/" + percent_encoded(c.payment_id); }
http_request make_fetch_paid(const subject& c, const call_context&) { return {"GET", paid_path(c)}; }

std::string error_text(const http_response& r, std::string_view name) {
  const auto body = json::parse(r.body, nullptr, false);
  return text_or_empty(body.contains("error") ? member(body, "error") : body, name);
}

std::string error_code(const http_response& r) { return error_text(r, "code"); }
std::string rejection_reason(const http_response& r) {
  return describe_error(r, error_code(r), error_text(r, "message"), "X-Tosspayments-Trace-Id");
}

payment_failure failure_of(const http_response& r, payment_failure otherwise) {
  const auto code = error_code(r);
  if (code == "BELOW_MINIMUM_AMOUNT") return payment_failure::amount_too_small;
  return std::ranges::count(merchant_errors, code) > 0 ? payment_failure::unavailable : otherwise;
}

// Returns how to continue after an inconclusive response. Returns nullopt for a 200 or a final rejection.
std::optional<call_result> unsettled(const http_response& r) {
  if (r.status == 200) return std::nullopt;
  const auto code = error_code(r);
  const auto why = rejection_reason(r);
  if (r.status == 401 || std::ranges::count(key_errors, code) > 0)
    return call_result::unauthorized("Toss Payments rejects the key in toss.secretKeyFile (" + why + ")");
  if (r.status == 409 || r.status == 429) return call_result::retry(why);
  if (r.status < 400 || r.status >= 500 || code.empty() || std::ranges::count(open_errors, code) > 0) return call_result::look_up(why);
  return std::nullopt;
}

bool has_cancels(std::string_view status) { return status == "CANCELED" || status == "PARTIAL_CANCELED"; }

session_state state_of(std::string_view status) {
  if (status == "READY") return session_state::open;
  if (status == "IN_PROGRESS") return session_state::authorized;
  if (status == "WAITING_FOR_DEPOSIT") return session_state::processing;
  if (status == "DONE" || has_cancels(status)) return session_state::paid;
  if (status == "ABORTED") return session_state::declined;
  if (status == "EXPIRED") return session_state::expired;
  throw std::runtime_error("a payment has an unknown status");
}

refund_entry of_cancel(const json& cancel) {
  const auto why = text_or_empty(cancel, "cancelReason"), status = text_or_empty(cancel, "cancelStatus");
  const bool has_key = why.starts_with(refund_prefix) && why.size() == refund_prefix.size() + 32;
  return {has_key ? code_or_empty(why.substr(refund_prefix.size())) : "",
          required_text(cancel, "transactionKey"),
          required_amount(cancel, "cancelAmount"),
          status == "ABORTED"                  ? refund_status::failed
          : status == "DONE" || status.empty() ? refund_status::succeeded  // older versions of the API have no cancelStatus
                                               : refund_status::pending,
          refund_cause::provider,
          {},
          member(cancel, "taxFreeAmount").is_null() ? 0 : required_amount(cancel, "taxFreeAmount")};
}

provider_statement of_payment(const json& payment) {
  provider_statement reported{
      .provider = toss_name,
      .reference = required_text(payment, "orderId"),
      .session_id = required_text(payment, "paymentKey"),
      .state = state_of(required_text(payment, "status")),
      .price = {required_amount(payment, "totalAmount"), required_text(payment, "currency")},
      .reason = provider_message(text_or_empty(member(payment, "failure"), "code"), text_or_empty(member(payment, "failure"), "message"))};
  if (reported.state != session_state::paid) return reported;
  reported.payment_id = reported.session_id;
  reported.coverage = refund_coverage::all;
  if (const auto& cancels = member(payment, "cancels"); !cancels.is_null())
    for (const auto& cancel : required_list(cancels)) reported.refunds.push_back(of_cancel(cancel));
  return reported;
}

provider_statement of_response(const http_response& r, const std::string& payment_key) {
  auto reported = of_payment(parse_json(r.body));
  if (reported.session_id != payment_key)
    throw std::runtime_error("the response of Toss Payments is about another payment than the requested payment");
  return reported;
}

// Returns the call's result if the response to a payment lookup is an error. Returns nullopt if the response contains the payment.
template <class Call>
std::optional<call_result> not_fetched(const Call& c, const http_response& r) {
  if (auto result = unsettled(r)) return result;
  if (r.status == 200) return std::nullopt;
  return r.status == 404 ? failed_with(c, rejection_reason(r), session_state::missing) : call_result::retry(rejection_reason(r));
}

http_request make_create(const session_request& c, const call_context& x) {
  const auto back = return_url_of(c, *x.settings);
  return post("/v1/payments",
              {{"method", "CARD"},
               {"amount", c.price.amount},
               {"taxFreeAmount", c.tax_free},
               {"orderId", c.reference},
               {"orderName", title_of(c)},
               {"successUrl", back},
               {"failUrl", back + "&attempt=" + std::to_string(c.attempt)}},
              x.key);
}

call_result read_create(const create_session& c, const http_response& r, const call_context& x) {
  if (auto result = unsettled(r)) return unsettled_creation(c, *result, r.status <= 500 && !error_code(r).empty(), x);
  if (r.status != 200) return not_payable(c, failure_of(r, payment_failure::unavailable), rejection_reason(r));
  const auto payment = parse_json(r.body);
  auto reported = of_payment(payment);
  if (reported.state == session_state::open) reported.page_url = required_url(member(payment, "checkout"), "url");
  return succeeded_with(c, std::move(reported));
}

// Reads the session that `payments check` has created. At Toss, the session cannot be closed, and expires by itself. The response does not
// say whether the mode is test or live.
checked_session read_checked(const json& payment) {
  required_url(member(payment, "checkout"), "url");
  return {required_text(payment, "paymentKey"), std::nullopt, false};
}

bool is_rejection(const http_response& r) { return r.status != 200 && !unsettled(r); }

call_result read_fetch(const fetch_session& c, const http_response& r, const call_context&) {
  if (c.payment_id.empty() && is_rejection(r)) return succeeded_with(c, blank_statement(c));  // not approved yet
  if (auto result = not_fetched(c, r)) return *result;
  return succeeded_with(c, of_response(r, c.session_id));
}

// Toss has no request that closes a payment window. But Toss charges the customer only after a confirmation request, and the checkout never
// sends that request for a session that it has closed. So a session that was not confirmed is reported as expired.
call_result read_close(const close_session& c, const http_response& r, const call_context&) {
  if (!c.is_confirmed && is_rejection(r)) return failed_with(c, rejection_reason(r), session_state::expired);
  if (auto result = not_fetched(c, r)) return *result;
  auto reported = of_response(r, c.session_id);
  if (!c.is_confirmed && (reported.state == session_state::open || reported.state == session_state::authorized))
    reported.state = session_state::expired;
  return succeeded_with(c, std::move(reported));
}

http_request make_confirm(const confirm_session& c, const call_context& x) {
  return post("/v1/payments/confirm", {{"paymentKey", c.session_id}, {"orderId", c.reference}, {"amount", c.price.amount}}, x.key);
}

call_result find_confirmed(const confirm_session& c, const http_response& r, const call_context& x) {
  if (is_rejection(r) && x.now.ms - x.recorded_at.ms < approves_within_ms) return call_result::retry("the payment is not approved yet");
  if (auto result = not_fetched(c, r)) return *result;
  auto reported = of_response(r, c.session_id);
  if (reported.state == session_state::open || reported.state == session_state::authorized)
    return call_result::retry("the payment is not confirmed yet");
  if (reported.state == session_state::declined || reported.state == session_state::expired)
    return failed_with(c, reported.reason, reported.state);
  return succeeded_with(c, std::move(reported));
}

call_result read_confirm(const confirm_session& c, const http_response& r, const call_context& x) {
  if (auto result = unsettled(r)) {
    const auto code = error_code(r);
    const bool is_stored = result->is == call_result::kind::look_up && r.status <= 500 && !code.empty() && !code.starts_with("ALREADY_");
    if (!is_stored) return *result;
    auto reported = blank_statement(c);  // the checkout then sends the confirmation again, with a new idempotency key
    reported.state = session_state::authorized;
    reported.reason = result->reason;
    return call_result::unknown(compose<note_statement>(statement{std::move(reported)}), result->reason);
  }
  // A 404 means that the customer has not agreed yet, or that Toss's ten minutes for the confirmation are over. If an earlier confirmation
  // has succeeded, the checkout's polling finds the payment.
  if (r.status == 404) return failed_with(c, rejection_reason(r), session_state::open);
  return r.status == 200 ? find_confirmed(c, r, x) : not_payable(c, failure_of(r, payment_failure::declined), rejection_reason(r));
}

void declare_refunds(service_builder& service) {
  const auto find_refund = [](const create_refund& c, const http_response& r, const call_context& x) {
    if (r.status != 200) return unsettled(r).value_or(call_result::retry(rejection_reason(r)));
    auto reported = of_response(r, c.payment_id);
    if (std::ranges::count(reported.refunds, c.refund.key, &refund_entry::key) > 0) return succeeded_with(c, std::move(reported));
    return x.is_repeatable ? call_result::retry("Toss Payments has no such cancel yet")
                           : failed_with(c, "Toss Payments has made no cancel.");
  };
  declare_call<create_refund>(
      service,
      [](const create_refund& c, const call_context&) {
        json body{{"cancelReason", std::string(refund_prefix) + c.refund.key}};
        if (c.refund.amount != c.price.amount)  // some payments can only be canceled whole
          body.update({{"cancelAmount", c.refund.amount}, {"taxFreeAmount", c.refund.tax_free}});
        return post(paid_path(c) + "/cancel", body, c.refund.key);
      },
      [find_refund](const create_refund& c, const http_response& r, const call_context& x) {
        if (auto result = unsettled(r)) return unsettled_refund(c, *result, x);
        return r.status == 200 ? find_refund(c, r, x) : failed_with(c, rejection_reason(r));
      })
      .looked_up_by(make_fetch_paid, find_refund);
  declare_call<fetch_refunds>(service, make_fetch_paid, [](const fetch_refunds& c, const http_response& r, const call_context&) {
    if (auto result = not_fetched(c, r)) return *result;
    return succeeded_with(c, of_response(r, c.payment_id));
  }).only_reads();
}

constexpr std::int64_t korea_offset_ms = 9L * 3'600'000;  // there is no daylight saving time

// "2026-01-31T09:00:00", in Korea.
std::string korean_time(std::int64_t utc_ms) {
  const timestamp local{utc_ms + korea_offset_ms};
  const auto day = day_of(local).yyyymmdd;
  const auto second = static_cast<int>(local.ms / 1000 % 86'400);
  char text[48];
  std::snprintf(text, sizeof text, "%04d-%02d-%02dT%02d:%02d:%02d", day / 10'000, day / 100 % 100, day % 100, second / 3600,
                second / 60 % 60, second % 60);
  return text;
}

// The cursor is the last transactionKey of the page before.
http_request make_list(const list_movements& c, const call_context&) {
  constexpr std::int64_t clock_margin_ms = 120'000;
  std::vector<std::pair<std::string, std::string>> query{{"startDate", korean_time(c.since.ms)},
                                                         {"endDate", korean_time(c.began_at.ms + clock_margin_ms)},
                                                         {"limit", std::to_string(page_size)}};
  if (!c.cursor.empty()) query.emplace_back("startingAfter", c.cursor);
  return {"GET", "/v1/transactions?" + form_encoded(query)};
}

// Converts an entry of Toss's list of transactions. The entry of a cancel (a refund) does not say whether Crema requested it, so a checkout
// that does not know the cancel fetches the payment's refunds.
std::optional<provider_statement> of_transaction(const json& item) {
  const auto status = required_text(item, "status");
  const auto state = state_of(status);
  if (state != session_state::paid) return std::nullopt;  // no money has moved
  const auto key = required_text(item, "paymentKey");
  provider_statement reported{statement_source::list, toss_name, required_text(item, "orderId"), key, key};
  if (has_cancels(status)) {
    reported.coverage = refund_coverage::unlisted;
    reported.refund_id = required_text(item, "transactionKey");
  } else {
    reported.state = state;
    reported.price = {required_amount(item, "amount"), required_text(item, "currency")};
  }
  return reported;
}

note_page of_transactions(const list_movements& c, const json& list) {
  const cursor next{required_list(list).size() < page_size ? "" : required_text(list.back(), "transactionKey")};
  auto page = compose<note_page>(c, entries{}, next);
  for (const auto& item : list) {
    try {
      if (auto reported = of_transaction(item)) page.entries.push_back(std::move(*reported));
    } catch (const std::exception& e) {
      page.others.push_back(unreadable_movement(required_text(item, "transactionKey"), text_or_empty(item, "status"), c.began_at, e));
    }
  }
  return page;
}

// Toss has no payout objects. The settlements that are paid on one day count as one payout, so each completed day is a possible payout.
std::vector<movement> possible_payouts(const period& p) {
  std::vector<movement> days;
  const auto today_ms = (p.began_at.ms + korea_offset_ms) / day_ms * day_ms - korea_offset_ms;
  for (auto ms = today_ms - day_ms; ms + day_ms > p.since.ms && days.size() < page_size; ms -= day_ms)
    days.push_back({movement_kind::payout, korean_time(ms).substr(0, 10), "settlement", {ms}, {0, "KRW"}, true});
  return days;
}

call_result read_list(const list_movements& c, const json& list) {
  auto page = of_transactions(c, list);
  if (page.cursor.empty()) std::ranges::move(possible_payouts(c), std::back_inserter(page.others));
  return call_result::succeeded(std::move(page));
}

std::int64_t page_number(const list_payout& c) { return c.cursor.empty() ? 1 : std::stoll(c.cursor); }

http_request make_payout_list(const list_payout& c, const call_context&) {
  return {"GET", "/v1/settlements?" + form_encoded({{"dateType", "paidOutDate"},
                                                    {"startDate", c.provider_id},
                                                    {"endDate", c.provider_id},
                                                    {"page", std::to_string(page_number(c))},
                                                    {"size", std::to_string(page_size)}})};
}

// Returns a settlement's total fee. Toss's guide shows only the list `fees`, but real responses also have the total.
std::int64_t fee_of(const json& settlement) {
  if (!member(settlement, "fee").is_null()) return signed_amount(settlement, "fee");
  std::int64_t sum = 0;
  for (const auto& part : required_list(member(settlement, "fees"))) sum += signed_amount(part, "fee");
  return sum;
}

call_result read_payout_list(const list_payout& c, const json& list) {
  auto page = compose<note_payout_page>(c, cursor{required_list(list).size() < page_size ? "" : std::to_string(page_number(c) + 1)});
  if (list.empty()) return call_result::succeeded(std::move(page));
  auto& sums = page.breakdown.emplace(c.breakdown.value_or(payout_breakdown{}));
  for (const auto& item : list) {
    const auto amount = signed_amount(item, "amount");
    (amount < 0 ? sums.refunds : sums.payments) += std::abs(amount);
    sums.fees += fee_of(item);
    page.amount.amount += signed_amount(item, "payOutAmount");
  }
  return call_result::succeeded(std::move(page));
}

webhook_result read_webhook(const webhook_context& x) {
  const auto body = parse_json(x.request.body);
  const auto& data = member(body, "data");
  const auto named = text_or_empty(data, "orderId");
  const auto checkout_id = checkout_id_in(named);
  if (!checkout_id) return webhook_result::ignored("it is not about a checkout");
  const bool mentions_cancel =
      has_cancels(text_or_empty(data, "status")) || data.contains("cancelStatus") || !member(data, "cancels").empty();
  return webhook_result::hint(*checkout_id, compose<follow_hint>(reference{named}, is_about_refund{mentions_cancel}));
}

// Returns the query parameter as an integer, or 0 if it is missing or is not an integer.
std::int64_t number_in_query(const http_request& r, std::string_view name) {
  const auto text = r.query(name).value_or("");
  std::int64_t number = 0;
  return std::from_chars(text.data(), text.data() + text.size(), number).ptr == text.data() + text.size() ? number : 0;
}

// Toss adds paymentKey and amount to the successUrl, and code to the failUrl.
webhook_result read_window_result(const webhook_context& x) {
  auto result = read_return(x);
  const auto* const hint = result.command ? result.command.as<follow_hint>() : nullptr;
  if (hint == nullptr) return result;
  const auto code = code_or_empty(x.request.query("code").value_or(""));
  if (const auto key = x.request.query("paymentKey"))
    result.command = value::of(compose<note_authorized>(*hint, session_id{*key}, price{{number_in_query(x.request, "amount"), "KRW"}}));
  else if (!code.empty() && code != "PAY_PROCESS_CANCELED")
    result.command = value::of(compose<note_declined>(*hint, attempt{number_in_query(x.request, "attempt")}, reason{code}));
  return result;
}

std::string check_key(const secrets_context& x) {
  return key_configuration_error(x.secrets.at("secretKey").starts_with("live_") ? payment_mode::live : payment_mode::test,
                                 "toss.secretKeyFile", x);
}

}  // namespace
}  // namespace toss

void declare_toss(service_builder service) {
  service.secret("secretKey", "The secret key of Toss Payments' API (test_sk_… or live_sk_…).")
      .authorized_by([](const service_secrets& secrets) {
        return std::vector<http_header>{{"Authorization", "Basic " + base64(secrets.at("secretKey") + ":")}};
      })
      .checks_secrets(toss::check_key)
      .webhook("/webhooks/toss", toss::read_webhook)
      .return_url("/webhooks/toss/return", toss::read_window_result);

  declare_call<create_session>(service, toss::make_create, toss::read_create).fails_fast();
  declare_check<create_check_session>(service, toss::make_create, toss::read_checked, toss::rejection_reason);
  declare_call<fetch_session>(service, toss::make_fetch, toss::read_fetch).only_reads();
  declare_call<close_session>(service, toss::make_fetch, toss::read_close).only_reads();
  declare_call<confirm_session>(service, toss::make_confirm, toss::read_confirm).looked_up_by(toss::make_fetch, toss::find_confirmed);
  toss::declare_refunds(service);
  declare_list<list_movements, note_list_failed>(service, toss::make_list, toss::read_list, toss::unsettled, toss::rejection_reason);
  declare_list<list_payout, note_payout_unlisted>(service, toss::make_payout_list, toss::read_payout_list, toss::unsettled,
                                                  toss::rejection_reason);
}

}  // namespace crema::payments
