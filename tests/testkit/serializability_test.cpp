// Each check of serializability can fail, and accepts the serializable history next to the anomaly. The histories come from a small
// interpreter without any locks, in which the test chooses the interleaving.
#include "testkit/sim/serializability.hpp"

#include <bit>
#include <catch2/catch.hpp>
#include <deque>
#include <functional>

#include <crema/testing/expect.hpp>
#include "core/messages/addressing.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/layout/layout.hpp"
#include "tests/http/fake_facade.hpp"
#include "tests/testkit/household.hpp"

namespace crema::household::serializability_test {

using Catch::Contains;
using Catch::Equals;
using testing::any_record;

namespace {

/// One attempt of a transaction. A wallet has the id of its person.
struct attempt {
  struct step {
    storage::journal_record record;
    value command;
    std::vector<value> replies;
  };
  std::size_t request = 0;  ///< from 1
  /// Called before each ask is decided, and before each later round of the coordinator, with a count from 0.
  std::function<void(int)> meanwhile = [](int) {};
  int pauses = 0;
  std::vector<step> steps = {};  ///< the coordinator's is the last
};

class scripted_run : lookups {
 public:
  attempt send() {
    auto& a = requests.emplace_back();
    a.number = requests.size();
    a.grants_before = grants_;
    return {a.number};
  }
  void respond(const attempt& t) { requests.at(t.request - 1).granted.emplace().position = grants_++; }

  /// Decides all steps on the committed states.
  attempt decide(attempt t, std::uint64_t id, const any_record& command) {
    decide_step(t, id, command, 0);
    return t;
  }
  /// Returns the sequence of the coordinator's record. The step at wallet `late` is recorded only by commit_late().
  std::uint64_t commit(attempt t, std::uint64_t late = 0) {
    const auto coordinator = journal.size() + 1;
    for (std::size_t i = 1; i < t.steps.size(); ++i) t.steps.back().record.participant_steps.push_back({0, coordinator + i});
    append(t.steps.back());
    t.steps.pop_back();
    for (auto& s : t.steps) {
      s.record.coordinator = {0, coordinator};
      s.record.subject.id == late ? late_.push_back(s) : append(s);
    }
    return coordinator;
  }
  void commit_late() {
    for (auto& s : std::exchange(late_, {})) append(s);
  }
  /// A whole request, alone.
  void run(std::uint64_t id, const any_record& command) {
    const auto t = decide(send(), id, command);
    commit(t);
    respond(t);
  }
  void fill_wallets(std::int64_t each) {
    for (const std::int64_t p : {1, 2}) run(static_cast<std::uint64_t>(p), top_up{person{p}, sum{each}});
  }
  /// Appends a record that only passes a message on. Returns the message.
  storage::outbox_ref pass_on(const std::function<void(storage::journal_record&)>& fill) {
    auto& r = journal.emplace_back();
    r.sequence = journal.size();
    r.messages.emplace_back().ref.id = {r.sequence, 1};
    fill(r);
    return r.messages.front().ref;
  }

  std::string violations() {
    const auto store = storage::make_memory_store();
    const fake::facade facade;
    const std::vector<testing::recording_sink::letter> letters;
    sim::violations found;
    sim::check_serializable({system_, settings_, facade, *store, journal, requests, letters}, log_, found);
    std::string all;
    for (const auto& text : found.all()) all += text + "\n";
    return all;
  }

  std::vector<sim::request_record> requests;
  std::vector<storage::journal_record> journal;
  std::size_t lag = 0;  ///< decisions and lookups miss this many of the latest records

 private:
  using versioned = std::pair<value, std::uint64_t>;

  versioned state_of(const context_declaration& context, std::uint64_t id, std::size_t missed) const {
    auto state = context.state->make();
    std::uint64_t version = 0;
    for (const auto& r : std::span(journal).first(journal.size() - missed)) {
      if (r.subject.context != context.index || r.subject.id != id) continue;
      storage::fold(context, state.get(), r.events);
      version += r.events.size();
    }
    return {value(*context.state, std::move(state)), version};
  }

  reference_rows rows_of(const record_type& state) override {
    const auto& context = *std::ranges::find(system_.contexts, &state, &context_declaration::state);
    auto& rows = rows_.emplace_back();
    for (std::uint64_t id = 1; id <= requests.size(); ++id)
      if (const auto [fields, version] = state_of(context, id, lag); version > 0) rows.push_back({id, fields});
    return reference_rows(rows);
  }
  const reference_row* row_with_id(const record_type& state, std::uint64_t id) override {
    const auto rows = rows_of(state);
    const auto found = std::ranges::find(rows, id, &reference_row::id);
    return found != rows.end() ? &*found : nullptr;
  }
  const reference_row* row_with_key(const record_type& state, std::string_view key) override {
    return row_with_id(state, std::stoull(std::string(key)));  // a club has the id of its title
  }
  std::span<const reference_row> search(search_request request) override {
    const auto rows = rows_of(*request.state);
    found_.assign(rows.begin(), rows.end());
    std::erase_if(found_, [&](const reference_row& row) { return !meets_conditions(request, row.state); });
    sort_and_limit(request, found_);
    for (auto& row : found_)
      if (request.wants != search_for::rows) row.state = {};
    return found_;
  }
  std::vector<reference_row> found_;
  std::string random_token() override { return {}; }

  outcome run_rule(attempt::step& s, std::size_t missed) {
    const auto& context = system_.contexts[s.record.subject.context];
    const auto [state, version] = state_of(context, s.record.subject.id, missed);
    const given inputs{{}, {}, static_cast<std::int64_t>(s.record.subject.id), version > 0, &settings_, s.replies, this};
    const auto decided = log_.run_rule({context, state, version, s.command, inputs, s.record.trace});
    REQUIRE(decided);
    s.record.events = decided->events;
    s.record.version = version + decided->events.size();
    return *decided;
  }

  value decide_step(attempt& t, std::uint64_t id, const value& command, std::uint64_t caller_span) {
    const auto& context = *system_.receiver_of(command.type());
    attempt::step s{{}, command, {}};
    s.record.subject = {context.index, id, address_key(context, command)};
    if (caller_span != 0) s.record.subject.id = std::stoull(s.record.subject.key);
    s.record.trace = requests.at(t.request - 1).trace();
    const auto span = ++spans_;
    s.record.trace.span_id = std::bit_cast<decltype(s.record.trace.span_id)>(span);
    s.record.caller_span = caller_span;
    auto o = run_rule(s, lag);
    for (; !o.asks.empty(); o = run_rule(s, lag)) {
      for (const auto& ask : o.asks) {
        t.meanwhile(t.pauses++);
        s.replies.push_back(decide_step(t, 0, ask.command, span));
      }
      t.meanwhile(t.pauses++);
    }
    if (caller_span == 0 || !o.events.empty()) t.steps.push_back(s);
    return o.events.empty() ? o.answer : o.events.front();
  }

  void append(attempt::step& s) {
    if (system_.contexts[s.record.subject.context].may_overlap(s.command.type())) run_rule(s, 0);
    s.record.sequence = journal.size() + 1;
    journal.push_back(s.record);
  }

  const system_declaration system_ = declare(scenario::statement);
  const system_settings settings_;
  sim::decision_log log_;
  std::deque<std::vector<reference_row>> rows_;
  std::vector<attempt::step> late_;
  std::size_t grants_ = 0;
  std::uint64_t spans_ = 0;
};

const auto passes = Equals("");

}  // namespace

TEST_CASE("serializability: given two withdrawals that each miss the other, then the violation names both and their reads") {
  scripted_run h;
  h.fill_wallets(4);
  const auto first = h.decide(h.send(), 1, withdraw_jointly{sum{7}}), second = h.decide(h.send(), 2, withdraw_jointly{sum{6}});
  h.commit(first);
  CHECK_THAT(h.violations(), passes);  // the second has aborted
  h.commit(second);
  CHECK(h.violations() == R"(the transactions have no serial order, because each of these must precede the next:
    T1 is withdraw_jointly {"sum":7} at wallet/1 (request 3)
    T2 is withdraw_jointly {"sum":6} at wallet/2 (request 4)
    T1 precedes T2: T1 read count_cash {"person":2} at wallet/2 with the answer CashIs {"cash":4}, before T2 recorded CashChanged {"person":2,"cash":-2} at wallet/2
    T2 precedes T1: T2 read count_cash {"person":1} at wallet/1 with the answer CashIs {"cash":4}, before T1 recorded CashChanged {"person":1,"cash":-3} at wallet/1
)");
}

TEST_CASE("serializability: given an attempt that aborted and ran again, then its reads do not count") {
  scripted_run h;
  h.fill_wallets(4);
  const auto second = h.send();
  h.decide(second, 2, withdraw_jointly{sum{1}});
  h.run(1, withdraw_jointly{sum{7}});
  h.commit(h.decide(second, 2, withdraw_jointly{sum{1}}));
  CHECK_THAT(h.violations(), passes);
}

TEST_CASE("serializability: given a change between two reads, then it conflicts only with a read whose answer it alters") {
  const auto [cash_before, is_anomaly] = GENERATE(table<std::int64_t, bool>({{1, false}, {9, true}}));
  scripted_run h;
  h.fill_wallets(cash_before);
  auto reader = h.send();
  reader.meanwhile = [&](int pause) { pause == 1 ? h.run(1, donate{sum{1}}) : void(); };
  h.commit(h.decide(reader, 2, check_savings{}));
  if (is_anomaly)
    CHECK_THAT(h.violations(), Contains("read has_ten") && Contains("read count_cash"));
  else
    CHECK_THAT(h.violations(), passes);
}

TEST_CASE("serializability: given overlapping steps, then a read is ordered against all of them, not only the nearest") {
  scripted_run h;
  h.fill_wallets(1);
  auto audit = h.send();
  audit.meanwhile = [&](int pause) {
    if (pause != 1) return;
    h.commit(h.decide(h.send(), 1, put_in{person{1}, sum{1}}));
    h.commit(h.decide(h.send(), 1, donate{sum{1}}));
    h.commit(h.decide(h.send(), 2, put_in{person{2}, sum{1}}));
  };
  h.commit(h.decide(audit, 2, run_audit{}));
  CHECK_THAT(h.violations(), Contains("is donate") && Contains("is run_audit"));
}

TEST_CASE("serializability: given overlapping steps that two wallets record in opposite orders, then that is found") {
  scripted_run h;
  h.commit(h.decide(h.send(), 3, label_both{flag{true}}), 1);
  h.commit(h.decide(h.send(), 4, label_both{flag{false}}));
  h.commit_late();
  CHECK_THAT(h.violations(), Contains("the transactions have no serial order") && Contains("at wallet/1 before T"));
}

TEST_CASE("serializability: given a read that sees an overlapping step at one wallet and misses it at the other, then that is found") {
  scripted_run h;
  h.fill_wallets(9);
  h.commit(h.decide(h.send(), 3, donate{sum{1}}), 1);
  h.run(4, check_savings{});
  h.commit_late();
  CHECK_THAT(h.violations(), Contains("the transactions have no serial order") && Contains("is donate"));
}

TEST_CASE("serializability: given an overlapping step whose reply has changed, then its coordinator must have run on the final reply") {
  scripted_run h;
  h.fill_wallets(1);
  const auto gift = h.decide(h.send(), 3, donate{sum{1}});
  h.run(1, top_up{person{1}, sum{1}});
  h.commit(gift);
  CHECK_THAT(h.violations(), Contains("neither a committed step nor a committed state answers the ask put_in"));
}

TEST_CASE("serializability: given a participant that got a tentative reply, then it must decide the same on the final reply") {
  const bool uses_reply = GENERATE(false, true);
  scripted_run h;
  h.fill_wallets(5);
  const auto errand = h.decide(h.send(), 3, send_gift{flag{uses_reply}});
  h.run(2, top_up{person{2}, sum{1}});
  h.commit(errand);
  if (uses_reply)
    CHECK_THAT(h.violations(), Contains("it decides in another way") || Contains("answers the ask pass_gift"));
  else
    CHECK_THAT(h.violations(), passes);
}

TEST_CASE("serializability: given a read of an old state, then it is an anomaly only if the change was acknowledged before the request") {
  const bool was_acknowledged = GENERATE(false, true), has_record = GENERATE(false, true);
  scripted_run h;
  h.fill_wallets(1);
  const auto change = h.decide(h.send(), 2, top_up{person{2}, sum{1}});
  h.commit(change);
  if (was_acknowledged) h.respond(change);
  h.lag = 1;
  const auto reader = h.decide(h.send(), 1, peek{});
  if (has_record) h.commit(reader);
  if (!was_acknowledged) h.respond(change);
  if (!has_record) CHECK_THAT(h.violations(), passes);  // without a record or a response, it is no transaction
  h.respond(reader);
  if (was_acknowledged)
    CHECK_THAT(h.violations(), Contains("is peek {} at wallet/1 (request 4)") && Contains("a client had the response of T1 before T2"));
  else
    CHECK_THAT(h.violations(), passes);
}

TEST_CASE("serializability: given a read of a wallet that does not exist, then it precedes the wallet's creation") {
  scripted_run h;
  h.run(1, top_up{person{1}, sum{1}});
  h.run(7, top_up{person{2}, sum{1}});  // the read has activated this key with another id
  h.run(1, peek{});
  CHECK_THAT(h.violations(), Contains("before T1 recorded CashChanged {\"person\":2,\"cash\":1} at wallet/7"));
}

TEST_CASE("serializability: given a message whose transaction misses a step of its cause, then that is found on every route") {
  const std::string route = GENERATE("policy", "other shard", "timer", "call");
  const bool is_step_late = GENERATE(false, true);
  scripted_run h;
  h.fill_wallets(5);
  const auto cause = h.decide(h.send(), 3, move_cash{person{1}, sum{2}});
  storage::outbox_ref message{{}, {h.commit(cause, is_step_late ? 2 : 0), 1}};
  if (route != "policy")
    message = h.pass_on([&](storage::journal_record& r) {
      if (route == "timer") r.fired.emplace_back(1, message.id);
      if (route == "call") r.consumed.push_back({{0, storage::call_partition}, message.id});
      if (route != "other shard") return;
      r.arrived_from = 0;
      r.messages.front().first_id = message.id;
    });
  auto effect = h.decide({cause.request}, 3, write_statement{person{2}});
  effect.steps.back().record.consumed = {message};
  h.commit(effect);
  h.commit_late();
  CAPTURE(route);
  if (is_step_late)
    CHECK_THAT(h.violations(), Contains("T1 caused T2") && Contains("T2 is write_statement"));
  else
    CHECK_THAT(h.violations(), passes);
}

TEST_CASE("serializability: given two transactions that look up reference data and change it, then one must see the other") {
  scripted_run h;
  const auto first = h.decide(h.send(), 1, add_article{title{1}, sum{1}});
  h.commit(first);
  h.lag = GENERATE(0U, 1U);
  h.commit(h.decide(h.send(), 2, add_article{title{2}, sum{1}}));
  if (h.lag > 0)
    CHECK_THAT(h.violations(), Contains("T1 looked up 'article' before T2") && Contains("T2 looked up 'article' before T1"));
  else
    CHECK_THAT(h.violations(), passes);
}

TEST_CASE("serializability: given a lookup of an old price, then it is an anomaly only if the new price was acknowledged before") {
  const bool was_acknowledged = GENERATE(false, true), was_same_before = GENERATE(false, true);
  scripted_run h;
  h.fill_wallets(9);
  h.run(1, add_article{title{1}, sum{1}});
  if (was_same_before)
    for (const std::int64_t price : {3, 1}) h.run(1, reprice{sum{price}});
  const auto change = h.decide(h.send(), 1, reprice{sum{2}});
  h.commit(change);
  if (was_acknowledged) h.respond(change);
  h.lag = 1;
  h.commit(h.decide(h.send(), 1, buy_first_article{person{1}}));
  if (was_acknowledged)
    CHECK_THAT(h.violations(), Contains("looked up 'article' before T") && Contains("a client had the response"));
  else
    CHECK_THAT(h.violations(), passes);
}

TEST_CASE("serializability: given a lookup of a price that was replaced and returns only later, then that is found") {
  scripted_run h;
  h.fill_wallets(9);
  h.run(1, add_article{title{1}, sum{1}});
  h.run(1, reprice{sum{2}});
  h.lag = 1;
  const auto purchase = h.decide(h.send(), 1, buy_first_article{person{1}});
  h.lag = 0;
  h.commit(purchase);
  const bool returns_later = GENERATE(false, true);
  if (returns_later) h.respond(purchase);
  h.run(1, reprice{sum{1}});
  if (returns_later)
    CHECK_THAT(h.violations(), Contains("looked up 'article' before T"));
  else
    CHECK_THAT(h.violations(), passes);
}

TEST_CASE("serializability: given a lookup that misses an acknowledged row, then that is found for an id and for a key") {
  const bool by_key = GENERATE(false, true);
  scripted_run h;
  h.run(1, found_club{title{1}});
  h.lag = GENERATE(0U, 1U);
  h.commit(h.decide(h.send(), 1, visit_club{title{1}, flag{by_key}}));
  if (h.lag > 0)
    CHECK_THAT(h.violations(), Contains("looked up 'club' before T"));
  else
    CHECK_THAT(h.violations(), passes);
}

TEST_CASE("serializability: given a lookup of a row that never commits, then that is found") {
  scripted_run h;
  h.commit(h.decide(h.send(), 1, found_club{title{1}}));
  const auto visit = h.decide(h.send(), 1, visit_club{title{1}, flag{true}});
  h.journal.clear();
  h.commit(visit);
  CHECK_THAT(h.violations(), Contains("looked up 'club', and got a result that no committed state gives"));
}

TEST_CASE("serializability: given members that each find another member, then one of them must have been the first") {
  scripted_run h;
  h.commit(h.decide(h.send(), 1, join{}));
  const auto second = h.decide(h.send(), 2, join{});
  h.journal.clear();
  h.commit(second);
  h.commit(h.decide(h.send(), 1, join{}));
  CHECK_THAT(h.violations(), Contains("looked up 'member' after T"));
}

TEST_CASE("serializability: given a lookup whose result changes between two rounds, then that is found") {
  scripted_run h;
  h.fill_wallets(9);
  h.run(1, add_article{title{1}, sum{1}});
  auto purchase = h.send();
  purchase.meanwhile = [&](int pause) { pause == 1 ? h.run(1, reprice{sum{3}}) : void(); };
  h.commit(h.decide(purchase, 2, buy_first_article{person{1}}));
  CHECK_THAT(h.violations(), Contains("a lookup is not stable: buy_first_article {\"person\":1} at errand/2 looked up 'article'"));
}

TEST_CASE("serializability: given two members that each find no other member, then that is found") {
  scripted_run h;
  h.commit(h.decide(h.send(), 1, join{}));
  h.lag = GENERATE(0U, 1U);
  h.commit(h.decide(h.send(), 2, join{}));
  if (h.lag > 0)
    CHECK_THAT(h.violations(), Contains("T2 searched 'member', and did not find the row for which T1 recorded MemberJoined"));
  else
    CHECK_THAT(h.violations(), passes);
}

TEST_CASE("serializability: given overlapping steps that do not commute, then they are serializable in the order of the journal") {
  scripted_run h;
  h.fill_wallets(1);
  for (const bool label : {true, true, false}) h.run(1, set_label{person{1}, flag{label}});
  CHECK_THAT(h.violations(), passes);
}

TEST_CASE("serializability: given a request that commits twice, then that is a violation if it has an idempotency key") {
  scripted_run h;
  h.fill_wallets(5);
  const auto request = h.send();
  for (const auto id : {3U, 4U}) h.commit(h.decide(request, id, move_quietly{person{1}, sum{1}}));
  CHECK_THAT(h.violations(), passes);
  h.requests.back().keyed = true;
  CHECK_THAT(h.violations(), Contains("request 3 has an Idempotency-Key, but took effect 2 times"));
}

}  // namespace crema::household::serializability_test
