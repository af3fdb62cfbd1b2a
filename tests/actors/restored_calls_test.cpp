// Calls across restores: they keep key and bytes, stay paused, and resume in all shards.
#include <nlohmann/json.hpp>

#include "actors/supervision/services.hpp"
#include "storage/tables/timeline.hpp"
#include "tests/actors/backlogs.hpp"
#include "tests/actors/carrier.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::restored_calls_test {

using namespace crema::testing;
using carrier::scripted_carrier;
using namespace std::chrono_literals;

struct addressee {
  std::string name;
  static field_list fields() { return {field<&addressee::name>("name").is_personal()}; }
};
struct outcomes {
  std::string results;
  static field_list fields() { return {field<&outcomes::results>("results").length(0, 100)}; }
};
struct moment {
  timestamp at;
  static field_list fields() { return {field<&moment::at>("at")}; }
};
struct letter : state<"letter", addressee, outcomes> {};
struct letter_posted : event<"LetterPosted", addressee> {};
struct outcome_noted : event<"OutcomeNoted", outcomes> {};
struct compared : event<"Compared", moment> {};
void evolve(letter&, const compared&) {}
struct post_letter : command<"post_letter", addressee> {};
struct note_outcome : command<"note_outcome", outcomes> {};
struct compare : command<"compare", moment> {};
struct deliver : call<"deliver", addressee> {};
struct read_rates : call<"read_rates"> {};

result<outcome> decide(const letter&, const post_letter& c, const given&) {
  auto posted = record_event<letter_posted>(c);
  return c.name == "rates" ? std::move(posted).then_call<read_rates>() : std::move(posted).then_call<deliver>(c);
}
result<outcome> decide(const letter& s, const note_outcome& c, const given&) {
  return record_event<outcome_noted>(outcomes{s.results + c.results});
}
result<outcome> decide(const letter&, const compare& c, const given&) { return record_event<compared>(c); }

system_declaration post_office(bool delivers = true) {
  system_builder s("post");
  s.context<letter>("letter", "letter", "letters")
      .handles<post_letter, note_outcome, compare>()
      .records<letter_posted, outcome_noted, compared>();
  auto post = s.external("courier", "https://courier.example");
  post.used_when([](const system_settings& all) { return !all.contains("unused"); });
  post.resumes_on<compared>([](const compared& e, timestamp restored_at) { return e.at >= restored_at; });
  const auto read = [](const auto&, const http_response&, const call_context&) {
    return call_result::succeeded(compose<note_outcome>(outcomes{"done"}));
  };
  post.call<read_rates>([](const read_rates&, const call_context&) { return http_request{"GET", "/rates"}; }, read).only_reads();
  const auto make = [](const deliver& c, const call_context& x) {
    return http_request{"POST", "/to/" + c.name, {{"Key", std::string(x.key)}}, c.name + " " + std::to_string(x.now.ms)};
  };
  if (delivers)
    post.call<deliver>(make, read).repeatable_for(1h).if_unknown<note_outcome>([](const deliver&) {
      return compose<note_outcome>(outcomes{"unknown"});
    });
  return std::move(s).build();
}

struct with_courier {
  const std::shared_ptr<scripted_carrier> courier = std::make_shared<scripted_carrier>();
};

struct office : with_courier, stepped_shards {
  explicit office(shard_id shards, actors::runtime_settings settings = {})
      : stepped_shards(post_office(), std::move(settings), shards, courier) {}

  void post(shard_id in, const std::string& name) {
    run_until_idle();  // a context that is starting rejects requests
    REQUIRE_FALSE((*this)[in].ask("letter", {}, compose<post_letter>(addressee{name})).rejected);
  }
  // The requests get no response. Returns them, keyed by body.
  std::map<std::string, http_request> post_unanswered(const std::vector<std::string>& names) {
    courier->answers = [](const http_request&) { return std::nullopt; };
    for (shard_id i = 0; i < names.size(); ++i) post(i % size(), names[i]);
    courier->answers = scripted_carrier::always(200);
    return take_requests();
  }
  std::map<std::string, http_request> take_requests() {
    std::map<std::string, http_request> all;
    for (const auto& r : std::exchange(courier->requests, {})) CHECK(all.emplace(r.request.body, r.request).second);
    return all;
  }
  void resume() {
    for (shard_id s = 0; s < size(); ++s) {
      const auto done = std::make_shared<bool>(false);
      (*this)[s].node().run(operations::resume_calls{}, [done](const std::optional<rejection>& why) { *done = !why; });
      run_until_idle();
      REQUIRE(*done);
    }
  }
  std::string results() {
    std::string all;
    for (const auto& [id, l] : rows<letter>("letter")) all += l.results + ",";
    return all;
  }
  bool is_paused(shard_id in) { return (*this)[in].shared().contexts[1].service.paused; }
};

TEST_CASE("restored calls: they are paused until an operator resumes them, and then send the same key and bytes, once") {
  const auto [before, then] = GENERATE(table<shard_id, std::vector<shard_id>>({{1, {1}}, {1, {3}}, {3, {1}}, {2, {3, 4, 2}}}));
  office n(before);
  n.post(0, "answered");
  n.take_requests();
  const auto sent = n.post_unanswered({"a", "b", "c", "d"});
  REQUIRE(sent.size() == 4);
  for (const auto shards : then) CHECK(n.restore(shards).paused == std::vector<std::string>{"courier"});
  n.wait(2s);
  n.crash();
  n.wait(2s);
  CHECK(n.courier->requests.empty());
  n.resume();
  CHECK(n.take_requests() == sent);
  CHECK(n.results() == "done,done,done,done,done,");
  n.check_at_rest();
  n.crash();
  CHECK_FALSE(n.is_paused(0));
}

TEST_CASE("restored calls: a restore at any step of a call leaves it one result") {
  for (int steps = 0, left = 1; left > 0; ++steps) {
    CAPTURE(steps);
    office n(1);
    const auto posted = n[0].send("letter", {}, compose<post_letter>(addressee{"a"}));
    while (!posted->done()) REQUIRE(n.step());
    for (int i = 0; i < steps && left > 0; ++i) left = n.step() ? 1 : 0;
    for (const shard_id shards : {3U, 2U}) n.restore(shards);
    n.resume();
    CHECK(n.results() == "done,");
    CHECK(n.courier->requests.back().request == n.courier->requests.front().request);
    n.check_at_rest();
  }
}

TEST_CASE("restored calls: a call whose result was cut off by a restore is resent with its key, but only while the service knows the key") {
  office n(1);
  n.post(0, "a");
  const auto sent = n.take_requests();
  const bool is_late = GENERATE(false, true);
  n.wait(is_late ? 1h : 59min, 1min);
  n.restore(1, {1, {}});
  n.resume();
  CHECK(n.take_requests() == (is_late ? decltype(sent)() : sent));
  CHECK(n.results() == (is_late ? "unknown," : "done,"));
}

TEST_CASE("restored calls: a comparison after the restore resumes them in all shards, and an earlier one does not") {
  office n(1);
  n.post_unanswered({"a", "b", "c"});
  const auto earlier = n.now();
  n.wait(1s);
  n.restore(3);
  n.run_until_idle();
  for (const auto at : {earlier, n.now()}) {
    for (shard_id s = 0; s < 3; ++s) CHECK(n.is_paused(s));
    REQUIRE_FALSE(n.owning_shard("letter", 1).ask("letter", 1, compose<compare>(moment{at})).rejected);
    n.run_until_idle();
  }
  CHECK(n.results() == "done,done,done,");
  n.crash();
  for (shard_id s = 0; s < 3; ++s) CHECK_FALSE(n.is_paused(s));
  n.check_at_rest();
}

TEST_CASE("restored calls: those that only read are sent during the pause") {
  office n(1);
  n.post(0, "a");
  n.restore(1);
  n.post(0, "rates");
  n.post(0, "b");
  CHECK(n.results() == "done,done,,");
}

TEST_CASE("restored calls: new notifications are sent during the pause, and restored ones wait") {
  const auto messenger = std::make_shared<scripted_carrier>();
  stepped_shards n(carrier::notifying(), carrier::notifying_settings(), 1, messenger);
  const auto ship = [&](const char* to) {
    REQUIRE_FALSE(n[0].ask("basket", {}, compose<carrier::announce_basket>(carrier::label{to})).rejected);
  };
  messenger->missing = "no key";
  ship("restored");
  n.restore(1);
  messenger->missing.clear();
  n.wait(2s);
  ship("new");
  n.wait(2s);
  CHECK(messenger->count("POST", "new") == 1);
  CHECK(messenger->count("POST", "restored") == 0);
}

TEST_CASE("restored calls: a service that is not used is paused only if calls wait for it") {
  actors::runtime_settings unused;
  unused.system["unused"] = true;
  office n(1, unused);
  n.post(0, "a");
  n.restore(1);
  CHECK_FALSE(n.is_paused(0));
  n.post_unanswered({"b"});
  n.restore(1);
  CHECK(n.is_paused(0));
}

TEST_CASE("restored calls: calls are also paused when data begin a new timeline, as a served backup does") {
  office n(1);
  n.post(0, "a");
  n[0].stop();
  const auto tx = n[0].disk()->write();
  storage::begin_timeline(*tx, 7);
  tx->commit();
  n.crash(1s);
  CHECK(n.is_paused(0));
  CHECK(n[0].shared().contexts[1].service.restored_at == n.now());
}

TEST_CASE("restored calls: forgetting a person erases their requests, and one that still waits is not sent") {
  office n(1);
  n.post(0, "Ingeborg");
  n.take_requests();
  n.post_unanswered({"Waldemar", "Other"});
  n.restore(1, {}, {"name=Ingeborg", GENERATE(as<std::string>(), "letter/2", "name=Waldemar")});
  std::string stored;
  {
    const auto now = n[0].disk()->read();
    for (storage::journal_reader log(*now, 0); const auto raw = log.next();) stored += raw->body;
  }
  CHECK_THAT(stored, !Catch::Contains("Ingeborg") && !Catch::Contains("Waldemar") && Catch::Contains("/to/Other"));
  n.resume();
  CHECK(n.courier->requests.size() == 1);
  CHECK(n.results() == "done,unknown,done,");
}

TEST_CASE("restored calls: webhooks move to their receivers' shards, and a dead letter that was dropped stays so") {
  office n(1);
  n.post(0, "a");
  const auto webhook = [&](std::uint64_t to) {
    command_request r;
    r.id = to;
    r.command = value::of(compose<note_outcome>(outcomes{"!"}));
    r.is_external_fact = true;
    const auto stored = n[0].send(std::move(r));
    while (!stored->done()) REQUIRE(n[0].commit());
  };
  webhook(7);
  resolve_dead_letter(n[0].node(), n[0].node().show(operations::list_dead_letters{}).at(0)["id"].get<std::uint64_t>(), false,
                      [](const auto&) {});
  webhook(8);
  webhook(1);
  for (const shard_id shards : {2U, 3U}) n.restore(shards);
  n.run_until_idle();
  CHECK(n.results() == "done!,");
  CHECK(n.rows_in(storage::table::deadletters) == 1);
  CHECK(n.owning_shard("letter", 8).rows_in(storage::table::deadletters) == 1);
  n.check_at_rest();
}

TEST_CASE("restored calls: a version that no longer declares a call does not start on data that have it") {
  office n(1);
  n.post_unanswered({"a"});
  n[0].stop();
  CHECK_THROWS_WITH(stepped_node(post_office(false), n.settings(), n[0].disk()), Catch::Contains("deliver"));
  auto newer = post_office();
  newer.policies.push_back({&type_of<compared>(), &type_of<note_outcome>()});  // so that pending calls are checked
  CHECK_NOTHROW(stepped_node(std::move(newer), n.settings(), n[0].disk()));
}

}  // namespace crema::restored_calls_test
