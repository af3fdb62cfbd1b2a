// The causal tree of an aggregate, read from a node's journal, including pending, failed and replayed steps.
#include <crema/system_builder.hpp>
#include <nlohmann/json.hpp>

#include "actors/supervision/services.hpp"
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/drink.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "storage/queries/causal_tree.hpp"
#include "tests/actors/backlogs.hpp"
#include "tests/actors/scenarios.hpp"

namespace crema::causal_tree_test {

using namespace crema::testing;
using nlohmann::json;
using std::chrono::milliseconds;

namespace {

// "order/1 request Ordered", each step on a line, indented below its cause.
std::string outline(const json& steps, const std::string& indent = "") {
  std::string text;
  for (const auto& s : steps) {
    text += indent + s["aggregate"].get<std::string>() + " " + s["cause"].get<std::string>();
    if (s.contains("message")) text += ":" + s["message"].get<std::string>();
    for (const auto& e : s.value("events", json::array())) text += " " + e.get<std::string>();
    if (s["state"] != "recorded") text += " (" + s["state"].get<std::string>() + ")";
    text += "\n" + outline(s["steps"], indent + "  ");
  }
  return text;
}

std::string outline(stepped_node& n, std::string_view context, std::uint64_t id) {
  const auto tree = reports::write(n.node().read(operations::trace_causes{n.system().context_named(context).index, id})->write());
  REQUIRE(tree.is_object());
  CHECK(tree["complete"] == true);
  return outline(tree["steps"]);
}

// Checks that each step's cause precedes it in the journal. Nested asks are the exception: a transaction's participants follow its
// coordinator in the order of their decisions.
void check_order(const json& steps, const json* cause) {
  for (const auto& s : steps) {
    if (s.contains("queuedMs") && s.contains("handledMs")) CHECK(s["queuedMs"] <= s["handledMs"]);
    if (cause != nullptr && s.contains("sequence")) {
      const bool is_nested_ask = s["cause"] == "ask" && (*cause)["cause"] == "ask";
      CHECK(((*cause)["sequence"] < s["sequence"]) == !is_nested_ask);
      CHECK((*cause)["handledMs"] <= s["handledMs"]);
    }
    check_order(s["steps"], &s);
  }
}

constexpr auto whole_order = R"(order/1 request Ordered
  payment/1 ask PaymentApproved
    sale/1 ask SaleCounted
    drink/1 message:make_drink DrinkOrdered
  customercenter/1 notification
)";

constexpr auto whole_cancel = R"(order/1 request OrderCanceled
  drink/1 message:cancel_drink DrinkCanceled
    payment/1 message:cancel_payment PaymentCanceled
      sale/1 message:uncount_sale SaleUncounted
  customercenter/1 notification
)";

struct cafe : stepped_node {
  explicit cafe() : stepped_node(cafeteria::cafeteria()) { run_until_idle(); }
  command_response place() { return ask("order", {}, cafeteria::place_order{"01012345679", "coffee", 2, 1000}); }
};

// A subscription renews itself every second, and each renewal opens an invoice.
struct period {
  std::int64_t month = 0;
  static field_list fields() { return {field<&period::month>("month")}; }
};
struct plan : state<"plan", period> {};
struct renew : command<"renew", period> {};
struct renewed : event<"Renewed", period> {};
struct invoice : state<"invoice", period> {};
struct open_invoice : command<"open_invoice", period> {};
struct invoiced : event<"Invoiced", period> {};

result<outcome> decide(const plan&, const renew& c, const given&) {
  return record_event<renewed>(period{c.month}).then_after("renewal", milliseconds(1000), compose<renew>(period{c.month + 1}));
}
result<outcome> decide(const invoice&, const open_invoice& c, const given&) { return record_event<invoiced>(period{c.month}); }

system_declaration billing() {
  system_builder s("billing");
  s.context<plan>("plan", "plan", "plans").handles<renew>().records<renewed>().on_create<renew>();
  s.context<invoice>("invoice", "invoice", "invoices")
      .handles<open_invoice>()
      .records<invoiced>()
      .keyed_by<open_invoice>([](const auto& c) { return std::to_string(c.month); });
  s.whenever<renewed>().tell<open_invoice>([](const renewed& e) { return compose<open_invoice>(period{e.month}); });
  return std::move(s).build();
}

storage::causal_forest read_within(stepped_node& n, std::string_view context, const storage::tree_limits& limits) {
  const auto now = n.disk()->read();
  const storage::snapshot* const shards[] = {now.get()};
  return storage::read_causal_forest(shards, 0, n.shared().settings.partitions, n.shared().types, n.system().context_named(context).index,
                                     1, limits)
      .value();
}

}  // namespace

TEST_CASE("causal tree: given an order and its cancel, then each is one tree from the request down to the notification") {
  cafe n;
  (void)n.place();
  n.advance(milliseconds(5));
  (void)n.ask("order", 1, cafeteria::cancel_order{});
  n.advance(milliseconds(5));
  const auto expected = std::string(whole_order) + whole_cancel;
  CHECK(outline(n, "order", 1) == expected);
  CHECK(outline(n, "drink", 1) == expected);  // every participant has the same conversations
  CHECK(outline(n, "sale", 1) == expected);
  const auto tree = reports::write(n.node().read(operations::trace_causes{0, 1})->write());
  CHECK(tree["aggregate"] == "order/1");
  CHECK(tree["durationMs"] == 5);
  check_order(tree["steps"], nullptr);
}

TEST_CASE("causal tree: given a later conversation with a drink, then the order's tree does not show it and the drink's does") {
  cafe n;
  (void)n.place();
  (void)n.ask("drink", 1, cafeteria::receipt_drink{});
  CHECK(outline(n, "order", 1) == whole_order);
  CHECK(outline(n, "drink", 1) == std::string(whole_order) + "drink/1 request Receipted\n  customercenter/1 notification\n");
  (void)n.ask("order", 1, cafeteria::cancel_order{});
  CHECK(outline(n, "order", 1) == std::string(whole_order) + R"(order/1 request OrderCanceled
  drink/1 message:cancel_drink CancelFailed
    order/1 message:revert_cancel OrderCancelReverted
    customercenter/1 notification
  customercenter/1 notification
)");
}

TEST_CASE("causal tree: given many orders of one customer and a restart, then each order's tree is its own") {
  cafe n;
  for (int i = 0; i < 30; ++i) (void)n.place();
  n.crash();
  n.run_until_idle();
  for (std::uint64_t id = 1; id <= 30; ++id) {
    auto own = outline(n, "order", id);
    CHECK(own.rfind("order/" + std::to_string(id) + " request Ordered\n  payment/" + std::to_string(id), 0) == 0);
    CHECK(times(own, "\n") == 5);
    CHECK(own.find("sale/1 ask SaleCounted") != std::string::npos);
  }
  CHECK(times(outline(n, "sale", 1), "order/") == 30);
}

TEST_CASE("causal tree: given a stopped receiver, then its message is shown as waiting, and later as handled when it was") {
  cafe n;
  n.switch_context("drink", false);
  (void)n.place();
  CHECK(outline(n, "order", 1).find("drink/1 message:make_drink (waiting)\n") != std::string::npos);
  n.advance(milliseconds(700));
  n.switch_context("drink", true);
  CHECK(outline(n, "order", 1) == whole_order);
  const auto drink = reports::write(n.node().read(operations::trace_causes{0, 1})->write())["steps"][0]["steps"][0]["steps"][1];
  CHECK(drink["queuedMs"] == 0);
  CHECK(drink["handledMs"] >= 700);
}

TEST_CASE("causal tree: given nothing recorded under an id, then there is no tree") {
  cafe n;
  (void)n.place();
  CHECK(reports::write(n.node().read(operations::trace_causes{0, 2})->write()).is_null());
  CHECK(reports::write(n.node().read(operations::trace_causes{4, 1})->write()).is_null());  // a context that only carries views
}

TEST_CASE(
    "causal tree: given a transaction that fails after its participant's step, then the coordinator shows the rejection, and the "
    "participant has no tree") {
  plain_node n;
  (void)n.ask("account", {}, deposit{1, "open"});
  fault late("replied:x");
  CHECK(n.ask("account", 1, transfer{7, "x", "main"}).rejected);
  n.advance(milliseconds(100));
  CHECK(reports::write(n.node().read(operations::trace_causes{n.system().context_named("ledger").index, 1})->write()).is_null());
  CHECK(outline(n, "account", 1).ends_with("\naccount/1 request:transfer (rejected)\n"));
}

TEST_CASE("causal tree: a timer is pending until it is due, and then starts a trace that is linked to the one that set it") {
  plain_node n;
  (void)n.ask("account", {}, remind_later{500, "tea"});
  CHECK(outline(n, "account", 1) == "account/1 request ReminderSet\n  account/1 timer:ring (waiting)\n");
  CHECK(reports::write(n.node().read(operations::trace_causes{0, 1})->write())["steps"][0]["steps"][0]["dueAt"].is_string());
  n.advance(milliseconds(501));
  CHECK(outline(n, "account", 1) == "account/1 request ReminderSet\n  account/1 timer:ring (fired)\naccount/1 timer:ring Rung\n");
  const auto roots = reports::write(n.node().read(operations::trace_causes{0, 1})->write())["steps"];
  const auto &before = roots.at(0), &after = roots.at(1);
  CHECK(after.at("handledMs") >= 500);
  CHECK(after.at("traceId") != before.at("traceId"));
  CHECK(after.at("previousTraceId") == before.at("traceId"));
  CHECK(before.at("steps").at(0).at("nextTraceId") == after.at("traceId"));
  std::map<std::string, json> spans;
  const auto trace = n.node().traces(after.at("traceId").get<std::string>());
  for (const auto& s : trace.at("spans")) spans[s.at("kind")] = s;
  CHECK(spans.at("timer").at("previousTraceId") == before.at("traceId"));
  CHECK(spans.at("handle").at("parentSpanId") == spans.at("timer").at("spanId"));
}

TEST_CASE("causal tree: given a year of renewals, then an invoice has only its own month, and a truncated tree has the newest") {
  stepped_node n(billing(), few_partitions());
  n.run_until_idle();
  (void)n.ask("plan", {}, compose<renew>(period{1}));
  n.advance(milliseconds(11500));
  CHECK(outline(n, "invoice", 7) ==
        "plan/1 timer:renew Renewed\n  invoice/7 message:open_invoice Invoiced\n  plan/1 timer:renew (fired)\n");
  CHECK(reports::write(n.node().read(operations::trace_causes{0, 1})->write())["steps"].size() == 12);
  const auto truncated = read_within(n, "plan", {.steps_max = 6});
  CHECK_FALSE(truncated.complete);
  REQUIRE(truncated.roots.size() == 3);
  CHECK(truncated.roots.back().record->version == 12);
}

TEST_CASE("causal tree: a timer without an event is found, however many records lie before its due time") {
  plain_node n;
  (void)n.ask("account", {}, remind_later{5000, "tea."});
  for (int i = 0; i < 100; ++i) (void)n.ask("account", {}, deposit{1, "other"});
  n.advance(milliseconds(5500));
  const auto found = read_within(n, "account", {.search_records_max = 5});
  CHECK(found.complete);
  CHECK(found.roots.size() == 2);
}

TEST_CASE("causal tree: a conversation that exceeds the limits keeps the aggregate's newest step") {
  cafe n;
  (void)n.place();
  (void)n.ask("order", 1, cafeteria::cancel_order{});
  for (const auto& limits : {storage::tree_limits{.steps_max = 1, .records_max = 0}, storage::tree_limits{.causes_max = 1}}) {
    const auto found = read_within(n, "sale", limits);
    CHECK_FALSE(found.complete);
    REQUIRE(found.roots.size() == 1);
    const auto* last = &found.roots.front();
    while (!last->steps.empty()) last = &last->steps.front();
    CHECK(last->record->events.at(0).type().name == "SaleUncounted");
  }
}

TEST_CASE("causal tree: a dead letter is marked, has its effects as children after a replay, and is marked when dropped") {
  plain_node n;
  (void)n.ask("account", {}, deposit{1, "open"});
  fault always("note:b");
  (void)n.ask("account", 1, deposit{2, "b"});
  (void)n.ask("account", 1, deposit{3, "c"});
  n.advance(milliseconds(3000));
  const std::string before = R"(account/1 request Deposited
  shadow/1 message:note Noted
  desk/1 notification
)";
  const std::string letter = "account/1 request Deposited\n  shadow/1 message:note";
  const std::string after = "  desk/1 notification\n";
  REQUIRE(outline(n, "account", 1) == before + letter + " (dead)\n" + after + before);
  const auto dead = reports::write(n.node().read(operations::trace_causes{0, 1})->write())["steps"][1]["steps"][0]["deadLetter"];
  CHECK(dead["attempts"] == 5);
  const auto settle_letter = [&](bool replay) {
    resolve_dead_letter(n.node(), dead["id"].get<std::uint64_t>(), replay, [](const auto& why) { CHECK_FALSE(why); });
    n.run_until_idle();
  };
  SECTION("replayed") {
    always.heal();
    settle_letter(true);
    CHECK(outline(n, "account", 1) == before + letter + "\n    shadow/1 replay:note Noted\n" + after + before);
  }
  SECTION("dropped") {
    settle_letter(false);
    CHECK(outline(n, "account", 1) == before + letter + " (dropped)\n" + after + before);
  }
}

}  // namespace crema::causal_tree_test
