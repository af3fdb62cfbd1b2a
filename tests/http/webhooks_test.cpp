// Webhooks and return URLs without a socket, and the follower of pending rows.
#include <catch2/catch.hpp>

#include "http/handlers/pending_rows.hpp"
#include "http/handlers/router.hpp"
#include "tests/http/fake_service.hpp"

namespace crema::http::webhooks_test {

namespace {

struct setup {
  explicit setup(bool has_secret = true) {
    fake::add_service(facade);
    auto parts = fake::with_secret(metrics);
    if (!has_secret) parts.secrets = {};
    served.emplace(settings, mounted{.prefix = "/cafe", .facade = &facade, .webhooks = parts}, auth);
  }

  response run(method verb, std::string target, std::vector<http_header> headers = {}) {
    request r;
    r.verb = verb;
    r.target = "/cafe" + std::move(target);
    r.body = "not JSON\xFF";
    r.origin = "https://other.example";
    r.all_headers = std::move(headers);
    auto todo = route(*served, r);
    if (const auto* reader = std::get_if<reader_plan>(&todo.what)) todo = reader->then(r, reader->read());
    if (auto* ready = std::get_if<response>(&todo.what)) return *ready;
    const auto& plan = std::get<ask_plan>(todo.what);
    response answer;
    facade.ask(plan.command, [&](const command_response& a) { answer = render_command_response(*served, r, plan, a); });
    return answer;
  }
  response post(std::string result) {
    return run(method::post, "/webhooks/till?x=1", {{"Signature", "keynot JSON\xFF"}, {"Result", std::move(result)}});
  }
  /// The counted results, each repeated by its count.
  std::string counted() const {
    std::string all;
    for (const auto& series : metrics.read())
      for (const auto& [label, text] : series.of)
        for (int i = 0; label == "result" && i < static_cast<int>(series.value); ++i) all += (all.empty() ? "" : " ") + text;
    return all;
  }

  telemetry::metrics metrics;
  fake::facade facade;
  server_settings settings;
  authenticator auth{settings};
  std::optional<site> served;
};

struct waiting {
  waiting() { fake::add_service(facade); }

  auto wait_for(stored_row known, bool is_readable = true) {
    const auto run = [this](std::function<void()> work, bool) { queued.push_back(std::move(work)); };
    return rows.wait(facade, facade.declared.contexts[0], std::move(known), is_readable, run,
                     [this](const std::optional<stored_row>& row) { told.push_back(row ? row->id : 0); });
  }
  auto wait_for_new_cup() { return wait_for(facade.rows.at(facade.put("010", 1))); }
  void run_queued() {
    while (!queued.empty())
      for (const auto& work : std::exchange(queued, {})) work();
  }

  fake::facade facade;
  pending_rows rows;
  std::vector<std::function<void()>> queued;
  std::vector<std::uint64_t> told;
};

}  // namespace

TEST_CASE("webhooks: an authentic one becomes a fact, and its reader sees the raw request without the prefix") {
  setup s;
  s.facade.put("010", 1);
  CHECK(s.post("accepted").status == 200);
  CHECK(s.facade.asked.at(0).is_external_fact);
  CHECK(s.facade.asked.at(0).command.as<fake::cancel_cup>()->reason == "/webhooks/till?x=1");
  CHECK(s.counted() == "accepted");
}

TEST_CASE("webhooks: what is rejected or ignored is counted, and reaches no aggregate") {
  setup s;
  CHECK(s.run(method::post, "/webhooks/till", {{"Result", "accepted"}}).body.find("The signature is wrong.") != std::string::npos);
  CHECK(s.run(method::post, "/webhooks/till", {{"Signature", "keynot JSON\xFF"}}).status == 400);  // the reader throws
  CHECK(s.counted() == "rejected rejected");
  setup other;
  CHECK(other.post("unwanted").status == 200);
  CHECK(other.counted() == "ignored");
  CHECK(s.run(method::get, "/webhooks/till").status == 405);
  CHECK(s.run(method::post, "/webhooks/other").status == 404);
  CHECK((s.facade.asked.empty() && other.facade.asked.empty()));
}

TEST_CASE("webhooks: without the secret a POST gets 503, and a browser is still redirected") {
  setup s(false);
  const auto answer = s.post("accepted");
  CHECK(answer.status == 503);
  CHECK(answer.body.find("till.signingFile") != std::string::npos);
  CHECK(s.counted() == "unavailable");
  CHECK(s.run(method::get, "/webhooks/till/return?reason=a").status == 303);
}

TEST_CASE("webhooks: only the rules' rejection of a hint is answered with 200") {
  using enum rejection_kind;
  const auto kind = GENERATE(invalid, not_found, conflict, overloaded, stopped, timed_out, failed, outcome_unknown, internal);
  setup s;
  s.facade.how = fake::facade::mode::reject;
  s.facade.next_rejection = {kind, "no", {}};
  const bool by_rules = kind <= conflict;
  CHECK(s.post("hint").status == (by_rules ? 200 : 503));
  CHECK_FALSE(s.facade.asked.at(0).is_external_fact);
  CHECK(s.counted() == (by_rules ? "declined" : "unavailable"));
  CHECK(s.post("accepted").status == 503);
  const auto browser = s.run(method::get, "/webhooks/till/return?reason=a");
  CHECK(browser.status == 303);
  CHECK(browser.headers == "Location: /ui/shop?a=b%0D%0Ac\r\n");
}

TEST_CASE("webhooks: the strings of a hint are validated against their fields") {
  setup s;
  const auto longest = type_of<fake::cancel_cup>().fields[0].max_length;
  for (const auto& reason : {std::string(longest + 1, 'a'), std::string("%FF"), std::string(longest, 'a')})
    CHECK(s.run(method::get, "/webhooks/till/return?reason=" + reason).status == 303);
  CHECK(s.facade.asked.size() == 1);
}

TEST_CASE("webhooks: logs and spans do not get the values of the query") {
  std::string room;
  CHECK(redact_target("/cafe/webhooks/till/return?token=abc", room) == "/cafe/webhooks/till/return?token=***");
}

TEST_CASE("prefer: the first wait counts, and one that is no number is ignored") {
  CHECK(preferred_wait_s("wait=5") == 5U);
  CHECK(preferred_wait_s(R"(respond-async, x="a,wait=1"; wait=2, Wait = "10"; y, wait=3)") == 10U);
  for (const auto* none : {"", "wait", "wait=-1", "wait=1.5", "await=1", "wait=x, wait=1"}) CHECK_FALSE(preferred_wait_s(none));
}

TEST_CASE("pending rows: a commit rereads only the rows that it changed, regardless of the number of waiters") {
  waiting w;
  std::vector<std::unique_ptr<pending_rows::waiter>> all(100);
  for (auto& one : all) one = w.wait_for_new_cup();
  w.run_queued();
  w.facade.rows_read = 0;
  fake::cancel(w.facade, 7);
  fake::cancel(w.facade, 9);
  CHECK(w.queued.size() == 1);
  w.run_queued();
  CHECK(w.told == std::vector<std::uint64_t>{7, 9});
  CHECK(w.facade.rows_read == 2);
  CHECK(w.facade.wakes.size() == 1);
}

TEST_CASE("pending rows: with few waiters no events are read, and with none nothing is") {
  waiting w;
  w.facade.on_events = [](const event_query&) { FAIL_CHECK("events were read"); };
  auto one = w.wait_for_new_cup(), gone = w.wait_for_new_cup();
  gone.reset();
  for (const auto id : {2U, 1U}) fake::cancel(w.facade, id);
  w.run_queued();
  CHECK(w.told == std::vector<std::uint64_t>{1});
  w.facade.put("010", 1);
  CHECK(w.queued.empty());
}

TEST_CASE("pending rows: a result that came before the wait began is not missed") {
  waiting w;
  const auto known = w.facade.rows.at(w.facade.put("010", 1));
  fake::cancel(w.facade, 1);
  const auto one = w.wait_for(known);
  CHECK(w.told == std::vector<std::uint64_t>{1});
}

TEST_CASE("pending rows: a lagging replica does not end the wait, but a removed row does") {
  waiting w;
  w.facade.lags = true;
  const stored_row known{1, 3, value::of(fake::cup{})};
  const auto one = w.wait_for(known, false);
  fake::cancel(w.facade, w.facade.put("010", 1));  // version 2, not pending
  w.run_queued();
  w.facade.rows[1] = {1, 4, known.row};
  w.facade.commit_event_of(1);
  w.run_queued();
  CHECK(w.told.empty());
  CHECK(one->latest().version == 4);
  w.facade.rows.clear();
  w.facade.commit_event_of(1);
  w.run_queued();
  CHECK(w.told == std::vector<std::uint64_t>{0});
}

}  // namespace crema::http::webhooks_test
