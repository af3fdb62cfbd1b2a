// Toss Payments' payment window, created through its server API: requests, and what responses and webhooks mean. Pure.
// Sources: Toss Payments' API reference, idempotency guide, error codes and webhook guide.
//
// Only a confirm takes money. Webhooks and the browser's return are not signed, so they are hints.
#include <algorithm>
#include <array>
#include <cstdio>
#include <stdexcept>
#include <vector>

#include <crema/external/signature.hpp>
#include "modules/payments/checkout.hpp"
#include "modules/payments/limits.hpp"
#include "modules/payments/provider.hpp"

namespace crema::payments {

namespace toss {
namespace {

constexpr std::string_view refund_prefix = "Refund ";  // of cancelReason, the only text of a cancel that Toss gives back
constexpr std::array<std::string_view, 3> key_errors{"UNAUTHORIZED_KEY", "INVALID_API_KEY", "INCORRECT_BASIC_AUTH_FORMAT"};
// These have a status of 400 or 403, like a decline, but do not say that nothing was done.
constexpr std::array<std::string_view, 6> open_errors{"PROVIDER_ERROR",
                                                      "FORBIDDEN_CONSECUTIVE_REQUEST",
                                                      "ALREADY_PROCESSED_PAYMENT",
                                                      "ALREADY_PROCESSING_REQUEST",
                                                      "CARD_PROCESSING_ERROR",
                                                      "UNAPPROVED_ORDER_ID"};

http_request post(std::string path, const json& body, const call_context& x) {
  return {"POST",
          std::move(path),
          {{"Idempotency-Key", std::string(x.key)}, {"Content-Type", "application/json"}},
          body.dump(-1, ' ', false, json::error_handler_t::replace)};
}

std::string payment_path(const subject& c) { return "/v1/payments/" + percent_encoded(c.session_id); }
http_request make_fetch(const subject& c, const call_context&) { return {"GET", payment_path(c)}; }

// Of calls about refunds. Toss has one key for the session and the payment.
std::string paid_path(const subject& c) { return "/v1/payments/" + percent_encoded(c.payment_id); }
http_request make_fetch_paid(const subject& c, const call_context&) { return {"GET", paid_path(c)}; }

std::string error_code(const http_response& r) {
  const auto body = json::parse(r.body, nullptr, false);
  return text_or_empty(body.contains("error") ? member(body, "error") : body, "code");
}

std::string refusal(const http_response& r) { return describe_error(r, error_code(r)); }

// Returns nullopt for a 200 or a final rejection.
std::optional<call_verdict> unsettled(const http_response& r) {
  if (r.status == 200) return std::nullopt;
  const auto code = error_code(r);
  const auto why = describe_error(r, code);
  if (r.status == 401 || std::ranges::count(key_errors, code) > 0)
    return call_verdict::unauthorized("Toss Payments refuses the key in toss.secretKeyFile (" + why + ")");
  if (r.status == 409 || r.status == 429) return call_verdict::retry(why);
  if (r.status < 400 || r.status >= 500 || code.empty() || std::ranges::count(open_errors, code) > 0) return call_verdict::look_up(why);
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
  return {has_key ? code_or_empty(why.substr(refund_prefix.size())) : "", required_text(cancel, "transactionKey"),
          required_amount(cancel, "cancelAmount"),
          status == "ABORTED"                  ? refund_status::failed
          : status == "DONE" || status.empty() ? refund_status::succeeded  // older versions of the API have no cancelStatus
                                               : refund_status::pending};
}

provider_statement of_payment(const json& payment) {
  provider_statement told{.provider = toss_name,
                          .reference = required_text(payment, "orderId"),
                          .session_id = required_text(payment, "paymentKey"),
                          .state = state_of(required_text(payment, "status")),
                          .price = {required_amount(payment, "totalAmount"), required_text(payment, "currency")},
                          .reason = code_or_empty(text_or_empty(member(payment, "failure"), "code"))};
  if (told.state != session_state::paid) return told;
  told.payment_id = told.session_id;
  told.coverage = refund_coverage::all;
  if (const auto& cancels = member(payment, "cancels"); !cancels.is_null())
    for (const auto& cancel : required_list(cancels)) told.refunds.push_back(of_cancel(cancel));
  return told;
}

provider_statement of_response(const http_response& r, const std::string& payment_key) {
  auto told = of_payment(parse_json(r.body));
  if (told.session_id != payment_key) throw std::runtime_error("the response is about another payment");
  return told;
}

// Returns nullopt if the response contains the payment.
template <class Call>
std::optional<call_verdict> not_fetched(const Call& c, const http_response& r) {
  if (auto verdict = unsettled(r)) return verdict;
  if (r.status == 200) return std::nullopt;
  return r.status == 404 ? failed_with(c, refusal(r), session_state::missing) : call_verdict::retry(refusal(r));
}

http_request make_create(const create_session& c, const call_context& x) {
  const auto back = return_url_of(c, *x.settings);
  return post("/v1/payments",
              {{"method", "CARD"},
               {"amount", c.price.amount},
               {"orderId", c.reference},
               {"orderName", title_of(c)},
               {"successUrl", back},
               {"failUrl", back}},
              x);
}

call_verdict read_create(const create_session& c, const http_response& r, const call_context& x) {
  if (auto verdict = unsettled(r))
    return verdict->is == call_verdict::kind::look_up && x.now >= c.expires_at ? call_verdict::unknown("the checkout has expired")
                                                                               : *verdict;
  if (r.status != 200) return failed_with(c, refusal(r));
  const auto payment = parse_json(r.body);
  auto told = of_payment(payment);
  if (told.state == session_state::open) told.page_url = required_url(member(payment, "checkout"), "url");
  return succeeded_with(c, std::move(told));
}

call_verdict read_fetch(const fetch_session& c, const http_response& r, const call_context&) {
  if (auto verdict = not_fetched(c, r)) return *verdict;
  return succeeded_with(c, of_response(r, c.session_id));
}

// A window cannot be closed. But one that has not been confirmed never will be, so it takes no money.
call_verdict read_close(const close_session& c, const http_response& r, const call_context&) {
  if (auto verdict = not_fetched(c, r)) return *verdict;
  auto told = of_response(r, c.session_id);
  if (!c.is_confirmed && (told.state == session_state::open || told.state == session_state::authorized))
    told.state = session_state::expired;
  return succeeded_with(c, std::move(told));
}

http_request make_confirm(const confirm_session& c, const call_context& x) {
  return post("/v1/payments/confirm", {{"paymentKey", c.session_id}, {"orderId", c.reference}, {"amount", c.price.amount}}, x);
}

call_verdict find_confirmed(const confirm_session& c, const http_response& r, const call_context&) {
  if (auto verdict = not_fetched(c, r)) return *verdict;
  auto told = of_response(r, c.session_id);
  if (told.state == session_state::open || told.state == session_state::authorized)
    return call_verdict::retry("the payment is not confirmed yet");
  if (told.state == session_state::declined || told.state == session_state::expired) return failed_with(c, told.reason, told.state);
  return succeeded_with(c, std::move(told));
}

call_verdict read_confirm(const confirm_session& c, const http_response& r, const call_context& x) {
  if (auto verdict = unsettled(r)) return *verdict;
  if (r.status == 404) return call_verdict::look_up(refusal(r));  // the ten minutes are over, maybe after an earlier confirm
  return r.status == 200 ? find_confirmed(c, r, x) : failed_with(c, refusal(r), session_state::declined);
}

template <class Create, class Fetch>
void declare_refunds(service_builder& service) {
  const auto find_refund = [](const Create& c, const http_response& r, const call_context& x) {
    if (r.status != 200) return unsettled(r).value_or(call_verdict::retry(refusal(r)));
    auto told = of_response(r, c.payment_id);
    if (std::ranges::count(told.refunds, c.refund.key, &refund_entry::key) > 0) return succeeded_with(c, std::move(told));
    return x.is_repeatable ? call_verdict::retry("Toss Payments has no such cancel yet")
                           : failed_with(c, "Toss Payments has made no cancel.");
  };
  declare_call<Create>(
      service,
      [](const Create& c, const call_context& x) {
        json body{{"cancelReason", std::string(refund_prefix) + c.refund.key}};
        if (c.refund.amount != c.price.amount) body["cancelAmount"] = c.refund.amount;  // some payments can only be canceled whole
        return post(paid_path(c) + "/cancel", body, x);
      },
      [find_refund](const Create& c, const http_response& r, const call_context& x) {
        if (auto verdict = unsettled(r)) return *verdict;
        return r.status == 200 ? find_refund(c, r, x) : failed_with(c, refusal(r));
      })
      .looked_up_by(make_fetch_paid, find_refund);
  declare_call<Fetch>(service, make_fetch_paid, [](const Fetch& c, const http_response& r, const call_context&) {
    if (auto verdict = not_fetched(c, r)) return *verdict;
    return succeeded_with(c, of_response(r, c.payment_id));
  }).only_reads();
}

// "2026-01-31T09:00:00", in Korea, which has no daylight saving time.
std::string korean_time(std::int64_t utc_ms) {
  const timestamp local{utc_ms + 9 * 3'600'000};
  const auto day = day_of(local).yyyymmdd;
  const auto second = static_cast<int>(local.ms / 1000 % 86'400);
  char text[48];
  std::snprintf(text, sizeof text, "%04d-%02d-%02dT%02d:%02d:%02d", day / 10'000, day / 100 % 100, day % 100, second / 3600,
                second / 60 % 60, second % 60);
  return text;
}

// The cursor is the last transactionKey of the page before.
http_request make_list(const list_payments& c, const call_context&) {
  constexpr std::int64_t clock_margin_ms = 120'000;
  std::vector<std::pair<std::string, std::string>> query{{"startDate", korean_time(c.since.ms)},
                                                         {"endDate", korean_time(c.began_at.ms + clock_margin_ms)},
                                                         {"limit", std::to_string(page_size)}};
  if (!c.cursor.empty()) query.emplace_back("startingAfter", c.cursor);
  return {"GET", "/v1/transactions?" + form_encoded(query)};
}

// A cancel's transaction does not say which refund it is, so its checkout fetches them.
call_verdict read_list(const list_payments& c, const http_response& r, const call_context&) {
  if (auto verdict = unsettled(r)) return *verdict;
  if (r.status != 200) return call_verdict::failed(compose<note_list_failed>(c, reason{refusal(r)}), refusal(r));
  const auto list = parse_json(r.body);
  auto page =
      compose<note_page>(c, entries{}, cursor{required_list(list).size() < page_size ? "" : required_text(list.back(), "transactionKey")});
  for (const auto& item : list) {
    const auto named = text_or_empty(item, "orderId"), status = required_text(item, "status");
    if (!number_in(named) || (status != "DONE" && !has_cancels(status))) continue;
    const auto key = required_text(item, "paymentKey");
    auto& told = page.entries.emplace_back(provider_statement{statement_source::list, toss_name, named, key, key});
    if (has_cancels(status)) {
      told.coverage = refund_coverage::unlisted;
    } else {
      told.state = session_state::paid;
      told.price = {required_amount(item, "amount"), required_text(item, "currency")};
    }
  }
  return call_verdict::succeeded(std::move(page));
}

webhook_verdict read_webhook(const webhook_context& x) {
  const auto body = parse_json(x.request.body);
  const auto& data = member(body, "data");
  const auto named = text_or_empty(data, "orderId");
  const auto number = number_in(named);
  if (!number) return webhook_verdict::ignored("it is not about a checkout");
  const bool mentions_cancel =
      has_cancels(text_or_empty(data, "status")) || data.contains("cancelStatus") || !member(data, "cancels").empty();
  return webhook_verdict::hint(*number, compose<follow_hint>(reference{named}, is_about_refund{mentions_cancel}));
}

}  // namespace
}  // namespace toss

void declare_toss(service_builder service) {
  service.secret("secretKey", "The secret key of Toss Payments' API (test_sk_… or live_sk_…).")
      .authorized_by([](const service_secrets& secrets) {
        return std::vector<http_header>{{"Authorization", "Basic " + base64(secrets.at("secretKey") + ":")}};
      })
      .webhook("/webhooks/toss", toss::read_webhook)
      .return_url("/webhooks/toss/return", read_return);

  declare_call<create_session>(service, toss::make_create, toss::read_create).fails_fast();
  declare_call<fetch_session>(service, toss::make_fetch, toss::read_fetch).only_reads();
  declare_call<close_session>(service, toss::make_fetch, toss::read_close).only_reads();
  declare_call<confirm_session>(service, toss::make_confirm, toss::read_confirm).looked_up_by(toss::make_fetch, toss::find_confirmed);
  toss::declare_refunds<create_refund, fetch_refunds>(service);
  toss::declare_refunds<create_unmatched_refund, fetch_unmatched_refunds>(service);
  declare_list(service, toss::make_list, toss::read_list);
}

}  // namespace crema::payments
