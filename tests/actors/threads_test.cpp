// A real node with its own threads, LMDB on disk and many concurrent callers. The thread sanitizer runs these tests.
#include <array>
#include <atomic>
#include <caf/send.hpp>
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>
#include <thread>

#include <crema/system_builder.hpp>
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/customercenter.hpp"
#include "behaviors/cafeteria/drink.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "behaviors/cafeteria/sale.hpp"
#include "core/base/process/watchdog.hpp"
#include "core/reports/health_report.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "testkit/disk/temporary_directory.hpp"
#include "testkit/rules/map_rows.hpp"
#include "tests/actors/running_node.hpp"

namespace crema::threads_test {

using namespace crema::cafeteria;
using testing::patience, testing::running_node;

namespace {

struct total {
  std::int64_t total = 0;
  static field_list fields() { return {field<&total::total>("total")}; }
};
struct bill : state<"bill", total> {};
struct bill_opened : event<"BillOpened", total> {};
struct open_bill : command<"open_bill", total> {};
struct open_bill_forever : command<"open_bill_forever", total> {};
struct charge : state<"charge", total> {};
struct charged : event<"Charged", total> {};
struct add_charge : command<"add_charge", total> {};
struct add_charge_forever : command<"add_charge_forever"> {};
/// Asks the charge 1 for `add_charge_forever`.
struct charge_forever : command<"charge_forever"> {};
struct show_charge : command<"show_charge"> {};
/// Moves the total from one of the charges 1 and 2 to the other.
struct move_charge : command<"move_charge", total> {};
/// Answers with the sum of the charges 1 and 2.
struct sum_charges : command<"sum_charges"> {};

result<outcome> decide(const bill&, const open_bill& c, const given& g) {
  if (g.replies.empty()) return ask<add_charge>(c);
  return record_event<bill_opened>(c);
}
result<outcome> decide(const bill& s, const open_bill_forever& c, const given& g) {
  while (!g.replies.empty()) std::this_thread::sleep_for(patience);
  return decide(s, compose<open_bill>(c), g);
}
result<outcome> decide(const bill&, const move_charge& c, const given& g) {
  if (g.replies.empty()) return ask_all(ask<add_charge>(total{-c.total}).at(1), ask<add_charge>(c).at(2));
  return record_event<bill_opened>(c);
}
result<outcome> decide(const bill&, const sum_charges&, const given& g) {
  if (g.replies.empty()) return ask_all(ask(show_charge{}).at(1), ask(show_charge{}).at(2));
  const auto both = g.replies_of<charged>();
  return record_event<bill_opened>(total{both.at(0).total + both.at(1).total});
}
result<outcome> decide(const charge& s, const show_charge&, const given&) { return nothing().answering<charged>(s); }
result<outcome> decide(const charge& s, const add_charge& c, const given&) { return record_event<charged>(total{s.total + c.total}); }
result<outcome> decide(const bill&, const charge_forever&, const given&) { return ask(add_charge_forever{}).at(1); }
result<outcome> decide(const charge&, const add_charge_forever&, const given& g) {
  while (g.exists) std::this_thread::sleep_for(patience);
  return nothing();
}

system_declaration billing() {
  system_builder s("billing");
  s.context<bill>("bill", "bill", "bills")
      .handles<open_bill, open_bill_forever, move_charge, sum_charges, charge_forever>()
      .records<bill_opened>()
      .asks<add_charge, show_charge, add_charge_forever>();
  s.context<charge>("charge", "charge", "charges").handles<add_charge, show_charge, add_charge_forever>().records<charged>();
  return std::move(s).build();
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
    for (const auto& v : system.views) empty.views.emplace_back(views_.emplace_back(&v)->resource);
    committed_ = std::make_unique<contents>(std::move(empty));
  }
  /// Call this only after the node has stopped.
  const contents& committed() const { return *committed_; }

  std::vector<const view_declaration*> views() const override { return views_; }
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
  std::vector<const view_declaration*> views_;
  std::unique_ptr<const contents> committed_;
  std::unique_ptr<contents> now_;
  int commits_ = 0;
};

struct running_cafeteria : running_node {
  explicit running_cafeteria(const std::filesystem::path& directory, bool faults = false, std::shared_ptr<view_copy> copy = {})
      : running_node(directory, crema::cafeteria::cafeteria(), settings_for(faults), {.copy = std::move(copy)}) {}

  static actors::runtime_settings settings_for(bool faults) {
    actors::runtime_settings settings;
    settings.active_max = 400;  // aggregates sleep and wake all the time
    settings.faults_enabled = faults;
    if (faults) settings.poison_attempts = 1000;
    return settings;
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
};

}  // namespace

TEST_CASE("threads: given many callers, readers, and supervisors that are killed, then every response is correct and the invariants hold") {
  constexpr int callers = 4, orders_each = 100;
  tests::temporary_directory directory;
  std::atomic<std::int64_t> standing{0}, missed{0};
  std::array<std::size_t, callers> ordered{};
  {
    running_cafeteria n(directory.path);
    std::atomic<bool> done{false};
    std::thread reader([&] {
      while (!done) {
        (void)n.node->list({false, 0}, {});
        (void)n.ordered_by("01");
        (void)n.node->events({});
        (void)n.node->show(operations::show_supervisors{});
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
          if (a.rejected) continue;  // its payment was killed, so the order has no effect
          const auto known = ++ordered[static_cast<std::size_t>(t)];
          if (n.ordered_by("0" + std::to_string(t)) < known) ++missed;  // a finder sees every acknowledged write
          if (i % 3 == 0) {
            if (!n.ask("order", a.resource.id, cancel_order{}).rejected) continue;
          }
          standing += 10;
        }
      });
    for (auto& t : threads) t.join();
    done = true;
    reader.join();
    killer.join();
    // Eventually every cancellation completes.
    running_node::until([&] { return n.all_settled() && n.counted() == standing; });
    CHECK(n.counted() == standing);
    CHECK(missed == 0);
    n.node->stop();
  }
  const auto disk = testing::open_flushing_store(directory.path);
  const auto report = storage::verify(*disk, crema::cafeteria::cafeteria());
  for (const auto& fault : report.faults) FAIL_CHECK(fault);
}

TEST_CASE("threads: given many callers and changing faults on routes and handlers, then responses are correct and the invariants hold") {
  constexpr int callers = 4, orders_each = 100;
  tests::temporary_directory directory;
  std::atomic<std::int64_t> standing{0};
  std::atomic<int> not_taken{0};
  {
    running_cafeteria n(directory.path, true);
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
        const auto added = n.node->try_read(operations::add_fault{f});
        if (!added) ++not_taken;
        while (!done && added && n.node->show(operations::list_faults{}).back().at("fired") == 0) std::this_thread::yield();
        if (round % 3 == 2) (void)n.node->read(operations::remove_faults{});
      }
    });
    std::vector<std::thread> threads;
    threads.reserve(callers);
    for (int t = 0; t < callers; ++t)
      threads.emplace_back([&, t] {
        for (int i = 0; i < orders_each; ++i) {
          const auto a = n.ask("order", {}, place_order{"0" + std::to_string(t), "coffee", 1, 10});
          if (a.rejected) continue;
          if (i % 3 == 0 && !n.ask("order", a.resource.id, cancel_order{}).rejected) continue;
          standing += 10;
        }
      });
    for (auto& t : threads) t.join();
    done = true;
    vandal.join();
    CHECK(not_taken == 0);
    (void)n.node->read(operations::remove_faults{});
    running_node::until([&] { return n.all_settled() && n.counted() == standing; });
    CHECK(n.counted() == standing);
    n.node->stop();
  }
  const auto disk = testing::open_flushing_store(directory.path);
  const auto report = storage::verify(*disk, crema::cafeteria::cafeteria());
  for (const auto& fault : report.faults) FAIL_CHECK(fault);
}

TEST_CASE("threads: given a rule that never returns after its participant's step, then that step is dropped, and the node can stop") {
  tests::temporary_directory directory;
  process::watchdog::configure({std::chrono::milliseconds(100)});
  actors::runtime_settings settings;
  settings.threads = 1;  // it has spawned actors before it is lost
  running_node n(directory.path, billing(), settings);
  CHECK(n.ask("bill", {}, compose<open_bill_forever>(total{1000})).rejected.value().kind == rejection_kind::failed);
  CHECK_THAT(n.node->show(operations::list_dead_letters{}).at(0).at("error").get<std::string>(),
             Catch::Contains("open_bill_forever of bill/1 did not return"));
  running_node::until([&] { return n.node->show(operations::list_locks{}).at("locks").empty() && n.all_settled(); });
  CHECK_FALSE(n.node->get({false, n.system.context_named("charge").index}, 1));
  CHECK_FALSE(n.ask("bill", {}, compose<open_bill>(total{1000})).rejected);
  process::watchdog::configure({});
}

TEST_CASE("threads: given a rule that never returns in a batch of asks, then the ask becomes a dead letter, and its aggregate goes on") {
  tests::temporary_directory directory;
  process::watchdog::configure({std::chrono::milliseconds(100)});
  running_node n(directory.path, billing(), {});
  for (int i = 0; i < 2; ++i) REQUIRE_FALSE(n.ask("bill", {}, compose<open_bill>(total{1000})).rejected);
  CHECK(n.ask("bill", {}, charge_forever{}).rejected);
  running_node::until([&] { return !n.node->show(operations::list_dead_letters{}).empty(); });
  CHECK_THAT(n.node->show(operations::list_dead_letters{}).at(0).at("error").get<std::string>(),
             Catch::Contains("add_charge_forever of charge/1 did not return"));
  CHECK_FALSE(n.ask("bill", {}, compose<move_charge>(total{5})).rejected);
  process::watchdog::configure({});
}

TEST_CASE("threads: given batches of asks and actors that compete for two aggregates, then every transaction sees the same sum") {
  tests::temporary_directory directory;
  actors::runtime_settings settings;
  settings.threads = 4;
  settings.passivate_above = 1;
  settings.cached_bytes_max = GENERATE(0U, 150'000U);
  settings.ask_time_limit = settings.contexts["charge"].bulkhead.call_timeout = patience;
  running_node n(directory.path, billing(), settings);
  for (int i = 0; i < 2; ++i) REQUIRE_FALSE(n.ask("bill", {}, compose<open_bill>(total{1000})).rejected);
  constexpr int callers = 4, rounds = 100;
  std::atomic<int> wrong = 0;
  std::vector<std::jthread> all;
  for (int caller = 0; caller < callers; ++caller)
    all.emplace_back([&] {
      for (int i = 0; i < rounds; ++i) {
        if (n.ask("bill", {}, compose<move_charge>(total{1})).rejected) ++wrong;
        const auto sum = n.ask("bill", {}, sum_charges{});
        if (sum.rejected || sum.resource.row.as<bill>()->total != 2000) ++wrong;
      }
    });
  all.clear();
  CHECK(wrong == 0);
  CHECK(n.node->get({false, n.system.context_named("charge").index}, 2)->row.as<charge>()->total == 1000 + callers * rounds);
}

TEST_CASE("threads: given a database that fails intermittently, while people order, then it gets each event and each sale once") {
  tests::temporary_directory directory;
  const auto system = crema::cafeteria::cafeteria();
  const auto copy = std::make_shared<unsteady_copy>(system);
  running_cafeteria n(directory.path, false, copy);
  std::vector<std::thread> customers;
  for (int t = 0; t < 2; ++t)
    customers.emplace_back([&, t] {
      for (int i = 0; i < 100; ++i) (void)n.ask("order", {}, place_order{"0" + std::to_string(t), "coffee", 1, 10});
    });
  for (auto& c : customers) c.join();
  running_node::until([&] { return n.all_settled() && n.node->health().details.at("viewCopy").value("behind", 1) == 0; });
  n.node->stop();
  CHECK(copy->committed().events == 800);  // ordered, paid, counted, and a drink to make
  std::int64_t sold = 0;
  for (const auto& [id, row] : copy->committed().views.at(2).all()) sold += row.as<sale_page>()->amt;
  CHECK(sold == 2000);
}

}  // namespace crema::threads_test
