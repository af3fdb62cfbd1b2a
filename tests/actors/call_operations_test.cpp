// Monitoring and managing calls: health, reports, retry and resolve, the causal tree, injected faults.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "actors/supervision/services.hpp"
#include "tests/actors/backlogs.hpp"
#include "tests/actors/carrier.hpp"
#include "tests/actors/health.hpp"

using namespace crema;
using namespace crema::testing::carrier;
using namespace std::chrono_literals;
using Catch::Contains;
using nlohmann::json;

namespace {

actors::runtime_settings with_slow_retries_and_faults() {
  auto s = shipping_settings([](actors::context_settings& c) {
    c.service.retry_min = c.service.retry_max = 60s;
    c.bulkhead.call_timeout = 2s;
  });
  s.faults_enabled = true;
  return s;
}

struct operated_node : shipping_node {
  explicit operated_node(system_declaration system = shipping()) : shipping_node(with_slow_retries_and_faults(), std::move(system)) {}

  json calls() { return node().show(operations::list_calls{}).at("calls"); }
  json problems() { return testing::health_of(*this).at("services").value("problems", json::array()); }
  entry_id id_of(std::size_t row) { return entry_id::parse(calls().at(row).at("id").get<std::string>()).value(); }
  json call_step() {
    return reports::write(node().read(operations::trace_causes{system().context_named("parcel").index, 1})->write())
        .at("steps")
        .at(0)
        .at("steps")
        .at(0);
  }
  void break_it(const json& fault) {
    REQUIRE(node().try_read(operations::add_fault{fault}));
    run_until_idle();
  }
  /// Returns the reason for the rejection, or "done".
  template <class Start>
  std::string operate(Start start) {
    const auto said = std::make_shared<std::string>("no answer");
    start([said](const std::optional<rejection>& why) { *said = why ? why->detail : "done"; });
    wait(100ms, 10ms);
    return *said;
  }
  std::string resolve(entry_id id, const std::optional<http_response>& response) {
    return operate([&](auto done) { node().run(operations::resolve_call{id, response}, done); });
  }
  void book_and_wait(std::string text, std::optional<std::uint64_t> id = {}) {
    (void)book(std::move(text), id);
    wait(100ms, 10ms);
  }
};

}  // namespace

TEST_CASE("calls report: given a failing call, then it is listed with its key and error, and without its fields") {
  operated_node n;
  n.carrier->answers = scripted_carrier::always(503);
  n.book_and_wait("personal");
  n.book_and_wait("second", 1);
  n.wait(5s);
  const auto report = n.node().show(operations::list_calls{});
  const auto& first = report.at("calls").at(0);
  CHECK(first["service"] == "carrier");
  CHECK(first["call"] == "book_parcel");
  CHECK(first["aggregate"] == "parcel/1");
  CHECK(first["key"] == std::string(*n.carrier->requests.at(0).request.header("Idempotency-Key")));
  CHECK(first["state"] == "failing");
  CHECK(first["tries"] == 1);
  CHECK(first["lastError"] == "status 503");
  CHECK(first["ageMs"] == 5200);
  CHECK(first["nextTryInMs"] > 0);
  CHECK(report["calls"].at(1)["state"] == "queued");
  CHECK(report["services"] ==
        json::array({{{"name", "carrier"}, {"state", "running"}, {"circuit", "CLOSED"}, {"waiting", 2}, {"oldestAgeMs", 5200}}}));
  CHECK_THAT(report.dump(), !Contains("personal"));
  CHECK(n.node().show(operations::list_outbox{})["messages"].at(0)["to"] == "carrier");
  CHECK(testing::health_of(n)["notifications"]["failingReceivers"] == 0);
  CHECK_THAT(n.node().metrics(), Contains("crema_call_oldest_age_seconds{context=\"carrier\"} 5.2"));
}

TEST_CASE("calls report: given more calls than are listed, then it counts the others") {
  operated_node n;
  n.switch_context("carrier", false);
  for (int i = 0; i < 101; ++i) (void)n.book("a");
  CHECK(n.calls().size() == 100);
  CHECK(n.node().show(operations::list_calls{})["more"] == 1);
  CHECK_THAT(n.resolve(n.id_of(0), {}), Contains("context start carrier"));
}

TEST_CASE("health: given a service that cannot be called, then health says why, and the node stays ready") {
  auto system = shipping();
  system.contexts.back().service->secrets = {{"apiKey", "The key."}, {"webhookSecret", "For webhooks.", false}};
  operated_node n(std::move(system));
  CHECK(n.problems().empty());
  SECTION("a missing setting") {
    n.carrier->missing = "carrier.apiKeyFile is not set";
    CHECK(n.problems() == json::array({"carrier cannot be called. Calls wait: carrier.apiKeyFile is not set."}));
    CHECK_THAT(n.node().metrics(), Contains("crema_service_misconfigured{context=\"carrier\"} 1"));
  }
  SECTION("rejected credentials, until they are accepted") {
    n.carrier->answers = scripted_carrier::always(401);
    n.book_and_wait("a");
    CHECK(n.problems() ==
          json::array({"carrier cannot be called. Calls wait: the service rejects the credentials of carrier.apiKeyFile (wrong key)."}));
    n.carrier->answers = scripted_carrier::always(200);
    n.wait(2min);
    CHECK(n.problems().empty());
  }
  SECTION("three rejections, until a call of that type succeeds") {
    const auto problems_after = [&](const char* label, unsigned status) {
      n.carrier->answers = scripted_carrier::always(status);
      n.book_and_wait(label);
      return n.problems();
    };
    for (const unsigned status : {422U, 200U, 422U, 402U, 422U}) CHECK(problems_after("a", status).empty());
    CHECK(problems_after("a", 422) == json::array({"carrier keeps rejecting calls. The service keeps rejecting book_parcel: no contract"}));
    CHECK_THAT(n.node().metrics(), Contains("crema_service_rejecting{context=\"carrier\"} 1"));
    CHECK(problems_after("read", 200).size() == 1);
    CHECK(problems_after("a", 200).empty());
  }
  SECTION("a pause, which holds only calls that change something") {
    n.node().shared().contexts[n.service()].service.paused = true;
    n.carrier->answers = [](const http_request&) { return std::nullopt; };
    n.book_and_wait("a");
    n.book_and_wait("read");
    CHECK_THAT(n.problems().dump(), Contains("paused after a restore"));
    CHECK(n.calls().at(0)["state"] == "paused");
    CHECK(n.calls().at(1)["state"] == "in transit");
    CHECK_THAT(n.node().metrics(), Contains("crema_service_paused{context=\"carrier\"} 1"));
  }
  CHECK(testing::health_of(n)["services"]["status"] == (n.problems().empty() ? "UP" : "DEGRADED"));
  CHECK(n.node().ready());
}

TEST_CASE("calls: a call that is known to be slow gets its own timeout") {
  auto system = shipping();
  system.contexts.back().service->calls.at(2).takes_up_to = 60s;
  operated_node n(std::move(system));
  n.book_and_wait("a");
  n.book_and_wait("read");
  CHECK(n.carrier->requests.at(0).time_limit == n.shared().contexts[n.service()].settings.bulkhead.call_timeout);
  CHECK(n.carrier->requests.at(1).time_limit == 60s);
}

TEST_CASE("reports: given contexts that the settings do not use, then they are left out until something waits for them") {
  auto system = shipping();
  system.contexts.back().service->is_used = system.contexts.at(1).used_when = [](const system_settings&) { return false; };
  operated_node n(std::move(system));
  n.carrier->missing = "carrier.apiKeyFile is not set";
  const auto everything = [&] {
    auto all = testing::health_of(n).dump() + n.node().show(operations::list_calls{}).dump();
    all += n.node().show(operations::list_contexts{}).dump() + n.node().show(operations::show_supervisors{}).dump() +
           n.node().show(operations::show_circuit_breakers{}).dump();
    return all;
  };
  CHECK_THAT(everything(), Contains("parcel") && !Contains("carrier") && !Contains("basket"));
  CHECK_THAT(n.node().metrics(), Contains("crema_service_misconfigured{context=\"carrier\"} 0"));
  n.switch_context("carrier", false);
  CHECK_THAT(everything(), Contains("carrier") && !Contains("apiKeyFile"));
  n.switch_context("carrier", true);
  n.book_and_wait("a");
  CHECK(n.problems().size() == 1);
  CHECK(n.node().show(operations::list_contexts{}).back()["kind"] == "service");
}

TEST_CASE("operators: given calls in their back-off, when one or all are retried, then those are tried at once") {
  operated_node n;
  n.carrier->answers = scripted_carrier::always(503);
  for (const auto* text : {"a", "b", "c"}) n.book_and_wait(text);
  n.carrier->answers = scripted_carrier::always(200);
  const auto second = n.id_of(1);
  const auto retry = [&](const backlog_filter& filter) {
    auto outcome = testing::change_backlog(n, {backlog::calls, backlog_action::retry, filter});
    n.wait(100ms, 10ms);
    return outcome;
  };
  CHECK(retry({.ids = {second}}).done == 1);
  CHECK(n.results_of(1) + n.results_of(2) + n.results_of(3) == "booked b, ");
  CHECK(retry({.ids = {second}}).entries.at(0).reason.value().starts_with("No entry with this id"));
  CHECK(retry({.error = "status 500"}).done == 0);
  CHECK(retry({.context = n.service(), .error = "status 503"}).done == 2);
  CHECK(n.calls().empty());
}

TEST_CASE("operators: dropped calls are not sent, also those behind the first, until their dead letters are replayed") {
  operated_node n;
  n.carrier->answers = scripted_carrier::always(503);
  n.book_and_wait("a");
  n.book_and_wait("b", 1);
  n.carrier->answers = scripted_carrier::always(200);
  const auto key = n.calls().at(0)["key"];
  if (GENERATE(false, true)) n.switch_context("carrier", false);
  CHECK(testing::change_backlog(n, {backlog::calls, backlog_action::drop}).done == 2);
  n.switch_context("carrier", true);
  n.wait(1s);
  CHECK(n.calls().empty());
  CHECK(n.carrier->requests.size() == 1);
  CHECK(n.node().show(operations::list_dead_letters{{.kind = "call"}}).at(0)["key"] == key);
  CHECK(testing::change_backlog(n, {backlog::dead_letters, backlog_action::retry}).done == 2);
  n.wait(1s, 10ms);
  CHECK(n.results_of(1) == "booked a, booked b, ");
}

TEST_CASE("operators: given a failing call, when it is resolved, then its aggregate gets that result, and it is never sent again") {
  operated_node n;
  n.carrier->answers = scripted_carrier::always(503);
  n.book_and_wait("a");
  const auto id = n.id_of(0);
  CHECK_THAT(n.resolve(id, http_response{500}), Contains("does not show whether the call succeeded or failed"));
  const bool knows_response = GENERATE(true, false);
  CHECK(n.resolve(id, knows_response ? std::optional(http_response{402}) : std::nullopt) == "done");
  n.wait(3min);
  CHECK(n.results_of(1) == (knows_response ? "failed a, " : "unknown a, "));
  CHECK(n.carrier->requests.size() == 1);
  CHECK(n.calls().empty());
}

TEST_CASE("principal: the result of a call inherits it after retries and a crash, unless an operator resolves the call") {
  const bool is_resolved = GENERATE(false, true);
  operated_node n;
  const auto usual = std::exchange(n.carrier->answers, scripted_carrier::always(503));
  n.send({.id = {}, .command = value::of(compose<send_parcel>(label{"a"})), .principal = principal(principal_kind::user, "kim")});
  n.wait(100ms, 10ms);
  if (is_resolved) REQUIRE(n.resolve(n.id_of(0), {}) == "done");
  n.crash();
  n.carrier->answers = usual;
  n.wait(10s);
  REQUIRE_FALSE(n.results_of(1).empty());
  CHECK(n.node().events({}).events.back().principal.text() == (is_resolved ? "operator" : "user kim"));
}

TEST_CASE("operators: given a resolution that is not durable yet, when the node stops, then its outcome is unknown") {
  operated_node n;
  n.carrier->answers = scripted_carrier::always(503);
  n.book_and_wait("a");
  std::optional<rejection> said;
  n.node().run(operations::resolve_call{n.id_of(0), {}}, [&](std::optional<rejection> why) { said = std::move(why); });
  n.run_actors();
  n.stop();
  REQUIRE(said);
  CHECK(said->kind == rejection_kind::outcome_unknown);
}

TEST_CASE("dead letters: given a dead-lettered call, when it is replayed, then it keeps its key and its time") {
  operated_node n;
  n.carrier->answers = scripted_carrier::always(503);
  n.book_and_wait("urgent");
  const auto call = n.calls().at(0);
  CHECK(n.resolve(n.id_of(0), {}) == "done");
  const auto letter = n.node().show(operations::list_dead_letters{}).at(0);
  CHECK(letter["kind"] == "call");
  CHECK(letter["from"] == "parcel/1");
  CHECK(letter["key"] == call["key"]);
  CHECK(n.call_step()["state"] == "dead");
  n.wait(10s);
  CHECK(testing::change_backlog(n, {.filter = {.ids = {entry_id{letter["id"]}}}}).done == 1);
  CHECK(n.calls().at(0)["key"] == call["key"]);
  CHECK(n.calls().at(0)["since"] == call["since"]);
  CHECK(n.call_step()["steps"].at(0)["cause"] == "replay");
  CHECK(n.call_step()["steps"].at(0)["state"] == "waiting");
}

TEST_CASE("dead letters: given a result or a webhook that the decider rejects, then the dead letter says which it was") {
  operated_node n;
  n.book_and_wait("unwanted");
  command_request webhook;
  webhook.id = 1;
  webhook.command = value::of(noting("unwanted", {"too"}));
  webhook.is_external_fact = true;
  (void)n.send(webhook);
  n.wait(100ms, 10ms);
  const auto letters = n.node().show(operations::list_dead_letters{});
  CHECK(letters.at(0)["kind"] == "result");
  CHECK(letters.at(0)["from"] == "carrier");
  CHECK(letters.at(1)["kind"] == "webhook");
  CHECK(n.call_step()["steps"].at(0)["state"] == "dead");
  webhook.command = value::of(noting("delivered", {"it"}));
  (void)n.send(webhook);
  n.wait(100ms, 10ms);
  const auto last = reports::write(n.node().read(operations::trace_causes{0, 1})->write()).at("steps").back();
  CHECK(last["cause"] == "webhook");
  CHECK(last["aggregate"] == "parcel/1");
  CHECK(last["events"] == json::array({"ResultNoted"}));
}

TEST_CASE("causal tree: given a call that failed once and was then looked up, then it shows each attempt and the result") {
  operated_node n;
  n.carrier->answers = scripted_carrier::always(503);
  n.book_and_wait("a");
  CHECK(n.call_step()["state"] == "waiting");
  CHECK(n.call_step()["failedTries"] == 1);
  n.carrier->answers = [](const http_request& r) { return scripted_carrier::with_status(r.method == "POST" ? 400 : 200); };
  n.wait(2min);
  const auto call = n.call_step();
  CHECK(call["cause"] == "call");
  CHECK(call["aggregate"] == "carrier");
  CHECK(call["message"] == "book_parcel");
  std::string tries;
  for (const auto& one : call.at("tries")) tries += one.value("kind", "") + ": " + one.value("note", "ok") + ", ";
  CHECK(tries == "call: status 503, call: already booked, lookup: ok, ");
  const auto& result = call.at("steps").at(0);
  CHECK(result["cause"] == "result");
  CHECK(result["aggregate"] == "parcel/1");
  CHECK(result["events"] == json::array({"ResultNoted"}));
  CHECK(reports::write(n.node().read(operations::trace_causes{0, 1})->write())["steps"].size() == 1);
}

TEST_CASE("service faults: given a lost request or response, then the attempt times out, and may have been sent") {
  operated_node n;
  const bool loses_request = GENERATE(true, false);
  n.break_it({{"target", loses_request ? "carrier/requests" : "carrier/responses"}, {"kind", "drop"}, {"count", 1}});
  n.book_and_wait("once");
  n.wait(1800ms, 100ms);
  CHECK(n.calls().at(0)["state"] == "in transit");
  n.wait(200ms, 100ms);
  CHECK(n.calls().at(0)["state"] == "failing");
  CHECK(n.node().show(operations::show_circuit_breakers{})["circuitBreakers"]["carrier"]["total"]["timedOut"] == 1);
  n.wait(2min);
  CHECK(n.carrier->requests.size() == (loses_request ? 0 : 1));
  CHECK(n.node().show(operations::list_dead_letters{}).size() == 1);
}

TEST_CASE("service faults: given a delayed request, then it is sent with the time that is left, and never after its limit") {
  operated_node n;
  const int delay_ms = GENERATE(1500, 2000);
  n.break_it({{"target", "carrier/requests"}, {"kind", "delay"}, {"delayMinMs", delay_ms}, {"delayMaxMs", delay_ms}});
  n.book_and_wait("a");
  n.wait(1300ms, 100ms);
  CHECK(n.carrier->requests.empty());
  const bool is_woken_late = delay_ms == 1500 && GENERATE(false, true);
  n.wait(5s, is_woken_late ? 5s : 100ms);
  const bool is_sent = delay_ms == 1500 && !is_woken_late;
  REQUIRE(n.carrier->requests.size() == (is_sent ? 1 : 0));
  if (is_sent) CHECK(n.carrier->requests[0].time_limit == 500ms);
  CHECK(n.calls().size() == (is_sent ? 0 : 1));
}

TEST_CASE("service faults: given a delayed response, then the result comes that much later") {
  operated_node n;
  n.break_it({{"target", "carrier/responses"}, {"kind", "delay"}, {"delayMinMs", 1000}, {"delayMaxMs", 1000}});
  n.book_and_wait("a");
  CHECK(n.carrier->requests.size() == 1);
  CHECK(n.results_of(1).empty());
  n.wait(1s, 100ms);
  CHECK(n.results_of(1) == "booked a, ");
}

TEST_CASE("service faults: given repeats, then only a repeatable request is sent twice, and each result counts once") {
  operated_node n;
  n.break_it({{"target", "carrier/requests"}, {"kind", "repeat"}});
  n.break_it({{"target", "carrier->parcel"}, {"kind", "repeat"}});
  n.book_and_wait("a");
  n.book_and_wait("once");
  CHECK(n.carrier->count("POST", "a") == 2);
  CHECK(n.carrier->count("POST", "once") == 1);
  CHECK(n.results_of(1) + n.results_of(2) == "booked a, booked once, ");
  CHECK(n.node().show(operations::list_faults{}).at(1)["fired"] == 2);
}

TEST_CASE("service faults: given an invalid target, then the rejection lists the valid targets") {
  operated_node n;
  const auto rejection_text = [&](const char* target, const char* kind) {
    return n.node().try_read(operations::add_fault{{{"target", target}, {"kind", kind}}}).why().detail;
  };
  CHECK_THAT(rejection_text("carrier", "throw"), Contains("carrier/requests"));
  CHECK_THAT(rejection_text("carrier/responses", "repeat"), Contains("for the results of calls"));
  CHECK_THAT(rejection_text("parcel/requests", "drop"), Contains("names no part of 'parcel'"));
}
