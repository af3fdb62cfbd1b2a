// What a client gets from a transaction whose coordinator answers or records nothing, and what a retry of it gets.
#include "actors/supervision/services.hpp"
#include "core/declaration/microservices.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/write_set.hpp"
#include "tests/actors/jobs.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::jobs::answers_test {

using namespace crema::testing;
using namespace std::chrono_literals;
using storage::table;

/// Ann has 100, and Bob has nothing. With several shards, their accounts are in different ones.
struct office : stepped_shards {
  explicit office(layout in, actors::runtime_settings settings = {}) : stepped_shards(declare(), std::move(settings), in) {}

  std::int64_t open(std::uint64_t home, const std::string& email, std::int64_t balance) {
    const auto opened = shard_of("account", home).ask("account", {}, compose<open_account>(holder{email}, amount{balance}));
    return static_cast<std::int64_t>(opened.resource.id);
  }
  const system_declaration& system() { return (*this)[0].system(); }

  /// Chooses the shard as the router does. `key` 0: the request has none.
  command_response request(const value& command, std::uint8_t key, std::optional<std::uint64_t> id = {}) {
    const auto& context = *system().receiver_of(command.type());
    command_request r;
    r.context = context.index;
    r.id = id;
    r.command = command;
    const idempotency_key of_client{{key}, 1};
    if (key != 0) r.idempotency = of_client;
    const auto by_key = (*this)[0].shard_map->of_request(context.index, of_client);
    run_until_idle();
    const auto sent = (id ? owning_shard(context.name, *id) : (*this)[context.shard_for(0, command, size()).value_or(by_key)]).send(r);
    run_until_idle();
    for (int i = 0; i < 100 && !sent->done(); ++i) wait(100ms);
    REQUIRE(sent->answers == 1);
    return *sent->answer;
  }
  command_response succeed(const value& command, std::uint8_t key, std::optional<std::uint64_t> id = {}) {
    auto response = request(command, key, id);
    INFO((response.rejected ? response.rejected->detail : ""));
    REQUIRE_FALSE(response.rejected);
    return response;
  }
  plan between_both(plan p) const {
    p.payer = ann;
    p.payee = bob;
    return p;
  }
  value new_job(const std::string& context, const plan& p, const std::string& name = "rent") const {
    if (context == "keyedJob") return value::of(compose<run_keyed>(label{name}, between_both(p)));
    if (context == "placedJob") return value::of(compose<run_placed>(label{name}, between_both(p)));
    return value::of(compose<run>(label{name}, between_both(p)));
  }

  std::int64_t balance_of_ann() { return rows<account>("account").at(static_cast<std::uint64_t>(ann)).amount; }
  /// The bodies of all records in the journals.
  std::vector<std::string> records() {
    std::vector<std::string> all;
    for (shard_id s = 0; s < size(); ++s) {
      const auto now = (*this)[s].disk()->read();
      for (storage::journal_reader log(*now, 0); const auto raw = log.next();) all.emplace_back(raw->body);
    }
    return all;
  }
  bool has_in_journal(const std::string& text) {
    return std::ranges::any_of(records(), [&](const std::string& body) { return body.find(text) != std::string::npos; });
  }

  const std::int64_t ann = open(0, "ann@x", 100), bob = open(1, "bob@x", 0);
};

/// The balance in the response's answer; -1 if it has no answer.
std::int64_t answered(const command_response& r) { return r.answer ? r.answer.as<statement>()->amount : -1; }

auto contexts() { return Catch::Generators::values<std::string>({"job", "keyedJob", "placedJob"}); }

TEST_CASE("answers: given a transaction that only reads, then its client gets the answer, nothing is written, and a retry reads again") {
  office o(GENERATE(layouts()));
  const auto existing = o.succeed(o.new_job("job", {.records = true}), 0).resource.id;
  const auto id = GENERATE(false, true) ? std::optional(existing) : std::nullopt;
  const auto read = id ? value::of(compose<rerun>(o.between_both({.answers = true}))) : o.new_job("job", {.answers = true});
  o.succeed(read, 2, id);  // a shard reserves ids before its first ask to another one
  o.wait(2s);
  const auto before = o.records().size();

  const auto first = o.succeed(read, 2, id);
  CHECK(answered(first) == 100);
  CHECK(first.resource.version == (id ? 1 : 0));
  o.wait(2s);
  CHECK(o.records().size() == before);
  CHECK(o.rows_in(table::idempotency) == 0);

  o.succeed(o.new_job("job", {.moves = 30}), 0);
  const auto again = o.succeed(read, 2, id);
  CHECK(answered(again) == 70);
  CHECK_FALSE(again.replayed);
  CHECK(o.rows<job>("job").size() == 1);
}

TEST_CASE("answers: given a create without an effect or an answer, then its key is not stored") {
  office o(GENERATE(layouts()));
  const auto response = o.succeed(o.new_job("job", {}), 1);
  CHECK((response.resource.version == 0 && !response.answer));
  CHECK(o.rows_in(table::idempotency) == 0);
}

TEST_CASE("answers: given a rule that records an event and answers, then the response and its replay have the row and the answer") {
  office o(GENERATE(layouts()));
  for (const bool is_retry : {false, true}) {
    const auto response = o.succeed(o.new_job("job", {.moves = 30, .records = true, .answers = true}), 1);
    CHECK(response.replayed == is_retry);
    CHECK(answered(response) == 70);
    CHECK(response.resource.row.as<job>()->label == "rent");
  }
  CHECK_FALSE(o.succeed(o.new_job("job", {.records = true}), 2).answer);  // only an asker gets the first event by default
}

TEST_CASE("answers: given a coordinator without a row, then a retry does not repeat the steps of its participants, also after a crash") {
  office o(GENERATE(layouts()));
  const bool answers = GENERATE(false, true);
  const auto pay = o.new_job(GENERATE(contexts()), {.moves = 30, .answers = answers});
  for (int attempt = 0; attempt < 3; ++attempt) {
    if (attempt == 2) o.crash();
    const auto response = o.succeed(pay, 1);
    CHECK(response.replayed == (attempt > 0));
    CHECK(answered(response) == (answers ? 70 : -1));
    CHECK(response.resource.version == 0);
  }
  o.wait(2s);
  CHECK(o.balance_of_ann() == 70);
  CHECK(o.rows_in(table::state) == 2);  // the accounts
  o.check_at_rest();
}

TEST_CASE("answers: given a create that only sets a timer, then a retry sets no second one, and the aggregate can record later") {
  office o(GENERATE(layouts()));
  const auto later = value::of(compose<run>(label{}, plan{.sets_timer = true}));
  o.succeed(later, 1);
  CHECK(o.succeed(later, 1).replayed);
  CHECK(o.rows_in(table::timers) == 1);
  o.wait(3s);
  CHECK(o.rows<job>("job").size() == 1);
  o.check_at_rest();
  o.restore(total_shards(o.system(), 3));
  const auto again = o.succeed(later, 1);
  CHECK((again.replayed && again.resource.version == 0));
}

TEST_CASE("answers: given a key of a coordinator without a row, then a retry finds it after each restore into other shards") {
  office o(GENERATE(layouts()));
  const auto context = GENERATE(contexts());
  constexpr std::uint8_t requests = 6;
  const auto pay = [&](std::uint8_t key) {
    return o.succeed(o.new_job(context, {.moves = 1, .answers = true}, "rent " + std::to_string(key)), key);
  };
  for (std::uint8_t key = 1; key <= requests; ++key) pay(key);
  o.wait(2s);
  for (const auto shards : std::initializer_list<shard_id>{3, 2, 2, 1}) {
    o.restore(total_shards(o.system(), shards));
    for (std::uint8_t key = 1; key <= requests; ++key) {
      const auto again = pay(key);
      CHECK(again.replayed);
      CHECK(answered(again) == 100 - key);
    }
  }
  CHECK(o.balance_of_ann() == 100 - requests);
}

TEST_CASE("answers: given a key of a coordinator without a row, when it expires, then it is removed") {
  actors::runtime_settings settings;
  settings.idempotency_ttl = 1s;
  office o(GENERATE(layouts()), settings);
  const auto pay = o.new_job("job", {.moves = 30, .answers = true});
  o.succeed(pay, 1);
  CHECK(o.rows_in(table::idempotency) == 1);
  o.wait(20s, 1s);
  CHECK(o.rows_in(table::idempotency) == 0);
  o.check_at_rest();
  CHECK(answered(o.succeed(pay, 1)) == 40);
}

TEST_CASE("answers: given a stored answer with a person's address, when she is erased, then it loses the address, and is not repeated") {
  office o(GENERATE(layouts()));
  const auto context = GENERATE(contexts());
  const auto hers = o.new_job(context, {.moves = 30, .answers = true});
  const auto his = value::of(compose<run>(label{}, plan{.payer = o.bob, .payee = o.ann, .moves = 10, .answers = true}));
  o.succeed(hers, 1);
  o.succeed(his, 2);
  o.wait(2s);
  o.restore(total_shards(o.system(), 2), {}, {"email=ann@x"});
  CHECK_FALSE(o.has_in_journal("ann@x"));
  CHECK(o.request(hers, 1).rejected.value().field == "Idempotency-Key");
  CHECK(o.succeed(his, 2).answer.as<statement>()->email == "bob@x");
  CHECK(o.balance_of_ann() == 80);
}

TEST_CASE("answers: given a stored answer whose type the program no longer has, then the journal is intact, and a retry is not executed") {
  office o(1);
  const auto pay = o.new_job("job", {.moves = 30, .answers = true});
  o.succeed(pay, 1);
  const auto disk = o[0].disk();
  const auto entry = std::string(*disk->read()->get(table::idempotency, storage::as_bytes(idempotency_key{{1}, 1}.key)));
  const auto renamed = [](const storage::raw_record& raw) {
    std::string body(raw.body);
    return body.replace(body.rfind("statement"), 1, "S");
  };
  o[0].stop();
  wire::writer changes;
  storage::rewrite_records(*disk->read(), {storage::decode_row_header(storage::decode_idempotency(entry).row_bytes).sequence}, renamed,
                           changes);
  const auto tx = disk->write();
  storage::visit_changes(changes.view(), [&](const storage::change& c) { storage::apply_change(*tx, c); });
  tx->commit();
  o[0].start();

  CHECK(o.request(pay, 1).rejected.value().kind == rejection_kind::internal);
  CHECK(o.balance_of_ann() == 70);
  o.check_at_rest();
  o.restore(1, {}, {"email=ann@x"});
  CHECK_FALSE(o.has_in_journal("ann@x"));
}

}  // namespace crema::jobs::answers_test
