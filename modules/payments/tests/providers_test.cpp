#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include <crema/external/signature.hpp>
#include "modules/payments/account.hpp"
#include "modules/payments/tests/harness.hpp"

namespace crema::payments::test {
namespace {

using nlohmann::json;
using result_kind = call_result::kind;
using Catch::Contains;

const std::string refund_token = testing::random_token(2);

// One call to one provider, as the runtime would make it.
template <class Call>
struct exchange {
  explicit exchange(const std::string& provider_name, const money& amount = won_4500)
      : settings(settings_for(provider_name)), declaration(*declared().context_named(provider_name).service->call_of(type_of<Call>())) {
    const bool is_toss = provider_name == "toss";
    c = compose<Call>(source{}, provider{provider_name}, reference{own_reference}, session_id{is_toss ? "pk_1" : "cs_1"},
                      payment_id{is_toss ? "pk_1" : "pi_1"}, price{amount}, description{"Tea & cake"}, expires_at{{now.ms + 60'000}},
                      is_confirmed{}, refund{{refund_token, "", 1500}}, run{1}, period{now, now}, cursor{}, statement{},
                      movement{.provider_id = "po_1"}, breakdown{});
  }
  call_context context() const { return {"KEY", testing::default_time, now, &settings, is_repeatable, may_have_executed}; }
  http_request request() const { return declaration.make_request(&c, context()); }
  call_result read(unsigned status, const json& body, std::vector<http_header> headers = {}) const {
    return by(declaration.read_response, {status, std::move(headers), body.is_string() ? body.get<std::string>() : body.dump()});
  }
  call_result look_up(const json& body) const { return by(declaration.read_lookup, {200, {}, body.dump()}); }
  call_result by(const auto& reader, const http_response& r) const {
    try {
      return reader(&c, r, context());
    } catch (const std::exception& e) { return call_result::retry(e.what()); }
  }

  system_settings settings;
  const call_declaration& declaration;
  timestamp now = testing::default_time;
  bool is_repeatable = true, may_have_executed = true;
  Call c{};
};

provider_statement told_in(const call_result& v) { return testing::as<note_statement>(v.result).statement; }
std::string form_field(const http_request& r, std::string_view name) {
  return http_request{"GET", "/?" + r.body}.query(name).value_or("none");
}
json changed(json object, const json& patch) {
  object.update(patch);
  return object;
}

const json paid_session{{"id", "cs_1"},
                        {"client_reference_id", own_reference},
                        {"status", "complete"},
                        {"payment_status", "paid"},
                        {"payment_intent", "pi_1"},
                        {"amount_total", 4500},
                        {"currency", "krw"}};
const json stripe_refund{{"id", "re_1"},        {"payment_intent", "pi_1"},
                         {"amount", 1500},      {"currency", "krw"},
                         {"status", "pending"}, {"metadata", {{"crema_refund", refund_token}, {"crema_reference", own_reference}}}};
json stripe_error(const char* code) { return {{"error", {{"code", code}, {"message", "Invalid API Key provided: sk_test_***1234"}}}}; }
json stripe_list(std::vector<json> items, bool has_more = false) { return {{"data", items}, {"has_more", has_more}}; }
const json toss_payment{{"paymentKey", "pk_1"}, {"orderId", own_reference}, {"status", "DONE"}, {"totalAmount", 4500}, {"currency", "KRW"}};

webhook_result received(const std::string& provider_name, const http_request& request) {
  const service_secrets secrets{{"webhookSecret", "whsec_1"}};
  const auto settings = settings_for(provider_name);
  for (const auto& w : declared().context_named(provider_name).service->webhooks)
    if (w.method == request.method && request.target.starts_with(w.path)) return w.read({request, {1'000'000}, secrets, settings});
  throw testing::failure("there is no such webhook");
}

webhook_result stripe_event(const std::string& type, const json& object, bool is_live = false) {
  const auto body = json{{"type", type}, {"livemode", is_live}, {"data", {{"object", object}}}}.dump();
  return received("stripe",
                  {"POST", "/webhooks/stripe", {{"stripe-signature", "t=1000,v1=" + hmac_sha256_hex("whsec_1", "1000." + body)}}, body});
}

TEST_CASE("signature: the test vectors of RFC 4231 and RFC 4648") {
  CHECK(hmac_sha256_hex("Jefe", "what do ya want for nothing?") == "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
  CHECK(hmac_sha256_hex({}, {}).size() == 64);
  CHECK(base64("") + base64("f") + base64("fo") + base64("foobar") == "Zg==Zm8=Zm9vYmFy");
  CHECK(equal_in_constant_time("ab", "ab"));
  CHECK(!equal_in_constant_time("ab", "ac"));
  CHECK(!equal_in_constant_time("a", "ab"));
}

TEST_CASE("stripe: a session has the key, the version, the reference, and Stripe's shortest lifetime") {
  const auto r = exchange<create_session>("stripe").request();
  CHECK(r.header("Idempotency-Key") == "KEY");
  CHECK(r.header("Stripe-Version") == "2026-08-26.dahlia");
  CHECK(form_field(r, "payment_intent_data[metadata][crema_reference]") == own_reference);
  CHECK(form_field(r, "line_items[0][price_data][product_data][name]") == "Tea & cake");
  CHECK(form_field(r, "managed_payments[enabled]") == "false");
  CHECK(form_field(r, "payment_method_types[0]") == "card");
  CHECK(form_field(r, "success_url") == "https://shop.example/webhooks/stripe/return?reference=" + own_reference);
  CHECK(std::stoll(form_field(r, "expires_at")) >= testing::default_time.ms / 1000 + 60 + 1800);
}

TEST_CASE("stripe: a rejected session has Stripe's words, and alerts operators unless the amount is the cause") {
  const exchange<create_session> x("stripe");
  const auto rejection_with = [&](const char* code, const std::string& message) {
    return x.read(400, {{"error", {{"code", code}, {"message", message}}}}, {{"request-id", "req_1"}});
  };
  const auto v = rejection_with("tax_code", "No tax\ncode for rk_live_12.");
  CHECK(v.is_rejection);
  CHECK(told_in(v).reason == "HTTP 400 tax_code: No tax code for [key] (request req_1)");
  const auto small = rejection_with("amount_too_small", std::string(1000, 'a'));
  CHECK(!small.is_rejection);
  CHECK(told_in(small).failure == payment_failure::amount_too_small);
  CHECK((small.reason.size() <= reason_length_max && small.reason.ends_with("(request req_1)")));
  CHECK(x.read(500, stripe_error("api_error")).is == result_kind::unknown);
  CHECK(x.read(502, "<html>a proxy</html>").is == result_kind::retry);
}

TEST_CASE("stripe: a signed event that cannot be read is reported") {
  CHECK_THAT(stripe_event("checkout.session.completed", paid_session, true).reason, Contains("payment.mode"));
  const auto thin = stripe_event("v1.checkout.session.completed", nullptr);
  CHECK_THAT(testing::as<note_unreadable_webhook>(thin.command).reason, Contains("thin event"));
  for (const auto& object : {json(), changed(paid_session, {{"amount_total", "4500"}})})
    CHECK(stripe_event("checkout.session.completed", object).is == webhook_result::kind::unreadable);
}

TEST_CASE("payments: a live key needs live mode, sign-in and a public address") {
  const std::string name = GENERATE("stripe", "toss");
  const auto mistake = [&](const std::string& of_key, const char* chosen, bool has_sign_in, const char* url) {
    auto settings = settings_for(name);
    settings["payment.mode"] = chosen;
    settings["payment.publicUrl"] = url;
    const service_secrets secrets{{"apiKey", "rk_" + of_key + "_1"}, {"secretKey", of_key + "_sk_1"}};
    return declared().context_named(name).service->check_secrets({secrets, settings, has_sign_in});
  };
  CHECK(mistake("test", "test", false, "http://localhost").empty());
  CHECK(mistake("live", "live", true, "https://localhost.example").empty());
  CHECK_THAT(mistake("test", "live", true, "https://a.example"), Contains("payment.mode"));
  CHECK_THAT(mistake("live", "test", true, "https://a.example"), Contains("payment.mode"));
  CHECK_THAT(mistake("live", "live", false, "https://a.example"), Contains("sign-in"));
  for (const auto* url : {"http://localhost:8080", "https://A.LocalHost./x", "http://127.0.0.2/", "http://[::1]:80", "http://0.0.0.0"})
    CHECK_THAT(mistake("live", "live", true, url), Contains("payment.publicUrl"));
}

TEST_CASE("stripe: amounts go out and come back in Stripe's units") {
  const std::tuple<money, const char*, int> rows[] = {{{4500, "KRW"}, "krw", 4500},
                                                      {{450, "EUR"}, "eur", 450},
                                                      {{500, "ISK"}, "isk", 50000},
                                                      {{5000, "UGX"}, "ugx", 500000},
                                                      {{500000, "MGA"}, "mga", 5000}};
  for (const auto& [amount, currency, units] : rows) {
    const exchange<create_session> x("stripe", amount);
    CHECK(form_field(x.request(), "line_items[0][price_data][unit_amount]") == std::to_string(units));
    CHECK(form_field(x.request(), "line_items[0][price_data][currency]") == currency);
    CHECK(told_in(x.read(200, changed(paid_session, {{"amount_total", units}, {"currency", currency}}))).price == amount);
  }
}

TEST_CASE("stripe: only its own final rejection is a failure") {
  const exchange<create_refund> x("stripe");
  const std::tuple<unsigned, json, const char*, result_kind> rows[] = {
      {200, stripe_refund, "", result_kind::succeeded},
      {400, stripe_error("charge_already_refunded"), "", result_kind::failed},
      {402, stripe_error("card_declined"), "false", result_kind::failed},
      {400, stripe_error("lock_timeout"), "true", result_kind::retry},
      {409, stripe_error("idempotency_key_in_use"), "", result_kind::retry},
      {429, stripe_error("rate_limit"), "", result_kind::retry},
      {429, stripe_error("rate_limit"), "false", result_kind::look_up},
      {400, {{"error", {{"type", "idempotency_error"}}}}, "", result_kind::look_up},
      {500, stripe_error("api_error"), "false", result_kind::look_up},
      {404, "<html>a proxy</html>", "", result_kind::look_up},
      {401, stripe_error("api_key_expired"), "", result_kind::unauthorized},
      {200, "{\"id\":", "", result_kind::retry},
      {200, changed(stripe_refund, {{"payment_intent", "pi_2"}}), "", result_kind::retry},
      {200, changed(stripe_refund, {{"amount", "1500"}}), "", result_kind::retry}};
  for (const auto& [status, body, advice, expected] : rows) {
    CAPTURE(status, body.dump(), advice);
    const auto v = x.read(status, body, {{"Stripe-Should-Retry", advice}});
    CHECK(v.is == expected);
    CHECK_THAT(v.reason, !Contains("sk_test"));
  }
  CHECK(testing::as<note_statement>(x.declaration.make_unknown(&x.c)).statement.refunds.at(0).status == refund_status::unknown);
}

TEST_CASE("stripe: a lookup pages, and concludes a failure only when the request is never sent again") {
  exchange<create_refund> x("stripe");
  const auto other = changed(stripe_refund, {{"id", "re_0"}, {"metadata", json::object()}});
  CHECK(x.look_up(stripe_list({other}, true)).next.query("starting_after") == "re_0");
  CHECK(told_in(x.look_up(stripe_list({other, stripe_refund}))).refunds.at(0).provider_id == "re_1");
  CHECK(x.look_up(stripe_list({other})).is == result_kind::retry);
  x.is_repeatable = false;
  CHECK(x.look_up(stripe_list({other})).is == result_kind::failed);
  CHECK(x.look_up(json::object()).is == result_kind::retry);
}

TEST_CASE("stripe: a complete session is not yet a paid one") {
  const exchange<close_session> x("stripe");
  const auto state_with = [&](const json& patch) { return told_in(x.look_up(changed(paid_session, patch))).state; };
  CHECK(x.read(400, stripe_error("invalid_request_error")).is == result_kind::look_up);
  CHECK(state_with(json::object()) == session_state::paid);
  CHECK(state_with({{"payment_status", "unpaid"}}) == session_state::processing);
  CHECK(state_with({{"payment_status", "unpaid"}, {"payment_intent", {{"status", "requires_payment_method"}}}}) == session_state::declined);
  CHECK(told_in(x.read(404, stripe_error("resource_missing"))).state == session_state::missing);
  CHECK(x.read(200, changed(paid_session, {{"client_reference_id", "12"}})).is == result_kind::retry);
}

TEST_CASE("stripe: a webhook needs one matching v1 that is at most 300 seconds old") {
  const std::string body = R"({"type":"v2.core.event_destination.ping"})";
  const auto signed_at = [&](const std::string& t) { return "t=" + t + ",v1=" + hmac_sha256_hex("whsec_1", t + "." + body); };
  const std::pair<std::string, bool> rows[] = {{signed_at("700"), true},
                                               {signed_at("699"), false},
                                               {signed_at("9999"), true},
                                               {"v1=00,v0=1,secret=x," + signed_at("1000"), true},
                                               {"t=1000,v0=" + hmac_sha256_hex("whsec_1", "1000." + body), false},
                                               {"t=1000,v1=" + hmac_sha256_hex("whsec_2", "1000." + body), false},
                                               {signed_at("100") + ",t=1000", false},
                                               {"", false}};
  for (const auto& [header, is_authentic] : rows) {
    CAPTURE(header);
    CHECK(received("stripe", {"POST", "/webhooks/stripe", {{"Stripe-Signature", header}}, body}).is ==
          (is_authentic ? webhook_result::kind::ignored : webhook_result::kind::rejected));
  }
  CHECK(received("stripe", {"POST", "/webhooks/stripe", {}, body}).is == webhook_result::kind::rejected);
}

TEST_CASE("stripe: an event goes to the checkout that its reference names") {
  const auto told_of = [](const webhook_result& v) { return testing::as<note_statement>(v.command).statement; };
  const auto completed = stripe_event("checkout.session.completed", paid_session);
  CHECK(completed.is == webhook_result::kind::accepted);
  CHECK(completed.to == 11);
  CHECK(told_of(completed).payment_id == "pi_1");
  CHECK(told_of(stripe_event("checkout.session.async_payment_failed", changed(paid_session, {{"payment_status", "unpaid"}}))).state ==
        session_state::declined);
  CHECK(told_of(stripe_event("refund.failed", changed(stripe_refund, {{"status", "failed"}}))).refunds.at(0).status ==
        refund_status::failed);
  CHECK(told_of(stripe_event("charge.refunded", stripe_refund)).coverage == refund_coverage::unlisted);
  for (const auto& foreign : {json(), json("11"), json("0" + own_reference), json(own_reference + "0"), json("-" + own_reference)})
    CHECK(stripe_event("checkout.session.completed", changed(paid_session, {{"client_reference_id", foreign}})).is ==
          webhook_result::kind::ignored);
}

const json stripe_intent{
    {"id", "pi_1"}, {"amount_received", 4500}, {"currency", "krw"}, {"metadata", {{"crema_reference", own_reference}}}};

// The account settles in euros.
json transaction(const char* category, int amount, int fee = 0, const json& source = nullptr) {
  return {{"id", "txn_1"},     {"type", category}, {"reporting_category", category},
          {"amount", amount},  {"fee", fee},       {"net", amount - fee},
          {"currency", "eur"}, {"created", 1},     {"source", source}};
}

json stripe_dispute(const char* status, const std::vector<json>& moved) {
  return {{"object", "dispute"},
          {"id", "du_1"},
          {"amount", 4500},
          {"currency", "krw"},
          {"status", status},
          {"payment_intent", stripe_intent},
          {"balance_transactions", moved},
          {"evidence_details", {{"due_by", 99}}}};
}

TEST_CASE("stripe: each balance transaction belongs to a payment or to the account, and disputes follow") {
  exchange<list_movements> x("stripe");
  const auto next = [&](const json& list) {
    const auto page = testing::as<note_page>(x.read(200, list).result);
    x.c.cursor = page.cursor;
    return page;
  };
  const auto page =
      next(stripe_list({transaction("refund", -100, 0, changed(stripe_refund, {{"object", "refund"}, {"payment_intent", stripe_intent}})),
                        transaction("charge", 300, 30, {{"payment_intent", changed(stripe_intent, {{"metadata", nullptr}})}}),
                        transaction("payout", -170, 0, {{"id", "po_1"}, {"automatic", true}}), transaction("fee", -5),
                        transaction("charge", 9, 1, {{"payment_intent", nullptr}})},
                       true));
  CHECK((page.entries.at(0).reference == own_reference && page.entries.at(0).refunds.at(0).amount == 1500));
  CHECK((page.entries.at(1).reference.empty() && page.entries.at(1).price == won_4500));
  CHECK((page.others.at(0).amount == money{170, "EUR"} && page.others.at(0).is_itemized));
  CHECK(page.others.at(1).kind == movement_kind::fee);
  CHECK(page.others.at(2).kind == movement_kind::other);
  CHECK(x.request().query("starting_after") == "txn_1");
  CHECK(x.read(403, stripe_error("more_permissions_required")).is == result_kind::failed);
  next(stripe_list({}));
  CHECK(x.request().target.starts_with("/v1/disputes?"));
  CHECK(next(stripe_list({stripe_dispute("warning_needs_response", {})})).entries.at(0).disputes.at(0).respond_by == timestamp{99'000});
  CHECK(x.c.cursor.empty());
}

TEST_CASE("stripe: a dispute's movements tell what is withdrawn, in the payment's currency") {
  const auto read = [](const char* status, const std::vector<json>& moved) {
    const auto d = told_in(exchange<fetch_disputes>("stripe").read(200, stripe_list({stripe_dispute(status, moved)}))).disputes.at(0);
    return std::string(literal_of(d.status)) + " " + std::to_string(d.withdrawn);
  };
  CHECK(read("warning_closed", {}) == "Won 0");
  CHECK(read("appeal_needs_response", {transaction("dispute", -300)}) == "NeedsResponse 4500");
  CHECK(read("something_new", {transaction("dispute", -300)}) == "UnderReview 4500");
  CHECK(read("won", {transaction("dispute", -300), transaction("dispute_reversal", 290)}) == "Won 0");
  CHECK(read("lost", {transaction("dispute", -300), transaction("dispute_reversal", 100)}) == "Lost 3000");
  const auto at_rate = [](int amount, double rate) { return changed(transaction("dispute", amount), {{"exchange_rate", rate}}); };
  CHECK(read("under_review", {at_rate(-315, 0.07), at_rate(270, 0.06)}) == "UnderReview 0");
  CHECK(read("lost", {at_rate(-315, 0.07), at_rate(90, 0.06)}) == "Lost 3000");
}

note_page page_of(const std::vector<json>& transactions) {
  return testing::as<note_page>(exchange<list_movements>("stripe").read(200, stripe_list(transactions)).result);
}

TEST_CASE("stripe: a transaction belongs to a payment only if its source names it, whatever its label") {
  const auto listed_with = [](const json& named, const char* category) {
    const auto refund = changed(changed(stripe_refund, {{"object", "refund"}, {"payment_intent", stripe_intent}}), named);
    return page_of({transaction(category, 100, 0, refund)});
  };
  CHECK(listed_with({{"failure_balance_transaction", "txn_1"}}, "adjustment").entries.size() == 1);
  CHECK(listed_with({{"balance_transaction", "txn_0"}}, "refund").others.at(0).kind == movement_kind::other);
}

TEST_CASE("stripe: a failed payout has Stripe's words, and a minimum balance is routine") {
  const json payout{{"id", "po_1"}, {"status", "failed"}, {"failure_code", "account_closed"}, {"failure_message", "It is closed."}};
  const auto others = page_of({transaction("payout_failure", 170, 0, payout), transaction("payout", -170, 0, payout),
                               transaction("payout_minimum_balance_hold", -50)})
                          .others;
  for (const auto& m : {others.at(0), others.at(1)})
    CHECK((m.provider_id == "po_1" && m.amount.amount == 170 && m.has_failed && m.explanation == "account_closed: It is closed."));
  CHECK(others.at(2).kind == movement_kind::reserve);
}

TEST_CASE("payments: an entry that cannot be read is reported, and the others count") {
  const auto page = page_of({transaction("charge", 300, 0, {{"payment_intent", changed(stripe_intent, {{"amount_received", "all"}})}}),
                             transaction("charge", 300, 0, {{"payment_intent", stripe_intent}})});
  CHECK(page.entries.size() == 1);
  CHECK((page.others.at(0).kind == movement_kind::unreadable && page.others.at(0).amount == money{300, "EUR"}));
  CHECK_THAT(page.others.at(0).explanation, Contains("amount_received"));

  const std::vector<json> at_toss{{{"transactionKey", "t1"}, {"status", "SOMETHING_NEW"}}};
  CHECK(testing::as<note_page>(exchange<list_movements>("toss").read(200, at_toss).result).others.at(0).kind == movement_kind::unreadable);
}

TEST_CASE("stripe: a refund without a status is pending, and one that needs a person says why") {
  const auto read = [](const json& patch) {
    return told_in(exchange<fetch_refunds>("stripe").read(200, stripe_list({changed(stripe_refund, patch)}))).refunds.at(0);
  };
  CHECK(read({{"status", nullptr}}).status == refund_status::pending);
  CHECK(read({{"pending_reason", "processing"}}).stall_reason.empty());
  CHECK(read({{"pending_reason", "insufficient_funds"}}).stall_reason == "insufficient_funds");
  CHECK(read({{"status", "requires_action"}}).stall_reason == "requires_action");
}

TEST_CASE("stripe: a listed payment gets the checkout's session only if it came from that") {
  exchange<identify_payment> x("stripe");
  x.c.statement = {.reference = own_reference, .payment_id = "pi_1"};
  CHECK(told_in(x.read(200, paid_session)).session_id == "cs_1");
  CHECK(told_in(x.read(200, changed(paid_session, {{"payment_intent", nullptr}}))).session_id.empty());
}

TEST_CASE("stripe: a payout is summed over its pages, once it is itemized") {
  exchange<list_payout> x("stripe");
  const auto next = [&](const json& body) { x.c = compose<list_payout>(testing::as<note_payout_page>(x.read(200, body).result)); };
  CHECK(x.read(200, {{"reconciliation_status", "in_progress"}}).result.as<note_payout_unlisted>() != nullptr);
  next({{"reconciliation_status", "completed"}});
  next(stripe_list({transaction("payout", -1, 0, "po_1"), transaction("charge", 1000, 30), transaction("refund", -300)}, true));
  next(stripe_list({transaction("refund_failure", 100), transaction("dispute", -70, 15), transaction("fee", -5), transaction("topup", 8)}));
  const auto b = x.c.breakdown.value();
  CHECK(std::vector{b.payments, b.refunds, b.disputes, b.fees, b.other} == std::vector<std::int64_t>{1000, 200, 70, 50, 8});
  CHECK(x.c.cursor.empty());
}

TEST_CASE("payments: a refund waits for a rejected key only if it may have been made") {
  exchange<create_refund> x(GENERATE("stripe", "toss"));
  CHECK(x.read(401, json::object()).is == result_kind::unauthorized);
  x.may_have_executed = false;
  CHECK(x.read(401, json::object()).is == result_kind::failed);
}

TEST_CASE("payments: a refund that a restore sends again, in a new call, has the same idempotency key") {
  CHECK(exchange<create_refund>(GENERATE("stripe", "toss")).request().header("Idempotency-Key") == refund_token);
}

TEST_CASE("toss: the settlements of a day that is over are one payout") {
  const json sale{{"paidOutDate", "2021-02-24"}, {"amount", 4500}, {"fee", 150}, {"payOutAmount", 4350}};
  const std::vector<json> all{sale, changed(sale, {{"amount", -1500}, {"fee", -50}, {"payOutAmount", -1450}})};
  exchange<list_movements> x("toss");
  const auto days = [&](std::int64_t back) {
    x.c.since.ms = x.now.ms - back * 86'400'000;
    const auto last = testing::as<note_page>(x.read(200, json::array()).result);
    CHECK(last.cursor.empty());  // the run does not depend on the settlements
    return last.others;
  };
  CHECK((days(2).size() == 2 && days(2).front().provider_id == "2021-02-24" && days(101).size() == page_size));
  CHECK(testing::as<note_payout_page>(exchange<list_payout>("toss").read(200, std::vector<json>(page_size, sale)).result).cursor == "2");
  const auto page = testing::as<note_payout_page>(exchange<list_payout>("toss").read(200, all).result);
  CHECK((page.amount.amount == 2900 && page.breakdown.value().total() == 2900 && page.breakdown->refunds == 1500));
  const std::vector<json> as_in_the_guide{changed(sale, {{"fee", nullptr}, {"fees", {{{"fee", 100}}, {{"fee", 50}}}}})};
  CHECK(testing::as<note_payout_page>(exchange<list_payout>("toss").read(200, as_in_the_guide).result).breakdown.value().fees == 150);
}

TEST_CASE("toss: a confirm has the stored amount, and its code tells the result") {
  const exchange<confirm_session> x("toss");
  CHECK(json::parse(x.request().body) == json{{"paymentKey", "pk_1"}, {"orderId", own_reference}, {"amount", 4500}});
  const std::tuple<unsigned, const char*, result_kind> rows[] = {{403, "REJECT_CARD_COMPANY", result_kind::failed},
                                                                 {400, "ALREADY_PROCESSED_PAYMENT", result_kind::look_up},
                                                                 {400, "PROVIDER_ERROR", result_kind::unknown},
                                                                 {403, "FORBIDDEN_CONSECUTIVE_REQUEST", result_kind::unknown},
                                                                 {404, "NOT_FOUND_PAYMENT_SESSION", result_kind::failed},
                                                                 {500, "UNKNOWN_PAYMENT_ERROR", result_kind::unknown},
                                                                 {400, "", result_kind::look_up},
                                                                 {409, "IDEMPOTENT_REQUEST_PROCESSING", result_kind::retry},
                                                                 {400, "INVALID_API_KEY", result_kind::unauthorized},
                                                                 {200, "", result_kind::retry}};
  for (const auto& [status, code, expected] : rows) {
    CAPTURE(status, code);
    CHECK(x.read(status, {{"code", code}}).is == expected);
  }
  CHECK(told_in(x.look_up(toss_payment)).payment_id == "pk_1");
  CHECK(x.look_up(changed(toss_payment, {{"status", "IN_PROGRESS"}})).is == result_kind::retry);
  CHECK(x.look_up(changed(toss_payment, {{"status", "EXPIRED"}})).is == result_kind::failed);
  CHECK(x.read(200, changed(toss_payment, {{"orderId", "another-order"}})).is == result_kind::retry);
}

TEST_CASE("toss: a lookup that finds no approved payment ends nothing while one may still come") {
  const json not_found{{"code", "NOT_FOUND_PAYMENT"}};
  exchange<fetch_session> poll("toss");
  poll.c.payment_id.clear();
  CHECK(told_in(poll.read(404, not_found)).state == session_state::unstated);
  exchange<confirm_session> x("toss");
  const auto look_up = [&] { return x.by(x.declaration.read_lookup, {404, {}, not_found.dump()}).is; };
  x.now.ms += 15 * 60'000 - 1;
  CHECK(look_up() == result_kind::retry);
  ++x.now.ms;
  CHECK(look_up() == result_kind::failed);
}

TEST_CASE("toss: a window's page is a URL, and its title has at most 100 characters") {
  exchange<create_session> x("toss");
  x.c.description = std::string(99, 'a') + "차차";
  CHECK(json::parse(x.request().body)["orderName"] == std::string(99, 'a') + "차");
  const auto ready = [](const char* url) { return changed(toss_payment, {{"status", "READY"}, {"checkout", {{"url", url}}}}); };
  CHECK(told_in(x.read(200, ready("https://pay/1"))).page_url == "https://pay/1");
  CHECK(x.read(200, ready("javascript:alert(1)")).is == result_kind::retry);
}

TEST_CASE("toss: a payment window ends when it is closed, unless it has been confirmed") {
  exchange<close_session> x("toss");
  x.c.is_confirmed = GENERATE(true, false);
  CHECK(told_in(x.read(200, changed(toss_payment, {{"status", "IN_PROGRESS"}}))).state ==
        (x.c.is_confirmed ? session_state::authorized : session_state::expired));
}

TEST_CASE("toss: a cancel names its amount unless it is whole, and is found by its key") {
  exchange<create_refund> x("toss");
  const auto body = json::parse(x.request().body);
  CHECK(body["cancelAmount"] == 1500);
  const json cancel{
      {"transactionKey", "tx_1"}, {"cancelAmount", 1500}, {"cancelReason", body["cancelReason"]}, {"cancelStatus", "IN_PROGRESS"}};
  const auto with = [](const json& one) {
    return changed(toss_payment, {{"status", "PARTIAL_CANCELED"}, {"cancels", json::array({one})}});
  };
  CHECK(told_in(x.read(200, with(cancel))).refunds == std::vector<refund_entry>{{refund_token, "tx_1", 1500, refund_status::pending}});
  CHECK(x.look_up(with(changed(cancel, {{"cancelReason", "by hand"}}))).is == result_kind::retry);
  x.c.refund.amount = 4500;
  CHECK(!json::parse(x.request().body).contains("cancelAmount"));
}

TEST_CASE("toss: its list is in Korean time, and a full page has a successor") {
  exchange<list_movements> x("toss");
  CHECK(x.request().query("startDate") == "2021-02-25T13:28:24");
  std::vector<json> all(page_size - 1, changed(toss_payment, {{"transactionKey", "tx_1"}, {"amount", 4500}}));
  CHECK(testing::as<note_page>(x.read(200, all).result).cursor.empty());
  all.push_back(changed(all.back(), {{"transactionKey", "tx_2"}, {"status", "CANCELED"}}));
  const auto page = testing::as<note_page>(x.read(200, all).result);
  x.c.cursor = page.cursor;
  CHECK(x.request().query("startingAfter") == "tx_2");
  CHECK(page.entries.back().refund_id == "tx_2");
  CHECK(page.entries.front().price == won_4500);
  CHECK(page.entries.back().coverage == refund_coverage::unlisted);
}

TEST_CASE("toss: its webhook and the browser's return are only hints") {
  const auto hint = compose<follow_hint>(reference{own_reference}, is_about_refund{});
  const auto posted = received("toss", {"POST", "/webhooks/toss", {}, json{{"data", toss_payment}}.dump()});
  const auto returned = received("toss", {"GET", "/webhooks/toss/return?reference=" + own_reference + "&code=PAY_PROCESS_CANCELED"});
  for (const auto& v : {posted, returned}) {
    CHECK(v.is == webhook_result::kind::hint);
    testing::expect_equal(v.command, hint);
  }
  const auto command_of = [](const std::string& query) {
    return received("toss", {"GET", "/webhooks/toss/return?reference=" + own_reference + query}).command;
  };
  testing::expect_equal(command_of("&amount=4500&paymentKey=pk_1"), compose<note_authorized>(hint, session_id{"pk_1"}, price{won_4500}));
  testing::expect_equal(command_of("&attempt=2&code=REJECT"), compose<note_declined>(hint, attempt{2}, reason{"REJECT"}));
  CHECK(returned.redirect == "https://shop.example/shop?order=11");
  CHECK(received("toss", {"GET", "/webhooks/toss/return?reference=//evil.example"}).is == webhook_result::kind::rejected);
}

}  // namespace
}  // namespace crema::payments::test
