// When a barrier ends, every acknowledged change has had its effects, however the probes and the actors interleave.
#include "core/queries/barrier.hpp"

#include <cstring>
#include <nlohmann/json.hpp>

#include "actors/supervision/services.hpp"
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/customercenter.hpp"
#include "behaviors/cafeteria/payment.hpp"
#include "testkit/rng.hpp"
#include "tests/actors/scenarios.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::barrier_test {

using namespace std::chrono_literals;
using names = std::vector<std::string>;

namespace {

const cafeteria::place_order coffee{"01012345679", "coffee", 2, 1000};

// Its actors run only a few steps between two probes, so a barrier that ends too early leaves work undone.
struct slow_cafeteria : testing::stepped_shards {
  explicit slow_cafeteria(testing::layout in, std::uint64_t seed = 1) : stepped_shards(cafeteria::cafeteria(), {}, in), random(seed) {}

  template <record Command>
  std::shared_ptr<testing::stepped_node::pending> send(std::optional<std::uint64_t> id, Command c) {
    auto& to = shard_of("order");
    command_request r;
    r.context = to.system().context_named("order").index;
    r.id = id;
    r.command = value::of(std::move(c));
    std::memcpy(r.trace.trace_id.data(), &++requests, sizeof requests);
    return to.send(std::move(r));
  }
  // Runs only until the response is there.
  template <record Command>
  std::uint64_t acknowledged(std::optional<std::uint64_t> id, Command c) {
    const auto sent = send(id, std::move(c));
    for (int i = 0; i < 100'000 && !sent->done(); ++i) run_steps(1);
    REQUIRE(sent->ok());
    return sent->answer->resource.id;
  }
  std::uint64_t place() { return acknowledged({}, coffee); }

  void run_steps(std::uint64_t count) {
    while (count-- > 0)
      if (!step())
        for (shard_id s = 0; s < size(); ++s) (*this)[s].pass_time(50ms);
  }

  barrier run_barrier(int rounds_max = 5000) {
    barrier b(size());
    for (int round = 0; round < rounds_max && !b.has_ended(); ++round) {
      std::vector<barrier_report> reports(size(), report_of_unavailable_shard("a shard", {}));
      for (shard_id s = 0, first = static_cast<shard_id>(random.below(size())); s < size(); ++s) {
        const auto shard = (first + s) % size();
        (*this)[shard].node().run(operations::probe_barrier{b.probe_for(shard)}, [&](const result<barrier_report>& r) {
          if (r) reports[shard] = *r;
        });
        run_steps(random.below(random.one_in(4) ? 40 : 3));
      }
      b.complete_round(reports);
      between_rounds();
    }
    return b;
  }

  void check_is_canceled(std::uint64_t order) {
    CHECK(rows<cafeteria::payment>("payment").at(order).status == cafeteria::payment_status::payment_canceled);
    CHECK(page_of(order) == cafeteria::mypage_status::order_canceled);
  }
  std::optional<cafeteria::mypage_status> page_of(std::uint64_t order) {
    for (shard_id s = 0; s < size(); ++s)
      if (const auto page = (*this)[s].view_row<cafeteria::mypage>(0, order)) return page->status;
    return std::nullopt;
  }
  void switch_context(std::string_view name, bool running) {
    for (shard_id s = 0; s < size(); ++s) (*this)[s].switch_context(name, running);
  }

  testing::rng random;
  std::uint64_t requests = 0;
  std::function<void()> between_rounds = [] {};
};

// No actor runs in between. A barrier without pending work needs three rounds.
void probe_five_times(testing::stepped_node& n, barrier& b) {
  for (int round = 0; round < 5 && !b.has_ended(); ++round)
    n.node().run(operations::probe_barrier{b.probe_for(0)}, [&](const result<barrier_report>& r) { b.complete_round({*r}); });
}

names names_of(const barrier& b) {
  names all;
  for (const auto& e : b.pending()) all.push_back(e.kind + " " + e.name + ": " + e.state);
  return all;
}

}  // namespace

TEST_CASE("barrier: given a canceled order, when the barrier ends, then its saga, its views and the invariants are complete") {
  const auto in = GENERATE(testing::layouts());
  const auto seed = GENERATE(range(1U, 9U));
  slow_cafeteria shards(in, seed);
  const auto order = shards.place();
  shards.acknowledged(order, cafeteria::cancel_order{});
  const auto b = shards.run_barrier();
  REQUIRE(b.has_ended());
  CHECK(names_of(b).empty());
  shards.check_is_canceled(order);
  CHECK(shards.rows<cafeteria::sale>("sale").begin()->second.sum_amt == 0);
  CHECK(shards.rows_in(storage::table::outbox) == 0);
  for (shard_id s = 0; s < shards.size(); ++s) CHECK(shards[s].node().show(operations::show_invariants{}).at("status") == "satisfied");
}

TEST_CASE("barrier: given orders that keep arriving, then it ends although the outbox is never empty") {
  slow_cafeteria shards(GENERATE(testing::layouts()));
  const auto order = shards.place();
  shards.acknowledged(order, cafeteria::cancel_order{});
  shards.between_rounds = [&] { shards.place(); };
  CHECK(shards.run_barrier(300).has_ended());
  shards.check_is_canceled(order);
}

TEST_CASE("barrier: given shards that crash while it waits, then it still ends after all effects") {
  slow_cafeteria shards(GENERATE(testing::layouts()));
  const auto order = shards.place();
  shards.acknowledged(order, cafeteria::cancel_order{});
  shards.between_rounds = [&, rounds = 0]() mutable {
    if (++rounds == 2 || rounds == 9) shards.crash();
  };
  CHECK(shards.run_barrier().has_ended());
  shards.check_is_canceled(order);
}

TEST_CASE("barrier: given a stopped context, then it names the blocked work, and all other work is complete") {
  slow_cafeteria shards(GENERATE(testing::layouts()));
  shards.switch_context("drink", false);
  const auto order = shards.place();
  const auto blocked = shards.run_barrier();
  CHECK(blocked.has_ended());
  CHECK(names_of(blocked) == names{"message drink: context stopped"});
  CHECK(shards.page_of(order) == cafeteria::mypage_status::ordered);

  shards.switch_context("drink", true);
  CHECK(names_of(shards.run_barrier()).empty());
  CHECK(shards.rows<cafeteria::drink>("drink").contains(order));
}

TEST_CASE("barrier: given a stalled view, then it waits for the view, and names it") {
  testing::stepped_node n(cafeteria::cafeteria(), {.faults_enabled = true});
  n.run_until_idle();
  REQUIRE(n.node().try_read(operations::add_fault{{{"target", "customercenter/projector"}, {"kind", "stall"}, {"durationMs", 400}}}));
  n.run_until_idle();
  REQUIRE_FALSE(n.ask("order", {}, coffee).rejected);
  barrier b(1);
  probe_five_times(n, b);
  CHECK(names_of(b) == names{"view mypages: behind", "view salePages: behind"});
  n.advance(1s);
  probe_five_times(n, b);
  CHECK(b.has_ended());
}

TEST_CASE("barrier: given a failed view, then it names the view as blocked, and waits for it again after a restart") {
  testing::plain_node n;
  testing::fault always("view:a");
  REQUIRE_FALSE(n.ask("account", {}, testing::deposit{1, "a"}).rejected);
  n.advance(100ms);
  barrier b(1);
  probe_five_times(n, b);
  CHECK(b.has_ended());
  REQUIRE(names_of(b) == names{"build statements: failed"});
  CHECK_THAT(b.pending().begin()->error, Catch::Contains("view:a"));

  always.heal();
  n.crash();
  while (!n.node().ready()) REQUIRE(n.step());
  barrier after_restart(1);
  probe_five_times(n, after_restart);
  CHECK_FALSE(after_restart.has_ended());
  n.advance(100ms);
  probe_five_times(n, after_restart);
  CHECK(after_restart.has_ended());
  CHECK(names_of(after_restart).empty());
}

TEST_CASE("barrier: given a failed view of another microservice's events, then it names the view and its error") {
  testing::stepped_shards shards(testing::test_system(), {}, testing::layout(1, true));
  const testing::fault always("view:a");
  shards.shard_of("account").send("account", {}, testing::deposit{1, "a"});
  shards.wait(2s);
  barrier b(shards.size());
  for (int round = 0; round < 5 && !b.has_ended(); ++round) {
    std::vector<barrier_report> reports;
    for (shard_id s = 0; s < shards.size(); ++s)
      shards[s].node().run(operations::probe_barrier{b.probe_for(s)}, [&](const result<barrier_report>& r) { reports.push_back(*r); });
    b.complete_round(reports);
  }
  REQUIRE(names_of(b) == names{"build statements: failed"});
  CHECK_THAT(b.pending().begin()->error, Catch::Contains("view:a"));
}

TEST_CASE(
    "barrier: given a silent shard that owes no amounts, when all amounts are counted, then the invariants are reported as satisfied") {
  slow_cafeteria shards(testing::layout(1, true));
  shards.wait(1s);
  shards.intercepts = [silent = shards.shard_of("customercenter").shared().settings.place.shard](const testing::shard_message& b) {
    return b.from() == silent && b.to() != silent && b.responds_to<actors::journal_request>();
  };
  shards.switch_context("drink", false);
  shards.place();
  shards.wait(3s);
  shards.switch_context("drink", true);

  // The earliest moment at which the invariants would let a barrier end.
  const auto is_counted = [&] {
    for (shard_id s = 0; s < shards.size(); ++s)
      if (!shards[s].shared().invariants.has_counted(shards[s].shared().journal.durable())) return false;
    return !shards.rows<cafeteria::drink>("drink").empty();
  };
  for (int step = 0; step < 10'000 && !is_counted(); ++step) shards.run_steps(1);
  REQUIRE(is_counted());
  for (shard_id s = 0; s < shards.size(); ++s) CHECK(shards[s].node().show(operations::show_invariants{}).at("status") == "satisfied");
}

TEST_CASE("barrier: given timers, then it waits for one that is due, and not for a later one") {
  testing::plain_node n;
  (void)n.ask("account", {}, testing::remind_later{100, "a"});
  (void)n.ask("account", 1, testing::remind_later{200, "b"});
  n.pass_time(100ms);
  barrier b(1);
  probe_five_times(n, b);
  CHECK(names_of(b) == names{"timer account: due"});
  n.run_until_idle();
  probe_five_times(n, b);
  CHECK(b.has_ended());
  CHECK(n.row<testing::account>("account", 1)->tags == "(a),(b),a,");
}

TEST_CASE("barrier: given a backlog at the limit of listed traces, then one more message makes the report inconclusive") {
  slow_cafeteria shards(1);
  auto& n = shards[0];
  // The messages of a stopped context count only as sent since the previous round. In the first round, messages count only as waiting.
  const bool counts_sent = GENERATE(false, true);
  if (counts_sent) n.switch_context("order", false);
  const barrier_probe probe{.since = counts_sent ? 1U : 0U};
  const auto backlog_of = [&](std::size_t count) {
    const auto r = n.shared().records.new_record({});
    storage::stored_message m{.to = {n.system().context_named("order").index, 1, {}}, .payload = value::of(cafeteria::cancel_order{})};
    m.ref.where = n.shared().locations.queue_of(m.to);
    r->messages.assign(count, m);
    n.shared().journal.append({.record = r});  // without a dispatch, so the messages stay
    n.run_until_idle();
    barrier_report report;
    n.node().run(operations::probe_barrier{probe}, [&](const result<barrier_report>& answer) { report = *answer; });
    return report;
  };
  CHECK(backlog_of(barrier_report::traces_max).lists_all_traces);
  CHECK_FALSE(backlog_of(1).lists_all_traces);
}

}  // namespace crema::barrier_test
