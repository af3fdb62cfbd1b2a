// A customer waits for the payment page, so no commit on its way may be deferred. That shows only on a node with real threads.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include <crema/payments.hpp>
#include <crema/system_builder.hpp>
#include "testkit/disk/temporary_directory.hpp"
#include "tests/actors/running_node.hpp"

namespace crema::latency_test {

using testing::patience, testing::running_node;

namespace {

struct bill : state<"bill", payments::page_url> {};
struct bill_changed : event<"BillChanged", payments::page_url> {};
struct open_bill : command<"open_bill"> {};
struct show_page : command<"show_page", payments::page_url> {};

result<outcome> decide(const bill& s, const open_bill&, const given& g) {
  if (!g.reply<payments::checkout_requested>()) return payments::ask_for_payment(g, {1000, "KRW"}, "Coffee");
  return record_event<bill_changed>(s);
}
result<outcome> decide(const bill&, const show_page& c, const given&) { return record_event<bill_changed>(c); }

/// Bills that wait for their payment page.
system_declaration billing() {
  system_builder s("billing");
  s.context<bill>("bill", "bill", "bills")
      .handles<open_bill, show_page>()
      .records<bill_changed>()
      .asks<payments::open_checkout>()
      .on_create<open_bill>()
      .pending_while([](const bill& b) { return b.page_url.empty(); });
  payments::declare(s, "/bills/{id}");
  s.whenever<payments::checkout_opened>().tell<show_page>();
  return std::move(s).build();
}

actors::runtime_settings billing_settings() {
  actors::runtime_settings settings;
  for (const auto& s : billing().settings) settings.system[s.name] = s.default_value;
  settings.system["payment.provider"] = "toss";
  return settings;
}

/// Answers each request with a new payment page.
class prompt_toss final : public service_transport {
 public:
  void send(const context_declaration&, const http_request& request, bool, const trace_context&, std::chrono::milliseconds,
            std::function<void(exchange_report)> done) override {
    auto payment = nlohmann::json::parse(request.body);
    payment.update({{"paymentKey", "key"}, {"status", "READY"}, {"currency", "KRW"}, {"totalAmount", payment["amount"]}});
    payment["checkout"]["url"] = "https://toss.example/pay";
    done({http_response{200, {}, payment.dump()}});
  }
  std::string missing_setting(const context_declaration&) const override { return {}; }
};

}  // namespace

TEST_CASE("payments: the payment page of a bill is committed at once, however long deferrable records may wait") {
  auto settings = billing_settings();
  settings.linger = 2 * patience;
  const tests::temporary_directory directory;
  running_node n(directory.path, billing(), settings, {.transport = std::make_shared<prompt_toss>()});
  REQUIRE_FALSE(n.ask("bill", {}, open_bill{}).rejected);
  running_node::until([&] { return !n.node->get({false, n.system.context_named("bill").index}, 1)->row.as<bill>()->page_url.empty(); });
}

}  // namespace crema::latency_test
