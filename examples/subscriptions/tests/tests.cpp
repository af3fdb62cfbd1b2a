#include <set>

#include <crema/calendar.hpp>
#include <crema/testing.hpp>

#include "first_release.hpp"
#include "gateway.hpp"
#include "revenue.hpp"

using namespace crema::testing;
using namespace domain;
using namespace std::chrono_literals;

const auto monthly = compose<add_plan>(plan_name{"Monthly"}, price{{1800, "EUR"}});
const service_secrets gateway_secrets{{"webhookSecret", "w"}};

subscribe in_berlin(const std::string& email) { return compose<subscribe>(customer{email}, terms{1, "Europe/Berlin"}); }
timestamp utc(std::int32_t yyyymmdd, std::chrono::minutes time = 12h) { return to_instant({yyyymmdd}, time, "UTC"); }

http_request dispute_of(const reference& charged) {
  const auto body = write_json(charged);
  return {"POST", "/webhooks/disputes", {{"Signature", hmac_sha256_hex("w", body)}}, body};
}

// The gateway's own records. It would charge a paid token again, so that check() sees every such request.
struct ledger {
  std::map<std::string, gateway::charge_result> results;  // by idempotency key
  std::multiset<std::string> payments;                    // the tokens of their invoices

  http_response handle(const http_request& r, const std::function<bool(const charge&)>& accepts) {
    if (r.method == "GET")
      return {200, {}, write_json(gateway::charge_result{payments.contains(r.target.substr(r.target.rfind('/') + 1))})};
    const auto c = read_json<charge>(r.body);
    const auto [result, is_new] = results.try_emplace(std::string(r.header("Idempotency-Key").value()));
    if (is_new && accepts(c)) {
      result->second.paid = true;
      payments.insert(c.token);
    }
    return {200, {}, write_json(result->second)};
  }

  void check(const system_data& end) const {
    std::map<std::int32_t, std::int64_t> net;
    std::int32_t latest_start = 0;
    for (const auto& [id, i] : end.rows<invoice>()) latest_start = std::max(latest_start, i.start.yyyymmdd);
    for (const auto& [id, i] : end.rows<invoice>()) {
      expect(payments.count(i.token) <= 1, "no invoice was charged twice");
      // A run may end during a charge. Retries take 11 days, so an older invoice must be settled.
      if (i.status == invoice_status::charging && add_days(i.start, 12).yyyymmdd > latest_start) continue;
      expect(payments.count(i.token) == (i.is_unpaid() ? 0 : 1), "a paid invoice was charged, and no other was");
      if (!i.is_unpaid()) net[i.start.yyyymmdd / 100] += i.status == invoice_status::paid ? i.price.amount : 0;
    }
    expect_equal(std::ssize(end.rows<revenue>()), std::ssize(net));
    for (const auto& [month, amount] : net) expect_equal(end.row<revenue>(static_cast<std::uint64_t>(month)).net.amount, amount);
  }
};

const auto first = compose<subscribed>(in_berlin("ann@example.com"), monthly, billing_key{random_token()});
const auto january = compose<period_began>(first, period{{20270131}, {20270227}}, billing_cycle{{20270131}, 1});
const auto february = compose<period_began>(first, period{{20270228}, {20270330}}, billing_cycle{{20270131}, 2});
const auto was_paused = compose<paused>(status{subscription_status::paused});
const auto was_resumed = compose<resumed>(status{subscription_status::active});

void a_renewal_returns_to_the_anniversary_in_summer_time() {
  aggregate_fixture<subscription>()
      .with_reference(compose<plan>(monthly))
      .at(utc(20270130, 23h + 30min))
      .when(in_berlin("ann@example.com"))
      .then({first, january})
      .and_at("renewal", utc(20270228, 8h), compose<renew>(january));
  aggregate_fixture<subscription>::of(first, january)
      .when(compose<renew>(january))
      .then(february)
      .and_at("renewal", utc(20270331, 7h), compose<renew>(february));
}

void an_outdated_renewal_bills_nothing() {
  aggregate_fixture<subscription>::of(first, january, was_paused).when(compose<renew>(january)).then_nothing();
  aggregate_fixture<subscription>::of(first, january, february).when(compose<renew>(january)).then_nothing();
}

void a_short_pause_gives_no_free_month() {
  const auto due = utc(20270228, 8h);
  const auto anew = compose<period_began>(first, period{{20270228}, {20270327}}, billing_cycle{{20270228}, 1});
  const auto resume_at = [](timestamp t) {
    return aggregate_fixture<subscription>::of(first, january, was_paused).at(t).when(resume_subscription{});
  };
  resume_at({due.ms - 1}).then(was_resumed).and_at("renewal", due, compose<renew>(january));
  resume_at(due).then({was_resumed, anew}).and_at("renewal", utc(20270328, 7h), compose<renew>(anew));
}

void customers_see_only_their_own_invoices() {
  test_node node(declare());
  node.create(monthly);
  node.create(in_berlin("ann@example.com"));
  const auto own = node.request_with(token({"customer"}, {{"email", "ann@example.com"}}), "GET", "/invoices/1");
  expect(own.status == 200 && own.body.find("/subscriptions/1\"") != std::string::npos, "the invoice links to its subscription");
  expect_equal(node.request_with(token({"customer"}, {{"email", "bob@example.com"}}), "GET", "/invoices/1").status, 404);
  expect_equal(node.request_with("", "GET", "/invoices/1").status, 401);
}

void a_cancellation_stops_the_retries() {
  test_node node(declare());
  bool answers = true;
  node.answer_calls("gateway", [&](const http_request&) {
    return answers ? std::optional(http_response{200, {}, write_json(gateway::charge_result{false})}) : std::nullopt;
  });
  node.create(monthly);
  node.send(node.create(in_berlin("declined@example.com")), cancel_subscription{});
  answers = false;
  node.send(node.create(in_berlin("undecided@example.com")), cancel_subscription{});
  answers = true;
  node.advance(1h);
  const auto calls = node.calls_to("gateway").size();
  node.advance(std::chrono::days(40));
  expect_equal(node.calls_to("gateway").size(), calls);
  for (const auto& [id, i] : node.rows<invoice>()) expect(i.status == invoice_status::uncollectible, "the invoice stays unpaid");
}

void three_years() {
  test_node node(first_release(), {.start = utc(20270131)});
  ledger bank;
  int requests = 0;
  bool card_has_expired = false;
  node.answer_calls("gateway", [&](const http_request& r) {
    const auto response = bank.handle(r, [&](const charge& c) { return !card_has_expired || c.email != "cy@example.com"; });
    return ++requests % 3 == 0 ? std::nullopt : std::optional(response);  // every third response is lost
  });
  const auto live_until = [&](std::int32_t yyyymmdd) {
    while (node.now() < utc(yyyymmdd)) {
      node.advance(std::min<std::chrono::milliseconds>(std::chrono::days(17), std::chrono::milliseconds(utc(yyyymmdd).ms - node.now().ms)));
      node.crash_and_restart();
    }
  };
  const auto invoices_of = [&](std::uint64_t id) { return node.find<invoice>("findBySubscriptionId", {id}); };

  node.create(monthly);
  const auto ann = node.create(in_berlin("ann@example.com"));
  const auto bob = node.create(in_berlin("bob@example.com"));
  const auto cy = node.create(in_berlin("cy@example.com"));

  live_until(20270615);
  node.send(bob, pause_subscription{});
  node.stop_context("invoice");  // over two renewals
  live_until(20270815);
  node.start_context("invoice");
  live_until(20270915);
  node.send(bob, resume_subscription{});

  live_until(20280115);
  expect_equal(node.row<subscription>(ann).points, 12);
  node.restart_with(declare(), {.secrets = {{"gateway", gateway_secrets}}});
  expect_equal(node.row<subscription>(ann).points, 12L * 18);

  card_has_expired = true;
  live_until(20280210);
  const auto unpaid = invoices_of(cy).rbegin()->first;
  expect_equal(node.row<invoice>(unpaid).declines, 3);
  live_until(20280211);
  expect(node.row<subscription>(cy).is_paused(), "the fourth decline, after 11 days, pauses the subscription");
  node.send(unpaid, retry_charge{});
  node.advance(1h);
  expect_equal(node.row<invoice>(unpaid).declines, 5);
  expect_equal(std::ssize(node.events<invoice_written_off>()), 1);
  card_has_expired = false;
  expect_equal(node.request("POST", "/invoices/" + std::to_string(unpaid) + "/retry").status, 200);
  node.send(cy, cancel_subscription{});
  expect_equal(node.request(dispute_of(invoices_of(bob).begin()->second)).status, 200);

  live_until(20300115);
  expect_equal(std::ssize(invoices_of(ann)), 36);
  expect_equal(std::ssize(invoices_of(bob)), 34);
  expect_equal(std::ssize(invoices_of(cy)), 13);
  for (const auto& [id, i] : invoices_of(ann)) expect(add_days(i.start, 1).yyyymmdd % 100 == 1, "a period begins on a month's last day");
  expect_equal(node.row<subscription>(ann).points, 36L * 18);
  expect_equal(node.row<revenue>(202701).net.amount, 2L * 1800);
  bank.check(node);
  node.verify();
}

struct fake_gateway : fake_service {
  explicit fake_gateway(service_environment& environment) : world(environment) {
    secrets = gateway_secrets;
    keys = idempotency_keys{24h};
  }
  http_response handle(const http_request& r) override {
    return bank.handle(r, [this](const charge& c) {
      if (world.one_in(2)) return false;
      if (world.one_in(5)) world.send_webhook([c] { return dispute_of(c); });
      return true;
    });
  }
  void check(const system_data& end) const override { bank.check(end); }

  service_environment& world;
  ledger bank;
};

void simulate(simulation& layout) {
  layout.currency("EUR").values("planId", {"1", "2", "3"}).service<fake_gateway>("gateway").runs_timers_for(std::chrono::days(70)).run();
}

int main(int argc, char** argv) {
  return run_tests(
      argc, argv,
      {
          {"rule: a renewal returns to the anniversary, in summer time", a_renewal_returns_to_the_anniversary_in_summer_time},
          {"rule: an outdated renewal bills nothing", an_outdated_renewal_bills_nothing},
          {"rule: a short pause gives no free month", a_short_pause_gives_no_free_month},
          {"node: customers see only their own invoices", customers_see_only_their_own_invoices},
          {"node: a cancellation stops the retries", a_cancellation_stops_the_retries},
          {"node: three years, with faults and a change of evolve", three_years},
          {"simulation: one node, with one shard or three", [] { simulate(simulation(declare).seeds(10)); }},
          {"simulation: three nodes", [] { simulate(simulation(declare).nodes(3).seeds(4).may_never_accept<retry_charge>()); }},
          {"simulation: microservices", [] { simulate(simulation(declare).microservices().seeds(6)); }},
      });
}
