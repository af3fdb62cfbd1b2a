// A real node with its own threads, LMDB on disk and many concurrent callers. The thread sanitizer runs these tests.
#include <algorithm>
#include <array>
#include <atomic>
#include <caf/send.hpp>
#include <catch2/catch.hpp>
#include <condition_variable>
#include <future>
#include <mutex>
#include <nlohmann/json.hpp>
#include <thread>

#include <crema/payments.hpp>
#include <crema/system_builder.hpp>
#include "actors/node.hpp"
#include "actors/supervision/services.hpp"
#include "app/testkit/disk/temporary_directory.hpp"
#include "app/testkit/rules/map_rows.hpp"
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/customercenter.hpp"
#include "behaviors/cafeteria/drink.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "behaviors/cafeteria/sale.hpp"
#include "core/base/process/watchdog.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "storage/node_store.hpp"

namespace crema::threads_test {

using namespace crema::cafeteria;

namespace {

constexpr std::chrono::seconds patience{60};

class silent_sink final : public notification_sink {
 public:
  void deliver(outgoing_notification, std::function<void(delivery_report)> done) override { done({call_verdict::kind::succeeded}); }
};

struct bill : state<"bill", payments::page_url> {};
struct bill_changed : event<"BillChanged", payments::page_url> {};
struct open_bill : command<"open_bill"> {};
struct open_bill_forever : command<"open_bill_forever"> {};
struct show_page : command<"show_page", payments::page_url> {};

result<outcome> decide(const bill& s, const open_bill&, const given& g) {
  if (!g.reply<payments::checkout_requested>()) return payments::ask_for_payment(g, {1000, "KRW"}, "Coffee");
  return record_event<bill_changed>(s);
}
result<outcome> decide(const bill& s, const open_bill_forever&, const given& g) {
  while (!g.replies.empty()) std::this_thread::sleep_for(patience);
  return decide(s, open_bill{}, g);
}
result<outcome> decide(const bill&, const show_page& c, const given&) { return record_event<bill_changed>(c); }

/// Bills that wait for their payment page.
system_declaration billing() {
  system_builder s("billing");
  s.context<bill>("bill", "bill", "bills")
      .handles<open_bill, open_bill_forever, show_page>()
      .records<bill_changed>()
      .asks<payments::open_checkout>()
      .on_create<open_bill>()
      .pending_while([](const bill& b) { return b.page_url.empty(); });
  payments::declare(s, "/bills/{number}");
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

// A node's real store, configured to flush constantly.
std::unique_ptr<storage::store> open_store(const std::filesystem::path& directory) {
  storage::node_store_options o;
  o.state = {1ULL << 30U, 0, 512};
  o.log.new_log_id = 1;
  o.log.flush_bytes = 1;
  o.log.log.segment_bytes = 64 << 10U;
  o.filter_bytes = 65536;
  return storage::open_node_store(directory, o);
}

/// A database in memory. At first, it loses every second transaction.
class unsteady_copy final : public view_copy {
 public:
  struct contents {
    std::vector<testing::map_rows> views;
    std::size_t events = 0;
    std::string checkpoint;
  };

  explicit unsteady_copy(const system_declaration& system) {
    contents empty;
    for (const auto& v : system.views) empty.views.emplace_back(v.resource);
    committed_ = std::make_unique<contents>(std::move(empty));
  }
  /// Call this only after the node has stopped.
  const contents& committed() const { return *committed_; }

  std::string open(std::string_view, const std::stop_token&) override {
    now_ = std::make_unique<contents>(*committed_);
    return committed_->checkpoint;
  }
  void close() noexcept override {}
  void give_up() override { throw std::logic_error("the journal is the one that was copied"); }
  row_store& rows_of(const view_declaration& view) override { return now_->views.at(view.index); }
  void add(const stored_event&) override { ++now_->events; }
  void commit(const progress& p) override {
    if (++commits_ <= 6 && commits_ % 2 == 0) throw copy_failed("the database is gone");
    now_->checkpoint = p.checkpoint;
    committed_ = std::make_unique<contents>(*now_);
  }

 private:
  std::unique_ptr<const contents> committed_;
  std::unique_ptr<contents> now_;
  int commits_ = 0;
};

struct running_node {
  explicit running_node(const std::filesystem::path& directory, bool faults = false, std::shared_ptr<view_copy> copy = {},
                        actors::runtime_settings settings = {}, system_declaration declared = crema::cafeteria::cafeteria())
      : system(std::move(declared)), disk(open_store(directory)) {
    actors::node_dependencies parts;
    parts.system = &system;
    parts.store = disk.get();
    parts.time = &time;
    parts.metrics = &metrics;
    parts.traces = &traces;
    parts.sink = std::make_shared<silent_sink>();
    parts.copy = std::move(copy);
    parts.transport = std::make_shared<prompt_toss>();
    settings.active_max = 400;  // aggregates sleep and wake all the time
    settings.faults_enabled = faults;
    if (faults) settings.poison_attempts = 1000;
    node = std::make_unique<actors::node>(parts, settings);
    node->start();
    until([this] { return node->ready(); });
  }

  template <class Condition>
  static void until(Condition condition) {
    const auto deadline = std::chrono::steady_clock::now() + patience;
    while (!condition()) {
      if (std::chrono::steady_clock::now() > deadline) FAIL("waited too long");
      std::this_thread::yield();
    }
  }

  template <record Command>
  command_response ask(std::string_view context, std::optional<std::uint64_t> id, Command c) {
    command_request r;
    r.context = system.context_named(context).index;
    r.id = id;
    r.command = value::of(std::move(c));
    r.time_limit = patience;
    const auto answered = std::make_shared<std::promise<command_response>>();
    node->ask(std::move(r), [answered](command_response a) { answered->set_value(std::move(a)); });
    return answered->get_future().get();
  }

  /// Orders of one phone number, as the finder sees them.
  std::size_t ordered_by(std::string_view phone) const {
    const auto& orders = system.context_named("order");
    page_request all;
    all.limit = 1000;
    const auto found = node->find({false, orders.index}, orders.resource->finders.at(0), {phone}, all);
    return found->rows.size();
  }

  std::int64_t counted() const {
    page_request all;
    all.limit = 1000;
    std::int64_t sum = 0;
    const auto sales = node->list({false, system.context_named("sale").index}, all);
    for (const auto& row : sales->rows) sum += row.row.as<sale>()->sum_amt;
    return sum;
  }
  bool all_settled() const {
    const auto& contexts = node->shared().contexts;
    return std::all_of(contexts.begin(), contexts.end(), [](const auto& c) { return c.outbox.load() == 0; });
  }

  system_declaration system;
  std::unique_ptr<storage::store> disk;
  actors::system_clock time;
  telemetry::metrics metrics;
  telemetry::trace_ring traces{telemetry::trace_settings{}};
  std::unique_ptr<actors::node> node;
};

}  // namespace

TEST_CASE("threads: given many callers, readers, and supervisors that are killed, then every response is correct and the books balance") {
  constexpr int callers = 4, orders_each = 100;
  tests::temporary_directory directory;
  std::atomic<std::int64_t> standing{0}, missed{0};
  std::array<std::size_t, callers> ordered{};
  {
    running_node n(directory.path);
    std::atomic<bool> done{false};
    std::thread reader([&] {
      while (!done) {
        (void)n.node->list({false, 0}, {});
        (void)n.ordered_by("01");
        (void)n.node->events({});
        (void)n.node->inspect("supervisors");
        (void)n.node->metrics();
      }
    });
    std::thread killer([&] {
      auto& shared = n.node->shared();
      for (std::uint16_t p = 0; !done; p = static_cast<std::uint16_t>((p + 1) % 16)) {
        const auto restarts = shared.contexts[1].restarts.load();
        if (const auto victim = shared.directory.partition({1, p}).get()) caf::anon_send_exit(victim, caf::exit_reason::kill);
        running_node::until([&] { return done || shared.contexts[1].restarts.load() > restarts; });
        if (shared.contexts[1].restarts.load() > 5) break;  // stay within the intensity, so that the context survives
      }
    });
    std::vector<std::thread> threads;
    threads.reserve(callers);
    for (int t = 0; t < callers; ++t)
      threads.emplace_back([&, t] {
        for (int i = 0; i < orders_each; ++i) {
          const auto a = n.ask("order", {}, place_order{"0" + std::to_string(t), "coffee", 1, 10});
          if (a.refused) continue;  // its payment was killed, so the order has no effect
          const auto known = ++ordered[static_cast<std::size_t>(t)];
          if (n.ordered_by("0" + std::to_string(t)) < known) ++missed;  // a finder sees every acknowledged write
          if (i % 3 == 0) {
            if (!n.ask("order", a.resource.id, cancel_order{}).refused) continue;
          }
          standing += 10;
        }
      });
    for (auto& t : threads) t.join();
    done = true;
    reader.join();
    killer.join();
    // Eventually every cancellation completes, and the sales of killed chains are undone. A caller gets its rejection just before the undo
    // is sent, so an empty outbox alone does not prove completion.
    running_node::until([&] { return n.all_settled() && n.counted() == standing; });
    CHECK(n.counted() == standing);
    CHECK(missed == 0);
    n.node->stop();
  }
  const auto disk = open_store(directory.path);
  const auto report = storage::verify(*disk, crema::cafeteria::cafeteria());
  for (const auto& fault : report.faults) FAIL_CHECK(fault);
}

TEST_CASE("threads: given many callers and changing faults on routes and handlers, then responses are correct and the books balance") {
  constexpr int callers = 4, orders_each = 100;
  tests::temporary_directory directory;
  std::atomic<std::int64_t> standing{0};
  std::atomic<int> not_taken{0};
  {
    running_node n(directory.path, true);
    std::atomic<bool> done{false};
    std::thread vandal([&] {
      for (int round = 0; !done; ++round) {
        const std::pair<const char*, const char*> some[] = {
            {"payment->drink", "drop"}, {"order->payment", "repeat"}, {"payment->sale", "delay"}, {"payment->drink", "reorder"},
            {"payment", "crash"},       {"drink", "throw"},           {"sale", "slow"},           {"customercenter/projector", "stall"}};
        const auto& [target, kind] = some[round % 8];
        nlohmann::json f{{"target", target}, {"kind", kind}};
        if (std::string(kind) != "stall") f["rate"] = 0.2;
        if (round % 8 == 2 || round % 8 == 6) f["delayMaxMs"] = 3;
        const auto added = n.node->add_fault(f);
        if (!added) ++not_taken;
        while (!done && added && n.node->inspect("faults").back().at("fired") == 0) std::this_thread::yield();
        if (round % 3 == 2) (void)n.node->remove_faults({});
      }
    });
    std::vector<std::thread> threads;
    threads.reserve(callers);
    for (int t = 0; t < callers; ++t)
      threads.emplace_back([&, t] {
        for (int i = 0; i < orders_each; ++i) {
          const auto a = n.ask("order", {}, place_order{"0" + std::to_string(t), "coffee", 1, 10});
          if (a.refused) continue;
          if (i % 3 == 0 && !n.ask("order", a.resource.id, cancel_order{}).refused) continue;
          standing += 10;
        }
      });
    for (auto& t : threads) t.join();
    done = true;
    vandal.join();
    CHECK(not_taken == 0);
    (void)n.node->remove_faults({});
    running_node::until([&] { return n.all_settled() && n.counted() == standing; });
    CHECK(n.counted() == standing);
    n.node->stop();
  }
  const auto disk = open_store(directory.path);
  const auto report = storage::verify(*disk, crema::cafeteria::cafeteria());
  for (const auto& fault : report.faults) FAIL_CHECK(fault);
}

TEST_CASE("threads: given a rule that never returns after its partner's step, then that step is undone, and the node can stop") {
  tests::temporary_directory directory;
  process::watchdog::configure({std::chrono::milliseconds(100)});
  auto settings = billing_settings();
  settings.threads = 1;  // it has spawned actors before it is lost
  running_node n(directory.path, false, {}, settings, billing());
  CHECK(n.ask("bill", {}, open_bill_forever{}).refused.value().kind == rejection_kind::failed);
  CHECK_THAT(n.node->dead_letters({}).at(0).at("error").get<std::string>(), Catch::Contains("open_bill_forever of bill/1 did not return"));
  running_node::until([&] { return n.node->holds({}).at("holds").empty() && n.all_settled(); });
  CHECK_FALSE(n.node->get({false, n.system.context_named("checkout").index}, 1));
  CHECK_FALSE(n.ask("bill", {}, open_bill{}).refused);
  process::watchdog::configure({});
}

TEST_CASE("threads: given a database that fails intermittently, while people order, then it gets each event and each sale once") {
  tests::temporary_directory directory;
  const auto system = crema::cafeteria::cafeteria();
  const auto copy = std::make_shared<unsteady_copy>(system);
  running_node n(directory.path, false, copy);
  std::vector<std::thread> customers;
  for (int t = 0; t < 2; ++t)
    customers.emplace_back([&, t] {
      for (int i = 0; i < 100; ++i) (void)n.ask("order", {}, place_order{"0" + std::to_string(t), "coffee", 1, 10});
    });
  for (auto& c : customers) c.join();
  running_node::until([&] { return n.all_settled() && n.node->health().at("viewCopy").value("behind", 1) == 0; });
  n.node->stop();
  CHECK(copy->committed().events == 800);  // ordered, paid, counted, and a drink to make
  std::int64_t sold = 0;
  for (const auto& [id, row] : copy->committed().views.at(2).all()) sold += row.as<sale_page>()->amt;
  CHECK(sold == 2000);
}

TEST_CASE("threads: the payment page of a bill is committed at once, however long deferrable records may wait") {
  auto settings = billing_settings();
  settings.linger = 2 * patience;
  const tests::temporary_directory directory;
  running_node n(directory.path, false, {}, settings, billing());
  REQUIRE_FALSE(n.ask("bill", {}, open_bill{}).refused);
  running_node::until([&] { return !n.node->get({false, n.system.context_named("bill").index}, 1)->row.as<bill>()->page_url.empty(); });
}

}  // namespace crema::threads_test
