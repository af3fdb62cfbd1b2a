// The spans of one order and its cancellation through order → payment → sale → drink → views → notification: parent spans, the order of
// timestamps, the spans kept for unsampled traces, and the marks in the causal tree.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "actors/supervision/services.hpp"
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/drink.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "core/base/telemetry/span_excerpt.hpp"
#include "tests/actors/backlogs.hpp"
#include "tests/actors/scenarios.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::spans_test {

using namespace crema::testing;
using nlohmann::json;
using std::chrono::milliseconds;
using telemetry::span;

namespace {

using span_id = std::array<std::uint8_t, 8>;

trace_context trace_of_request(std::uint8_t n, bool sampled = true) {
  trace_context t;
  t.trace_id.fill(n);
  t.span_id.fill(0xAA);
  t.sampled = sampled;
  return t;
}

actors::runtime_settings slow_payment() {
  auto s = few_partitions();
  s.contexts["payment"].slow_min = s.contexts["payment"].slow_max = milliseconds(50);
  return s;
}

// A node that receives traced requests, with access to its span ring.
struct traced_node : stepped_node {
  using stepped_node::stepped_node;

  template <record Command>
  bool ask_traced(std::string_view context, std::optional<std::uint64_t> id, Command c, const trace_context& t) {
    command_request r;
    r.context = system().context_named(context).index;
    r.id = id;
    r.command = value::of(std::move(c));
    r.trace = t;
    const auto ok = std::make_shared<std::optional<bool>>();
    node().ask(std::move(r), [ok](const command_response& a) { *ok = !a.rejected; });
    for (int i = 0; i < 5000 && !*ok; ++i) advance(milliseconds(1));
    REQUIRE(ok->has_value());
    advance(milliseconds(100));
    return **ok;
  }
  std::vector<span> spans(const trace_context& t) { return node().shared().traces.recent(1000, trace_id_text(t)); }
};

const span& one(const std::vector<span>& all, std::string_view kind, std::string_view what, std::string_view where) {
  const span* found = nullptr;
  for (const auto& s : all) {
    if (s.kind != kind || s.what != what || s.where != where) continue;
    REQUIRE(found == nullptr);
    found = &s;
  }
  INFO(kind << " " << what << " " << where);
  REQUIRE(found != nullptr);
  return *found;
}

std::int64_t end_of(const span& s) { return s.start_us + s.duration_us; }

void check_child(const span& child, const span& parent) {
  INFO(child.kind << " " << child.what << " below " << parent.kind << " " << parent.what);
  CHECK(child.parent == parent.context.span_id);
  CHECK(child.start_us >= parent.start_us);
}
void check_inside(const span& child, const span& parent) {
  check_child(child, parent);
  CHECK(end_of(child) <= end_of(parent));
}
// A message's handling span follows its wait span, and both are children of the sender's span.
void check_told(const std::vector<span>& all, std::string_view message, std::string_view where, const span& sender) {
  const auto& wait = one(all, "wait", message, where);
  const auto& handle = one(all, "handle", message, where);
  check_child(wait, sender);
  check_child(handle, sender);
  CHECK(end_of(wait) == handle.start_us);
}
void check_asked(const std::vector<span>& all, std::string_view command, std::string_view where, const span& asker) {
  const auto& ask = one(all, "ask", command, where);
  check_inside(ask, asker);
  check_inside(one(all, "wait", command, where), ask);
  check_inside(one(all, "handle", command, where), ask);
}

std::size_t count_failed(const std::vector<span>& all) {
  return static_cast<std::size_t>(std::count_if(all.begin(), all.end(), [](const span& s) { return s.failed; }));
}

// "payment/1 rejected: 3 crash, 1 rejection", each step on a line, indented below its cause.
std::string marks_in(const json& steps, const std::string& indent = "") {
  std::string text;
  for (const auto& s : steps) {
    text += indent + s.at("aggregate").get<std::string>() + (s.at("state") == "recorded" ? "" : " " + s.at("state").get<std::string>());
    const auto* separator = ": ";
    for (const auto& m : s.value("marks", json::array()))
      text += std::exchange(separator, ", ") + m.at("count").dump() + " " + m.at("kind").get<std::string>();
    text += "\n" + marks_in(s.at("steps"), indent + "  ");
  }
  return text;
}

struct faulty_cafe : traced_node {
  explicit faulty_cafe(actors::runtime_settings s = few_partitions()) : traced_node(cafeteria::cafeteria(), with_faults(std::move(s))) {
    run_until_idle();
  }
  static actors::runtime_settings with_faults(actors::runtime_settings s) {
    s.faults_enabled = true;
    return s;
  }

  void inject(const std::string& target, const char* kind, int count) {
    REQUIRE(node().try_read(operations::add_fault{{{"target", target}, {"kind", kind}, {"count", count}}}));
    run_until_idle();
  }
  /// Sends without stepping. All traces share a shard of the ring.
  std::shared_ptr<pending> begin_order(bool sampled) {
    command_request r;
    r.command = value::of(cafeteria::place_order{"01012345679", "coffee", 2, 1000});
    r.context = system().context_named("order").index;
    r.trace = trace_of_request(1, sampled);
    r.trace.trace_id[0] = ++orders;
    return send(std::move(r));
  }
  bool order(bool sampled) {
    const auto answer = begin_order(sampled);
    advance(milliseconds(2500));
    REQUIRE(answer->done());
    return answer->ok();
  }
  json conversations(std::uint64_t order = 1) {
    return reports::write(node().read(operations::trace_causes{system().context_named("order").index, order})->write()).at("steps");
  }

  std::uint8_t orders = 0;
};

// Each microservice has a ring of its own.
struct split_cafe : stepped_shards {
  split_cafe() : stepped_shards(cafeteria::cafeteria(), faulty_cafe::with_faults({}), {1, true}) { wait(milliseconds(1000)); }

  std::uint16_t index_of(std::string_view context) { return (*this)[0].system().context_named(context).index; }
  void inject(const std::string& context, const char* kind) {
    REQUIRE(shard_of(context).node().try_read(operations::add_fault{{{"target", context}, {"kind", kind}, {"count", 1}}}));
  }
  bool order(const trace_context& t) {
    command_request r;
    r.command = value::of(cafeteria::place_order{"01012345679", "coffee", 2, 1000});
    r.context = index_of("order");
    r.trace = t;
    const auto answer = shard_of("order").send(std::move(r));
    wait(milliseconds(2500));
    REQUIRE(answer->done());
    return answer->ok();
  }
  std::vector<span> spans(const trace_context& t) {
    std::vector<span> all;
    for (shard_id s = 0; s < size(); ++s)
      for (auto& found : (*this)[s].shared().traces.recent(1000, trace_id_text(t))) all.push_back(std::move(found));
    return all;
  }
  /// The first conversation of an aggregate, with the spans of all microservices but `silent`.
  json conversation(std::string_view context, std::uint64_t id, std::string_view silent = {}) {
    auto& home = shard_of(context);
    const auto draft = home.node().read(operations::trace_causes{index_of(context), id});
    std::vector<telemetry::span_excerpt> answers;
    do {
      answers.clear();
      for (shard_id s = 0; s < size(); ++s)
        if (auto& other = (*this)[s]; &other != &home && (silent.empty() || &other != &shard_of(silent)))
          answers.push_back(other.shared().traces.excerpt(draft->query_for_other_nodes()));
    } while (draft->set_remote_spans(answers));
    return reports::write(draft->write().value()).at("steps").at(0);
  }
};

}  // namespace

TEST_CASE("spans: given an order, then each step's parent is its cause, and their times are nested") {
  traced_node n(cafeteria::cafeteria(), slow_payment());
  n.run_until_idle();
  const auto request = trace_of_request(1);
  REQUIRE(n.ask_traced("order", {}, cafeteria::place_order{"01012345679", "coffee", 2, 1000}, request));
  const auto all = n.spans(request);

  const auto& order = one(all, "handle", "place_order", "order");
  CHECK(order.parent == request.span_id);
  CHECK(one(all, "wait", "place_order", "order").parent == request.span_id);
  CHECK(order.duration_us >= 50000);  // it waited for the payment
  check_asked(all, "approve_payment", "payment", order);
  const auto& payment = one(all, "handle", "approve_payment", "payment");
  CHECK(payment.duration_us >= 50000);
  check_asked(all, "count_sale", "sale", payment);
  check_told(all, "make_drink", "drink", payment);
  const auto& commit = one(all, "commit", "place_order", "order");
  check_child(commit, order);
  CHECK(commit.start_us >= one(all, "handle", "count_sale", "sale").start_us);
  check_child(one(all, "view", "Ordered", "customercenter"), order);
  check_child(one(all, "view", "SaleCounted", "customercenter"), one(all, "handle", "count_sale", "sale"));
  const auto& notify = one(all, "notify", "notification", "customercenter");
  check_child(notify, order);
  CHECK(notify.start_us >= end_of(commit));  // notifications are sent only after the commit
  CHECK(count_failed(all) == 0);
  const auto shown = n.node().traces(trace_id_text(request))["spans"];
  CHECK(std::any_of(shown.begin(), shown.end(), [](const auto& s) { return s["kind"] == "ask" && s["aggregate"] == "sale"; }));
  std::set<span_id> ids;
  for (const auto& s : all) CHECK(ids.insert(s.context.span_id).second);
}

TEST_CASE("spans: given the cancel of an order, then the spans of drink, payment and sale are nested") {
  traced_node n(cafeteria::cafeteria(), few_partitions());
  n.run_until_idle();
  REQUIRE(n.ask_traced("order", {}, cafeteria::place_order{"01012345679", "coffee", 2, 1000}, trace_of_request(1)));
  const auto request = trace_of_request(2);
  REQUIRE(n.ask_traced("order", 1, cafeteria::cancel_order{}, request));
  const auto all = n.spans(request);
  const auto& order = one(all, "handle", "cancel_order", "order");
  CHECK(order.parent == request.span_id);
  check_told(all, "cancel_drink", "drink", order);
  check_told(all, "cancel_payment", "payment", one(all, "handle", "cancel_drink", "drink"));
  check_told(all, "uncount_sale", "sale", one(all, "handle", "cancel_payment", "payment"));
  check_child(one(all, "view", "SaleUncounted", "customercenter"), one(all, "handle", "uncount_sale", "sale"));
  check_child(one(all, "notify", "notification", "customercenter"), order);

  // The causal tree takes its times from the spans.
  const auto tree = reports::write(n.node().read(operations::trace_causes{0, 1})->write());
  CHECK(tree["steps"][1]["spanId"].is_string());
  CHECK(tree["steps"][1].contains("committedMs"));
}

TEST_CASE("spans: given a request that is not sampled, then nothing is kept of it") {
  traced_node n(cafeteria::cafeteria(), few_partitions());
  n.run_until_idle();
  const auto request = trace_of_request(3, false);
  REQUIRE(n.ask_traced("order", {}, cafeteria::place_order{"01012345679", "coffee", 2, 1000}, request));
  CHECK(n.spans(request).empty());
}

TEST_CASE("spans: given an unsampled transaction, when a participant times out, then the spans that lead to it are kept") {
  auto s = slow_payment();
  s.contexts["payment"].bulkhead.call_timeout = milliseconds(20);
  traced_node n(cafeteria::cafeteria(), s);
  n.run_until_idle();
  const auto request = trace_of_request(4, false);
  CHECK_FALSE(n.ask_traced("order", {}, cafeteria::place_order{"01012345679", "coffee", 2, 1000}, request));
  const auto all = n.spans(request);
  const auto& order = one(all, "handle", "place_order", "order");
  CHECK(order.failed);
  CHECK(order.note == "timed out");
  const auto& ask = one(all, "ask", "approve_payment", "payment");
  CHECK(ask.failed);
  check_inside(ask, order);
}

TEST_CASE("spans: given an unsampled request, when a step is slow, then its span and the spans that waited for it are kept") {
  traced_node n(cafeteria::cafeteria(), slow_payment());
  n.trace_settings.slow = milliseconds(40);
  n.crash();
  n.run_until_idle();
  const auto request = trace_of_request(5, false);
  REQUIRE(n.ask_traced("order", {}, cafeteria::place_order{"01012345679", "coffee", 2, 1000}, request));
  const auto all = n.spans(request);
  REQUIRE(all.size() == 3);
  check_inside(one(all, "ask", "approve_payment", "payment"), one(all, "handle", "place_order", "order"));
  check_inside(one(all, "handle", "approve_payment", "payment"), one(all, "ask", "approve_payment", "payment"));
}

TEST_CASE("spans: given a message whose handler throws twice, then the attempts are marked failed, and its step has the marks") {
  traced_node n(test_system(), few_partitions());
  n.run_until_idle();
  const auto request = trace_of_request(6);
  fault twice("note:b", 2);
  REQUIRE(n.ask_traced("account", {}, deposit{1, "b"}, request));
  n.advance(milliseconds(1000));
  const auto all = n.spans(request);
  CHECK(std::ranges::count_if(all, [](const span& s) { return s.kind == "handle" && s.failed; }) == 2);
  CHECK(std::count_if(all.begin(), all.end(), [](const span& s) { return s.kind == "wait" && s.where == "shadow"; }) == 1);
  CHECK(marks_in(reports::write(n.node().read(operations::trace_causes{0, 1})->write())["steps"]) ==
        "account/1\n  shadow/1: 2 crash, 2 restart, 2 redelivery\n  desk/1\n");
}

TEST_CASE("spans: given a notification that needs retries, then each attempt has a span") {
  traced_node n(test_system(), few_partitions());
  n.run_until_idle();
  n.sink->failures_left = 2;
  const auto request = trace_of_request(7);
  REQUIRE(n.ask_traced("account", {}, deposit{1, "x"}, request));
  n.advance(milliseconds(3000));
  const auto all = n.spans(request);
  CHECK(std::count_if(all.begin(), all.end(), [](const span& s) { return s.kind == "notify"; }) == 3);
  CHECK(count_failed(all) == 2);
  CHECK(reports::write(n.node().read(operations::trace_causes{0, 1})->write())["steps"][0]["steps"][1]["failedTries"] == 2);
}

TEST_CASE("marks: given crashes and a dropped message, sampled or not, then each is marked at its own step") {
  const bool sampled = GENERATE(true, false);
  faulty_cafe n;
  for (const auto* const target : {"order/1", "payment/1", "drink/1"}) n.inject(target, "crash", 3);
  n.inject("payment->drink", "drop", 1);
  REQUIRE(n.order(sampled));
  CHECK(marks_in(n.conversations()) == R"(order/1: 3 crash, 3 restart, 3 redelivery
  payment/1: 3 crash, 3 restart, 3 redelivery
    sale/1
    drink/1: 1 fault, 3 crash, 3 restart, 4 redelivery
  customercenter/1
)");
  CHECK(n.conversations()[0]["steps"][0]["steps"][1]["marks"][0]["note"] == "injected fault 4 (drop)");
  CHECK(n.conversations()[0]["marksComplete"] == true);
  REQUIRE(n.order(sampled));
  CHECK(marks_in(n.conversations(2)) == "order/2\n  payment/2\n    sale/1\n    drink/2\n  customercenter/2\n");
}

TEST_CASE("marks: given a message that still waits, then its step has the marks so far") {
  faulty_cafe n;
  n.inject("payment->drink", "drop", 0);
  REQUIRE(n.order(false));
  CHECK_THAT(marks_in(n.conversations()),
             Catch::Matches(R"(order/1\n  payment/1\n    sale/1\n    drink/1 waiting: \d+ fault, \d+ redelivery\n.*\n)"));
}

TEST_CASE("marks: given a dead letter that is replayed, then each of the two steps has its own marks") {
  traced_node n(test_system(), few_partitions());
  n.run_until_idle();
  const fault six_times("note:b", 6);
  REQUIRE(n.ask_traced("account", {}, deposit{1, "b"}, trace_of_request(8, false)));
  n.advance(milliseconds(3000));
  resolve_dead_letter(n.node(), n.node().show(operations::list_dead_letters{}).at(0).at("id").get<std::uint64_t>(), true,
                      [](const auto&) {});
  n.advance(milliseconds(3000));
  CHECK(marks_in(reports::write(n.node().read(operations::trace_causes{0, 1})->write())["steps"]) ==
        "account/1\n  shadow/1: 5 crash, 4 restart, 4 redelivery\n    shadow/1: 1 crash, 1 restart, 1 redelivery\n  desk/1\n");
}

TEST_CASE("marks: given a partition that is killed while it handles a message, then the crash and the restart are at that step") {
  faulty_cafe n;
  n.inject("drink/1", "hang", 1);
  REQUIRE(n.order(false));
  n.inject("drink/partition-" + std::to_string(n.shared().locations.queue_of({n.system().context_named("drink").index, 1, {}}).partition),
           "crash", 1);
  n.advance(milliseconds(500));
  CHECK(marks_in(n.conversations()) == "order/1\n  payment/1\n    sale/1\n    drink/1: 1 fault, 1 crash, 1 restart\n  customercenter/1\n");
}

TEST_CASE("marks: given an order that is rejected and has no record, then its tree leads to the cause") {
  faulty_cafe n;
  SECTION("a stopped participant of its participant") {
    n.switch_context("sale", false);
    REQUIRE_FALSE(n.order(false));
    CHECK(marks_in(n.conversations()) ==
          "order/1 rejected: 1 rejection\n  payment/1 rejected: 1 rejection\n    sale rejected: 1 rejection\n");
    const auto of_payment =
        reports::write(n.node().read(operations::trace_causes{n.system().context_named("payment").index, 1})->write())["steps"];
    CHECK(marks_in(of_payment) == "payment/1 rejected: 1 rejection\n  sale rejected: 1 rejection\n");
    CHECK(of_payment[0]["cause"] == "ask");
    CHECK_THAT(of_payment[0]["marks"][0]["note"].get<std::string>(), Catch::Contains("'sale' is stopped"));
  }
  SECTION("a bulkhead that is killed during the ask") {
    n.inject("payment/1", "hang", 1);
    const auto answer = n.begin_order(false);
    n.advance(milliseconds(10));
    n.inject("payment/bulkhead", "crash", 1);
    n.advance(milliseconds(500));
    REQUIRE((answer->done() && !answer->ok()));
    CHECK_THAT(marks_in(n.conversations()),
               Catch::Matches("order/1 rejected: 1 rejection\n  payment/1 rejected: 1 fault, .*1 rejection\n"));
  }
}

TEST_CASE("marks: given a rejected request between two recorded ones, then the conversations are in the order of time") {
  faulty_cafe n;
  REQUIRE(n.order(false));
  n.inject("order/1", "full", 1);
  REQUIRE_FALSE(n.ask_traced("order", 1, cafeteria::cancel_order{}, trace_of_request(2, false)));
  REQUIRE(n.ask_traced("order", 1, cafeteria::cancel_order{}, trace_of_request(3, false)));
  const auto all = n.conversations();
  REQUIRE(all.size() == 3);
  CHECK(marks_in(json::array({all[1]})) == "order/1 rejected: 1 fault, 1 rejection\n");
  CHECK(all[1]["message"] == "cancel_order");
}

TEST_CASE("marks: given an ask that waits for a slot of the bulkhead, then its step shows for how long") {
  auto s = slow_payment();
  s.contexts["payment"].bulkhead.concurrent_max = 1;
  s.contexts["payment"].bulkhead.queued_max = 1;
  faulty_cafe n(s);
  const auto first = n.begin_order(true);
  n.advance(milliseconds(10));
  const auto second = n.begin_order(true);
  n.advance(milliseconds(500));
  REQUIRE((first->ok() && second->ok()));
  CHECK_FALSE(n.conversations(1)[0]["steps"][0].contains("marks"));
  CHECK(marks_in(n.conversations(2)) == "order/2\n  payment/2: 1 queue\n    sale/1\n    drink/2\n  customercenter/2\n");
  CHECK(n.conversations(2)[0]["steps"][0]["marks"][0]["durationMs"] == 40);
}

TEST_CASE("marks: they outlast healthy traffic, and the tree says when they may be gone") {
  faulty_cafe n;
  n.trace_settings.spans_max = 16 * 8;  // eight for each shard
  n.crash();
  n.run_until_idle();
  n.inject("payment/1", "crash", 1);
  REQUIRE(n.order(true));
  for (int i = 0; i < 3; ++i) REQUIRE(n.order(true));
  CHECK_THAT(marks_in(n.conversations()), Catch::Contains("payment/1: 1 crash, 1 restart, 1 redelivery\n"));
  CHECK(n.conversations()[0]["marksComplete"] == true);
  SECTION("evicted by later failures") {
    n.inject("payment/5", "crash", 3);
    REQUIRE(n.order(true));
  }
  SECTION("lost in a restart") {
    n.crash();
    n.run_until_idle();
  }
  CHECK_THAT(marks_in(n.conversations()), !Catch::Contains("crash"));
  CHECK(n.conversations()[0]["marksComplete"] == false);
  n.advance(milliseconds(2500));
  REQUIRE(n.order(false));
  CHECK(n.conversations(n.orders)[0]["marksComplete"] == true);
}

TEST_CASE("spans: given microservices, then each ask is served, each commit that the order waits for has a span, and so has each view") {
  split_cafe n;
  const auto request = trace_of_request(1);
  REQUIRE(n.order(request));
  const auto all = n.spans(request);
  for (const auto& [command, context, event] :
       {std::array{"approve_payment", "payment", "PaymentApproved"}, std::array{"count_sale", "sale", "SaleCounted"}}) {
    const auto &served = one(all, "serve", command, context), &handled = one(all, "handle", command, context);
    check_inside(served, one(all, "ask", command, context));
    check_inside(handled, served);
    std::multiset<std::string> commits;
    for (const auto& s : all)
      if (s.kind == "commit" && s.parent == handled.context.span_id && s.what == event && s.where == context) commits.insert(s.note);
    CHECK(commits == std::multiset<std::string>{"", "intent"});
    const auto shows_it = [&](const span& s) { return s.kind == "view" && s.parent == handled.context.span_id; };
    CHECK(std::ranges::any_of(all, shows_it) == (handled.where == "sale"));  // no view shows a payment
  }
  check_child(one(all, "commit", "place_order", "order"), one(all, "handle", "place_order", "order"));

  const auto unsampled = trace_of_request(2, false);
  REQUIRE(n.order(unsampled));
  CHECK(n.spans(unsampled).empty());
}

TEST_CASE("marks: given microservices, then a tree has the marks of all, and lacks some only without a node that ran one of its steps") {
  split_cafe n;
  for (const auto* const context : {"payment", "drink"}) n.inject(context, "crash");
  REQUIRE(n.order(trace_of_request(1, GENERATE(true, false))));
  const auto whole = n.conversation("order", 1);
  CHECK(marks_in(json::array({whole})) == R"(order/1
  payment/1: 1 crash, 1 restart, 1 redelivery
    sale/1
    drink/1: 1 crash, 1 restart, 1 redelivery
  customercenter/1
)");
  CHECK(whole["marksComplete"] == true);
  for (const auto* const silent : {"payment", "sale", "drink"}) CHECK(n.conversation("order", 1, silent)["marksComplete"] == false);

  n.shard_of("drink").crash();
  n.wait(milliseconds(1000));
  CHECK(n.conversation("order", 1)["marksComplete"] == false);
  REQUIRE(n.order(trace_of_request(2)));
  CHECK(n.conversation("order", 2)["marksComplete"] == true);
}

TEST_CASE("marks: given microservices and a rejected ask, then its receiver's tree finds the trace at the asker") {
  split_cafe n;
  n.inject("payment", "full");
  REQUIRE_FALSE(n.order(trace_of_request(1, false)));
  const auto rejected = n.conversation("payment", 1);
  CHECK(marks_in(json::array({rejected})) == "payment/1 rejected: 1 fault, 1 rejection\n");
  CHECK(rejected["marksComplete"] == true);
  CHECK(marks_in(json::array({n.conversation("order", 1)})) ==
        "order/1 rejected: 1 rejection\n  payment/1 rejected: 1 fault, 1 rejection\n");
  CHECK(n.conversation("order", 1, "payment")["marksComplete"] == false);
  CHECK(n.conversation("order", 1, "drink")["marksComplete"] == true);
}

}  // namespace crema::spans_test
