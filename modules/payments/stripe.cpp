// Stripe's hosted Checkout: requests, and what responses and webhooks mean. Pure.
// Sources: Stripe's "Idempotent requests", "Advanced error handling", "Fulfill orders", "Refunds", "Webhooks" and "Reporting categories".
#include <algorithm>
#include <charconv>
#include <cmath>
#include <stdexcept>
#include <vector>

#include <crema/external/signature.hpp>
#include "modules/payments/limits.hpp"
#include "modules/payments/provider.hpp"
#include "modules/payments/reconciliation.hpp"
#include "modules/payments/settings.hpp"

namespace crema::payments {

namespace stripe {
namespace {

using form = std::vector<std::pair<std::string, std::string>>;

constexpr char api_version[] = "2026-08-26.dahlia";  // stripe-mock checks requests against this version
constexpr char reference_key[] = "crema_reference", refund_key[] = "crema_refund";
constexpr std::int64_t signature_tolerance_s = 300;
// The time by which a Stripe session outlasts its checkout. Stripe requires a session to last at least 30 minutes from the arrival of the
// request that creates it. That request may arrive as late as the checkout's expiry.
constexpr std::int64_t session_margin_s = 3600;

std::int64_t seconds_of(timestamp t) { return t.ms / 1000; }

http_request get(const std::string& path, form query, const std::string& after = {}) {
  if (!after.empty()) query.emplace_back("starting_after", after);
  return {"GET", query.empty() ? path : path + "?" + form_encoded(query), {{"Stripe-Version", api_version}}};
}

http_request post(std::string path, const form& fields, std::string_view key) {
  return {"POST",
          std::move(path),
          {{"Stripe-Version", api_version}, {"Idempotency-Key", std::string(key)}, {"Content-Type", "application/x-www-form-urlencoded"}},
          form_encoded(fields)};
}

std::string error_code(const http_response& r) {
  const auto body = json::parse(r.body, nullptr, false);
  const auto code = text_or_empty(member(body, "error"), "code");
  return code.empty() ? text_or_empty(member(body, "error"), "type") : code;
}

std::string rejection_reason(const http_response& r) {
  const auto body = json::parse(r.body, nullptr, false);
  return describe_error(r, error_code(r), text_or_empty(member(body, "error"), "message"), "Request-Id");
}

// Returns how to continue after an inconclusive response. Returns nullopt for a 200 or a final rejection.
std::optional<call_result> unsettled(const http_response& r) {
  if (r.status == 200) return std::nullopt;
  const auto code = error_code(r);
  const auto why = rejection_reason(r);
  const auto advice = r.header("Stripe-Should-Retry");
  if (r.status == 401 || (r.status == 403 && !code.empty()))
    return call_result::unauthorized("Stripe rejects the key in stripe.apiKeyFile (" + why + ")");
  if (advice == "true" || (advice != "false" && (r.status == 409 || r.status == 429))) return call_result::retry(why);
  // After these responses, the request's outcome must be looked up. Stripe may complete a request that returned 500, and replays the 500
  // for every retry. An error without a code does not come from Stripe.
  if (r.status < 400 || r.status >= 500 || r.status == 409 || r.status == 429 || code.empty() || code == "idempotency_error")
    return call_result::look_up(why);
  return std::nullopt;
}

bool is_missing(const http_response& r) { return r.status != 200 && error_code(r) == "resource_missing"; }

// Returns the id in a member, which Stripe sends either as a string or as an expanded object.
std::string id_of(const json& object, std::string_view name) {
  const auto& found = member(object, name);
  return found.is_object() ? required_text(found, "id") : text_or_empty(object, name);
}

std::string reference_in_metadata(const json& object) { return text_or_empty(member(object, "metadata"), reference_key); }

// Returns the id after which the next page begins, or "" on the last page.
std::string next_after(const json& list) {
  const auto& items = required_list(member(list, "data"));
  return member(list, "has_more").get<bool>() && !items.empty() ? required_text(items.back(), "id") : std::string();
}

session_state state_of(const json& session) {
  const auto status = required_text(session, "status"), intent = text_or_empty(member(session, "payment_intent"), "status");
  if (required_text(session, "payment_status") == "paid") return session_state::paid;
  if (status == "open") return session_state::open;
  if (status == "expired") return session_state::expired;
  if (status != "complete") throw std::runtime_error("a Stripe Checkout Session has an unknown status");
  return intent == "requires_payment_method" || intent == "canceled" ? session_state::declined : session_state::processing;
}

provider_statement of_session(const json& session) {
  provider_statement reported{.provider = stripe_name,
                              .reference = required_text(session, "client_reference_id"),
                              .session_id = required_text(session, "id"),
                              .state = state_of(session),
                              .price = from_stripe_units(required_amount(session, "amount_total"), required_text(session, "currency"))};
  if (reported.state == session_state::paid) reported.payment_id = id_of(session, "payment_intent");
  if (reported.state == session_state::paid && reported.payment_id.empty())
    throw std::runtime_error("a paid session has no payment_intent");
  if (const auto& error = member(member(session, "payment_intent"), "last_payment_error");
      error.is_object() && reported.state == session_state::open) {
    reported.failure = payment_failure::declined;
    reported.reason = provider_message(text_or_empty(error, "code"), text_or_empty(error, "message"));
  }
  return reported;
}

// Returns why a pending refund needs a person, such as "insufficient_funds". Returns "" if Stripe is still processing the refund.
std::string stall_reason_of(const json& refund) {
  const auto status = text_or_empty(refund, "status"), why = text_or_empty(refund, "pending_reason");
  if (!status.empty() && status != "pending") return code_or_empty(status);
  return why == "processing" || why == "charge_pending" ? "" : code_or_empty(why);
}

void add_refund(provider_statement& reported, const json& item) {
  const auto status = text_or_empty(item, "status");  // it may be null
  const bool has_failed = status == "failed" || status == "canceled";
  reported.payment_id = id_of(item, "payment_intent");
  if (reported.payment_id.empty()) throw std::runtime_error("a refund has no payment_intent");
  reported.refunds.push_back({code_or_empty(text_or_empty(member(item, "metadata"), refund_key)), required_text(item, "id"),
                              from_stripe_units(required_amount(item, "amount"), required_text(item, "currency")).amount,
                              has_failed              ? refund_status::failed
                              : status == "succeeded" ? refund_status::succeeded
                                                      : refund_status::pending});
  if (reported.refunds.back().status == refund_status::pending) reported.refunds.back().stall_reason = stall_reason_of(item);
  if (has_failed) reported.reason = code_or_empty(text_or_empty(item, "failure_reason"));
}

void add_own_refund(provider_statement& reported, const subject& c, const json& item) {
  add_refund(reported, item);
  if (reported.payment_id != c.payment_id) throw std::runtime_error("the refund belongs to another payment");
}

// Returns nullopt if the refund does not name a checkout. A refund from Stripe's dashboard names none, and is reported by the event
// charge.refunded instead.
std::optional<provider_statement> of_refund(const json& item) {
  provider_statement reported{.provider = stripe_name, .reference = reference_in_metadata(item)};
  if (!checkout_id_in(reported.reference)) return std::nullopt;
  add_refund(reported, item);
  return reported;
}

std::optional<provider_statement> of_own_session(const json& session) {
  return checkout_id_in(text_or_empty(session, "client_reference_id")) ? std::optional(of_session(session)) : std::nullopt;
}

http_request make_create(const session_request& c, const call_context& x) {
  auto currency = c.price.currency;
  for (auto& letter : currency) letter = static_cast<char>(letter - 'A' + 'a');
  const auto back = return_url_of(c, *x.settings);
  return post("/v1/checkout/sessions",
              {{"mode", "payment"},
               // Managed Payments is on by default in new Stripe accounts; it requires tax codes and may add tax.
               {"managed_payments[enabled]", "false"},
               {"payment_method_types[0]", "card"},  // includes Apple Pay and Google Pay; a bank debit would take days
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
              x.key);
}

call_result read_create(const create_session& c, const http_response& r, const call_context& x) {
  if (auto result = unsettled(r)) return unsettled_creation(c, *result, r.status == 500 || r.header("Stripe-Should-Retry") == "false", x);
  if (r.status != 200)
    return not_payable(c, error_code(r) == "amount_too_small" ? payment_failure::amount_too_small : payment_failure::unavailable,
                       rejection_reason(r));
  const auto session = parse_json(r.body);
  auto reported = of_session(session);
  if (reported.state == session_state::open) reported.page_url = required_url(session, "url");
  return succeeded_with(c, std::move(reported));
}

checked_session read_checked(const json& session) {
  return {required_text(session, "id"), member(session, "livemode").get<bool>() ? payment_mode::live : payment_mode::test,
          state_of(session) == session_state::open};
}

std::string session_path(const subject& c) { return "/v1/checkout/sessions/" + percent_encoded(c.session_id); }
http_request make_expire(const subject& c, const call_context& x) { return post(session_path(c) + "/expire", {}, x.key); }
http_request make_fetch(const subject& c, const call_context&) { return get(session_path(c), {{"expand[]", "payment_intent"}}); }

template <class Call>
call_result read_session(const Call& c, const http_response& r, const call_context&) {
  if (auto result = unsettled(r)) return *result;
  if (is_missing(r)) return failed_with(c, rejection_reason(r), session_state::missing);
  // An attempt to expire a session fails if the session is no longer open.
  if (r.status != 200) return call_result::look_up(rejection_reason(r));
  auto reported = of_session(parse_json(r.body));
  if (reported.session_id != c.session_id)
    throw std::runtime_error("Stripe's response is about another session than the requested session");
  return succeeded_with(c, std::move(reported));
}

http_request refunds_of(const subject& c, const std::string& after = {}) {
  return get("/v1/refunds", {{"payment_intent", c.payment_id}, {"limit", "100"}}, after);
}

call_result refunded(const create_refund& c, const json& item) {
  auto reported = blank_statement(c);
  add_own_refund(reported, c, item);
  if (reported.refunds.front().key != c.refund.key)
    throw std::runtime_error("Stripe's response is about another refund than the requested refund");
  return succeeded_with(c, std::move(reported));
}

void declare_refunds(service_builder& service) {
  const auto make_list = [](const subject& c, const call_context&) { return refunds_of(c); };
  declare_call<create_refund>(
      service,
      [](const create_refund& c, const call_context&) {
        return post("/v1/refunds",
                    {{"payment_intent", c.payment_id},
                     {"amount", std::to_string(to_stripe_units({c.refund.amount, c.price.currency}))},
                     {"metadata[crema_reference]", c.reference},
                     {"metadata[crema_refund]", c.refund.key}},
                    c.refund.key);
      },
      [](const create_refund& c, const http_response& r, const call_context& x) {
        if (auto result = unsettled(r)) return unsettled_refund(c, *result, x);
        return r.status == 200 ? refunded(c, parse_json(r.body)) : failed_with(c, rejection_reason(r));
      })
      .looked_up_by(make_list, [](const create_refund& c, const http_response& r, const call_context& x) {
        if (r.status != 200) return unsettled(r).value_or(call_result::retry(rejection_reason(r)));
        const auto list = parse_json(r.body);
        const auto after = next_after(list);
        for (const auto& item : member(list, "data"))
          if (text_or_empty(member(item, "metadata"), refund_key) == c.refund.key) return refunded(c, item);
        if (!after.empty()) return call_result::follow(refunds_of(c, after));
        return x.is_repeatable ? call_result::retry("Stripe has no such refund yet") : failed_with(c, "Stripe has made no refund.");
      });
  declare_call<fetch_refunds>(service, make_list, [](const fetch_refunds& c, const http_response& r, const call_context&) {
    if (auto result = unsettled(r)) return *result;
    if (is_missing(r)) return failed_with(c, rejection_reason(r), session_state::missing);
    if (r.status != 200) return call_result::retry(rejection_reason(r));
    const auto list = parse_json(r.body);
    auto reported = blank_statement(c);
    reported.coverage = next_after(list).empty() ? refund_coverage::all : refund_coverage::some;
    for (const auto& item : member(list, "data")) add_own_refund(reported, c, item);
    return succeeded_with(c, std::move(reported));
  }).only_reads();
}

money money_in(const json& object, std::string_view name) {
  return from_stripe_units(signed_amount(object, name), required_text(object, "currency"));
}
timestamp time_in(const json& object, std::string_view name) { return {required_amount(object, name) * 1000}; }

// Stripe may add statuses. An unknown status counts as under review, so that the dispute is checked again.
dispute_status dispute_status_of(std::string_view status) {
  if (status.ends_with("needs_response")) return dispute_status::needs_response;
  if (status == "won" || status == "warning_closed" || status == "prevented") return dispute_status::won;
  return status == "lost" ? dispute_status::lost : dispute_status::under_review;
}

// Returns the net amount that the bank has withdrawn, in the dispute's currency.
//
// The balance transactions may be in another currency. The first withdrawal corresponds to the disputed amount, and so gives the conversion
// factor. If Stripe states no exchange rates, the amounts cannot show whether the rate has changed or only a part of the money was
// returned. The dispute's status then decides: a won dispute counts as fully returned.
std::int64_t withdrawn_in(const json& transactions, const money& disputed, dispute_status status) {
  double net = 0, first = 0, rounding = 0;
  bool is_converted = false, has_rates = true;
  for (const auto& transaction : transactions) {
    const auto moved = money_in(transaction, "amount");
    const auto& stated = member(transaction, "exchange_rate");
    const bool has_rate = stated.is_number() && stated > 0;
    const auto rate = has_rate ? stated.get<double>() : 1.0, taken = -static_cast<double>(moved.amount) / rate;
    is_converted = is_converted || moved.currency != disputed.currency;
    has_rates = has_rates && has_rate;
    net += taken;
    rounding += 1 / rate;
    first = std::max(first, taken);
  }
  if (!is_converted) return std::max<std::int64_t>(0, std::llround(net));
  if (first == 0 || (transactions.size() > 1 && (net <= rounding || (!has_rates && status == dispute_status::won)))) return 0;
  return std::abs(net - first) <= rounding ? disputed.amount : std::llround(static_cast<double>(disputed.amount) * net / first);
}

// The withdrawn amount comes from the dispute's balance transactions and not from its status, because a partly won dispute has the status
// `lost`.
dispute_entry of_dispute(const json& item) {
  const auto disputed = money_in(item, "amount");
  const auto& transactions = required_list(member(item, "balance_transactions"));
  const auto status = dispute_status_of(required_text(item, "status"));
  dispute_entry d{.provider_id = required_text(item, "id"),
                  .amount = disputed.amount,
                  .withdrawn = withdrawn_in(transactions, disputed, status),
                  .status = status,
                  .movements = std::ssize(transactions),
                  .reason = code_or_empty(text_or_empty(item, "reason"))};
  const auto& evidence = member(item, "evidence_details");
  if (member(evidence, "due_by").is_number() && time_in(evidence, "due_by").ms > 0) d.respond_by = time_in(evidence, "due_by");
  return d;
}

http_request make_fetch_disputes(const fetch_disputes& c, const call_context&) {
  return get("/v1/disputes", {{"payment_intent", c.payment_id}, {"limit", "100"}});
}

call_result read_disputes(const fetch_disputes& c, const http_response& r, const call_context&) {
  if (auto result = unsettled(r)) return *result;
  if (r.status != 200) return failed_with(c, rejection_reason(r));
  const auto list = parse_json(r.body);
  auto reported = blank_statement(c);
  for (const auto& item : required_list(member(list, "data"))) reported.disputes.push_back(of_dispute(item));
  return succeeded_with(c, std::move(reported));
}

call_result read_identified(const identify_payment& c, const http_response& r, const call_context&) {
  if (auto result = unsettled(r)) return *result;
  if (r.status != 200 && !is_missing(r)) return call_result::retry(rejection_reason(r));
  auto reported = c.statement;
  if (r.status == 200 && id_of(parse_json(r.body), "payment_intent") == reported.payment_id) reported.session_id = c.session_id;
  return succeeded_with(c, std::move(reported));
}

// Converts a listed charge, refund or dispute into a statement, and returns nullopt for other objects. Each statement includes its payment,
// because the list is newest first: a refund is read before its charge.
std::optional<provider_statement> of_listed(const json& object) {
  const auto& intent = member(object, "payment_intent");
  if (!intent.is_object() || required_amount(intent, "amount_received") == 0) return std::nullopt;
  const auto named = reference_in_metadata(intent), type = text_or_empty(object, "object");
  provider_statement reported{.source = statement_source::list,
                              .provider = stripe_name,
                              .reference = checkout_id_in(named) ? named : "",
                              .payment_id = required_text(intent, "id"),
                              .state = session_state::paid,
                              .price = money_in(intent, "amount_received")};
  if (type == "refund") add_refund(reported, object);
  if (type == "dispute") reported.disputes.push_back(of_dispute(object));
  return reported;
}

// Returns the member of payout_breakdown (such as payments, refunds or fees) under which a balance transaction is counted.
std::int64_t payout_breakdown::*part_of(const json& transaction) {
  const auto category = text_or_empty(transaction, "reporting_category"), source = text_or_empty(member(transaction, "source"), "object");
  if (source == "refund" && category != "fee") return &payout_breakdown::refunds;  // Stripe may list a failed refund as an `adjustment`
  if (category == "charge") return &payout_breakdown::payments;
  if (category == "refund" || category == "refund_failure") return &payout_breakdown::refunds;
  if (category == "dispute" || category == "dispute_reversal") return &payout_breakdown::disputes;
  return category == "fee" ? &payout_breakdown::fees : &payout_breakdown::other;
}

// Converts the transaction of a payout, or the transaction that returns the amount of a failed payout.
movement of_payout(const json& transaction, const json& payout) {
  const auto moved = money_in(transaction, "amount");
  const auto status = text_or_empty(payout, "status");
  const bool is_return = required_text(transaction, "type") != "payout";
  movement m{movement_kind::payout,
             required_text(payout, "id"),
             "payout",
             time_in(payout.contains("created") ? payout : transaction, "created"),
             is_return ? moved : -moved,
             member(payout, "automatic") == true,
             is_return || status == "failed" || status == "canceled"};
  const auto code = text_or_empty(payout, "failure_code");
  if (m.has_failed) m.explanation = provider_message(code.empty() ? status : code, text_or_empty(payout, "failure_message"));
  return m;
}

movement of_account(const json& transaction) {
  const auto type = required_text(transaction, "type");
  if (const auto& source = member(transaction, "source");
      source.is_object() && (type == "payout" || type == "payout_failure" || type == "payout_cancel"))
    return of_payout(transaction, source);
  const auto kind = part_of(transaction) == &payout_breakdown::fees ? movement_kind::fee
                    : type.starts_with("payout_minimum_balance_")   ? movement_kind::reserve
                                                                    : movement_kind::other;
  return {.kind = kind,
          .provider_id = required_text(transaction, "id"),
          .description = type,
          .created_at = time_in(transaction, "created"),
          .amount = money_in(transaction, "net"),
          .explanation = provider_message(type, text_or_empty(transaction, "description"))};
}

// Whether a checkout already counts this balance transaction. That is the case if `source` (a charge, refund or dispute) refers to the
// transaction. If `source` refers to no transaction at all, the transaction's category decides. The category is only a fallback, because
// Stripe may add new categories.
bool is_explained_by(const json& source, const json& transaction) {
  std::vector<std::string> named{id_of(source, "balance_transaction"), id_of(source, "failure_balance_transaction")};
  for (const auto& own : member(source, "balance_transactions")) named.push_back(required_text(own, "id"));
  std::erase(named, "");
  const auto part = part_of(transaction);
  if (named.empty()) return part != &payout_breakdown::fees && part != &payout_breakdown::other;
  return std::ranges::count(named, required_text(transaction, "id")) > 0;
}

void add_transaction(note_page& page, const json& transaction) {
  const auto& source = member(transaction, "source");
  if (auto reported = is_explained_by(source, transaction) ? of_listed(source) : std::nullopt)
    page.entries.push_back(std::move(*reported));
  else
    page.others.push_back(of_account(transaction));
}

movement of_unreadable(const json& item, timestamp now, const std::exception& why) {
  auto m = unreadable_movement(required_text(item, "id"), text_or_empty(item, item.contains("type") ? "type" : "object"), now, why);
  try {
    m.created_at = time_in(item, "created");
    m.amount = money_in(item, "net");
  } catch (const std::exception&) {}  // the unreadable movement is then reported without an amount
  return m;
}

// Lists the balance transactions first, and then the disputes. The cursor is "b" (balance transactions) or "d" (disputes), followed by the
// last id of the previous page. Disputes need their own list, because a bank's inquiry has a deadline but causes no balance transaction.
http_request make_list(const list_movements& c, const call_context&) {
  const auto after = c.cursor.empty() ? "" : c.cursor.substr(1), since = std::to_string(seconds_of(c.since));
  if (c.cursor.starts_with('d'))
    return get("/v1/disputes", {{"limit", "100"}, {"created[gte]", since}, {"expand[]", "data.payment_intent"}}, after);
  return get("/v1/balance_transactions",
             {{"limit", "100"}, {"created[gte]", since}, {"expand[]", "data.source"}, {"expand[]", "data.source.payment_intent"}}, after);
}

call_result read_list(const list_movements& c, const json& list) {
  const bool is_of_disputes = c.cursor.starts_with('d');
  const auto after = next_after(list);
  auto page =
      compose<note_page>(c, entries{}, cursor{is_of_disputes ? (after.empty() ? "" : "d" + after) : (after.empty() ? "d" : "b" + after)});
  for (const auto& item : member(list, "data")) {
    try {
      if (!is_of_disputes)
        add_transaction(page, item);
      else if (auto reported = of_listed(item))
        page.entries.push_back(std::move(*reported));
    } catch (const std::exception& e) { page.others.push_back(of_unreadable(item, c.began_at, e)); }
  }
  return call_result::succeeded(std::move(page));
}

// The first request reads the payout itself, which says whether its list of transactions is complete. In later requests, the cursor is "b"
// followed by the last id of the previous page.
http_request make_payout_list(const list_payout& c, const call_context&) {
  if (c.cursor.empty()) return get("/v1/payouts/" + percent_encoded(c.provider_id), {});
  return get("/v1/balance_transactions", {{"payout", c.provider_id}, {"limit", "100"}, {"expand[]", "data.source"}}, c.cursor.substr(1));
}

call_result read_payout_list(const list_payout& c, const json& body) {
  if (c.cursor.empty() && required_text(body, "reconciliation_status") != "completed")
    return call_result::succeeded(note_payout_unlisted{});
  if (c.cursor.empty()) return call_result::succeeded(compose<note_payout_page>(c, cursor{"b"}));
  const auto after = next_after(body);
  auto sums = c.breakdown.value_or(payout_breakdown{});
  for (const auto& transaction : member(body, "data")) {
    if (id_of(transaction, "source") == c.provider_id) continue;
    const auto part = part_of(transaction);
    const bool is_income = part == &payout_breakdown::payments || part == &payout_breakdown::other;
    sums.*part += money_in(transaction, "amount").amount * (is_income ? 1 : -1);
    sums.fees += money_in(transaction, "fee").amount;
  }
  return call_result::succeeded(compose<note_payout_page>(c, breakdown{sums}, cursor{after.empty() ? "" : "b" + after}));
}

// Returns "" if the webhook's signature is valid, and otherwise the reason. The header has several v1 signatures while a secret is being
// rotated, and may have other items.
std::string signature_error(const webhook_context& x) {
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

webhook_result read_event(const json& body) {
  const auto type = required_text(body, "type");
  const auto& object = member(member(body, "data"), "object");
  if (type.starts_with("v1.")) throw std::runtime_error("it is a thin event; set the endpoint's payload style to Snapshot");
  if (!object.is_object() && !type.starts_with("v2.")) throw std::runtime_error("it has no data.object");
  if (const auto named = text_or_empty(object, "client_reference_id"); named.starts_with(check_prefix))
    return webhook_result::hint(0, compose<note_check_webhook>(reference{named}));
  if (type.starts_with("charge.dispute.")) return webhook_result::accepted(0, compose<reconcile_soon>(provider{stripe_name}));
  std::optional<provider_statement> reported;
  if (type.starts_with("checkout.session.")) {
    reported = of_own_session(object);
    if (reported && type == "checkout.session.async_payment_failed") reported->state = session_state::declined;
  } else if (type.starts_with("refund.")) {
    reported = of_refund(object);
  } else if (type == "charge.refunded" && checkout_id_in(reference_in_metadata(object))) {
    reported = {.provider = stripe_name,
                .reference = reference_in_metadata(object),
                .payment_id = required_text(object, "payment_intent"),
                .coverage = refund_coverage::unlisted};
  }
  if (!reported) return webhook_result::ignored("it is not about a checkout");
  return webhook_result::accepted(*checkout_id_in(reported->reference), compose<note_statement>(statement{*reported}));
}

webhook_result read_webhook(const webhook_context& x) {
  if (auto why = signature_error(x); !why.empty()) return webhook_result::rejected(std::move(why));
  const auto body = json::parse(x.request.body, nullptr, false);
  try {
    if (member(body, "livemode") == json(mode_in(x.settings) != payment_mode::live))
      throw std::runtime_error("its mode differs from payment.mode; put the secret of the right endpoint in stripe.webhookSecretFile");
    return read_event(body);
  } catch (const std::exception& e) {
    const auto why = provider_message(text_or_empty(body, "id"), text_or_empty(body, "type") + " cannot be read: " + e.what());
    return webhook_result::unreadable(0, compose<note_unreadable_webhook>(reason{why}), why);
  }
}

std::string check_key(const secrets_context& x) {
  const bool is_live = x.secrets.at("apiKey").find("_live_") != std::string::npos;
  return key_configuration_error(is_live ? payment_mode::live : payment_mode::test, "stripe.apiKeyFile", x);
}

}  // namespace
}  // namespace stripe

void declare_stripe(service_builder service) {
  service.secret("apiKey", "Stripe's secret key (sk_…), or a restricted key that may do what docs/reference/payments.md lists.")
      .webhook_secret("webhookSecret", "The signing secret of the webhook endpoint (whsec_…).")
      .authorized_by([](const service_secrets& secrets) {
        return std::vector<http_header>{{"Authorization", "Bearer " + secrets.at("apiKey")}};
      })
      .checks_secrets(stripe::check_key)
      .webhook("/webhooks/stripe", stripe::read_webhook)
      .if_no_receiver<note_statement>(as_stray_statement)
      .return_url("/webhooks/stripe/return", read_return);

  declare_call<create_session>(service, stripe::make_create, stripe::read_create).fails_fast();
  declare_check<create_check_session>(service, stripe::make_create, stripe::read_checked, stripe::rejection_reason);
  declare_check<close_check_session>(service, stripe::make_expire, stripe::read_checked, stripe::rejection_reason);
  declare_call<fetch_session>(service, stripe::make_fetch, stripe::read_session<fetch_session>).only_reads();
  declare_call<close_session>(service, stripe::make_expire, stripe::read_session<close_session>)
      .looked_up_by(stripe::make_fetch, stripe::read_session<close_session>);
  stripe::declare_refunds(service);
  declare_call<fetch_disputes>(service, stripe::make_fetch_disputes, stripe::read_disputes).only_reads();
  declare_call<identify_payment>(service, stripe::make_fetch, stripe::read_identified).only_reads();
  declare_list<list_movements, note_list_failed>(service, stripe::make_list, stripe::read_list, stripe::unsettled,
                                                 stripe::rejection_reason);
  declare_list<list_payout, note_payout_unlisted>(service, stripe::make_payout_list, stripe::read_payout_list, stripe::unsettled,
                                                  stripe::rejection_reason);
}

}  // namespace crema::payments
