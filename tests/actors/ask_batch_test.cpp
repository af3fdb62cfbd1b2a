// A round of asks to idle aggregates is decided as one batch, and whatever a batch leaves undecided reaches the aggregate's own actor.
#include "actors/dispatch/ask_batch.hpp"

#include <crema/system_builder.hpp>
#include <nlohmann/json.hpp>

#include "actors/supervision/services.hpp"
#include "actors/transactions/steps/state_loader.hpp"
#include "tests/actors/stepped_node.hpp"

namespace crema::ask_batch_test {

using namespace std::chrono_literals;

struct sku {
  std::int64_t sku = 0;
  static field_list fields() { return {field<&sku::sku>("sku")}; }
};
struct note {
  std::string note;
  static field_list fields() { return {field<&note::note>("note")}; }
};
/// Marks the bins `first` to `last`, once for each word.
struct marks {
  std::int64_t first = 0, last = 0;
  std::vector<std::string> words;
  static field_list fields() {
    return {field<&marks::first>("first"), field<&marks::last>("last"), field<&marks::words>("words").items(0, 4)};
  }
};

struct bin : state<"bin", sku, note> {};
struct marked : event<"Marked", sku, note> {};
/// Appends its word to the bin's note. The word "read" changes nothing, "ask" asks the clerk first, and two words fail.
struct mark : command<"mark", sku, note> {};
struct tour : state<"tour", note> {};
struct toured : event<"Toured", note> {};
struct walk : command<"walk", marks> {};
struct announced : event<"Announced", sku, note> {};
/// Marks the bin by a durable message.
struct announce : command<"announce", sku, note> {};
struct clerk : state<"clerk"> {};
struct nod : command<"nod"> {};

result<outcome> decide(const clerk&, const nod&, const given&) { return nothing(); }
result<outcome> decide(const bin& s, const mark& c, const given& g) {
  if (c.note == "throw") throw std::runtime_error("the bin is stuck");
  if (c.note == "reject" && c.sku > 1) return rejection::conflict("Bin " + std::to_string(c.sku) + " is sealed.");
  if (c.note == "read") return nothing().answering<marked>(s);
  if (c.note == "ask" && g.replies.empty()) return ask(nod{});
  return record_event<marked>(c, note{s.note + c.note + " "});
}
result<outcome> decide(const tour&, const announce& c, const given&) { return record_event<announced>(c); }
result<outcome> decide(const tour&, const walk& c, const given& g) {
  std::vector<mark> all;
  for (auto n = c.first; n <= c.last; ++n)
    for (const auto& word : c.words) all.push_back(compose<mark>(sku{n}, note{word}));
  if (g.replies.empty()) return ask_each(all, [](const mark& m) { return ask(m); });
  return record_event<toured>(note{g.replies_of<marked>().back().note});
}

system_declaration declare_depot() {
  system_builder s("depot");
  s.context<bin>("bin", "bin", "bins").handles<mark>().records<marked>().asks<nod>().keyed_by<mark>([](const mark& c) {
    return std::to_string(c.sku);
  });
  s.context<tour>("tour", "tour", "tours").handles<walk, announce>().records<toured, announced>().asks<mark>();
  s.context<clerk>("clerk", "clerk", "clerks").handles<nod>();
  s.whenever<announced>().tell<mark>();
  return std::move(s).build();
}

walk walking(std::int64_t first, std::int64_t last, std::vector<std::string> words) {
  return compose<walk>(marks{first, last, std::move(words)});
}

// Has the bins 1 to `count`, and none of them is in memory.
struct depot : testing::stepped_node {
  explicit depot(std::int64_t count = 3, actors::runtime_settings s = {}) : stepped_node(declare_depot(), std::move(s)) {
    run_until_idle();
    REQUIRE_FALSE(ask("tour", {}, walking(1, count, {"new"})).rejected);
    for (int i = 0; i < 3; ++i) advance(1min);
    REQUIRE(active_bins() == 0);
  }
  actors::context_status& bins() { return shared().contexts[0]; }
  std::int64_t active_bins() { return bins().active; }
  std::string note_of(std::int64_t n) {
    const auto id = actors::stored_id_of_key(*disk(), system().contexts[0], std::to_string(n));
    return row<bin>("bin", id.value()).value().note;
  }
};

TEST_CASE("ask batches: asks that read or change idle aggregates start no actor, and each counts as a call") {
  actors::runtime_settings s;
  s.cached_bytes_max = GENERATE(0U, 150'000U);
  depot n(3, s);
  const auto passed = n.bins().bulkhead.passed.load();
  CHECK(n.ask("tour", {}, walking(1, 3, {"a", "b", "read"})).resource.row.as<tour>()->note == "new a b ");
  CHECK(n.active_bins() == 0);
  CHECK(n.bins().bulkhead.passed == passed + 9);
  CHECK(n.bins().bulkhead.calls == 9);
  CHECK(n.ask("bin", {}, compose<mark>(sku{2}, note{"c"})).resource.row.as<bin>()->note == "new a b c ");
  CHECK(n.ask("tour", {}, walking(2, 2, {"read"})).resource.row.as<tour>()->note == "new a b c ");
}

TEST_CASE("ask batches: an ask that needs an actor gets one, and the later asks to its aggregate follow it") {
  depot n;
  REQUIRE_FALSE(n.ask("tour", {}, walking(3, 4, {"a", "ask", "b"})).rejected);
  CHECK(n.note_of(3) == "new a ask b ");
  CHECK(n.note_of(4) == "a ask b ");
  CHECK(n.active_bins() == 2);
}

TEST_CASE("ask batches: the first rejection is the response, and no step remains") {
  depot n;
  CHECK(n.ask("tour", {}, walking(1, 3, {"reject"})).rejected.value().detail == "Bin 2 is sealed.");
  CHECK(n.note_of(1) == "new ");
  CHECK(n.node().show(operations::list_locks{}).at("locks").empty());
}

TEST_CASE("ask batches: a rule that throws is supervised, and its ask becomes a dead letter") {
  depot n;
  const auto sent = n.send("tour", {}, walking(1, 1, {"a", "throw"}));
  for (int i = 0; i < 100 && !sent->done(); ++i) n.advance(10ms);
  CHECK(sent->answer.value().rejected.value().kind == rejection_kind::failed);
  CHECK(n.bins().restarts == actors::runtime_settings().poison_attempts);
  CHECK(n.rows_in(storage::table::deadletters) == 1);
  CHECK(n.note_of(1) == "new ");
}

TEST_CASE("ask batches: an injected fault meets the aggregate's actor") {
  actors::runtime_settings s;
  s.faults_enabled = true;
  depot n(3, s);
  REQUIRE(n.node().try_read(operations::add_fault{{{"target", "bin"}, {"kind", "crash"}, {"count", 1}}}));
  const auto sent = n.send("tour", {}, walking(1, 3, {"a"}));
  for (int i = 0; i < 100 && !sent->done(); ++i) n.advance(10ms);
  CHECK(sent->ok());
  CHECK(n.bins().restarts == 1);
}

TEST_CASE("ask batches: an ask does not overtake a message that was sent before it") {
  depot n;
  n.send("tour", {}, compose<announce>(sku{1}, note{"message"}));
  const auto sent = n.send("tour", {}, walking(1, 1, {"ask-after"}));
  n.run_until_idle();
  REQUIRE(sent->ok());
  CHECK(n.note_of(1) == "new message ask-after ");
}

TEST_CASE("ask batches: given that the aggregate's actor takes the latch during a decision, then that decision is discarded") {
  const std::string word = GENERATE("a", "read");
  depot* running = nullptr;
  int decisions = 0;
  actors::runtime_settings s;
  s.run_rule = [&](const actors::rule_call& call) {
    if (running != nullptr && call.context.name == "bin" && ++decisions == 1)
      running->shared().transactions.locks.find({0, 0, "1"})->latch.take(&decisions);
    return call.context.handler_of(call.command.type())->decide(call.state.data(), call.command.data(), call.inputs);
  };
  depot n(1, s);
  running = &n;
  REQUIRE_FALSE(n.ask("tour", {}, walking(1, 1, {word})).rejected);
  CHECK(decisions == 2);
  CHECK(n.note_of(1) == (word == "a" ? "new a " : "new "));
}

TEST_CASE("ask batches: the asks beyond the limit of a batch go to actors") {
  constexpr auto limit = static_cast<std::int64_t>(actors::ask_batch::decided_max);
  depot n(limit + 1);
  REQUIRE_FALSE(n.ask("tour", {}, walking(1, limit + 1, {"read"})).rejected);
  CHECK(n.active_bins() == 1);
}

TEST_CASE("ask batches: a stopped context rejects them") {
  depot n;
  n.switch_context("bin", false);
  CHECK(n.ask("tour", {}, walking(1, 3, {"read"})).rejected.value().kind == rejection_kind::stopped);
}

}  // namespace crema::ask_batch_test
