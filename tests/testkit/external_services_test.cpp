// Calls, webhooks and named timers in the three parts of the kit, with a system that books parcels at a carrier.
#include <catch2/catch.hpp>
#include <map>
#include <string>

#include <crema/system_builder.hpp>
#include <crema/testing.hpp>

namespace crema::parcels {

using namespace std::chrono_literals;
using namespace crema::testing;
using Catch::Contains;

namespace {

enum class parcel_status : std::uint8_t { booking, booked };
constexpr auto texts(parcel_status) { return one_of("Booking", "Booked"); }

struct label {
  std::string label;
  static field_list fields() { return {field<&label::label>("label").length(0, 64)}; }
};

struct handed_in : event<"HandedIn", label, status<parcel_status>> {};
struct booked : event<"Booked", status<parcel_status>> {};
struct parcel : state<"parcel", label, status<parcel_status>> {};

struct hand_in : command<"hand_in"> {};
struct note_booked : command<"note_booked"> {};
struct book_again : command<"book_again"> {};
struct check_booking : command<"check_booking"> {};
struct remind : command<"remind"> {};
struct book : call<"book", label> {};
struct find_booking : call<"find_booking", label> {};

result<outcome> decide(const parcel&, const hand_in&, const given& g) {
  const label unique{std::to_string(g.id) + "-" + g.random_token()};
  return record_event<handed_in>(unique, status{parcel_status::booking}).then_call<book>(unique).then_after("reminder", 1h, remind{});
}
result<outcome> decide(const parcel& s, const note_booked&, const given&) {
  if (s.status == parcel_status::booked) return nothing();
  return record_event<booked>(status{parcel_status::booked}).cancelling_timer("reminder");
}
result<outcome> decide(const parcel& s, const book_again&, const given&) { return nothing().then_call<book>(s); }
result<outcome> decide(const parcel& s, const check_booking&, const given&) { return nothing().then_call<find_booking>(s); }
result<outcome> decide(const parcel&, const remind&, const given&) { return nothing(); }

enum class bug : std::uint8_t { none, error_means_failed, repeats_too_long };

system_declaration declare(bug planted = bug::none) {
  system_builder s("parcels");
  s.context<parcel>("parcel", "parcel", "parcels")
      .handles<hand_in, note_booked, book_again, check_booking, remind>()
      .records<handed_in, booked>()
      .on_create<hand_in>();
  const auto make = [](const book& c, const call_context& x) {
    return http_request{"POST", "/bookings", {{"Idempotency-Key", std::string(x.key)}}, c.label};
  };
  const auto read = [planted](const book&, const http_response& r, const call_context&) {
    if (r.status == 201) return call_result::succeeded(note_booked{});
    return planted == bug::error_means_failed ? call_result::failed(book_again{}, "error") : call_result::look_up("error");
  };
  const auto make_lookup = [](const label& c, const call_context&) { return http_request{"GET", "/bookings/" + c.label}; };
  const auto read_lookup = [](const book&, const http_response& r, const call_context& x) {
    if (r.status == 200) return call_result::succeeded(note_booked{});
    return r.status == 404 && !x.is_repeatable ? call_result::failed(book_again{}, "not booked") : call_result::retry("not yet");
  };
  auto carrier = s.external("carrier", "https://carrier.example");
  carrier.secret("apiKey", "The account's key.").webhook_secret("webhookKey", "What the carrier sends with a webhook.");
  carrier.authorized_by([](const service_secrets& all) { return std::vector<http_header>{{"Authorization", all.at("apiKey")}}; });
  carrier.webhook("/webhooks/carrier", [](const webhook_context& w) {
    if (w.request.header("Carrier-Key") != w.secrets.at("webhookKey")) return webhook_result::rejected("wrong key");
    return webhook_result::accepted(std::stoull(w.request.body), note_booked{});
  });
  carrier.call<book>(make, read)
      .repeatable_for(planted == bug::repeats_too_long ? 100h : 10min)
      .looked_up_by(make_lookup, read_lookup)
      .if_unknown<check_booking>();
  const auto read_found = [](const find_booking&, const http_response& r, const call_context&) {
    if (r.status == 404) return call_result::succeeded(book_again{});
    return r.status == 200 ? call_result::succeeded(note_booked{}) : call_result::retry("error");
  };
  carrier.call<find_booking>(make_lookup, read_found).only_reads().if_unknown<check_booking>();
  return std::move(s).build();
}

const service_secrets carrier_secrets{{"apiKey", "k"}, {"webhookKey", "w"}};

http_request webhook(const std::string& body, const std::string& key = "w") {
  return {"POST", "/webhooks/carrier", {{"Carrier-Key", key}}, body};
}

struct fake_carrier : fake_service {
  explicit fake_carrier(service_environment& w) : world(w) {
    secrets = carrier_secrets;
    keys = idempotency_keys{70min};
  }
  http_response handle(const http_request& r) override {
    expect(r.header("Authorization") == "k", "the key is sent");
    if (r.method == "GET") return {bookings.contains(r.target.substr(r.target.rfind('/') + 1)) ? 200U : 404U};
    ++bookings[r.body];
    world.send_webhook([body = r.body] { return webhook(body); });
    return {201};
  }
  void check(const system_data& end) const override {
    const auto all = end.rows<parcel>();
    expect(all.size() == bookings.size(), "each booking has its parcel");
    for (const auto& [id, p] : all) expect(p.status == parcel_status::booked && bookings.at(p.label) == 1, p.label + " is not booked once");
  }

  service_environment& world;
  std::map<std::string, int> bookings;
};

simulation_report simulate(bug planted) {
  return simulation([planted] { return declare(planted); }).service<fake_carrier>("carrier").seeds(16).try_run();
}

}  // namespace

TEST_CASE("kit: given a decision with a call and a named timer, then each check passes on it and fails on what differs") {
  const label made{"11-" + random_token()};
  const auto handed = aggregate_fixture<parcel>().when(hand_in{});
  handed.then(compose<handed_in>(made, status{parcel_status::booking})).calls(book{made}).and_after("reminder", 1h, remind{});
  CHECK(only_call<book>(handed).label == made.label);
  CHECK_THROWS_WITH(handed.calls(book{{"x"}}), Contains("label is \"" + made.label + "\", not \"x\""));
  CHECK_THROWS_WITH(handed.calls(book{made}, "post"), Contains(" at post"));
  CHECK_THROWS_WITH(handed.calls({}), Contains("makes no call"));
  CHECK_THROWS_WITH(handed.and_after(1h, remind{}), Contains("by the timer 'reminder'"));
  CHECK_THROWS_WITH(handed.and_cancels_timer("reminder"), Contains("cancels the timer 'reminder'"));
  aggregate_fixture<parcel>().when(note_booked{}).and_cancels_timer("reminder").calls({});
  CHECK_THROWS_WITH(aggregate_fixture<parcel>().when(book_again{}).then_nothing(), Contains("calls book"));
}

TEST_CASE("kit: given a service that does not respond at first, when the call is repeated after a crash, then it gets the same request") {
  test_node node(declare(), {.secrets = {{"carrier", carrier_secrets}}});
  node.answer_calls("carrier", [](const http_request&) { return std::nullopt; });
  const auto id = node.create(hand_in{});
  node.advance(29s);
  REQUIRE(node.calls_to("carrier").size() == 1);
  node.advance(2s);  // beyond the time-out
  REQUIRE(node.calls_to("carrier").size() == 2);
  node.answer_calls("carrier", [](const http_request&) { return http_response{201}; });
  node.crash_and_restart();
  const auto sent = node.calls_to("carrier");
  REQUIRE(sent.size() == 3);
  CHECK(sent[0] == sent[2]);
  CHECK(sent[0].header("Authorization") == "k");
  CHECK(node.row<parcel>(id).status == parcel_status::booked);
  node.verify();
}

TEST_CASE("kit: given a test node, when a webhook comes, then its reader gets the headers and the secrets") {
  test_node node(declare(), {.secrets = {{"carrier", carrier_secrets}}});
  const auto id = node.create(hand_in{});
  const auto rejected = node.request(webhook(std::to_string(id), "other"));
  CHECK(rejected.status == 400);
  CHECK(rejected.header("content-type") == "application/problem+json");
  CHECK(node.row<parcel>(id).status == parcel_status::booking);
  CHECK(node.request(webhook(std::to_string(id))).status == 200);
  CHECK(node.row<parcel>(id).status == parcel_status::booked);
}

TEST_CASE("kit: given a secret that is missing, then calls wait, and an unknown secret or service is named") {
  test_node node(declare());
  node.answer_calls("carrier", [](const http_request&) { return http_response{201}; });
  const auto id = node.create(hand_in{});
  CHECK(node.calls_to("carrier").empty());
  node.restart_with(declare(), {.secrets = {{"carrier", carrier_secrets}}});
  CHECK(node.row<parcel>(id).status == parcel_status::booked);
  CHECK_THROWS_WITH(node.calls_to("post"), Contains("no external service 'post'; it has carrier"));
  CHECK_THROWS_WITH(test_node(declare(), {.secrets = {{"carrier", {{"key", "k"}}}}}),
                    Contains("no secret 'key'; it has apiKey, webhookKey"));
}

TEST_CASE("kit: given a fake service with injected faults, then a correct system books each parcel once") {
  const auto report = simulate(bug::none);
  INFO(to_string(report));
  CHECK(report.passed());
  for (const auto* met : {"request lost", "response lost", "response replayed", "repeated while running", "error stored, completed later",
                          "webhook accepted", "webhook lost", "webhook sent twice"})
    CHECK(report.cases.contains(met));
}

TEST_CASE("kit: given a system that trusts an error, or repeats a call for too long, or has no fake, then the simulation says so") {
  CHECK_THAT(to_string(simulate(bug::error_means_failed)), Contains("is not booked once") && Contains("carrier: POST /bookings -> 201"));
  CHECK_THAT(to_string(simulate(bug::repeats_too_long)), Contains("came after 'carrier' had forgotten the key"));
  CHECK_THAT(to_string(simulation([] { return declare(); }).try_run()), Contains("the system calls 'carrier', which has no fake"));
}

}  // namespace crema::parcels
