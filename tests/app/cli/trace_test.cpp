#include "app/cli/remote.hpp"

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>
#include <sstream>

#include "app/cli/cli.hpp"
#include "tests/app/cli/canned_node.hpp"

namespace crema::cli::trace_test {
namespace {

using Catch::Contains;
using nlohmann::json;

const json order =
    json::parse(R"json({"aggregate":"order/1","complete":true,"durationMs":40,"startedAt":"2021-02-25T04:28:24.716Z","steps":[
  {"aggregate":"order/1","cause":"request","state":"recorded","events":["Ordered"],"handledMs":10,"committedMs":20,"traceId":"4bf9","steps":[
    {"aggregate":"payment/1","cause":"ask","state":"recorded","events":["PaymentApproved"],"queuedMs":0,"handledMs":5,"steps":[]},
    {"aggregate":"drink/1","cause":"message","state":"recorded","message":"make_drink","events":["DrinkOrdered"],"queuedMs":10,"handledMs":40,
     "failedTries":2,"notes":["not found"],"steps":[],
     "marks":[{"kind":"fault","count":1,"note":"injected fault 7 (drop)"},{"kind":"redelivery","count":2}]},
    {"aggregate":"shadow/1","cause":"message","state":"dead","message":"note","events":[],"queuedMs":10,"handledMs":30,
     "deadLetter":{"id":12,"attempts":5},"steps":[]},
    {"aggregate":"sale","cause":"message","state":"waiting","message":"count_sale","queuedMs":10,"steps":[]}]}]})json");

TEST_CASE("cli: a causal tree is drawn with its times, in ASCII for a file and at the requested width") {
  CHECK(drawn_tree(order, {92, false}) ==
        "2021-02-25T04:28:24.716Z, 40 ms, trace 4bf9\n"
        "order/1  Ordered                                                +10 ms      ######\n"
        "|- payment/1  asked -> PaymentApproved                           +5 ms  ..#\n"
        "|- drink/1  make_drink -> DrinkOrdered [2 failed tries, not     +40 ms      ...............#\n"
        "|     found]\n"
        "|     ! hit by injected fault 7 (drop)\n"
        "|     ! redelivered 2 times\n"
        "|- shadow/1  note [dead letter 12 after 5 tries]                +30 ms      ..........#\n"
        "`- sale  count_sale [waits]\n");
}

TEST_CASE("cli: a causal tree on a terminal has lines and blocks, and no row is wider than the terminal") {
  for (const std::size_t columns : {60U, 100U, 160U}) {
    const auto drawn = drawn_tree(order, {columns, true});
    CHECK_THAT(drawn, Contains("├─ payment/1  asked →") && Contains("PaymentApproved") && Contains("█") && Contains("░"));
    std::istringstream rows(drawn);
    for (std::string row; std::getline(rows, row);) {
      const auto wide = std::count_if(row.begin(), row.end(), [](char c) { return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U; });
      CHECK(static_cast<std::size_t>(wide) <= columns);
    }
  }
}

TEST_CASE("cli: causal trees with zero duration, with long waits, and with missing steps are drawn") {
  json one = json::parse(R"({"startedAt":"2021-02-25T04:28:24.716Z","complete":false,
    "steps":[{"aggregate":"a/1","cause":"request","state":"recorded","events":[],"handledMs":0,"steps":[]}]})");
  CHECK(drawn_tree(one, {60, false}) ==
        "2021-02-25T04:28:24.716Z, 0 ms\na/1  no change      +0 ms  #\n\n"
        "The trace is truncated: it lacks older conversations, late messages, or the steps of a microservice that is down.\n");
  one["steps"][0]["steps"] = json::parse(R"([{"aggregate":"a/1","cause":"timer","state":"recorded","message":"ring","handledMs":90000,
    "queuedMs":90000,"events":["Rung"],"steps":[]}])");
  CHECK_THAT(drawn_tree(one, {60, false}), Contains("`- a/1  timer ring -> Rung    +90.0 s"));
}

TEST_CASE("cli: the result of a step is shown at any depth") {
  auto step = json::parse(R"({"aggregate":"invoice/12","cause":"message","message":"pay","events":["NewestResult"],"handledMs":0})");
  for (int i = 0; i < 40; ++i) step = {{"aggregate", "a/1"}, {"steps", json::array({step})}};
  CHECK_THAT(drawn_tree({{"steps", json::array({step})}}, {60, false}), Contains("(40) invoice/12  pay") && Contains("NewestResult"));
}

TEST_CASE("cli: a rejected request is drawn with its marks, and with a warning if some may be missing") {
  const auto rejected =
      json::parse(R"({"steps":[{"aggregate":"a/1","cause":"request","state":"rejected","message":"buy","marksComplete":false,
    "marks":[{"kind":"queue","count":1,"durationMs":40},{"kind":"rejection","count":1,"note":"Too many requests wait for 'b'."}],"steps":[]}]})");
  CHECK_THAT(drawn_tree(rejected, {60, false}),
             Catch::EndsWith("\na/1  buy [rejected]\n"
                             "   ! waited in a queue for 40 ms\n"
                             "   ! rejected: Too many requests wait for 'b'.\n"
                             "Failures may be missing from this trace, because a node does not answer or no longer has the spans.\n"));
}

TEST_CASE("cli: in a causal tree's Mermaid diagram, participants reply before their caller records its event") {
  CHECK(
      mermaid_diagram(order) ==
      "sequenceDiagram\n  participant client\n  participant p0 as order/1\n  participant p1 as payment/1\n"
      "  participant p2 as drink/1\n  participant p3 as shadow/1\n  participant p4 as sale\n"
      "  client->>p0: request\n  p0->>+p1: ask\n  Note over p1: PaymentApproved\n  p1-->>-p0: reply\n  Note over p0: Ordered\n"
      "  p0-)p2: make_drink\n  Note over p2: DrinkOrdered, 2 failed tries, not found, hit by injected fault 7 (drop), redelivered 2 times\n"
      "  p0-)p3: note\n  Note over p3: dead letter 12 after 5 tries\n"
      "  p0-)p4: count_sale\n  Note over p4: waits\n");
  const auto hostile = json::parse(R"({"steps":[{"aggregate":"a;x/1","cause":"request","state":"recorded","events":["E;#"],"steps":[]}]})");
  CHECK_THAT(mermaid_diagram(hostile), Contains("as a,x/1") && Contains("E,,"));
}

struct result {
  int code;
  std::string out, err;
};

result trace(const std::string& aggregate, const std::string& url) {
  std::ostringstream out, err;
  actions does;
  does.systems = {"cafeteria"};
  const char* const argv[] = {"crema", "trace", aggregate.c_str(), "--url", url.c_str()};
  const int code = run(static_cast<int>(std::size(argv)), argv, does, out, err);
  return {code, out.str(), err.str()};
}

TEST_CASE("cli: an aggregate is named by its context and id, with its system before them where there are several") {
  for (const auto* wrong : {"order", "order/x", "/7", "order/"}) {
    const auto r = trace(wrong, "http://127.0.0.1:1");  // no request is sent
    CHECK(r.code == 2);
    CHECK_THAT(r.err, Contains("crema trace order/11"));
  }
  const std::string info = R"({"collections":{"order":"orders"}})";
  canned_node one("200 OK", info);
  const auto misspelt = trace("ordre/1", one.url());
  CHECK(misspelt.code == 1);
  CHECK_THAT(misspelt.err, Contains("did you mean order?"));
  CHECK_THAT(one.request(), Catch::Matchers::StartsWith("GET /actuator/info "));
  canned_node several("200 OK", info);
  CHECK(trace("hotel/pay/3", several.url()).code == 1);
  CHECK_THAT(several.request(), Catch::Matchers::StartsWith("GET /hotel/actuator/info "));
}

TEST_CASE("cli: a trace id gives its spans, each below its parent, also where a clock is behind or a parent was not kept") {
  const std::string id = "4bf92f3577b34da6a3ce929d0e0e4736", spans = R"({"spans":[
    {"spanId":"c","parentSpanId":"lost","kind":"view","name":"Paid","node":"n3","shard":0,"startUs":9000,"durationUs":0},
    {"spanId":"b","parentSpanId":"a","kind":"handle","name":"pay","node":"n2","shard":1,"startUs":1000,"durationUs":500,"failed":true},
    {"spanId":"a","kind":"request","name":"POST /p","node":"n1","startUs":2000,"durationUs":3000,"failed":true,"note":"status=503"}]})";
  canned_node one("200 OK", spans), several("200 OK", spans);
  CHECK(trace(id, one.url()).out ==
        "span             node  shard  start  duration  note\n"
        "request POST /p  n1           +1 ms  3 ms      failed, status=503\n"
        "  handle pay     n2    1      +0 ms  0.5 ms    failed\n"
        "view Paid        n3    0      +8 ms  0 ms\n");
  CHECK_THAT(one.request(), Catch::Matchers::StartsWith("GET /actuator/traces/" + id + " "));
  CHECK(trace("hotel/" + id, several.url()).code == 0);
  CHECK_THAT(several.request(), Catch::Matchers::StartsWith("GET /hotel/actuator/traces/" + id + " "));
  CHECK(trace(id.substr(1), "http://127.0.0.1:1").code == 2);
}

}  // namespace
}  // namespace crema::cli::trace_test
