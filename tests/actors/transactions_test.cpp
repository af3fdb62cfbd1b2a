// The promises of docs/explanation/transactions.md, within one shard and across three. The accounts of a small bank run scripts of asks.
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/send.hpp>
#include <crema/system_builder.hpp>
#include <nlohmann/json.hpp>

#include "actors/supervision/services.hpp"
#include "actors/transactions/remote/ask_message.hpp"
#include "core/encoding/json.hpp"
#include "testkit/rng.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::transactions_test {

using namespace std::chrono_literals;
using actors::ask_message;
using Catch::Contains;
using nlohmann::json;

struct branch {
  std::int64_t branch = 0;
  static field_list fields() { return {field<&branch::branch>("branch")}; }
};
struct amount {
  std::int64_t amount = 0;
  static field_list fields() { return {field<&amount::amount>("amount")}; }
};
struct balance {
  std::int64_t balance = 0;
  static field_list fields() { return {field<&balance::balance>("balance")}; }
};
/// The balance in the last reply that a script got from an account.
struct seen {
  std::int64_t seen = 0;
  static field_list fields() { return {field<&seen::seen>("seen")}; }
};
struct instruction {
  std::string verb;
  std::int64_t at = 0, amount = 0, next = 0;
  static field_list fields() {
    return {field<&instruction::verb>("verb"), field<&instruction::at>("at"), field<&instruction::amount>("amount"),
            field<&instruction::next>("next")};
  }
};
struct step : facts<instruction> {};
struct script {
  std::vector<step> steps;
  std::int64_t after_ms = 0;  ///< > 0: a timer starts it
  static field_list fields() { return {field<&script::steps>("steps").items(0, 16), field<&script::after_ms>("afterMs")}; }
};

struct account : state<"account", branch, balance, seen> {};
struct opened : event<"Opened", branch, balance> {};
struct changed : event<"Changed", amount, balance, seen> {};
struct open_account : command<"open_account", branch> {};
/// Asks for each step in turn, and then changes the account's own balance.
struct perform : command<"perform", amount, script> {};
/// Changes the balance, and is declared to overlap.
struct tally : command<"tally", amount> {};
/// Like `tally`, but changes nothing once there is a locker. With several shards, all must be asked for that.
struct stamp : command<"stamp", amount> {};
struct show_balance : command<"show_balance"> {};
/// No step changes its answer.
struct show_branch : command<"show_branch"> {};

struct locker : state<"locker", amount> {};
struct rented : event<"Rented", amount> {};
/// The amount is the locker's key.
struct rent : command<"rent", amount> {};
/// Is rejected if the locker exists.
struct check_vacant : command<"check_vacant", amount> {};
/// When an account pays `jackpot`, each account whose balance is the opening one plus that gets 1.
struct pay_bonus : command<"pay_bonus"> {};

struct clerk : state<"clerk"> {};
struct approve : command<"approve"> {};
struct decline : command<"decline"> {};

struct audit : state<"audit", balance> {};
struct audited : event<"Audited", balance> {};
struct audit_change : command<"audit_change", amount> {};
struct turnover : row<"turnover", amount> {};

constexpr std::int64_t opening_balance = 100, jackpot = 77;
constexpr auto clerk_time = 300ms;

step change(std::int64_t at, std::int64_t by) { return {{instruction{"change", at, by}}}; }
step change_overlapping(std::int64_t at, std::int64_t by) { return {{instruction{"tally", at, by}}}; }
step change_stamped(std::int64_t at, std::int64_t by) { return {{instruction{"stamp", at, by}}}; }
step rent_locker(std::int64_t key) { return {{instruction{"rent", 0, key}}}; }
step change_by_timer(std::int64_t at, std::int64_t by) { return {{instruction{"timer", at, by}}}; }
/// The account `at` asks the account `to` in its turn.
step forward(std::int64_t at, std::int64_t to, std::int64_t sum) { return {{instruction{"forward", at, sum, to}}}; }
/// Asks the accounts `at`, `at + stride` and `at + 2 * stride` at once.
step change_three(std::int64_t at, std::int64_t stride, std::int64_t by) { return {{instruction{"three", at, by, stride}}}; }
/// The account `at` asks the account `to` for an overlapping step.
step relay_overlapping(std::int64_t at, std::int64_t to, std::int64_t by) { return {{instruction{"relay", at, by, to}}}; }
step look_at(std::int64_t at) { return {{instruction{"look", at}}}; }
step look_at_branch(std::int64_t at) { return {{instruction{"branch", at}}}; }
step look_at_locker(std::int64_t key) { return {{instruction{"vacant", 0, key}}}; }
/// The coordinator's clerk answers after `clerk_time`.
const step approval{{instruction{"approve"}}}, denial{{instruction{"decline"}}};

perform changing(std::int64_t by, std::vector<step> steps = {}, std::chrono::milliseconds after = {}) {
  return compose<perform>(amount{by}, script{std::move(steps), after.count()});
}

result<outcome> ask_for(const step& s, const given& g) {
  if (s.verb == "relay") return ask(changing(0, {change_overlapping(s.next, s.amount)})).at(s.at);
  // These two debit the balance that the previous reply has shown.
  if (s.verb == "limit seen" && g.replies_of<changed>().back().balance > opening_balance) return rejection::conflict("Too much.");
  if (s.verb.ends_with("seen")) return ask(changing(-g.replies_of<changed>().back().balance)).at(s.at);
  if (s.verb == "change") return ask(changing(s.amount)).at(s.at);
  if (s.verb == "tally") return ask<tally>(amount{s.amount}).at(s.at);
  if (s.verb == "stamp") return ask<stamp>(amount{s.amount}).at(s.at);
  if (s.verb == "stamp twice") return ask_all(ask<stamp>(amount{s.amount}).at(s.at), ask<stamp>(amount{2 * s.amount}).at(s.at));
  if (s.verb == "three") return ask_each(std::array{0, 1, 2}, [&](int i) { return ask(changing(s.amount)).at(s.at + i * s.next); });
  if (s.verb == "rent") return ask<rent>(amount{s.amount});
  if (s.verb == "timer") return ask(changing(s.amount, {}, 100ms)).at(s.at);
  if (s.verb == "forward") return ask(changing(-s.amount, {change(s.next, s.amount)})).at(s.at);
  if (s.verb == "forward twice") return ask(changing(-s.amount, {forward(s.next, s.at + 3, s.amount)})).at(s.at);
  if (s.verb == "look") return ask(show_balance{}).at(s.at);
  if (s.verb == "branch") return ask(show_branch{}).at(s.at);
  if (s.verb == "vacant") return ask<check_vacant>(amount{s.amount});
  if (s.verb == "slow and quick") return ask_all(ask(changing(s.amount, {approval})).at(s.at), ask(changing(2 * s.amount)).at(s.at));
  if (s.verb == "each other")
    return ask_all(ask(changing(1, {approval, change(s.next, 1)})).at(s.at), ask(changing(1, {approval, change(s.at, 1)})).at(s.next));
  // The rejection counts once the clerk has answered. The coordinator then pays a fine of 1.
  if (s.verb == "or fine")
    return ask_all(ask(approve{}),
                   ask(changing(s.amount)).at(s.at).recording_if_rejected<changed>(amount{-1}, balance{opening_balance - 1}, seen{}));
  if (s.verb == "approve") return ask(approve{});
  return ask(decline{});
}

result<outcome> record_change(const account& s, std::int64_t by, const given& g) {
  if (s.balance + by < 0) return rejection::conflict("Not enough money.");
  const auto replies = g.replies_of<changed>();
  return record_event<changed>(amount{by}, balance{s.balance + by}, seen{replies.empty() ? 0 : replies.back().balance});
}

result<outcome> decide(const account&, const open_account& c, const given&) { return record_event<opened>(c, balance{opening_balance}); }
result<outcome> decide(const account& s, const perform& c, const given& g) {
  if (c.after_ms > 0) return nothing().then_after(std::chrono::milliseconds(c.after_ms), changing(c.amount, c.steps));
  return g.replies.size() < c.steps.size() ? ask_for(c.steps[g.replies.size()], g) : record_change(s, c.amount, g);
}
result<outcome> decide(const account& s, const tally& c, const given& g) { return record_change(s, c.amount, g); }
result<outcome> decide(const account& s, const stamp& c, const given& g) { return record_change(s, g.any<locker>() ? 0 : c.amount, g); }
result<outcome> decide(const account& s, const pay_bonus&, const given& g) { return record_change(s, 1, g); }
result<outcome> decide(const locker&, const rent& c, const given&) { return record_event<rented>(c); }
result<outcome> decide(const account& s, const show_balance&, const given&) { return nothing().answering<changed>(s, amount{}); }
result<outcome> decide(const account& s, const show_branch&, const given&) { return nothing().answering<opened>(s, balance{}); }
result<outcome> decide(const locker&, const check_vacant&, const given& g) {
  if (g.exists) return rejection::conflict("Rented.");
  return nothing();
}
result<outcome> decide(const clerk&, const approve&, const given&) { return nothing(); }
result<outcome> decide(const clerk&, const decline&, const given&) { return rejection::conflict("Declined."); }
result<outcome> decide(const audit& s, const audit_change& c, const given&) { return record_event<audited>(balance{s.balance + c.amount}); }

void apply(rows<turnover>& all, const changed& e, const event_meta& m) {
  all.upsert(m.id, [&](turnover& t) { t.amount += e.amount; });
}

system_declaration declare_bank() {
  system_builder s("bank");
  s.context<account>("account", "account", "accounts")
      .handles<open_account, perform, tally, stamp, pay_bonus, show_balance, show_branch>()
      .records<opened, changed>()
      .asks<perform, tally, stamp, rent, check_vacant, show_balance, show_branch, approve, decline>()
      .overlaps<tally, stamp>()
      .finder("findByBalance", &account::balance)
      .colocated_with<open_account>(&branch::branch)
      .on_create<open_account>();
  s.context<clerk>("clerk", "clerk", "clerks").handles<approve, decline>();
  s.context<audit>("audit", "audit", "audits").handles<audit_change>().records<audited>();
  s.context("desk");
  s.context<locker>("locker", "locker", "lockers")
      .handles<rent, check_vacant>()
      .records<rented>()
      .keyed_by<rent, check_vacant>([](const auto& c) { return std::to_string(c.amount); });
  s.whenever<changed>()
      .when([](const changed& e) { return e.amount == -jackpot; })
      .tell_all<pay_bonus>("findByBalance", opening_balance + jackpot);
  s.whenever<changed>().tell<audit_change>();
  s.whenever<changed>().notify("desk", [](const changed& e) { return notification{"owner", std::to_string(e.amount)}; });
  s.view<turnover>("desk", "turnover", "turnovers").per_aggregate().projects<changed>();
  return std::move(s).build();
}

using answer = std::shared_ptr<testing::stepped_node::pending>;
using by_account = std::map<std::uint64_t, std::int64_t>;

/// "ok", "waits", or the detail of the rejection.
std::string outcome_of(const answer& a) { return !a->done() ? "waits" : a->ok() ? "ok" : a->answer->rejected->detail; }

bool is_of_asks(const testing::shard_message& b) { return b.is<actors::to_ask_server>() || b.is<actors::to_ask_client>(); }

bool carries(const testing::shard_message& b, ask_message::kind kind) {
  return is_of_asks(b) && std::ranges::count(ask_message::decode(b.envelope.payload).items, kind, &ask_message::item::is) > 0;
}

actors::runtime_settings slow_clerks() {
  actors::runtime_settings s;
  s.contexts["clerk"].slow_min = s.contexts["clerk"].slow_max = clerk_time;
  return s;
}

// Has the accounts 1 to 6. Account n is in the shard n modulo the number of shards.
struct bank : testing::stepped_shards {
  static constexpr std::uint64_t accounts = 6;

  explicit bank(shard_id shards, actors::runtime_settings settings = slow_clerks())
      : stepped_shards(declare_bank(), std::move(settings), shards) {
    for (std::uint64_t id = 1; id <= accounts; ++id)
      REQUIRE(home(id).ask("account", {}, compose<open_account>(branch{static_cast<std::int64_t>(id)})).resource.id == id);
    run_until_idle();
  }

  testing::stepped_node& home(std::uint64_t id) { return (*this)[static_cast<shard_id>(id % size())]; }
  void pass(std::chrono::milliseconds time) { wait(time, 10ms); }
  /// Runs as far as possible without time passing.
  template <record Command>
  answer begin(std::uint64_t id, Command c, std::chrono::milliseconds time_limit = 5s) {
    auto sent = home(id).send("account", id, std::move(c), {}, {}, time_limit);
    run_until_idle();
    return sent;
  }
  void delay_accounts(std::chrono::milliseconds by = 60ms) {
    auto& of_accounts = (*this)[0].shared().contexts[0].settings;
    of_accounts.slow_min = of_accounts.slow_max = by;
  }
  void cut_off(shard_id shard) {
    intercepts = [shard](const testing::shard_message& b) { return b.from() != b.to() && (b.from() == shard || b.to() == shard); };
  }
  void lose_all(ask_message::kind kind) {
    intercepts = [kind](const testing::shard_message& b) { return carries(b, kind); };
  }
  void kill_partition_of(std::uint64_t id) {
    auto& shared = home(id).shared();
    caf::anon_send_exit(shared.directory.partition(shared.locations.queue_of({0, id, {}})).get(), caf::exit_reason::kill);
  }

  account row(std::uint64_t id) { return home(id).row<account>("account", id).value(); }
  /// The accounts whose balance is not the opening one, with the difference.
  by_account gains() {
    by_account all;
    for (const auto& [id, a] : rows<account>("account"))
      if (a.balance != opening_balance) all[id] = a.balance - opening_balance;
    return all;
  }
  std::vector<changed> changes_of(std::uint64_t id) {
    std::vector<changed> all;
    event_query every;
    every.limit = 10000;
    for (const auto& e : home(id).node().events(every).events)
      if (const auto* const c = e.event.as<changed>(); c != nullptr && e.id == id) all.push_back(*c);
    return all;
  }
  json locks(std::uint64_t id) {
    auto all = json::array();
    const auto report = home(id).node().show(operations::list_locks{});
    for (const auto& lock : report.at("locks"))
      if (lock.at("aggregate") == "account/" + std::to_string(id)) all.push_back(lock);
    return all;
  }
  /// The sum of all shards.
  std::int64_t metric(const std::string& series) {
    std::int64_t sum = 0;
    for (shard_id shard = 0; shard < size(); ++shard) {
      const auto text = (*this)[shard].node().metrics();
      const auto at = text.find("\n" + series + " ");
      REQUIRE(at != std::string::npos);
      sum += std::stoll(text.substr(at + series.size() + 2));
    }
    return sum;
  }

  std::int64_t repeats() { return metric("crema_transaction_repeats_total"); }

  void check_no_trace() {
    CHECK(gains().empty());
    CHECK(rows<audit>("audit").empty());
    CHECK(rows_in(storage::table::timers) + rows_in(storage::table::views) == 0);
    for (std::uint64_t id = 1; id <= accounts; ++id) {
      CHECK(changes_of(id).empty());
      CHECK(home(id).sink->tries.empty());
    }
  }
  /// Waits until all has ended. Checks that the events, the policy's receivers and the view agree with the rows, and returns gains().
  by_account settle() {
    intercepts = {};
    wait(3s, 50ms);
    for (std::uint64_t id = 1; id <= accounts; ++id) {
      CAPTURE(id);
      std::int64_t gain = 0;
      for (const auto& e : changes_of(id)) {
        CHECK(e.balance == opening_balance + (gain += e.amount));
        CHECK(e.balance >= 0);
      }
      CHECK(row(id).balance == opening_balance + gain);
      CHECK(home(id).row<audit>("audit", id).value_or(audit{}).balance == gain);
      CHECK(home(id).view_row<turnover>(0, id).value_or(turnover{}).amount == gain);
      CHECK(locks(id).empty());
    }
    CHECK(rows_in(storage::table::deadletters) == 0);
    check_at_rest();
    return gains();
  }
};

/// Runs the test case in one shard, and again in three.
shard_id each_layout() { return GENERATE(shard_id{1}, shard_id{3}); }

// Whole or nothing

TEST_CASE("transactions: a rejected transaction leaves no event, row, message, timer or notification, and nobody has seen one") {
  bank b(each_layout());
  const auto sent = b.begin(1, changing(-9, {change(2, 5), change_by_timer(3, 4), forward(4, 5, 1), denial}));
  b.pass(clerk_time - 10ms);
  for (const auto id : {2U, 3U, 4U, 5U}) CHECK(b.locks(id).size() == 1);
  b.check_no_trace();
  CHECK(b.settle().empty());
  CHECK(outcome_of(sent) == "Declined.");
  b.check_no_trace();
  CHECK(b.metric("crema_steps_dropped_total") == 4);
}

TEST_CASE("transactions: a transaction that commits records each step once, with its messages, timers and notifications") {
  bank b(each_layout());
  const auto sent = b.begin(1, changing(-9, {change(2, 5), change_by_timer(3, 4), forward(4, 5, 1), approval}));
  b.pass(clerk_time - 10ms);
  b.check_no_trace();
  CHECK(b.settle() == by_account{{1, -9}, {2, 5}, {3, 4}, {4, -1}, {5, 1}});
  CHECK(outcome_of(sent) == "ok");
  std::size_t notifications = 0;
  for (shard_id shard = 0; shard < b.size(); ++shard) notifications += b[shard].sink->delivered.size();
  CHECK(notifications == 5);
}

TEST_CASE("transactions: a rejection at any depth of a transaction drops all of its steps") {
  bank b(each_layout());
  const auto sent = GENERATE(changing(-101, {forward(2, 3, 1)}),               // by the coordinator
                             changing(0, {change(4, 1), forward(2, 3, 101)}),  // in the middle
                             changing(0, {change(4, 1), forward(2, 3, -101)}));
  CHECK(outcome_of(b.begin(1, sent)) == "Not enough money.");
  CHECK(b.settle().empty());
  b.check_no_trace();
}

// Serializable decisions

TEST_CASE("transactions: a pending credit cannot be spent") {
  bank b(each_layout());
  const bool commits = GENERATE(false, true), is_asked = GENERATE(false, true);
  CAPTURE(b.size(), commits, is_asked);
  (void)b.begin(1, changing(-50, {change(2, 50), commits ? approval : denial}));
  const auto spent = is_asked ? b.begin(3, changing(0, {change(2, -150)})) : b.begin(2, changing(-150));
  b.pass(clerk_time - 10ms);
  CHECK(outcome_of(spent) == "waits");
  CHECK(b.settle() == (commits ? by_account{{1, -50}, {2, -100}} : by_account{}));
  CHECK(outcome_of(spent) == (commits ? "ok" : "Not enough money."));
}

TEST_CASE("transactions: no rejection rests on a pending debit") {
  bank b(each_layout());
  (void)b.begin(1, changing(100, {change(2, -100), denial}));
  const auto spent = b.begin(2, changing(-100));
  CHECK(b.settle() == by_account{{2, -100}});
  CHECK(outcome_of(spent) == "ok");
}

TEST_CASE("transactions: a transaction that asks one participant again sees its own steps there") {
  bank b(each_layout());
  CHECK(outcome_of(b.begin(1, changing(0, {change(2, 50), change(2, -150), change(2, -1)}))) == "Not enough money.");
  CHECK(outcome_of(b.begin(1, changing(0, {change(2, 50), forward(3, 2, 7), change(2, -150), look_at(2)}))) == "ok");
  CHECK(b.row(1).seen == 7);
  CHECK(b.settle() == by_account{{2, -93}, {3, -7}});
  CHECK(b.changes_of(2).size() == 3);
}

TEST_CASE("transactions: a transaction can read its own coordinator, and cannot change it") {
  bank b(each_layout());
  CHECK_THAT(outcome_of(b.begin(1, changing(1, {forward(2, 1, 5)}))),
             Contains("form a cycle: account/") && Contains("account/2 asks account/1"));
  CHECK(outcome_of(b.begin(1, changing(1, {look_at(1)}))) == "ok");
  CHECK(b.row(1).seen == opening_balance);
  CHECK(b.settle() == by_account{{1, 1}});
}

TEST_CASE("transactions: two asks of one transaction to one aggregate take turns") {
  bank b(each_layout());
  const auto sent = b.begin(1, changing(0, {{{instruction{"slow and quick", 2, -10}}}}));
  CHECK(b.settle() == by_account{{2, -30}});
  CHECK(b.changes_of(2).at(0).amount == -10);
  CHECK((sent->ok() && b.repeats() == 0));
}

TEST_CASE("transactions: asks of one transaction that wait for each other are rejected at once, and the error names the cycle") {
  bank b(each_layout());
  const auto sent = b.begin(1, changing(0, {{{instruction{"each other", 2, 0, 3}}}}));
  b.pass(clerk_time);
  REQUIRE(sent->done());
  CHECK(sent->answer->rejected.value().kind == rejection_kind::conflict);
  CHECK_THAT(outcome_of(sent), Contains("account/2 asks account/3") && Contains("account/3 asks account/2") && !Contains("account/1"));
  CHECK(b.settle().empty());
}

TEST_CASE("transactions: a timer whose transaction waits for itself becomes a dead letter at its first attempt") {
  bank b(each_layout());
  (void)b.begin(1, changing(0, {forward(2, 2, 1)}, 100ms));
  b.pass(200ms);
  CHECK(b.rows_in(storage::table::deadletters) == 1);
  CHECK(outcome_of(b.begin(1, changing(-1, {change(2, 1)}))) == "ok");
}

// Reads

TEST_CASE("transactions: what an ask has read stays true until its transaction ends") {
  bank b(each_layout());
  const auto reader = b.begin(1, changing(0, {look_at(2), approval}));
  CHECK(b.locks(2).at(0).at("coordinator") == "account/1");
  CHECK(outcome_of(b.begin(4, changing(0, {look_at(2)}))) == "ok");
  const auto how = GENERATE(range(0, 4));
  CAPTURE(b.size(), how);
  const auto writer = how == 0   ? b.begin(2, changing(5))
                      : how == 1 ? b.begin(2, compose<tally>(amount{5}))
                      : how == 2 ? b.begin(3, changing(0, {change_overlapping(2, 5)}))
                                 : b.begin(2, changing(5, {look_at(3)}));
  b.pass(clerk_time - 10ms);
  CHECK(outcome_of(writer) == "waits");
  CHECK(b.settle() == by_account{{2, 5}});
  CHECK((reader->ok() && writer->ok() && b.repeats() == 0));
}

TEST_CASE("transactions: an ask that only reads waits for an intent that would change its answer") {
  bank b(each_layout());
  const bool commits = GENERATE(false, true), cancel_out = GENERATE(false, true);
  CAPTURE(b.size(), commits, cancel_out);
  (void)b.begin(1, changing(0, {change_overlapping(2, 50), commits ? approval : denial}));
  if (cancel_out) (void)b.begin(4, changing(0, {change_overlapping(2, -50), denial}));
  const auto reader = b.begin(3, changing(0, {look_at(2)}));
  CHECK(outcome_of(reader) == "waits");
  (void)b.settle();
  CHECK(b.row(3).seen == opening_balance + (commits ? 50 : 0));
}

TEST_CASE("transactions: a reader and the steps that leave its answer unchanged do not wait for each other") {
  bank b(each_layout());
  (void)b.begin(1, changing(0, {look_at_branch(2), change_overlapping(2, -1), approval}));
  CHECK(outcome_of(b.begin(3, changing(0, {look_at_branch(2), change_overlapping(2, -2)}))) == "ok");
  (void)b.begin(4, changing(0, {look_at_branch(5), approval}));
  (void)b.begin(6, changing(0, {change(5, 4), approval}));
  CHECK(outcome_of(b.begin(3, changing(0, {look_at_branch(5), look_at(6)}))) == "ok");  // the decision of 6 has no step yet
  CHECK(b.settle() == by_account{{2, -3}, {5, 4}});
  CHECK(b.metric(R"(crema_conflicts_total{context="account"})") == 0);
}

TEST_CASE("transactions: an aggregate that an ask has not found is not created until its transaction ends") {
  bank b(each_layout());
  const auto reader = b.begin(1, changing(0, {look_at_locker(7), approval, look_at_locker(7)}));
  const auto creator = b.begin(2, changing(0, {rent_locker(7)}));
  CHECK(outcome_of(creator) == "waits");
  (void)b.settle();
  CHECK((reader->ok() && creator->ok()));
}

TEST_CASE("transactions: of two transactions that each read the aggregate that the other changes, the second sees the first") {
  bank b(each_layout());
  const auto first = b.begin(1, changing(-70, {look_at(2), approval}));
  b.pass(10ms);
  const auto second = b.begin(2, changing(-80, {look_at(1), approval}));
  CHECK(b.settle() == by_account{{1, -70}, {2, -80}});
  CHECK((b.row(1).seen == opening_balance && b.row(2).seen == opening_balance - 70));
  CHECK((first->ok() && second->ok() && b.metric("crema_deadlocks_total") == 1));
}

TEST_CASE("transactions: a rejection stays true until the coordinator has recorded it") {
  bank b(each_layout());
  const auto fined = b.begin(1, changing(0, {{{instruction{"or fine", 2, -150}}}}));
  (void)b.begin(3, changing(0, {change(2, 100), look_at(1)}));
  CHECK(b.settle() == by_account{{1, -1}, {2, 100}});
  CHECK(outcome_of(fined) == "Not enough money.");
  CHECK(b.row(3).seen == opening_balance - 1);
}

TEST_CASE("transactions: the record of a rejection waits for the readers of its aggregate") {
  bank b(each_layout());
  const auto fined = b.begin(1, changing(0, {{{instruction{"or fine", 2, -150}}}}));
  (void)b.begin(3, changing(0, {look_at(1), approval, approval, look_at(1)}));
  CHECK(b.settle() == by_account{{1, -1}});
  CHECK(outcome_of(fined) == "Not enough money.");
  CHECK(b.row(3).seen == opening_balance);
}

TEST_CASE("transactions: readers that keep coming do not starve a writer") {
  bank b(each_layout());
  (void)b.begin(1, changing(0, {look_at(2), approval}));
  const auto writer = b.begin(2, changing(5));
  b.pass(200ms);
  (void)b.begin(3, changing(0, {look_at(2), approval}));
  b.pass(110ms);
  CHECK(outcome_of(writer) == "ok");
  (void)b.settle();
  CHECK(b.row(3).seen == opening_balance + 5);
}

TEST_CASE("transactions: a participant that only reads stores nothing, and gets no commit decision") {
  bank b(3);
  const auto records = b.home(2).rows_in(storage::table::journal);
  b.intercepts = [](const testing::shard_message& batch) {
    CHECK_FALSE(carries(batch, ask_message::kind::commit));
    return false;
  };
  CHECK(outcome_of(b.begin(1, changing(1, {look_at(2), look_at(5)}))) == "ok");
  CHECK(b.locks(2).empty());
  CHECK(b.home(2).rows_in(storage::table::journal) == records);
}

TEST_CASE("transactions: given a shard that loses a shared lock, then the reader runs again, however it would have ended") {
  bank b(3);
  const auto last = GENERATE(look_at(3), look_at(5), denial);
  CAPTURE(last.verb, last.at);
  const auto reader = b.begin(1, changing(0, {look_at(2), approval, last}));
  b.home(2).crash();
  b.run_until_idle();
  CHECK(outcome_of(b.begin(2, changing(5))) == "ok");
  const auto other = b.begin(4, changing(0, {look_at(5)}));  // the coordinator's shard learns of the new leader
  b.pass(50ms);
  REQUIRE(other->ok());
  const auto repeats = b.repeats();
  (void)b.settle();
  CHECK(outcome_of(reader) == (last.verb == "look" ? "ok" : "Declined."));
  CHECK(b.repeats() == repeats + 1);
}

TEST_CASE("transactions: a shared lock is dropped while its coordinator's shard is down") {
  bank b(3);
  (void)b.begin(1, changing(0, {look_at(2), approval}));
  b.cut_off(1);
  const auto writer = b.begin(2, changing(5));
  b.pass(1500ms);
  CHECK(outcome_of(writer) == "ok");
}

TEST_CASE("transactions: a read that follows from a commit does not overtake the commit decision") {
  bank b(3);
  b.lose_all(ask_message::kind::commit);
  (void)b.begin(1, changing(-50, {change(2, 50)}));
  (void)b.begin(1, changing(0, {look_at(2)}));
  b.pass(500ms);
  (void)b.settle();
  CHECK(b.row(1).seen == opening_balance + 50);
}

// Conflicts

TEST_CASE("transactions: commands that wait for an intent are handled in the order of their arrival") {
  bank b(each_layout());
  (void)b.begin(1, changing(0, {change(2, 1), approval}));
  for (const auto by : {2, 3, 4, 5}) {
    (void)(by == 3 ? b.begin(3, changing(0, {change(2, by)})) : b.begin(2, changing(by)));
    b.pass(10ms);
  }
  CHECK(b.settle() == by_account{{2, 15}});
  for (std::int64_t by = 0; const auto& e : b.changes_of(2)) CHECK(e.amount == ++by);
}

TEST_CASE("transactions: only its deadline ends a request that waits, and durable messages wait without becoming dead letters") {
  bank b(each_layout());
  (void)b.begin(2, changing(2, {}, 100ms));
  (void)b.begin(3, changing(-3, {change(2, 3)}, 100ms));
  std::vector<step> slow(16, approval);
  slow.front() = change(2, 1);
  const auto holder = b.begin(1, changing(-1, slow), 10s);
  const auto hasty = b.begin(2, changing(40), 1s), hasty_transaction = b.begin(4, changing(0, {change(2, 50)}), 1s);
  b.pass(900ms);
  CHECK((!hasty->done() && !hasty_transaction->done()));
  b.pass(200ms);
  for (const auto& late : {hasty, hasty_transaction}) CHECK(late->answer.value().rejected.value().kind == rejection_kind::timed_out);
  b.pass(3s);
  CHECK(b.gains().empty());
  b.pass(3s);
  CHECK(b.settle() == by_account{{1, -1}, {2, 6}, {3, -3}});
  CHECK(outcome_of(holder) == "ok");
}

TEST_CASE("transactions: a transaction is not rejected for the room that its own asks take") {
  actors::runtime_settings tiny;
  tiny.mailbox_max = 1;
  const auto stride = GENERATE(0, 1);
  if (stride != 0) tiny.contexts["account"].bulkhead = {.concurrent_max = 1, .queued_max = 0};
  bank b(each_layout(), tiny);
  b.begin(1, changing(-3, {change_three(2, stride, 1)}, 100ms));
  CHECK(b.settle() == (stride == 0 ? by_account{{1, -3}, {2, 3}} : by_account{{1, -3}, {2, 1}, {3, 1}, {4, 1}}));
}

TEST_CASE("transactions: a busy bulkhead admits all asks of a transaction, or none") {
  actors::runtime_settings tiny;
  tiny.contexts["account"].bulkhead = {.concurrent_max = 1, .queued_max = 1};
  bank b(1, tiny);
  b.delay_accounts();
  b.begin(5, changing(0, {change(6, 1)}));
  b.pass(10ms);
  const auto admitted = b.begin(1, changing(0, {change_three(2, 1, 1)}));
  b.pass(10ms);
  const auto late = b.begin(2, changing(0, {change_three(3, 1, 1)}));
  CHECK(b.settle() == by_account{{2, 1}, {3, 1}, {4, 1}, {6, 1}});
  CHECK(outcome_of(admitted) == "ok");
  CHECK(outcome_of(late) == "Too many requests wait for 'account'. Try again later.");
}

TEST_CASE("transactions: a transaction with more asks than a circuit has probes closes it") {
  actors::runtime_settings settings;
  settings.contexts["account"].bulkhead = {.call_timeout = 50ms, .consecutive_errors = 1, .open_time = 500ms, .half_open_probes = 2};
  bank b(1, settings);
  const auto& circuit = b[0].shared().contexts[0].bulkhead.state;
  b.delay_accounts();
  b.begin(1, changing(0, {change(2, 1)}));
  b.pass(200ms);
  REQUIRE(circuit == actors::circuit_state::open);
  b.delay_accounts(0ms);
  b.begin(1, changing(0, {change_three(2, 1, 1)}, 100ms));
  CHECK(b.settle() == by_account{{2, 1}, {3, 1}, {4, 1}});
  CHECK(circuit == actors::circuit_state::closed);
}

TEST_CASE("transactions: a transaction that can never fit into a bulkhead fails with the limit's name, and is not retried for ever") {
  actors::runtime_settings tiny;
  auto& accounts = tiny.contexts["account"];
  accounts.bulkhead = {.concurrent_max = 1, .queued_max = 0, .call_timeout = 100ms};
  const bool is_nested = GENERATE(false, true);
  bank b(1, tiny);
  if (!is_nested) b.delay_accounts();
  const auto too_much = is_nested ? forward(2, 3, 1) : change_three(2, 1, 1);
  const auto sent = b.begin(1, changing(0, {too_much}));
  b.pass(1s);
  CHECK_THAT(outcome_of(sent), Contains("Raise account.bulkhead.maxConcurrent, which is 1."));
  b.begin(1, changing(0, {too_much}, 100ms));
  b.pass(5s);
  CHECK(b.rows_in(storage::table::deadletters) == 1);
  CHECK(b.gains().empty());
}

TEST_CASE("transactions: of two transactions that wait for each other, the younger runs again unseen, and both succeed") {
  bank b(each_layout());
  const bool pay_each_other = GENERATE(false, true);
  CAPTURE(b.size(), pay_each_other);
  const auto older =
      b.begin(1, changing(-3, pay_each_other ? std::vector{approval, change(2, 3)} : std::vector{change(3, 1), approval, change(4, 2)}));
  b.pass(10ms);
  const auto younger = b.begin(
      2, changing(-30, pay_each_other ? std::vector{approval, change(1, 30)} : std::vector{change(4, 10), approval, change(3, 20)}));
  b.pass(clerk_time + 10ms);
  CHECK(outcome_of(older) == "ok");
  CHECK(b.settle() == (pay_each_other ? by_account{{1, 27}, {2, -27}} : by_account{{1, -3}, {2, -30}, {3, 21}, {4, 12}}));
  CHECK((outcome_of(younger) == "ok" && younger->answers == 1));
  CHECK(b.metric("crema_transaction_repeats_total") == 1);
  CHECK_THAT(reports::write(b.home(2).node().read(operations::trace_causes{0, 2})->write()).dump(), Contains(R"("kind":"repeat")"));
}

TEST_CASE("transactions: a transaction that makes an older one wait goes on, as long as it waits for no transaction itself") {
  bank b(each_layout());
  const auto older = b.begin(1, changing(0, {approval, change(3, 1)}));
  b.pass(100ms);
  const auto younger = b.begin(2, changing(0, {change(3, 2), approval}));
  CHECK(b.settle() == by_account{{3, 3}});
  CHECK((older->ok() && younger->ok()));
  CHECK(b.changes_of(3).at(0).amount == 2);
  CHECK(b.metric("crema_transaction_repeats_total") == 0);
}

TEST_CASE("transactions: transactions that take their locks in one order wait, and none is aborted") {
  bank b(each_layout());
  // The youngest holds 5 and waits for 6, while the oldest comes to wait for 5.
  const auto oldest = b.begin(1, changing(0, {approval, change(5, 1), change(6, 1)}));
  const auto holder = b.begin(2, changing(0, {change(6, 2), approval, approval}));
  const auto youngest = b.begin(3, changing(0, {change(5, 4), change(6, 4)}));
  CHECK(b.settle() == by_account{{5, 5}, {6, 7}});
  CHECK((oldest->ok() && holder->ok() && youngest->ok() && b.repeats() == 0));
}

TEST_CASE("transactions: of three transactions in a cycle, only the youngest runs again, also if the first probes are lost") {
  bank b(each_layout());
  const bool loses_probes = GENERATE(false, true);
  std::vector<answer> sent;
  for (const auto coordinator : {1, 2, 3}) {
    sent.push_back(b.begin(static_cast<std::uint64_t>(coordinator), changing(0, {change(4 + coordinator % 3, coordinator), approval,
                                                                                 change(4 + (coordinator + 1) % 3, coordinator)})));
    b.pass(10ms);
  }
  if (loses_probes) b.lose_all(ask_message::kind::search);
  b.pass(clerk_time);
  CHECK(b.repeats() == (loses_probes && b.size() > 1 ? 0 : 1));
  CHECK(b.settle() == by_account{{4, 5}, {5, 4}, {6, 3}});
  CHECK((std::ranges::all_of(sent, &testing::stepped_node::pending::ok) && b.repeats() == 1));
  CHECK_THAT(reports::write(b.home(3).node().read(operations::trace_causes{0, 3})->write()).dump(), Contains(R"("kind":"repeat")"));
}

TEST_CASE("transactions: a wait that closes two cycles ends both, also if one victim has its coordinator in another shard") {
  bank b(3);
  const auto local_coordinator = b.home(2).ask("account", {}, compose<open_account>(branch{2})).resource.id;  // in the shard of 2 and 5
  const auto older = b.begin(2, changing(1, {approval, change(5, 1)}));
  b.pass(10ms);
  const auto local = b.begin(local_coordinator, changing(0, {look_at(5), change(2, 2)}));
  const auto remote = b.begin(1, changing(0, {look_at(5), change(2, 4)}));
  b.pass(clerk_time + 50ms);
  CHECK((older->ok() && local->ok() && remote->ok()));
  CHECK(b.settle() == by_account{{2, 7}, {5, 1}});
}

TEST_CASE("transactions: a reader does not deadlock with an intent that leaves its answer unchanged") {
  bank b(each_layout());
  (void)b.begin(1, changing(0, {change_overlapping(2, 5), approval, approval}));
  (void)b.begin(3, changing(0, {change_overlapping(2, 0), approval, change(4, 1)}));
  (void)b.begin(5, changing(0, {change(4, 2), look_at(2)}));
  CHECK(b.settle() == by_account{{2, 5}, {4, 3}});
  CHECK(b.repeats() == 0);
}

TEST_CASE("transactions: a command that could not get its turn in time is rejected as overload, long before its deadline") {
  bank b(each_layout());
  std::vector<answer> sent;
  for (int i = 0; i < 30; ++i) sent.push_back(b.begin(1, changing(1, {approval})));
  b.pass(4 * clerk_time);
  CHECK(outcome_of(sent.back()) == "Too many requests wait for account 1. Try again later.");
  CHECK(outcome_of(b.begin(1, changing(1), 1s)) == "Too many requests wait for account 1. Try again later.");
  b.pass(2s);
  CHECK(b.settle().at(1) >= 15);
  for (const auto& one : sent) CHECK((one->ok() || one->answer.value().rejected->kind == rejection_kind::overloaded));
}

TEST_CASE("transactions: given transfers in all directions and any order of the actors, then none fails and no money is made or lost") {
  const auto shards = each_layout();
  for (std::uint64_t seed = 1; seed <= 25; ++seed) {
    CAPTURE(shards, seed);
    bank b(shards);
    testing::rng random(seed);
    const auto step_at_random = [&] {
      auto& n = b[static_cast<shard_id>(random.below(shards))];
      if (auto& jobs = n.coordinator().jobs; !jobs.empty()) std::swap(jobs.front(), jobs[random.below(jobs.size())]);
      return (random.one_in(5) ? n.commit() : n.step()) || b.step();
    };
    std::vector<std::pair<answer, by_account>> transfers;
    for (int i = 0; i < 20; ++i) {
      std::vector<std::uint64_t> ids{1, 2, 3, 4, 5, 6};
      for (auto& id : ids) std::swap(id, ids[random.below(ids.size())]);
      const auto second = static_cast<std::int64_t>(ids[1]), third = static_cast<std::int64_t>(ids[2]);
      const auto sum = static_cast<std::int64_t>(1 + random.below(70));
      const auto credit = random.one_in(2) ? change(second, sum) : change_overlapping(second, sum);
      const auto passing_on = random.one_in(2) ? std::vector{credit, forward(second, third, sum)}
                                               : std::vector{credit, change(third, sum), change(second, -sum)};
      const bool passes_on = random.one_in(2);
      transfers.emplace_back(b.home(ids[0]).send("account", ids[0], changing(-sum, passes_on ? passing_on : std::vector{credit})),
                             by_account{{ids[0], -sum}, {ids[passes_on ? 2 : 1], sum}});
      for (auto steps = random.below(20); steps > 0; --steps) (void)step_at_random();
    }
    while (step_at_random()) {}
    b.pass(1s);
    by_account expected;
    for (const auto& [sent, moved] : transfers) {
      REQUIRE(sent->answers == 1);
      if (!sent->ok()) CHECK(outcome_of(sent) == "Not enough money.");
      for (const auto& [id, sum] : moved) expected[id] += sent->ok() ? sum : 0;
    }
    std::erase_if(expected, [](const auto& gain) { return gain.second == 0; });
    CHECK(b.settle() == expected);
  }
}

// Overlap

TEST_CASE("transactions: steps that may overlap do not wait for a slow transaction, and their running totals are right however it ends") {
  bank b(each_layout());
  const bool commits = GENERATE(false, true);
  CAPTURE(b.size(), commits);
  (void)b.begin(1, changing(0, {change_overlapping(2, -10), commits ? approval : denial}));
  b.pass(10ms);
  const auto as_slow = b.begin(3, changing(0, {change_overlapping(2, -20), approval}));
  CHECK(outcome_of(b.begin(4, changing(0, {change_overlapping(2, -3)}))) == "ok");
  CHECK(outcome_of(b.begin(2, compose<tally>(amount{-4}))) == "ok");
  CHECK(b.gains() == by_account{{2, -7}});
  b.pass(clerk_time);
  CHECK(outcome_of(as_slow) == "ok");
  CHECK(b.settle() == by_account{{2, commits ? -37 : -27}});
  CHECK(b.metric(R"(crema_conflicts_total{context="account"})") + b.metric("crema_overlap_violations_total") == 0);
}

TEST_CASE("transactions: a step that may overlap waits if its decision depends on how an intent ends") {
  bank b(each_layout());
  const bool commits = GENERATE(false, true), is_credit = GENERATE(false, true);
  CAPTURE(b.size(), commits, is_credit);
  (void)b.begin(1, changing(0, {change_overlapping(2, is_credit ? 60 : -60), commits ? approval : denial}));
  const auto dependent = b.begin(3, changing(0, {change_overlapping(2, is_credit ? -130 : -70)}));
  CHECK(outcome_of(dependent) == "waits");
  CHECK(outcome_of(b.begin(4, changing(0, {change_overlapping(2, -1)}))) == "ok");
  (void)b.settle();
  CHECK(outcome_of(dependent) == (commits == is_credit ? "ok" : "Not enough money."));
}

TEST_CASE("transactions: a step that may overlap and one that may not wait for each other") {
  bank b(each_layout());
  const auto [first, second] =
      GENERATE(std::pair(change(2, 1), change_overlapping(2, 2)), std::pair(change_overlapping(2, 1), change(2, 2)));
  (void)b.begin(1, changing(0, {first, approval}));
  CHECK(outcome_of(b.begin(3, changing(0, {second}))) == "waits");
  CHECK(b.settle() == by_account{{2, 3}});
}

TEST_CASE("transactions: a wrong declaration of overlap makes a transaction run again, and changes no result") {
  bank b(each_layout());
  // The second debit is covered with none of the earlier steps and with both, but not with the first alone.
  (void)b.begin(1, changing(0, {change_overlapping(2, -100), approval}));
  (void)b.begin(3, changing(0, {change_overlapping(2, 100), denial}));
  const auto second = b.begin(4, changing(0, {change_overlapping(2, -100), approval, approval}));
  CHECK(b.settle() == by_account{{2, -100}});
  CHECK(outcome_of(second) == "Not enough money.");
  CHECK(b.metric("crema_overlap_violations_total") == 1);
}

TEST_CASE("transactions: a rule that records the running total of an overlapping step gets the total that the step records") {
  bank b(each_layout());
  const bool commits = GENERATE(false, true), is_nested = GENERATE(false, true);
  CAPTURE(b.size(), commits, is_nested);
  (void)b.begin(1, changing(0, {change_overlapping(2, 10), approval, commits ? approval : denial}));
  const auto sent = b.begin(3, changing(0, {is_nested ? relay_overlapping(4, 2, 5) : change_overlapping(2, 5), approval}));
  b.pass(clerk_time + 10ms);
  // A participant's step was decided on the tentative total, so only another attempt can correct it. That attempt does not overlap.
  CHECK(outcome_of(sent) == (is_nested ? "waits" : "ok"));
  CHECK(b.settle() == by_account{{2, commits ? 15 : 5}});
  const auto steps = b.changes_of(2);
  CHECK(b.row(is_nested ? 4 : 3).seen == std::ranges::find(steps, 5, &changed::amount)->balance);
  CHECK(b.repeats() == (is_nested ? 1 : 0));
}

TEST_CASE("transactions: no ask and no rejection rests on the running total of a step that is dropped") {
  bank b(each_layout());
  const auto verb = GENERATE("pay seen", "limit seen");
  CAPTURE(b.size(), verb);
  (void)b.begin(1, changing(0, {change_overlapping(2, 1000), denial}));
  const auto sent = b.begin(3, changing(0, {change_overlapping(2, -90), {{instruction{verb, 4}}}}));
  CHECK(b.settle() == by_account{{2, -90}, {4, -10}});
  CHECK(outcome_of(sent) == "ok");
}

TEST_CASE("transactions: overlapping steps of one coordinator's shard are prepared together, and recorded in the order of their commits") {
  bank b(3);
  std::vector<testing::shard_message> decisions;
  b.intercepts = [&](const testing::shard_message& m) {
    if (carries(m, ask_message::kind::commit)) decisions.push_back(m);
    return carries(m, ask_message::kind::commit);
  };
  CHECK(outcome_of(b.begin(1, changing(0, {change_overlapping(2, 1)}))) == "ok");
  CHECK(outcome_of(b.begin(4, changing(0, {change_overlapping(2, 2)}))) == "ok");
  const auto of_other_shard = b.begin(3, changing(0, {change_overlapping(2, 4)}));
  const auto deposit = b.begin(2, compose<tally>(amount{8}));
  if (GENERATE(false, true)) b[2].crash();
  b.deliver(decisions.at(1));
  b.run_until_idle();
  CHECK(b.changes_of(2).empty());
  CHECK(outcome_of(of_other_shard) == "waits");
  CHECK_FALSE(deposit->ok());
  const auto gains = b.settle();
  CHECK(gains.at(2) == (deposit->ok() ? 15 : 7));
  CHECK(b.row(1).seen == opening_balance + 1);
  CHECK(b.row(4).seen == opening_balance + 3);
  if (deposit->ok()) CHECK(deposit->answer->resource.row.as<account>()->balance >= opening_balance + 11);
}

TEST_CASE("transactions: a step that was prepared behind one that aborts runs again") {
  bank b(3);
  int replies = 0;
  b.intercepts = [&](const testing::shard_message& m) { return carries(m, ask_message::kind::reply) && ++replies == 2; };
  const auto lost = b.begin(1, changing(0, {change_overlapping(2, 1)}), 100ms);
  const auto behind = b.begin(4, changing(0, {change_overlapping(2, 2)}));
  CHECK(outcome_of(behind) == "waits");
  CHECK(b.settle() == by_account{{2, 2}});
  CHECK_FALSE(lost->ok());
  CHECK(b.row(4).seen == opening_balance + 2);
  CHECK(b.repeats() == 1);
}

// Failures

TEST_CASE("transactions: an intent outlives the partition of its aggregate, and is dropped with that of its coordinator") {
  bank b(each_layout());
  const auto victim = GENERATE(1U, 2U);
  CAPTURE(b.size(), victim);
  const auto sent = b.begin(1, changing(-5, {change(2, 5), approval}));
  b.kill_partition_of(victim);
  b.pass(100ms);
  const auto spent = b.begin(2, changing(victim == 2 ? -105 : -100));
  CHECK(b.settle() == (victim == 2 ? by_account{{1, -5}, {2, -100}} : by_account{{2, -100}}));
  CHECK((sent->done() && sent->ok() == (victim == 2)));
  CHECK(outcome_of(spent) == "ok");
}

TEST_CASE("transactions: a transaction is recorded whole or not at all, whichever shard crashes at whichever of its steps") {
  const auto [shards, victim] = GENERATE(table<shard_id, shard_id>({{1, 0}, {3, 0}, {3, 1}, {3, 2}}));
  const by_account whole{{1, -5}, {2, 3}, {3, 2}};
  std::set<by_account> outcomes;
  bool has_ended = false;
  for (int steps = 0; !has_ended; steps += 2) {
    CAPTURE(shards, victim, steps);
    bank b(shards);
    const auto sent = b.home(1).send("account", 1, changing(-5, {change_overlapping(2, 5), forward(2, 3, 2)}));
    for (int i = 0; i < steps && !has_ended; ++i) has_ended = !b.step();
    b[victim].crash();
    const auto gains = *outcomes.insert(b.settle()).first;
    if (sent->ok() || !gains.empty()) CHECK(gains == whole);
    if (&b[victim] != &b.home(1)) CHECK(outcome_of(sent) == "ok");
  }
  CHECK(outcomes.size() == (victim == 1 % shards ? 2 : 1));
}

TEST_CASE("transactions: while the coordinator's shard is away, its intent stays and can be read around, also after a restart") {
  bank b(3);
  const bool has_committed = GENERATE(false, true), participant_restarts = GENERATE(false, true);
  CAPTURE(has_committed, participant_restarts);
  const auto since = to_iso_text(b.now());
  (void)b.begin(1, changing(-5, {change(2, 5), approval}));
  b.cut_off(1);
  if (has_committed) b.pass(clerk_time);
  b[1].crash();
  if (participant_restarts) b[2].crash();
  b.run_until_idle();
  (void)b.begin(3, changing(-1, {change(2, 1)}, 100ms));
  b.wait(60s);

  const auto lock = b.locks(2).at(0);
  CHECK(lock.at("state") == "waiting for another shard");
  CHECK((lock.at("coordinator") == "account/1" && lock.at("coordinatorShard") == 1 && lock.at("since") == since));
  CHECK(b.row(2).balance == opening_balance);
  CHECK(outcome_of(b.begin(6, changing(0, {look_at_branch(2)}))) == "ok");
  for (const auto& conflicting : {changing(0, {change(5, 1), look_at(2)}), changing(0, {change(5, 1), change(2, 1)})})
    CHECK(outcome_of(b.begin(6, conflicting)) == "Shard 1 does not answer, and one of its transactions has locked account 2.");
  CHECK(outcome_of(b.begin(6, changing(-7, {change(5, 7)}))) == "ok");

  b.intercepts = {};
  b.wait(10s);
  by_account expected{{2, 1}, {3, -1}, {5, 7}, {6, -7}};
  if (has_committed) {
    expected[1] = -5;
    expected[2] += 5;
  }
  CHECK(b.settle() == expected);
}

TEST_CASE("transactions: a message that waits for a silent coordinator does not hold back the overlapping steps behind it") {
  bank b(3);
  (void)b.begin(2, changing(3, {}, 100ms));
  (void)b.begin(1, changing(0, {change(5, 0), change_overlapping(2, 1), approval}));  // its stored step keeps it from being dropped
  b.cut_off(1);
  b.pass(200ms);
  const auto early = b.begin(3, changing(0, {change_overlapping(2, 10)}));
  CHECK(outcome_of(early) == "waits");
  b.pass(1300ms);
  CHECK(outcome_of(early) == "ok");
  CHECK(outcome_of(b.begin(2, compose<tally>(amount{20}))) == "ok");
  CHECK(b.gains() == by_account{{2, 30}});
  CHECK(b.settle().at(2) >= 33);
}

TEST_CASE("transactions: a tentative step is dropped while its coordinator's shard is down") {
  bank b(3);
  (void)b.begin(1, changing(0, {change_overlapping(2, 1), approval}));
  b.cut_off(1);
  const auto exclusive = b.begin(2, changing(3));
  CHECK(outcome_of(exclusive) == "waits");
  b.pass(1500ms);
  CHECK(outcome_of(exclusive) == "ok");
}

TEST_CASE("transactions: given a participant's shard that restarts with two transactions that will wait for each other, then both commit") {
  bank b(3);
  const auto first = b.begin(1, changing(0, {change(2, 1), approval, change(5, 1)}));
  const auto second = b.begin(3, changing(0, {change(5, 2), approval, change(2, 2)}));
  b[2].crash();
  CHECK(b.settle() == by_account{{2, 3}, {5, 3}});
  CHECK(outcome_of(first) == "ok");
  CHECK(outcome_of(second) == "ok");
}

TEST_CASE("transactions: a transaction commits once, whichever message between its shards is lost, repeated or late") {
  const std::string fault = GENERATE("lost", "repeated", "late");
  for (int nth = 0, messages = 1; nth < messages; ++nth) {
    CAPTURE(fault, nth);
    bank b(3);
    std::optional<testing::shard_message> caught;
    messages = 0;
    b.intercepts = [&](const testing::shard_message& batch) {
      if (!(is_of_asks(batch) || batch.is_about<actors::ask_server_probe>()) || messages++ != nth) return false;
      caught = batch;
      return fault != "repeated";
    };
    const auto sent = b.begin(1, changing(-5, {change(2, 5), forward(2, 3, 2)}));
    if (fault != "repeated") b.pass(1s);
    if (fault != "lost" && caught) b.deliver(*caught);
    CHECK(b.settle() == by_account{{1, -5}, {2, 3}, {3, 2}});
    CHECK(outcome_of(sent) == "ok");
  }
}

TEST_CASE("transactions: a nested ask is answered before its step is durable, and the transaction commits only with that step's vote") {
  bank b(3);
  b.intercepts = [](const testing::shard_message& batch) { return batch.from() == 0 && carries(batch, ask_message::kind::reply); };
  const auto sent = b.begin(1, changing(0, {forward(2, 3, 2)}));
  CHECK(b.locks(2).size() == 1);
  CHECK(outcome_of(sent) == "waits");
  b.check_no_trace();
  CHECK(b.settle() == by_account{{2, -2}, {3, 2}});
  CHECK(outcome_of(sent) == "ok");
}

TEST_CASE("transactions: given a transaction that returns to a shard, and slow disks, then no two votes wait for each other") {
  bank b(3);
  const auto sent = b.home(1).send("account", 1, changing(0, {{{instruction{"forward twice", 2, 7, 3}}}}));
  b.intercepts = [&](const testing::shard_message& batch) {
    if (is_of_asks(batch)) b.deliver(batch);
    return is_of_asks(batch);
  };
  do
    for (shard_id turn = 0; turn < 30; ++turn) b[turn % 3].run_actors();
  while (b.step());
  CHECK(outcome_of(sent) == "ok");
  CHECK(b.settle() == by_account{{2, -7}, {3, -7}, {5, 7}});
}

TEST_CASE("transactions: given a step that is lost after its early reply, then the transaction runs again") {
  bank b(3);
  bool has_replied = false;
  b.intercepts = [&](const testing::shard_message& batch) {
    has_replied |= carries(batch, ask_message::kind::early_reply);
    return false;
  };
  const auto sent = b.home(1).send("account", 1, changing(0, {forward(2, 3, 2)}));
  while (!has_replied) REQUIRE(b.step());
  b.home(3).crash();
  REQUIRE(b.locks(3).empty());
  CHECK(b.settle() == by_account{{2, -2}, {3, 2}});
  CHECK(outcome_of(sent) == "ok");
}

TEST_CASE("transactions: given that no reply or no abort arrives, then the transaction fails, and its step is dropped") {
  bank b(3);
  b.lose_all(GENERATE(ask_message::kind::reply, ask_message::kind::abort));
  const auto sent = b.begin(1, changing(-5, {change(2, 5), denial}));
  CHECK(b.locks(2).size() == 1);
  b.pass(6s);
  CHECK((sent->done() && !sent->ok()));
  CHECK(b.settle().empty());
  b.check_no_trace();
}

// After the commit

TEST_CASE("transactions: the response does not wait for a commit decision, and the steps follow it") {
  bank b(3);
  b.lose_all(ask_message::kind::commit);
  const auto sent = b.begin(1, changing(-5, {change(2, 3), change(3, 2)}));
  REQUIRE(outcome_of(sent) == "ok");
  CHECK(b.gains() == by_account{{1, -5}});
  CHECK(b.settle() == by_account{{1, -5}, {2, 3}, {3, 2}});
}

TEST_CASE("transactions: a command that follows from a commit does not overtake the commit decision") {
  bank b(3);
  b.lose_all(ask_message::kind::commit);
  const auto credit = b.begin(1, changing(-50, {change_overlapping(2, 50)}));
  b.pass(1100ms);
  REQUIRE(outcome_of(credit) == "ok");
  const auto debit =
      GENERATE(false, true) ? b.begin(2, compose<tally>(amount{-150})) : b.begin(1, changing(0, {change_overlapping(2, -150)}));
  CHECK(b.settle() == by_account{{1, -50}, {2, -100}});
  CHECK(outcome_of(debit) == "ok");
}

TEST_CASE("transactions: a fan-out that follows from a commit does not overtake the commit decision") {
  bank b(3);
  b.lose_all(ask_message::kind::commit);
  (void)b.begin(1, changing(-jackpot, {change(2, jackpot)}));
  b.pass(1s);
  CHECK(b.settle() == by_account{{1, -jackpot}, {2, jackpot + 1}});
}

// Lookups and keys

TEST_CASE("transactions: waiting commands whose rules must ask the other shards keep their order") {
  bank b(3);
  (void)b.begin(1, changing(0, {change(2, 1), approval}));
  const std::array sent{b.begin(2, compose<stamp>(amount{2})), b.begin(2, compose<stamp>(amount{3})), b.begin(2, changing(4))};
  CHECK(b.settle() == by_account{{2, 10}});
  std::vector<std::int64_t> order;
  for (const auto& e : b.changes_of(2)) order.push_back(e.amount);
  CHECK(order == std::vector<std::int64_t>{1, 2, 3, 4});
}

TEST_CASE("transactions: two waiting asks of one transaction whose rules must ask the other shards keep their order") {
  bank b(each_layout());
  (void)b.begin(1, changing(0, {change(2, 1), approval}));
  (void)b.begin(5, changing(0, {step{{instruction{"stamp twice", 2, 3}}}}));
  CHECK(b.settle() == by_account{{2, 10}});
  CHECK(b.changes_of(2).at(1).amount == 3);
}

TEST_CASE("transactions: a step whose rule makes a lookup does not overlap") {
  bank b(each_layout());
  const auto first = GENERATE(change_overlapping(2, 1), change_stamped(2, 1));
  (void)b.begin(1, changing(0, {first, denial}));
  const auto second = b.begin(3, changing(0, {first.verb == "tally" ? change_stamped(2, 5) : change_overlapping(2, 5)}));
  CHECK(outcome_of(second) == "waits");
  CHECK(b.settle() == by_account{{2, 5}});
  CHECK(b.metric("crema_overlap_violations_total") == 0);
}

TEST_CASE("transactions: a lookup that finds no aggregate waits for a pending one, and keeps new ones away until it ends") {
  bank b(each_layout());
  const bool looks_first = GENERATE(false, true);
  CAPTURE(b.size(), looks_first);
  const auto first = b.begin(1, changing(0, {looks_first ? change_stamped(2, 5) : rent_locker(7), approval}));
  const auto second = b.begin(3, changing(0, {looks_first ? rent_locker(7) : change_stamped(2, 5)}));
  CHECK(outcome_of(second) == "waits");
  CHECK(b.settle() == (looks_first ? by_account{{2, 5}} : by_account{}));
  CHECK((first->ok() && second->ok()));
}

TEST_CASE("transactions: a key gets one aggregate, whenever the transaction that would have created it aborts") {
  for (int steps = 0; steps < 8; ++steps) {
    CAPTURE(steps);
    auto settings = slow_clerks();
    settings.passivate_above = 0;
    bank b(1, settings);
    auto& shared = b[0].shared();
    (void)b.begin(1, changing(0, {rent_locker(7), approval}));
    auto held = shared.transactions.held_locks().at(0);
    for (std::int64_t other = 10; other < 20; ++other) (void)b[0].ask("locker", {}, compose<rent>(amount{other}));  // passivates it
    const auto first = b[0].send("locker", {}, compose<rent>(amount{7}));
    for (int i = 0; i < steps; ++i) (void)b.step();
    shared.transactions.abort(*held.by);
    const auto second = b[0].send("locker", {}, compose<rent>(amount{7}));
    b.run_until_idle();
    REQUIRE((first->ok() && second->ok()));
    CHECK(first->answer->resource.id == second->answer->resource.id);
  }
}

// Reports

TEST_CASE("transactions: the locks, the actors, the trace and a metric show who waits for which transaction") {
  bank b(each_layout());
  json lock{{"aggregate", "account/2"},
            {"state", "transaction in progress"},
            {"coordinator", "account/1"},
            {"since", to_iso_text(b.now())},
            {"waiting", 0}};
  if (b.size() > 1) lock.update({{"state", "waiting for another shard"}, {"coordinatorShard", 1}});
  (void)b.begin(1, changing(0, {change(2, 1), approval}));
  CHECK(b.home(2).node().show(operations::list_locks{0}) == json{{"locks", json::array({lock})}, {"more", 0}});
  CHECK(b.home(2).node().show(operations::list_locks{1}).at("locks").empty());
  const auto actor = [&] {
    json survey;
    b.home(2).node().run(operations::list_actors{0, 2}, [&](const auto& made) { survey = reports::write(*made); });
    b.run_until_idle();
    return survey.at("actors").at(0).at("state").get<std::string>() + " " + survey["actors"][0].value("lockedBy", "");
  };
  CHECK(actor() == "idle account/1");

  b.pass(10ms);
  (void)b.begin(3, changing(0, {change(2, 2)}));
  (void)b.begin(2, changing(4));
  lock.update({{"waiting", 2}, {"oldestWaiter", "account/3"}});
  CHECK(b.locks(2) == json::array({lock}));
  CHECK(actor() == "waiting account/1");

  CHECK(b.settle() == by_account{{2, 7}});
  CHECK(b.metric(R"(crema_conflicts_total{context="account"})") == 2);
  CHECK_THAT(reports::write(b.home(2).node().read(operations::trace_causes{0, 2})->write()).dump(), Contains(R"("kind":"conflict")"));
}

TEST_CASE("transactions: given a transaction that runs again, then its trace shows an accepted ask of the first attempt as dropped") {
  bank b(1);
  (void)b.begin(5, changing(0, {change(4, 1), approval}));
  (void)b.begin(1, changing(0, {change(3, 1), approval, approval, change(4, 1)}));
  (void)b.begin(2, changing(0, {change(4, 1), approval, change(3, 1)}));
  CHECK(b.settle() == by_account{{3, 2}, {4, 3}});
  const auto ask = reports::write(b.home(2).node().read(operations::trace_causes{0, 2})->write()).at("steps").back().at("steps").at(0);
  CHECK((ask.at("aggregate") == "account/4" && ask.at("state") == "dropped"));
}

}  // namespace crema::transactions_test
