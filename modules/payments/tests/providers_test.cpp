#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include <crema/external/signature.hpp>
#include "modules/payments/tests/harness.hpp"

namespace crema::payments::test {
namespace {

using nlohmann::json;
using verdict = call_verdict::kind;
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
                      is_confirmed{}, refund{{refund_token, "", 1500}}, run{1}, period{now, now}, cursor{});
  }
  call_context context() const { return {"KEY", testing::default_time, now, &settings, is_repeatable}; }
  http_request request() const { return declaration.make_request(&c, context()); }
  call_verdict read(unsigned status, const json& body, std::vector<http_header> headers = {}) const {
    return by(declaration.read_response, {status, std::move(headers), body.is_string() ? body.get<std::string>() : body.dump()});
  }
  call_verdict look_up(const json& body) const { return by(declaration.read_lookup, {200, {}, body.dump()}); }
  call_verdict by(const auto& reader, const http_response& r) const {
    try {
      return reader(&c, r, context());
    } catch (const std::exception& e) { return call_verdict::retry(e.what()); }
  }

  system_settings settings;
  const call_declaration& declaration;
  timestamp now = testing::default_time;
  bool is_repeatable = true;
  Call c{};
};

provider_statement told_in(const call_verdict& v) { return testing::as<note_statement>(v.result).statement; }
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

webhook_verdict received(const std::string& provider_name, const http_request& request) {
  const service_secrets secrets{{"webhookSecret", "whsec_1"}};
  const auto settings = settings_for(provider_name);
  for (const auto& w : declared().context_named(provider_name).service->webhooks)
    if (w.method == request.method && request.target.starts_with(w.path)) return w.read({request, {1'000'000}, secrets, settings});
  throw testing::failure("there is no such webhook");
}

webhook_verdict stripe_event(const std::string& type, const json& object) {
  const auto body = json{{"type", type}, {"data", {{"object", object}}}}.dump();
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
  CHECK(form_field(r, "success_url") == "https://shop.example/webhooks/stripe/return?reference=" + own_reference);
  CHECK(std::stoll(form_field(r, "expires_at")) >= testing::default_time.ms / 1000 + 60 + 1800);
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

TEST_CASE("stripe: only its own final refusal is a failure") {
  const exchange<create_refund> x("stripe");
  const std::tuple<unsigned, json, const char*, verdict> rows[] = {
      {200, stripe_refund, "", verdict::succeeded},
      {400, stripe_error("charge_already_refunded"), "", verdict::failed},
      {402, stripe_error("card_declined"), "false", verdict::failed},
      {400, stripe_error("lock_timeout"), "true", verdict::retry},
      {409, stripe_error("idempotency_key_in_use"), "", verdict::retry},
      {429, stripe_error("rate_limit"), "", verdict::retry},
      {429, stripe_error("rate_limit"), "false", verdict::look_up},
      {400, {{"error", {{"type", "idempotency_error"}}}}, "", verdict::look_up},
      {500, stripe_error("api_error"), "false", verdict::look_up},
      {404, "<html>a proxy</html>", "", verdict::look_up},
      {401, stripe_error("api_key_expired"), "", verdict::unauthorized},
      {200, "{\"id\":", "", verdict::retry},
      {200, changed(stripe_refund, {{"payment_intent", "pi_2"}}), "", verdict::retry},
      {200, changed(stripe_refund, {{"amount", "1500"}}), "", verdict::retry}};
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
  CHECK(x.look_up(stripe_list({other})).is == verdict::retry);
  x.is_repeatable = false;
  CHECK(x.look_up(stripe_list({other})).is == verdict::failed);
  CHECK(x.look_up(json::object()).is == verdict::retry);

  const exchange<create_session> again("stripe");
  CHECK(again.look_up(stripe_list({paid_session}, true)).is == verdict::retry);  // the previous session
  CHECK(told_in(again.look_up(stripe_list({changed(paid_session, {{"id", "cs_2"}})}))).session_id == "cs_2");
}

TEST_CASE("stripe: a complete session is not yet a paid one") {
  const exchange<close_session> x("stripe");
  const auto state_with = [&](const json& patch) { return told_in(x.look_up(changed(paid_session, patch))).state; };
  CHECK(x.read(400, stripe_error("invalid_request_error")).is == verdict::look_up);
  CHECK(state_with(json::object()) == session_state::paid);
  CHECK(state_with({{"payment_status", "unpaid"}}) == session_state::processing);
  CHECK(state_with({{"payment_status", "unpaid"}, {"payment_intent", {{"status", "requires_payment_method"}}}}) == session_state::declined);
  CHECK(told_in(x.read(404, stripe_error("resource_missing"))).state == session_state::missing);
  CHECK(x.read(200, changed(paid_session, {{"client_reference_id", "12"}})).is == verdict::retry);
}

TEST_CASE("stripe: a webhook needs one matching v1 that is at most 300 seconds old") {
  const std::string body = R"({"type":"ping"})";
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
          (is_authentic ? webhook_verdict::kind::ignored : webhook_verdict::kind::refused));
  }
  CHECK(received("stripe", {"POST", "/webhooks/stripe", {}, body}).is == webhook_verdict::kind::refused);
}

TEST_CASE("stripe: an event goes to the checkout that its reference names") {
  const auto told_of = [](const webhook_verdict& v) { return testing::as<note_statement>(v.command).statement; };
  const auto completed = stripe_event("checkout.session.completed", paid_session);
  CHECK(completed.is == webhook_verdict::kind::accepted);
  CHECK(completed.to == 11);
  CHECK(told_of(completed).payment_id == "pi_1");
  CHECK(told_of(stripe_event("checkout.session.async_payment_failed", changed(paid_session, {{"payment_status", "unpaid"}}))).state ==
        session_state::declined);
  CHECK(told_of(stripe_event("refund.failed", changed(stripe_refund, {{"status", "failed"}}))).refunds.at(0).status ==
        refund_status::failed);
  CHECK(told_of(stripe_event("charge.refunded", stripe_refund)).coverage == refund_coverage::unlisted);
  for (const auto& foreign : {json(), json("11"), json("0" + own_reference), json(own_reference + "0"), json("-" + own_reference)})
    CHECK(stripe_event("checkout.session.completed", changed(paid_session, {{"client_reference_id", foreign}})).is ==
          webhook_verdict::kind::ignored);
}

TEST_CASE("stripe: its list has the sessions, and then the refunds") {
  exchange<list_payments> x("stripe");
  const auto next = [&](const json& list) {
    const auto page = testing::as<note_page>(x.read(200, list).result);
    x.c.cursor = page.cursor;
    return page.entries.size();
  };
  CHECK(next(stripe_list({paid_session, {{"id", "cs_foreign"}}}, true)) == 1);
  CHECK(x.request().query("starting_after") == "cs_foreign");
  CHECK(next(stripe_list({})) == 0);
  CHECK(x.request().target.starts_with("/v1/refunds?"));
  const json intent{{"id", "pi_1"}, {"metadata", {{"crema_reference", own_reference}}}};
  CHECK(next(stripe_list({changed(stripe_refund, {{"metadata", json::object()}, {"payment_intent", intent}})})) == 1);
  CHECK(x.c.cursor.empty());
}

TEST_CASE("toss: a confirm has the stored amount, and its code tells the result") {
  const exchange<confirm_session> x("toss");
  CHECK(json::parse(x.request().body) == json{{"paymentKey", "pk_1"}, {"orderId", own_reference}, {"amount", 4500}});
  const std::tuple<unsigned, const char*, verdict> rows[] = {{403, "REJECT_CARD_COMPANY", verdict::failed},
                                                             {400, "ALREADY_PROCESSED_PAYMENT", verdict::look_up},
                                                             {400, "PROVIDER_ERROR", verdict::look_up},
                                                             {403, "FORBIDDEN_CONSECUTIVE_REQUEST", verdict::look_up},
                                                             {404, "NOT_FOUND_PAYMENT_SESSION", verdict::look_up},
                                                             {500, "UNKNOWN_PAYMENT_ERROR", verdict::look_up},
                                                             {400, "", verdict::look_up},
                                                             {409, "IDEMPOTENT_REQUEST_PROCESSING", verdict::retry},
                                                             {400, "INVALID_API_KEY", verdict::unauthorized},
                                                             {200, "", verdict::retry}};
  for (const auto& [status, code, expected] : rows) {
    CAPTURE(status, code);
    CHECK(x.read(status, {{"code", code}}).is == expected);
  }
  CHECK(told_in(x.look_up(toss_payment)).payment_id == "pk_1");
  CHECK(x.look_up(changed(toss_payment, {{"status", "IN_PROGRESS"}})).is == verdict::retry);
  CHECK(x.look_up(changed(toss_payment, {{"status", "EXPIRED"}})).is == verdict::failed);
  CHECK(x.read(200, changed(toss_payment, {{"orderId", "another-order"}})).is == verdict::retry);
}

TEST_CASE("toss: a window's page is a URL, and its title has at most 100 characters") {
  exchange<create_session> x("toss");
  x.c.description = std::string(99, 'a') + "차차";
  CHECK(json::parse(x.request().body)["orderName"] == std::string(99, 'a') + "차");
  const auto ready = [](const char* url) { return changed(toss_payment, {{"status", "READY"}, {"checkout", {{"url", url}}}}); };
  CHECK(told_in(x.read(200, ready("https://pay/1"))).page_url == "https://pay/1");
  CHECK(x.read(200, ready("javascript:alert(1)")).is == verdict::retry);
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
  CHECK(x.look_up(with(changed(cancel, {{"cancelReason", "by hand"}}))).is == verdict::retry);
  x.c.refund.amount = 4500;
  CHECK(!json::parse(x.request().body).contains("cancelAmount"));
}

TEST_CASE("toss: its list is in Korean time, and a full page has a successor") {
  const exchange<list_payments> x("toss");
  CHECK(x.request().query("startDate") == "2021-02-25T13:28:24");
  std::vector<json> all(page_size - 1, changed(toss_payment, {{"transactionKey", "tx_1"}, {"amount", 4500}}));
  CHECK(testing::as<note_page>(x.read(200, all).result).cursor.empty());
  all.push_back(changed(all.back(), {{"transactionKey", "tx_2"}, {"status", "CANCELED"}}));
  const auto page = testing::as<note_page>(x.read(200, all).result);
  CHECK(page.cursor == "tx_2");
  CHECK(page.entries.front().price == won_4500);
  CHECK(page.entries.back().coverage == refund_coverage::unlisted);
}

TEST_CASE("toss: its webhook and the browser's return are only hints") {
  const auto hint = compose<follow_hint>(reference{own_reference}, is_about_refund{});
  const auto posted = received("toss", {"POST", "/webhooks/toss", {}, json{{"data", toss_payment}}.dump()});
  const auto returned = received("toss", {"GET", "/webhooks/toss/return?reference=" + own_reference + "&amount=1&paymentKey=x"});
  for (const auto& v : {posted, returned}) {
    CHECK(v.is == webhook_verdict::kind::hint);
    testing::expect_equal(v.command, hint);
  }
  CHECK(returned.redirect == "https://shop.example/shop?order=11");
  CHECK(received("toss", {"GET", "/webhooks/toss/return?reference=//evil.example"}).is == webhook_verdict::kind::refused);
}

}  // namespace
}  // namespace crema::payments::test
