// Erasure on running shards. A visit is one person's; its card is keyed by the person; one board in the last shard serves everybody.
#include <nlohmann/json.hpp>

#include <crema/system_builder.hpp>
#include "actors/network/erasure_copy.hpp"
#include "actors/supervision/services.hpp"
#include "core/messages/customer_principal.hpp"
#include "storage/erasure/erasure.hpp"
#include "storage/kv/logged/purger.hpp"
#include "tests/actors/health.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::erasure_test {

using namespace crema::testing;
using namespace std::chrono_literals;
using Catch::Contains;

struct visitor {
  std::string email;
  static field_list fields() { return {field<&visitor::email>("email").length(1, 99).is_personal().identifies_person()}; }
};
struct wish {
  std::string note;
  static field_list fields() { return {field<&wish::note>("note").is_personal()}; }
};
struct age {
  std::optional<std::int64_t> years;
  static field_list fields() { return {field<&age::years>("age").is_personal()}; }
};
struct summary {
  std::string text;
  static field_list fields() { return {field<&summary::text>("text")}; }
};

struct visit : state<"visit", visitor, wish, age> {};
struct arrive : command<"arrive", visitor, wish, age> {};
struct remind : command<"remind", wish> {};
struct greet : command<"greet"> {};
struct arrived : event<"Arrived", visitor, wish, age> {};
struct greeted : event<"Greeted", visitor, wish> {};
result<outcome> decide(const visit&, const arrive& c, const given&) {
  if (c.note == "poison") throw std::runtime_error("cannot serve " + c.email);
  if (c.note == "weekly") return record_event<arrived>(c).then_after("reminder", 168h, compose<remind>(c));
  return record_event<arrived>(c).then_after(1h, compose<remind>(c));
}
result<outcome> decide(const visit& s, const remind& c, const given&) { return record_event<greeted>(visitor{s.email}, c); }
result<outcome> decide(const visit& s, const greet&, const given&) { return record_event<greeted>(s); }

struct card : state<"card", visitor> {};
struct stamp : command<"stamp", visitor> {};
struct stamped : event<"Stamped", visitor> {};
result<outcome> decide(const card&, const stamp& c, const given&) { return record_event<stamped>(c); }

struct board : state<"board", summary> {};
struct pin : command<"pin", wish> {};
struct pinned : event<"Pinned", wish> {};
void evolve(board& s, const pinned& e) { s.text += e.note + ";"; }
result<outcome> decide(const board&, const pin& c, const given&) { return record_event<pinned>(c); }

struct visit_row : row<"visitRow", visitor, wish, age> {};
struct wish_row : row<"wishRow", wish> {};
struct label : row<"label", summary> {};
void apply(rows<visit_row>& all, const arrived& e, const event_meta& m) { all.put(m.id, compose<visit_row>(e)); }
void apply(rows<wish_row>& all, const arrived& e, const event_meta&) { all.append(compose<wish_row>(e)); }
void apply(rows<label>& all, const arrived& e, const event_meta& m) { all.put(m.id, compose<label>(summary{"for " + e.email})); }

system_declaration declare() {
  system_builder s("salon");
  s.context<visit>("visit", "visit", "visits")
      .handles<arrive, remind, greet>()
      .records<arrived, greeted>()
      .finder("findByEmail", &visit::email);
  s.context<card>("card", "card", "cards")
      .handles<stamp>()
      .records<stamped>()
      .keyed_by<stamp>([](const auto& c) { return c.email + "|2021"; })
      .placed_by<stamp>(&visitor::email);
  s.context<board>("board", "board", "boards")
      .handles<pin>()
      .records<pinned>()
      .keyed_by<pin>([](const auto&) { return "board"; })
      .colocated_with<pin>([](const auto&) { return std::uint64_t{1}; });
  s.context("desk");
  s.whenever<arrived>().tell<stamp>().tell<pin>();
  s.whenever<greeted>().tell<stamp>().tell<pin>().notify("desk", [](const greeted& e, const event_meta&) {
    return notification{e.email, "Hello, " + e.note};
  });
  s.view<visit_row>("desk", "visitRow", "visitRows").per_aggregate().projects<arrived>().finder("findByEmail", &visit_row::email);
  s.view<wish_row>("desk", "wishRow", "wishRows").append_only().projects<arrived>();
  s.view<label>("desk", "label", "labels").per_aggregate().projects<arrived>();
  return std::move(s).build();
}

struct salon : stepped_shards {
  explicit salon(layout in) : stepped_shards(declare(), {}, in) {}

  stepped_node& first() { return shard_of("visit"); }
  command_request arrival(const std::string& email, const std::string& note, const std::string& account = {}) {
    command_request r;
    r.command = value::of(compose<arrive>(visitor{email}, wish{note}, age{42}));
    r.idempotency = idempotency_key{{++requests}, fingerprint};
    r.principal = customer_principal("user-" + (account.empty() ? email : account));
    if (account != "clerk") r.owners = {{stored_id_of("email"), email}};
    return r;
  }
  std::uint64_t enter(const std::string& email, const std::string& note, const std::string& account = {}) {
    const auto sent = first().send(arrival(email, note, account));
    for (run_until_idle(); !sent->done();) wait(100ms);
    return sent->answer->resource.id;
  }
  void begin(const std::string& subject, bool is_dry_run = false) {
    first().node().run(operations::forget{{subject}, is_dry_run}, [](const auto&) {});
    while (report().is_null()) REQUIRE(step());
  }
  nlohmann::json report() { return first().node().show(operations::list_erasures{})["erasures"][0]; }
  bool is_complete() { return report()["state"] == "complete" || report()["state"] == "previewed"; }
  void finish() {
    for (int i = 0; i < 1000 && !is_complete(); ++i) wait(20ms, 20ms);
    INFO(report().dump());
    REQUIRE(is_complete());
    verify();
  }
  // Returns false if the erasure is complete before.
  bool run_commits(int commits) {
    for (shard_id s = 0; commits > 0 && !is_complete(); s = (s + 1) % size()) {
      (*this)[s].pass_time(10ms);
      (*this)[s].run_actors();
      if ((*this)[s].commit())
        --commits;
      else
        step();
    }
    return commits == 0;
  }
  std::string stored() {
    std::string all;
    for (shard_id s = 0; s < size(); ++s) {
      const auto now = (*this)[s].disk()->read();
      for (storage::journal_reader log(*now, 0); const auto raw = log.next();) all += raw->body;
      for (std::size_t t = 0; t < storage::table_count; ++t)
        for (const auto at = now->open(static_cast<storage::table>(t)); at->next();) all.append(at->key()).append(at->value());
    }
    return all;
  }
  bool has(const std::string& text) { return stored().find(text) != std::string::npos; }
  void check_forgotten() {
    CHECK_FALSE(has("ngeborg"));
    CHECK_FALSE(has("allergy"));
  }

  static constexpr std::uint64_t fingerprint = 0x5151515151515151;  // "QQQQQQQQ"
  std::uint8_t requests = 0;
};

TEST_CASE("erasure: a person leaves records, rows, keys, views, timers and dead letters, and no actor brings her back") {
  salon n(GENERATE(layouts()));
  const auto hers = n.enter("ingeborg@x", "nut allergy");
  n.enter("Ingeborg@x", "milk allergy");
  n.enter("ingeborg@x", "poison");
  REQUIRE((n.has("cannot serve ingeborg") && n.has("allergy") && n.has("QQQQQQQQ")));
  n.begin("email=INGEBORG@x");
  n.finish();
  n.check_forgotten();
  CHECK_FALSE(n.has("QQQQQQQQ"));
  CHECK(n.report()["aggregates"] == 3);
  CHECK_FALSE(n.rows<visit>("visit").at(hers).years.has_value());

  CHECK_FALSE(n.first().ask("visit", hers, greet{}).rejected);
  n.wait(2h, 1h);
  n.check_at_rest();
  n.check_forgotten();
  CHECK(n.shard_of("desk").sink->tries.empty());
  CHECK(n.rows<card>("card").size() == 2);  // the pseudonyms find them
  n.enter("ingeborg@x", "back again");
  CHECK(n.rows<card>("card").size() == 3);
}

TEST_CASE("erasure: given a context that is stopped during the erasure, then no cached state brings her back after its start") {
  salon n(1);
  const auto hers = n.enter("ingeborg@x", "nut allergy");
  n.wait(2min, 1s);
  REQUIRE_FALSE(n.first().ask("visit", hers, greet{}).rejected);
  n.wait(35s, 1s);  // her visit is passivated for the second time, and so is cached
  REQUIRE(n.first().shared().transactions.locks.find({0, hers, {}}));
  n.first().switch_context("visit", false);
  n.begin("email=ingeborg@x");
  n.finish();
  n.first().switch_context("visit", true);
  CHECK_FALSE(n.first().ask("visit", hers, greet{}).rejected);
  n.run_until_idle();
  n.check_forgotten();
}

TEST_CASE("erasure: a command that arrives while her keyed aggregate is still locked creates a new one afterwards") {
  salon n(1);
  n.enter("ingeborg@x", "nut allergy");
  n.wait(2min, 1s);  // her card is passivated
  auto& shared = n.first().shared();
  auto lock = shared.transactions.locks.make({1, 1, "ingeborg@x|2021"}, {}, {{1, storage::call_partition}, 0});
  n.begin("email=ingeborg@x");
  for (int i = 0; i < 1000 && !shared.directory.suspension.get(); ++i) n.wait(5ms, 5ms);
  REQUIRE(shared.directory.suspension.get());
  const auto sent = n.first().send("card", {}, compose<stamp>(visitor{"ingeborg@x"}));
  n.first().run_actors();
  lock.reset();
  n.finish();
  REQUIRE(sent->ok());
  CHECK(sent->answer->resource.id != 1);
  CHECK(n.rows<card>("card").at(sent->answer->resource.id).email == "ingeborg@x");
}

TEST_CASE("erasure: other people keep their values, also equal and similar ones") {
  salon n(GENERATE(layouts()));
  const auto other = n.enter("not-ingeborg@x", "no sugar");
  const auto quoting = n.enter("ottilie@x", "ingeborg@X");
  n.enter("waldemar@x", "hot");
  const auto hers = n.enter("ingeborg@x", "no sugar");
  n.begin(GENERATE(true, false) ? "email=ingeborg@x" : "visit/" + std::to_string(hers));
  n.finish();
  const auto kept = n.rows<visit>("visit").at(other);
  CHECK(kept.email + ", " + kept.note == "not-ingeborg@x, no sugar");
  CHECK((kept.years == 42));
  CHECK_THAT(n.rows<board>("board").begin()->second.text, Contains(";hot;;"));
  CHECK(n.has("not-ingeborg@x|2021"));
  CHECK(n.has("user-waldemar@x"));
  CHECK(n.rows<visit>("visit").at(quoting).email == "ottilie@x");
}

TEST_CASE("erasure: given a crash, a restore or a command after any commit, then the data verify, and the erasure completes") {
  const std::string interruption = GENERATE("crash", "restore", "command");
  int commits = 0;
  for (;; ++commits) {
    CAPTURE(interruption, commits);
    salon n(2);
    const auto hers = n.enter("ingeborg@x", "nut allergy");
    n.begin("email=ingeborg@x");
    if (!n.run_commits(commits)) break;
    const auto sent = interruption == "command" ? n.first().send("visit", hers, greet{}) : nullptr;
    if (interruption == "crash") n.crash();
    if (interruption == "restore") n.restore(2);
    n.verify();
    n.finish();
    n.run_until_idle();
    n.check_forgotten();
    CHECK((!sent || sent->ok()));
    CHECK(n.rows<card>("card").size() <= (sent ? 2U : 1U));  // see docs/how-to/forget-a-person.md
  }
  CHECK(commits > 15);
}

TEST_CASE("erasure: it ends notifications that are retried, and waits visibly for other messages") {
  salon n(1);
  const auto hers = n.enter("ingeborg@x", "nut allergy");
  n.first().sink->failures_left = 1000;
  n.first().switch_context("board", false);
  n.first().ask("visit", hers, greet{});
  n.begin("email=ingeborg@x");
  n.wait(5s);
  CHECK_THAT(n.report()["waitsFor"].dump(), Contains("pending for 'board'"));
  CHECK_THAT(overdue_jobs(n.first()), !Contains("erasures"));
  n.wait(1min, 10s);
  CHECK_THAT(overdue_jobs(n.first()), Contains("erasures: ") && Contains("pending for 'board'"));
  n.first().sink->failures_left = 0;
  n.first().switch_context("board", true);
  n.finish();
  n.check_forgotten();
  CHECK(n.first().sink->delivered.empty());
}

TEST_CASE("erasure: given a shard that falls silent at any point, then it names that shard, is overdue after a minute, and goes on later") {
  salon n(2);
  n.enter("ingeborg@example.org", "allergy");
  n.intercepts = [passed = GENERATE(0, 1, 4)](const testing::shard_message& m) mutable {
    return m.from() == 1 && m.is_about<actors::erasure_copy>() && passed-- <= 0;
  };
  const auto job = [&] { return testing::health_of(n[0])["backgroundJobs"]["details"]["erasures"]; };
  n.begin("email=ingeborg@example.org");
  n.wait(55s);
  CHECK(n.report()["waitsFor"] == nlohmann::json::array({"Shard 1 does not answer."}));
  CHECK(job()["status"] == "UP");
  n.wait(10s);
  CHECK(job()["status"] == "DEGRADED");
  CHECK(job()["lastError"] == "Shard 1 does not answer.");

  n.intercepts = nullptr;
  n.finish();
  CHECK(n.report()["waitsFor"].empty());
  CHECK(job()["status"] == "UP");
}

TEST_CASE("erasure: it follows a person by her account and her identifying values, and leaves who acted on her visit") {
  salon n(GENERATE(layouts()));
  const auto hers = n.enter("ingeborg@x", "nut allergy");
  n.enter("ingeborg@x", "milk allergy", "ingeborg's second account");
  n.enter("ingeborg@work", "egg allergy", "ingeborg@x");
  const auto other = n.enter("waldemar@x", "hot");
  for (const auto& [visit, account] : {std::pair(hers, "the host"), std::pair(other, "user-ingeborg@x")}) {
    command_request r;
    r.id = visit;
    r.command = value::of(greet{});
    r.principal = customer_principal(account);
    const auto sent = n.first().send(std::move(r));
    n.wait(1s);
    REQUIRE(sent->ok());
  }
  n.begin("visit/" + std::to_string(hers));
  n.finish();
  n.check_forgotten();
  CHECK((n.has("the host") && n.has("user-waldemar@x")));
  CHECK(n.rows<visit>("visit").at(other).note == "hot");
}

TEST_CASE("erasure: an account that has entered visits for others is not the person, also after a restore") {
  salon n(GENERATE(layouts()));
  const auto hers = n.enter("ingeborg@x", "nut allergy", "clerk");
  const auto other = n.enter("waldemar@x", "hot", "clerk");
  const std::string subject = GENERATE(true, false) ? "email=ingeborg@x" : "visit/" + std::to_string(hers);
  if (GENERATE(true, false))
    n.restore(n.size(), {}, {subject});
  else
    n.begin(subject);
  n.finish();
  n.check_forgotten();
  CHECK(n.rows<visit>("visit").at(other).email == "waldemar@x");
  CHECK(n.has("user-clerk"));
}

TEST_CASE("erasure: a text that identifies nobody leads to no other visit") {
  salon n(1);
  n.enter("ottilie@x", "greetings to ingeborg");
  const auto other = n.enter("ottilie@x", "hot");
  n.begin("note=greetings to ingeborg");
  n.finish();
  CHECK_FALSE(n.has("ingeborg"));
  CHECK(n.rows<visit>("visit").at(other).note == "hot");
}

TEST_CASE("erasure: a dry run names the person's resources, and neither it nor an erasure without a match changes anything") {
  salon n(GENERATE(layouts()));
  const auto hers = n.enter("ingeborg@x", "nut allergy");
  n.enter("waldemar@x", "hot");
  const bool is_dry_run = GENERATE(true, false);
  n.begin(is_dry_run ? "email=ingeborg@x" : "email=nobody@x", is_dry_run);
  n.finish();
  if (is_dry_run)
    CHECK_THAT(n.report()["wouldErase"].dump(), Catch::Matches(R"(\["/visits/)" + std::to_string(hers) + R"(","/cards/\d+"\])"));
  CHECK(n.rows<visit>("visit").at(hers).note == "nut allergy");
  CHECK_FALSE((n.has("nobody@x") || n.has("PersonForgotten")));
  CHECK(storage::requested_purge(*n.first().disk()->read()) == 0);
  CHECK(storage::to_erasure_list(storage::read_erasures(*n.first().disk()->read())).empty());
}

TEST_CASE("erasure: it cancels her named timers, also after a restore, and tells consumers") {
  salon n(1);
  n.enter("ingeborg@x", "weekly");
  n.enter("waldemar@x", "weekly");
  n.begin("visit/1");
  const bool is_restored = GENERATE(false, true);
  if (is_restored) n.restore(1);
  n.finish();
  n.wait(200h, 100h);
  const auto events = [&](const char* type) {
    event_query query;
    query.type = type;
    return n.first().node().events(query).events.size();
  };
  CHECK(events("Greeted") == 1);
  CHECK(events("PersonForgotten") == (is_restored ? 0 : 2));  // her visit and her card
  n.check_at_rest();
}

TEST_CASE("erasure: it ends while new visits keep naming her") {
  salon n(1);
  n.enter("ingeborg@x", "nut allergy");
  n.begin("email=ingeborg@x");
  for (int i = 0; i < 2000 && n.report()["state"] != "purging" && !n.is_complete(); ++i) {
    auto again = n.arrival("ingeborg@x", "again");
    again.idempotency.reset();
    n.first().send(std::move(again));
    n.run_commits(1);
  }
  CHECK((n.report()["state"] == "purging" || n.is_complete()));
  n.finish();
  CHECK_FALSE(n.has("allergy"));
  n.enter("ingeborg@x", "back again");
  CHECK(n.has("back again"));
}

TEST_CASE("erasure: a list of erasures spares an aggregate that only has the same id") {
  salon original(1), restored(1);
  const auto later = GENERATE(0ms, 100ms);
  original.enter("ingeborg@x", "");
  restored.wait(later);
  restored.enter("ingeborg@x", "");
  original.begin("visit/1");
  original.finish();
  restored.erasure_list = storage::to_erasure_list(storage::read_erasures(*original.first().disk()->read()));
  restored.restore(2);
  restored.finish();
  CHECK(restored.has("ingeborg") == (later > 0ms));

  storage::erasures_by_id all;
  restored.erasure_list.pop_back();
  CHECK_THROWS_WITH(storage::add_erasure_list(all, restored.erasure_list), Contains("damaged"));
}

TEST_CASE("erasure: an invalid subject is rejected with the valid forms") {
  const auto asked = storage::parse_subjects(declare(), {GENERATE("text=a", "email= ", "visit", "visit/x", "visit/0", "desk/1", "mug/1")});
  REQUIRE_FALSE(asked.ok());
  CHECK_THAT(asked.why().detail, Contains("email=TEXT, note=TEXT, or CONTEXT/ID"));
}

}  // namespace crema::erasure_test
