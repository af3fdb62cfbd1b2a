// Stripe's hosted Checkout: requests, and what responses and webhooks mean. Pure.
// Sources: Stripe's "Idempotent requests", "Advanced error handling", "Fulfill orders", "Refunds" and "Webhooks".
#include <algorithm>
#include <charconv>
#include <stdexcept>
#include <vector>

#include <crema/external/signature.hpp>
#include "modules/payments/limits.hpp"
#include "modules/payments/provider.hpp"

namespace crema::payments {

namespace stripe {
namespace {

using form = std::vector<std::pair<std::string, std::string>>;

constexpr char api_version[] = "2026-08-26.dahlia";  // stripe-mock checks requests against this one
constexpr char reference_key[] = "crema_reference", refund_key[] = "crema_refund";
constexpr std::int64_t signature_tolerance_s = 300;
// Stripe requires a session to live for 30 minutes from when the request arrives, which may be as late as the checkout's expiry.
constexpr std::int64_t session_margin_s = 3600;
constexpr std::int64_t clock_margin_s = 120;
constexpr std::int64_t refund_fails_within_s = 30 * 24 * 3600;

std::int64_t seconds_of(timestamp t) { return t.ms / 1000; }

http_request get(const std::string& path, form query, const std::string& after = {}) {
  if (!after.empty()) query.emplace_back("starting_after", after);
  return {"GET", path + "?" + form_encoded(query), {{"Stripe-Version", api_version}}};
}

http_request post(std::string path, const form& fields, const call_context& x) {
  return {"POST",
          std::move(path),
          {{"Stripe-Version", api_version}, {"Idempotency-Key", std::string(x.key)}, {"Content-Type", "application/x-www-form-urlencoded"}},
          form_encoded(fields)};
}

std::string error_code(const http_response& r) {
  const auto body = json::parse(r.body, nullptr, false);
  const auto code = text_or_empty(member(body, "error"), "code");
  return code.empty() ? text_or_empty(member(body, "error"), "type") : code;
}

// Returns nullopt for a 200 or a final rejection.
std::optional<call_verdict> unsettled(const http_response& r) {
  if (r.status == 200) return std::nullopt;
  const auto code = error_code(r);
  const auto why = describe_error(r, code);
  const auto advice = r.header("Stripe-Should-Retry");
  if (r.status == 401 || (r.status == 403 && !code.empty()))
    return call_verdict::unauthorized("Stripe refuses the key in stripe.apiKeyFile (" + why + ")");
  if (advice == "true" || (advice != "false" && (r.status == 409 || r.status == 429))) return call_verdict::retry(why);
  // A 500 is stored and replayed, though Stripe may complete the request. An error without a code is not Stripe's.
  if (r.status < 400 || r.status >= 500 || r.status == 409 || r.status == 429 || code.empty() || code == "idempotency_error")
    return call_verdict::look_up(why);
  return std::nullopt;
}

std::string refusal(const http_response& r) { return describe_error(r, error_code(r)); }
bool is_missing(const http_response& r) { return r.status != 200 && error_code(r) == "resource_missing"; }

// The id of a member that may be expanded.
std::string id_of(const json& object, std::string_view name) {
  const auto& found = member(object, name);
  return found.is_object() ? required_text(found, "id") : text_or_empty(object, name);
}

std::string reference_in_metadata(const json& object) { return text_or_empty(member(object, "metadata"), reference_key); }

// Empty on the last page.
std::string next_after(const json& list) {
  const auto& items = required_list(member(list, "data"));
  return member(list, "has_more").get<bool>() && !items.empty() ? required_text(items.back(), "id") : std::string();
}

session_state state_of(const json& session) {
  const auto status = required_text(session, "status"), intent = text_or_empty(member(session, "payment_intent"), "status");
  if (required_text(session, "payment_status") == "paid") return session_state::paid;
  if (status == "open") return session_state::open;
  if (status == "expired") return session_state::expired;
  if (status != "complete") throw std::runtime_error("a session has an unknown status");
  return intent == "requires_payment_method" || intent == "canceled" ? session_state::declined : session_state::processing;
}

provider_statement of_session(const json& session) {
  provider_statement told{.provider = stripe_name,
                          .reference = required_text(session, "client_reference_id"),
                          .session_id = required_text(session, "id"),
                          .state = state_of(session),
                          .price = from_stripe_units(required_amount(session, "amount_total"), required_text(session, "currency"))};
  if (told.state == session_state::paid) told.payment_id = id_of(session, "payment_intent");
  if (told.state == session_state::paid && told.payment_id.empty()) throw std::runtime_error("a paid session has no payment_intent");
  return told;
}

call_verdict created(const create_session& c, const json& session) {
  auto told = of_session(session);
  if (told.state == session_state::open) told.page_url = required_url(session, "url");
  return succeeded_with(c, std::move(told));
}

void add_refund(provider_statement& told, const json& item) {
  const auto status = required_text(item, "status");
  const bool has_failed = status == "failed" || status == "canceled";
  told.payment_id = id_of(item, "payment_intent");
  if (told.payment_id.empty()) throw std::runtime_error("a refund has no payment_intent");
  told.refunds.push_back({code_or_empty(text_or_empty(member(item, "metadata"), refund_key)), required_text(item, "id"),
                          from_stripe_units(required_amount(item, "amount"), required_text(item, "currency")).amount,
                          has_failed              ? refund_status::failed
                          : status == "succeeded" ? refund_status::succeeded
                                                  : refund_status::pending});
  if (has_failed) told.reason = code_or_empty(text_or_empty(item, "failure_reason"));
}

void add_own_refund(provider_statement& told, const subject& c, const json& item) {
  add_refund(told, item);
  if (told.payment_id != c.payment_id) throw std::runtime_error("the refund belongs to another payment");
}

// Returns nullopt if the refund belongs to no checkout. A refund that was made in Stripe's dashboard has the reference only in its payment.
std::optional<provider_statement> of_refund(const json& item) {
  provider_statement told{.provider = stripe_name, .reference = reference_in_metadata(item)};
  if (told.reference.empty()) told.reference = reference_in_metadata(member(item, "payment_intent"));
  if (!number_in(told.reference)) return std::nullopt;
  add_refund(told, item);
  return told;
}

std::optional<provider_statement> of_own_session(const json& session) {
  return number_in(text_or_empty(session, "client_reference_id")) ? std::optional(of_session(session)) : std::nullopt;
}

http_request make_create(const create_session& c, const call_context& x) {
  auto currency = c.price.currency;
  for (auto& letter : currency) letter = static_cast<char>(letter - 'A' + 'a');
  const auto back = return_url_of(c, *x.settings);
  return post("/v1/checkout/sessions",
              {{"mode", "payment"},
               {"client_reference_id", c.reference},
               {"metadata[crema_reference]", c.reference},
               {"payment_intent_data[metadata][crema_reference]", c.reference},
               {"line_items[0][quantity]", "1"},
               {"line_items[0][price_data][currency]", currency},
               {"line_items[0][price_data][unit_amount]", std::to_string(to_stripe_units(c.price))},
               {"line_items[0][price_data][product_data][name]", title_of(c)},
               {"success_url", back},
               {"cancel_url", back},
               {"expires_at", std::to_string(seconds_of(std::max(c.expires_at, x.recorded_at)) + session_margin_s)}},
              x);
}

call_verdict read_create(const create_session& c, const http_response& r, const call_context&) {
  if (auto verdict = unsettled(r)) return *verdict;
  return r.status == 200 ? created(c, parse_json(r.body)) : failed_with(c, refusal(r));
}

// Search lags behind, so this reads the list, newest first.
http_request sessions_since_call(const call_context& x, const std::string& after = {}) {
  return get("/v1/checkout/sessions", {{"limit", "100"}, {"created[gte]", std::to_string(seconds_of(x.recorded_at) - clock_margin_s)}},
             after);
}

call_verdict find_created(const create_session& c, const http_response& r, const call_context& x) {
  if (r.status != 200) return unsettled(r).value_or(call_verdict::retry(refusal(r)));
  const auto list = parse_json(r.body);
  auto after = next_after(list);
  for (const auto& session : member(list, "data")) {
    if (text_or_empty(session, "client_reference_id") != c.reference) continue;
    if (required_text(session, "id") != c.session_id) return created(c, session);
    after.clear();  // the rest is older than the session before
    break;
  }
  if (!after.empty()) return call_verdict::follow(sessions_since_call(x, after));
  if (!x.is_repeatable) return failed_with(c, "Stripe has created no session.");
  return x.now < c.expires_at ? call_verdict::retry("Stripe has no such session yet") : call_verdict::unknown("the checkout has expired");
}

std::string session_path(const subject& c) { return "/v1/checkout/sessions/" + percent_encoded(c.session_id); }
http_request make_fetch(const subject& c, const call_context&) { return get(session_path(c), {{"expand[]", "payment_intent"}}); }

template <class Call>
call_verdict read_session(const Call& c, const http_response& r, const call_context&) {
  if (auto verdict = unsettled(r)) return *verdict;
  if (is_missing(r)) return failed_with(c, refusal(r), session_state::missing);
  if (r.status != 200) return call_verdict::look_up(refusal(r));  // of an expiry: the session is not open any more
  auto told = of_session(parse_json(r.body));
  if (told.session_id != c.session_id) throw std::runtime_error("the response is about another session");
  return succeeded_with(c, std::move(told));
}

http_request refunds_of(const subject& c, const std::string& after = {}) {
  return get("/v1/refunds", {{"payment_intent", c.payment_id}, {"limit", "100"}}, after);
}

template <class Call>
call_verdict refunded(const Call& c, const json& item) {
  auto told = blank_statement(c);
  add_own_refund(told, c, item);
  if (told.refunds.front().key != c.refund.key) throw std::runtime_error("the response is about another refund");
  return succeeded_with(c, std::move(told));
}

template <class Create, class Fetch>
void declare_refunds(service_builder& service) {
  const auto make_list = [](const subject& c, const call_context&) { return refunds_of(c); };
  declare_call<Create>(
      service,
      [](const Create& c, const call_context& x) {
        return post("/v1/refunds",
                    {{"payment_intent", c.payment_id},
                     {"amount", std::to_string(to_stripe_units({c.refund.amount, c.price.currency}))},
                     {"metadata[crema_reference]", c.reference},
                     {"metadata[crema_refund]", c.refund.key}},
                    x);
      },
      [](const Create& c, const http_response& r, const call_context&) {
        if (auto verdict = unsettled(r)) return *verdict;
        return r.status == 200 ? refunded(c, parse_json(r.body)) : failed_with(c, refusal(r));
      })
      .looked_up_by(make_list, [](const Create& c, const http_response& r, const call_context& x) {
        if (r.status != 200) return unsettled(r).value_or(call_verdict::retry(refusal(r)));
        const auto list = parse_json(r.body);
        const auto after = next_after(list);
        for (const auto& item : member(list, "data"))
          if (text_or_empty(member(item, "metadata"), refund_key) == c.refund.key) return refunded(c, item);
        if (!after.empty()) return call_verdict::follow(refunds_of(c, after));
        return x.is_repeatable ? call_verdict::retry("Stripe has no such refund yet") : failed_with(c, "Stripe has made no refund.");
      });
  declare_call<Fetch>(service, make_list, [](const Fetch& c, const http_response& r, const call_context&) {
    if (auto verdict = unsettled(r)) return *verdict;
    if (is_missing(r)) return failed_with(c, refusal(r), session_state::missing);
    if (r.status != 200) return call_verdict::retry(refusal(r));
    const auto list = parse_json(r.body);
    auto told = blank_statement(c);
    told.coverage = next_after(list).empty() ? refund_coverage::all : refund_coverage::some;
    for (const auto& item : member(list, "data")) add_own_refund(told, c, item);
    return succeeded_with(c, std::move(told));
  }).only_reads();
}

// The cursor is "s" or "r", for sessions and then refunds, followed by the last id of the page before.
http_request make_list(const list_payments& c, const call_context&) {
  const auto after = c.cursor.empty() ? "" : c.cursor.substr(1);
  if (!c.cursor.starts_with('r'))
    return get("/v1/checkout/sessions", {{"limit", "100"}, {"created[gte]", std::to_string(seconds_of(c.since))}, {"status", "complete"}},
               after);
  const auto since_s = std::max<std::int64_t>(0, seconds_of(c.since) - refund_fails_within_s);
  return get("/v1/refunds", {{"limit", "100"}, {"created[gte]", std::to_string(since_s)}, {"expand[]", "data.payment_intent"}}, after);
}

call_verdict read_list(const list_payments& c, const http_response& r, const call_context&) {
  if (auto verdict = unsettled(r)) return *verdict;
  if (r.status != 200) return call_verdict::failed(compose<note_list_failed>(c, reason{refusal(r)}), refusal(r));
  const bool is_of_refunds = c.cursor.starts_with('r');
  const auto list = parse_json(r.body);
  const auto after = next_after(list);
  auto page =
      compose<note_page>(c, entries{}, cursor{is_of_refunds ? (after.empty() ? "" : "r" + after) : (after.empty() ? "r" : "s" + after)});
  for (const auto& item : member(list, "data"))
    if (auto told = is_of_refunds ? of_refund(item) : of_own_session(item))
      page.entries.emplace_back(*told).source = statement_source::list;
  return call_verdict::succeeded(std::move(page));
}

// Returns "" if the signature is valid. The header has several v1 while a secret is being rolled, and may have other items.
std::string signature_mistake(const webhook_context& x) {
  const auto header = x.request.header("Stripe-Signature");
  if (!header) return "The header Stripe-Signature is missing.";
  std::string_view time;
  std::vector<std::string_view> signatures;
  for (auto rest = *header; !rest.empty();) {
    const auto item = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(rest.size(), item.size() + 1));
    if (item.starts_with("t=")) time = item.substr(2);
    if (item.starts_with("v1=")) signatures.push_back(item.substr(3));
  }
  const auto expected = hmac_sha256_hex(x.secrets.at("webhookSecret"), std::string(time) + "." + x.request.body);
  if (std::ranges::none_of(signatures, [&](auto given) { return equal_in_constant_time(given, expected); }))
    return "The header Stripe-Signature does not match the secret in stripe.webhookSecretFile.";
  std::int64_t signed_at_s = 0;
  std::from_chars(time.data(), time.data() + time.size(), signed_at_s);
  return signed_at_s < seconds_of(x.now) - signature_tolerance_s ? "The header Stripe-Signature is older than 300 seconds." : "";
}

webhook_verdict read_webhook(const webhook_context& x) {
  if (auto why = signature_mistake(x); !why.empty()) return webhook_verdict::refused(std::move(why));
  const auto body = parse_json(x.request.body);
  const auto type = required_text(body, "type");
  const auto& object = member(member(body, "data"), "object");
  std::optional<provider_statement> told;
  if (type.starts_with("checkout.session.")) {
    told = of_own_session(object);
    if (told && type == "checkout.session.async_payment_failed") told->state = session_state::declined;
  } else if (type.starts_with("refund.")) {
    told = of_refund(object);
  } else if (type == "charge.refunded" && number_in(reference_in_metadata(object))) {
    told = {.provider = stripe_name,
            .reference = reference_in_metadata(object),
            .payment_id = required_text(object, "payment_intent"),
            .coverage = refund_coverage::unlisted};
  }
  if (!told) return webhook_verdict::ignored("it is not about a checkout");
  return webhook_verdict::accepted(*number_in(told->reference), compose<note_statement>(statement{*told}));
}

}  // namespace
}  // namespace stripe

void declare_stripe(service_builder service) {
  service.secret("apiKey", "Stripe's secret key (sk_…), or a restricted key that may write Checkout Sessions and refunds.")
      .webhook_secret("webhookSecret", "The signing secret of the webhook endpoint (whsec_…).")
      .authorized_by([](const service_secrets& secrets) {
        return std::vector<http_header>{{"Authorization", "Bearer " + secrets.at("apiKey")}};
      })
      .webhook("/webhooks/stripe", stripe::read_webhook)
      .return_url("/webhooks/stripe/return", read_return);

  declare_call<create_session>(service, stripe::make_create, stripe::read_create)
      .looked_up_by([](const create_session&, const call_context& x) { return stripe::sessions_since_call(x); }, stripe::find_created)
      .fails_fast();
  declare_call<fetch_session>(service, stripe::make_fetch, stripe::read_session<fetch_session>).only_reads();
  declare_call<close_session>(
      service, [](const close_session& c, const call_context& x) { return stripe::post(stripe::session_path(c) + "/expire", {}, x); },
      stripe::read_session<close_session>)
      .looked_up_by(stripe::make_fetch, stripe::read_session<close_session>);
  stripe::declare_refunds<create_refund, fetch_refunds>(service);
  stripe::declare_refunds<create_unmatched_refund, fetch_unmatched_refunds>(service);
  declare_list(service, stripe::make_list, stripe::read_list);
}

}  // namespace crema::payments
