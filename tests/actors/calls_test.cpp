// Calls to an external service: when they are sent, their content, and their results.
#include <caf/send.hpp>
#include <nlohmann/json.hpp>
#include <set>

#include "actors/calls/call_dispatcher.hpp"
#include "actors/supervision/services.hpp"
#include "tests/actors/backlogs.hpp"
#include "tests/actors/carrier.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::calls_test {

using namespace crema::testing::carrier;
using namespace std::chrono_literals;

namespace {

using script = scripted_carrier;

std::optional<exchange_report> hang(const http_request&) { return std::nullopt; }

// Requests get no response; lookups get this status.
auto only_lookups(unsigned status) {
  return [status](const http_request& r) { return r.method == "GET" ? script::with_status(status) : script::no_answer(); };
}

actors::circuit_state circuit(shipping_node& n) { return n.shared().contexts[n.service()].bulkhead.state; }

// The first call is in the first record.
std::optional<rejection> resolve_first(shipping_node& n, std::optional<http_response> response) {
  auto answer = std::make_shared<std::optional<rejection>>(rejection::failed("no answer"));
  actors::send_to(n.shared().directory.calls(n.service()).get(),
                  actors::resolve_call{{1, 1}, std::move(response), [answer](std::optional<rejection> why) { *answer = std::move(why); }});
  n.run_until_idle();
  return *answer;
}

}  // namespace

TEST_CASE("calls: a call leaves only when its record is durable") {
  shipping_node n;
  (void)n.send("parcel", {}, compose<send_parcel>(label{"a"}));
  n.run_actors();
  CHECK(n.carrier->requests.empty());
  n.run_until_idle();
  CHECK(n.carrier->requests.size() == 1);
  CHECK(n.results_of(1) == "booked a, ");
  CHECK(n.rows_in(storage::table::outbox) == 0);
}

TEST_CASE("calls: a participant's call is sent only if its caller's transaction is confirmed") {
  shipping_node n;
  n.shared().contexts[0].last_id = 2;  // a basket asks the parcel with its id, which must be allocated
  CHECK(n.ask("basket", {}, compose<ship_basket>(label{"regret"})).rejected);
  n.wait(5s);
  CHECK(n.carrier->requests.empty());
  CHECK_FALSE(n.ask("basket", {}, compose<ship_basket>(label{"a"})).rejected);
  CHECK(n.results_of(2) == "booked a, ");
}

TEST_CASE("calls: after any failure at any step, each call has one result and one key, and keeps its order") {
  const auto victim = GENERATE(as<std::string>(), "node", "dispatcher", "partition");
  for (int step = 0, left = 1; left > 0; ++step) {
    CAPTURE(victim, step);
    shipping_node n;
    n.carrier->answers = hang;
    REQUIRE_FALSE(n.book("a").rejected);
    REQUIRE_FALSE(n.book("b", 1).rejected);
    REQUIRE(n.carrier->requests.size() == 1);
    n.carrier->answers = script::always(200);
    n.carrier->requests[0].done(script::with_status(200));
    for (int i = 0; i < step && left > 0; ++i) left = n.step() ? 1 : 0;
    auto& all = n.shared().directory;
    if (victim == "node")
      n.crash();
    else
      caf::anon_send_exit((victim == "dispatcher" ? all.calls(n.service()) : all.partition({0, 1})).get(), caf::exit_reason::kill);
    n.wait(1s, 10ms);
    CHECK(n.results_of(1) == "booked a, booked b, ");
    CHECK(n.rows_in(storage::table::outbox) == 0);
    CHECK(std::ranges::is_sorted(n.carrier->requests, {}, [](const auto& r) { return r.request.body; }));
    std::set<std::string> keys;
    for (const auto& r : n.carrier->requests) keys.emplace(*r.request.header("idempotency-key"));
    CHECK(keys.size() == 2);
  }
}

TEST_CASE("calls: a new version of the system sends the bytes that were recorded") {
  shipping_node before;
  before.carrier->answers = hang;
  before.book("a");
  before.stop();
  shipping_node after(shipping_settings(), shipping("/v2/parcels"), before.disk());
  after.book("b");
  REQUIRE(after.carrier->requests.size() == 2);
  CHECK(after.carrier->requests[0].request == before.carrier->requests.at(0).request);
  CHECK(after.carrier->requests[1].request.target == "/v2/parcels");
}

TEST_CASE("calls: only the service's rules make a call fail") {
  shipping_node n;
  const auto first = GENERATE(script::no_answer(), exchange_report{std::nullopt, "could not connect", false},
                              script::with_status(402, "garbage"), script::with_status(409));
  n.carrier->answers = [&](const http_request&) { return n.carrier->requests.size() == 1 ? first : script::with_status(402); };
  n.book("a");
  CHECK(n.results_of(1).empty());
  n.wait(1s);
  CHECK(n.results_of(1) == "failed a, ");
  CHECK(n.carrier->requests.size() == 2);
}

TEST_CASE("calls: a result that the decider rejects is a dead letter, also when it is replayed") {
  shipping_node n;
  n.book("unwanted");
  CHECK(only_dead_letter(n)["error"] == "Nobody wants this parcel.");
  REQUIRE_FALSE(resolve_only_letter(n, backlog_action::retry));
  CHECK(only_dead_letter(n)["message"] == "note_result");
  CHECK(n.carrier->requests.size() == 1);
  CHECK(n.rows_in(storage::table::outbox) == 0);
}

TEST_CASE("calls: no try lasts beyond the life of the key, and then the call is looked up") {
  const auto [status, expected] = GENERATE(std::pair(200U, "found a, "), std::pair(404U, "missing a, "));
  shipping_node n;
  const auto forgotten_at = n.clock().steady_ms() + 3600'000;
  n.carrier->answers = [&, found = status](const http_request& r) {
    if (r.method == "POST") CHECK(n.clock().steady_ms() + n.carrier->requests.back().time_limit.count() <= forgotten_at);
    return only_lookups(found)(r);
  };
  n.book("a");
  n.wait(59min, 10s);
  CHECK(n.carrier->count("GET") == 0);
  n.wait(3min);
  CHECK(n.results_of(1) == expected);
}

TEST_CASE("calls: an operator can shorten the life of keys, but not lengthen it") {
  const auto [limit, expected] = GENERATE(std::pair(10min, 10min), std::pair(120min, 60min));
  shipping_node n(shipping_settings([most = limit](auto& s) { s.service.repeatable_for_max = most; }));
  n.carrier->answers = only_lookups(200);
  n.book("a");
  n.wait(expected - 1min, 10s);
  CHECK(n.results_of(1).empty());
  n.wait(3min);
  CHECK(n.results_of(1) == "found a, ");
}

TEST_CASE("calls: a clock that is set back does not make a key younger") {
  const bool restarts = GENERATE(false, true);
  shipping_node n;
  n.carrier->answers = only_lookups(200);
  n.book("a");
  if (restarts) n.stop();
  n.clock().jump(-3h);
  n.pass_time(2h);
  if (restarts) n.start();
  n.wait(1min);
  CHECK(n.carrier->count("POST") == 1);
  CHECK(n.results_of(1) == "found a, ");
}

TEST_CASE("calls: after a restart, a lookup waits until an attempt of the previous run has ended") {
  shipping_node n;
  n.carrier->answers = hang;
  n.book("a");
  n.carrier->answers = only_lookups(404);
  n.stop();
  n.pass_time(1h);
  n.start();
  n.run_until_idle();
  n.wait(29s);
  CHECK(n.carrier->requests.size() == 1);
  n.wait(2s);
  CHECK(n.results_of(1) == "missing a, ");
}

TEST_CASE("calls: a lookup follows pages, up to its limit") {
  const auto [pages, expected] = GENERATE(std::pair(3U, "found a, "), std::pair(4U, "unknown a, "));
  shipping_node n(shipping_settings([](auto& s) { s.service.lookup_requests_max = 3; }));
  n.carrier->answers = [&, last = pages](const http_request& r) {
    return script::with_status(r.method == "POST" ? 400 : n.carrier->count("GET") == last ? 200 : 206);
  };
  n.book("a");
  CHECK(n.results_of(1) == expected);
}

TEST_CASE("calls: a call that a lookup does not find is resent while its key is valid") {
  shipping_node n;
  n.carrier->answers = [&](const http_request& r) {
    return script::with_status(r.method == "GET" ? 404 : n.carrier->count("POST") == 1 ? 400 : 200);
  };
  n.book("a");
  n.wait(1s);
  CHECK(n.results_of(1) == "booked a, ");
}

TEST_CASE("calls: a call whose result cannot be determined ends as unknown") {
  shipping_node n(shipping_settings([](auto& s) { s.service.unknown_after = 1h; }));
  n.carrier->answers = script::always(500);
  n.book("a");
  n.wait(119min, 30s);
  CHECK(n.results_of(1).empty());
  n.wait(3min, 30s);
  CHECK(n.results_of(1) == "unknown a, ");
}

TEST_CASE("calls: a call that is not repeatable leaves once, whatever follows") {
  const auto then = GENERATE(as<std::string>(), "no answer", "crash", "kill");
  shipping_node n;
  n.carrier->answers = [](const http_request&) { return exchange_report{std::nullopt, "could not connect", false}; };
  n.book("once");
  n.carrier->answers = hang;
  n.wait(1s);
  REQUIRE(n.carrier->requests.size() == 2);
  CHECK_FALSE(n.carrier->requests[1].is_repeatable);
  if (then == "no answer") n.carrier->requests[1].done(script::no_answer());
  if (then == "crash") n.crash();
  if (then == "kill") caf::anon_send_exit(n.shared().directory.calls(n.service()).get(), caf::exit_reason::kill);
  n.wait(5s);
  REQUIRE_FALSE(resolve_only_letter(n, backlog_action::retry));
  CHECK(only_dead_letter(n)["message"] == "book_once");
  CHECK(n.carrier->requests.size() == 2);
}

TEST_CASE("calls: calls wait while the API key is missing or rejected") {
  const bool is_missing = GENERATE(false, true);
  shipping_node n;
  n.carrier->missing = is_missing ? "carrier.apiKeyFile is not set" : "";
  n.carrier->answers = script::always(401);
  const auto what = GENERATE(as<std::string>(), "once", "urgent");
  n.book(what);
  n.wait(48h, 1h);
  CHECK(n.carrier->requests.empty() == is_missing);
  CHECK(n.shared().contexts[n.service()].service.unauthorized.get() == (is_missing ? "" : "wrong key"));
  n.carrier->missing.clear();
  n.carrier->answers = script::always(200);
  n.wait(1min);
  CHECK(n.results_of(1) == "booked " + what + ", ");
  CHECK(n.shared().contexts[n.service()].service.unauthorized.get().empty());
}

TEST_CASE("calls: a notification that has waited for a missing key is sent, unless it is older than notify.ageMaxMs") {
  const auto [waited, sent] = GENERATE(std::pair(59min, 1U), std::pair(60min, 0U));
  auto settings = notifying_settings();
  settings.notify_age_max = 1h;
  shipping_node n(settings, notifying());
  n.carrier->missing = "carrier.apiKeyFile is not set";
  n.ask("basket", {}, compose<announce_basket>(label{"a"}));
  n.wait(waited, 1min);
  n.carrier->missing.clear();
  n.wait(2s);
  CHECK(n.carrier->count("POST") == sent);
}

TEST_CASE("calls: notifications that fill the outbox of their service reject the requests that would cause more") {
  auto settings = notifying_settings();
  settings.outbox_max = 3;
  shipping_node n(settings, notifying());
  n.carrier->missing = "carrier.apiKeyFile is not set";
  const auto is_rejected = [&] { return n.ask("basket", {}, compose<announce_basket>(label{"a"})).rejected.has_value(); };
  for (int i = 0; i < 3; ++i) CHECK_FALSE(is_rejected());
  CHECK(is_rejected());
}

TEST_CASE("calls: calls that always fail hold up no other, and do not keep the circuit open") {
  shipping_node n(shipping_settings([](auto& s) { s.bulkhead.concurrent_max = 4; }));
  n.carrier->answers = [](const http_request& r) { return script::with_status(r.body == "poison" ? 500 : 200); };
  for (int i = 0; i < 30; ++i) n.book("poison");
  CHECK(circuit(n) == actors::circuit_state::open);
  n.wait(2min);
  for (int i = 0; i < 50; ++i) {
    const auto booked = n.book("urgent");
    REQUIRE_FALSE(booked.rejected);
    CHECK(n.results_of(booked.resource.id) == "booked urgent, ");
    n.wait(2s);
  }
  CHECK(circuit(n) == actors::circuit_state::closed);
}

TEST_CASE("calls: an open circuit rejects fail-fast calls, and holds the others until the service recovers") {
  shipping_node n(shipping_settings([](auto& s) { s.bulkhead.window_calls_min = 3; }));
  n.carrier->answers = script::always(503);
  for (int i = 0; i < 3; ++i) n.book("a");
  const auto events = n.event_names().size();
  const auto rejected = n.book("urgent").rejected;
  REQUIRE(rejected);
  CHECK(rejected->kind == rejection_kind::overloaded);
  CHECK(rejected->retry_after_ms == 5000);
  CHECK(n.ask("basket", {}, compose<ship_basket>(label{"urgent"})).rejected);
  CHECK(n.event_names().size() == events);
  const auto kept = n.book("b").resource.id;
  n.carrier->answers = script::always(200);
  n.wait(4s);
  CHECK(n.carrier->requests.size() == 3);
  n.wait(2s);
  CHECK(n.results_of(kept) == "booked b, ");
  CHECK_FALSE(n.book("urgent").rejected);
  CHECK(circuit(n) == actors::circuit_state::closed);
}

TEST_CASE("calls: slow answers open the circuit") {
  shipping_node n(shipping_settings([](auto& s) { s.bulkhead.window_calls_min = 1; }));
  const auto [took, expected] = GENERATE(std::pair(9999ms, actors::circuit_state::closed), std::pair(10000ms, actors::circuit_state::open));
  n.carrier->answers = hang;
  n.book("a");
  n.pass_time(took);
  n.carrier->requests.at(0).done(script::with_status(200));
  n.run_until_idle();
  CHECK(circuit(n) == expected);
  CHECK(n.results_of(1) == "booked a, ");
}

TEST_CASE("calls: concurrency and queue length are limited") {
  shipping_node n(shipping_settings([](auto& s) { s.bulkhead.concurrent_max = s.bulkhead.queued_max = 2; }));
  n.carrier->answers = hang;
  for (int i = 0; i < 4; ++i) CHECK_FALSE(n.book("urgent").rejected);
  CHECK(n.book("urgent").rejected);
  CHECK(n.carrier->requests.size() == 2);
}

TEST_CASE("calls: as microservices, each shard has an equal part of the rate limit") {
  const auto carrier = std::make_shared<scripted_carrier>();
  testing::stepped_shards n(shipping(), shipping_settings([](auto& s) { s.service.rate_per_second = 10; }), {1, true}, carrier);
  for (int i = 0; i < 30; ++i) n.shard_of("parcel").ask("parcel", {}, compose<send_parcel>(label{"a"}));
  n.wait(std::chrono::seconds(n.size()), 10ms);
  CHECK(carrier->requests.size() == 11);  // one at once
}

TEST_CASE("calls: the rate limit and Retry-After are respected") {
  shipping_node n(shipping_settings([](auto& s) { s.service.rate_per_second = 10; }));
  n.carrier->answers = [](const http_request& r) {
    auto report = script::with_status(r.body == "busy" ? 429 : 200);
    report.retry_after = 20s;
    return report;
  };
  n.book("busy");
  for (int i = 0; i < 30; ++i) n.book("a");
  n.advance(1s);
  CHECK(n.carrier->requests.size() == 12);  // two at once, then one every 100 ms
  n.wait(18s, 100ms);
  CHECK(n.carrier->count("POST", "a") == 30);
  CHECK(n.carrier->count("POST", "busy") == 1);
  n.wait(1s);
  CHECK(n.carrier->count("POST", "busy") == 2);
}

TEST_CASE("calls: while they are paused, only those that read are sent") {
  shipping_node n;
  n.shared().contexts[n.service()].service.paused = true;
  n.book("a");
  n.book("read");
  CHECK(n.book("urgent").rejected);
  n.wait(1min);
  CHECK(n.carrier->requests.size() == 1);
  CHECK(n.results_of(2) == "booked read, ");
  n.shared().contexts[n.service()].service.paused = false;
  actors::send_to(n.shared().directory.calls(n.service()).get(), actors::calls_resumed{});
  n.run_until_idle();
  CHECK(n.results_of(1) == "booked a, ");
}

TEST_CASE("calls: an operator resolves a pending call, and the next call proceeds") {
  const bool with_response = GENERATE(false, true);
  shipping_node n;
  n.carrier->answers = hang;
  n.book("a");
  n.book("b", 1);
  CHECK(resolve_first(n, {}).value().kind == rejection_kind::conflict);
  n.carrier->requests.at(0).done(script::no_answer());
  n.run_until_idle();
  n.carrier->answers = script::always(200);
  CHECK(resolve_first(n, http_response{500}).value().field == "response");
  CHECK_FALSE(resolve_first(n, with_response ? std::optional(http_response{402}) : std::nullopt));
  CHECK(resolve_first(n, {}).value().kind == rejection_kind::not_found);
  CHECK(n.results_of(1) == std::string(with_response ? "failed" : "unknown") + " a, booked b, ");
  CHECK(n.carrier->count("POST", "a") == 1);
}

TEST_CASE("calls: given a resolved call, then the next call is sent only when that result is durable") {
  shipping_node n;
  n.carrier->answers = hang;
  n.book("a");
  n.book("b", 1);
  n.carrier->requests.at(0).done(script::no_answer());
  n.run_until_idle();
  actors::send_to(n.shared().directory.calls(n.system().context_named("carrier").index).get(),
                  actors::resolve_call{{1, 1}, {}, [](const std::optional<rejection>&) {}});
  n.run_actors();
  CHECK(n.carrier->count("POST", "b") == 0);  // a crash now would send "a" again, after "b"
  n.run_until_idle();
  CHECK(n.carrier->count("POST", "b") == 1);
}

TEST_CASE("calls: a result waits for a stopped context, and a call for a stopped service") {
  const auto stopped = GENERATE(as<std::string>(), "parcel", "carrier");
  shipping_node n;
  n.carrier->answers = hang;
  n.book("a");
  n.switch_context(stopped, false);
  n.carrier->answers = script::always(200);
  n.carrier->requests.at(0).done(script::with_status(200));
  n.wait(1min);
  CHECK(n.results_of(1).empty());
  n.switch_context(stopped, true);
  n.wait(1s);
  CHECK(n.results_of(1) == "booked a, ");
}

}  // namespace crema::calls_test
