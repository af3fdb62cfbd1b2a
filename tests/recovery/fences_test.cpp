// After a recovery, each transaction is whole, absent or fenced, and no durable message takes effect twice (ADR 165).
#include <crema/system_builder.hpp>
#include <nlohmann/json.hpp>

#include "actors/supervision/services.hpp"
#include "actors/transactions/remote/ask_message.hpp"
#include "core/operations/settlement.hpp"
#include "recovery/protocol/lost_record_search.hpp"
#include "tests/actors/disk_image.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::fences_test {

using namespace std::chrono_literals;
using Catch::Contains;
using nlohmann::json;

struct amount {
  std::int64_t amount = 0;
  static field_list fields() { return {field<&amount::amount>("amount")}; }
};
struct parties {
  std::int64_t payer = 0, payee = 0;
  std::string remark;
  static field_list fields() {
    return {field<&parties::payer>("payer"), field<&parties::payee>("payee"), field<&parties::remark>("remark").is_personal()};
  }
};
struct moment {
  std::int64_t at_ms = 0;
  static field_list fields() { return {field<&moment::at_ms>("atMs")}; }
};

struct account : state<"account", amount> {};
struct open_account : command<"open_account", amount> {};
struct add : command<"add", amount> {};
/// Adding or subtracting this amount changes nothing.
constexpr std::int64_t only_reads = 999;
struct balance_set : event<"BalanceSet", amount> {};

/// It asks the payee first, and then the payer.
struct transfer : state<"transfer", parties, amount> {};
struct make_transfer : command<"make_transfer", parties, amount> {};
struct transferred : event<"Transferred", parties, amount> {};

/// By durable messages, it makes a transfer, or gives money to the payer through a courier.
struct mandate : state<"mandate", parties, amount> {};
struct issue : command<"issue", parties, amount> {};
struct issued : event<"Issued", parties, amount> {};

struct courier : state<"courier", amount> {};
struct carry : command<"carry", parties, amount> {};
struct deliver : command<"deliver", parties, amount> {};
struct carried : event<"Carried", parties, amount, moment> {};
struct postponed : event<"Postponed", amount> {};
/// A timer delivers this amount.
constexpr std::int64_t delayed_amount = 7;
/// Its time differs if the courier's step runs again.
struct receive : command<"receive", amount, moment> {};

result<outcome> decide(const account&, const open_account& c, const given&) { return record_event<balance_set>(c); }
result<outcome> decide(const account& s, const add& c, const given&) {
  if (c.amount == only_reads || c.amount == -only_reads) return nothing();
  return record_event<balance_set>(amount{s.amount + c.amount});
}
result<outcome> decide(const account& s, const receive& c, const given&) { return record_event<balance_set>(amount{s.amount + c.amount}); }
result<outcome> decide(const transfer&, const make_transfer& c, const given& g) {
  if (g.replies.empty()) return ask<add>(amount{c.amount}).at(c.payee);
  if (g.replies.size() == 1) return ask<add>(amount{-c.amount}).at(c.payer);
  return record_event<transferred>(c);
}
result<outcome> decide(const mandate&, const issue& c, const given&) { return record_event<issued>(c); }
result<outcome> decide(const courier&, const deliver& c, const given& g) { return record_event<carried>(c, moment{g.now.ms}); }
result<outcome> decide(const courier& s, const carry& c, const given& g) {
  if (c.amount == delayed_amount) return record_event<postponed>(c).then_after(200ms, compose<deliver>(c));
  return decide(s, compose<deliver>(c), g);
}

system_declaration declare_bank() {
  system_builder s("fences");
  s.context<account>("account", "account", "accounts")
      .handles<open_account, add, receive>()
      .records<balance_set>()
      .on_create<open_account>();
  s.context<transfer>("transfer", "transfer", "transfers").handles<make_transfer>().records<transferred>().asks<add>();
  s.context<mandate>("mandate", "mandate", "mandates").handles<issue>().records<issued>().on_create<issue>();
  s.context<courier>("courier", "courier", "couriers").handles<carry, deliver>().records<carried, postponed>();
  s.whenever<issued>().when([](const issued& e) { return e.payee != 0; }).tell<make_transfer>();
  s.whenever<issued>().when([](const issued& e) { return e.payee == 0; }).tell<carry>();
  s.whenever<carried>().tell<receive>().at(&parties::payer);
  return std::move(s).build();
}

bool carries(const testing::shard_message& m, actors::ask_message::kind kind) {
  return (m.is<actors::to_ask_server>() || m.is<actors::to_ask_client>()) &&
         std::ranges::count(actors::ask_message::decode(m.envelope.payload).items, kind, &actors::ask_message::item::is) > 0;
}

// Each context is a microservice. If these have two shards, Ann and Bob are in different ones. Each account opens with 100.
struct bank : testing::stepped_shards {
  using images = std::map<shard_id, testing::disk_image>;

  explicit bank(shard_id shards) : stepped_shards(declare_bank(), {}, {shards, true}) { wait(1s); }

  std::uint64_t open(std::uint64_t home) {
    return shard_of("account", home).ask("account", {}, compose<open_account>(amount{100})).resource.id;
  }
  void send_mandate(std::uint64_t payer, std::uint64_t payee, std::int64_t sum) {
    const parties between{static_cast<std::int64_t>(payer), static_cast<std::int64_t>(payee), "for the rent"};
    command_request r{.context = shard_of("mandate").system().context_named("mandate").index};
    r.command = value::of(compose<issue>(between, amount{sum}));
    r.time_limit = 5s;
    r.trace.trace_id[0] = ++mandates;
    shard_of("mandate").send(std::move(r));
  }
  void order(std::uint64_t payer, std::uint64_t payee, std::int64_t sum) {
    send_mandate(payer, payee, sum);
    wait(1s);
  }
  std::optional<rejection> deposit(std::uint64_t id) {
    const auto sent = owning_shard("account", id).send("account", id, compose<add>(amount{1}));
    wait(100ms);
    return sent->answer.value().rejected;
  }
  bool is_fenced(std::uint64_t id) {
    const auto why = deposit(id);
    return why && why->kind == rejection_kind::fenced;
  }
  std::int64_t balance(std::uint64_t id) { return owning_shard("account", id).row<account>("account", id).value().amount; }

  images snapshot(std::string_view context) {
    images all;
    const auto shards = (*this)[0].system().context_named(context).microservice.shards(size());
    for (auto s = shards.first; s < shards.end(); ++s) all[s] = image_of((*this)[s]);
    return all;
  }
  void recover_from(const images& earlier) {
    for (const auto& [shard, image] : earlier) put_back((*this)[shard], image);
    for (const auto& [shard, image] : earlier) recover((*this)[shard]);
    wait(3s);
  }

  json items() {
    std::vector<json> parts;
    for (shard_id s = 0; s < size(); ++s) parts.push_back((*this)[s].node().show(operations::list_losses{}));
    return reports::write(operations::merged<operations::list_losses>({(*this)[0].system(), parts}).open);
  }
  void write_off() {
    auto ids = json::array();
    for (const auto& item : items()) ids.push_back(item.at("id"));
    for (shard_id s = 0; s < size(); ++s)
      (*this)[s].node().run(operations::run_settlement_step{{{"step", "close"}, {"ids", ids}, {"writesOff", true}}}, [](const auto&) {});
    wait(3s);
    REQUIRE(items().empty());
  }

  std::uint8_t mandates = 0;
  const std::uint64_t ann = open(0), bob = open(1), cat = open(0);
};

std::string account_name(std::uint64_t id) { return "account/" + std::to_string(id); }

TEST_CASE("fences: given accounts that go back to any moment of a transfer, then it is whole, or it is undone there and fenced") {
  const shard_id shards = GENERATE(1U, 2U);
  std::set<bool> were_whole;
  for (std::size_t moment = 0, moments = 1; moment < moments; ++moment) {
    CAPTURE(shards, moment);
    bank b(shards);
    std::vector images{b.snapshot("account")};
    b.send_mandate(b.ann, b.bob, 70);
    for (int round = 0; round < 10; ++round, b.wait(1ms, 1ms))
      while (b.step())
        if (auto now = b.snapshot("account"); now != images.back()) images.push_back(std::move(now));
    b.wait(1s);
    REQUIRE(b.balance(b.bob) == 170);
    moments = images.size();

    b.recover_from(images.at(moment));
    CHECK(b.balance(b.ann) + b.balance(b.bob) == 200);
    const bool is_whole = b.balance(b.bob) == 170;
    were_whole.insert(is_whole);
    CHECK(b.items().size() == (is_whole ? 0U : 1U));
    CHECK(b.is_fenced(b.ann) == !is_whole);
    CHECK(b.is_fenced(b.bob) == !is_whole);
    CHECK_FALSE(b.deposit(b.cat));
  }
  CHECK(were_whole.size() == 2);
}

TEST_CASE("fences: given lost steps, then the item shows what survives, and its accounts take nothing until it is settled") {
  bank b(1);
  const auto earlier = b.snapshot("account");
  b.order(b.ann, b.bob, 70);
  b.recover_from(earlier);
  const auto item = b.items().at(0);
  CHECK(item.at("fenced") == json::array({account_name(b.ann), account_name(b.bob), "transfer/1"}));
  REQUIRE(item.at("events").size() == 1);
  CHECK(item["events"][0].at("type") == "Transferred");
  CHECK(item["events"][0].at("fields") == json{{"payer", b.ann}, {"payee", b.bob}, {"amount", 70}});  // the remark is personal

  b.crash();
  b.wait(1s);
  CHECK_THAT(b.deposit(b.ann).value().detail, Contains(account_name(b.ann)) && Contains("open item mandate/1"));
  b.order(b.ann, b.bob, only_reads);
  CHECK(b.rows<transfer>("transfer").size() == 2);
  b.order(b.bob, 0, 5);      // a message to a fenced account
  b.order(b.ann, b.cat, 9);  // a message whose transaction asks one
  b.wait(60s, 1s);
  CHECK((b.balance(b.ann) == 100 && b.balance(b.bob) == 100 && b.balance(b.cat) == 100));

  b.write_off();
  b.wait(60s, 1s);
  CHECK((b.balance(b.ann) == 91 && b.balance(b.bob) == 105 && b.balance(b.cat) == 109));
  CHECK(b.rows_in(storage::table::deadletters) == 0);
}

TEST_CASE(
    "fences: given a lost coordinator that one participant knows to have committed, then the other records its step, and none is "
    "repeated") {
  bank b(2);
  const auto earlier = b.snapshot("transfer");
  const auto of_ann = b.owning_shard("account", b.ann).shared().settings.place.shard;
  b.intercepts = [of_ann](const testing::shard_message& m) { return m.to() == of_ann && carries(m, actors::ask_message::kind::commit); };
  b.order(b.ann, b.bob, 70);
  REQUIRE((b.balance(b.ann) == 100 && b.balance(b.bob) == 170));
  b.recover_from(earlier);
  b.intercepts = nullptr;
  CHECK((b.balance(b.ann) == 30 && b.balance(b.bob) == 170));
  CHECK(b.items().at(0).at("events").size() == 2);
  CHECK((b.is_fenced(b.ann) && b.is_fenced(b.bob)));

  CHECK(b.rows_in(storage::table::deadletters) == 1);  // the mandate's message has come again
  b.write_off();
  b.wait(60s, 1s);
  CHECK((b.balance(b.ann) == 30 && b.balance(b.bob) == 170));
}

TEST_CASE("fences: given a vote whose step is lost before the coordinator has decided, then the transaction runs again") {
  bank b(2);
  auto& of_bob = b.owning_shard("account", b.bob);
  const bank::images earlier{{of_bob.shared().settings.place.shard, image_of(of_bob)}};
  auto& of_ann = b.owning_shard("account", b.ann).shared().contexts[0].settings;
  of_ann.slow_min = of_ann.slow_max = 400ms;
  b.send_mandate(b.ann, b.bob, 70);
  b.wait(20ms, 1ms);
  REQUIRE(of_bob.rows_in(storage::table::outbox) == 1);  // its intent
  b.recover_from(earlier);
  b.wait(5s);
  CHECK((b.balance(b.ann) == 30 && b.balance(b.bob) == 170));
  CHECK(b.items().empty());
}

TEST_CASE("fences: given a second loss before the settlement, then the shard gets its fences again") {
  bank b(1);
  const auto of_transfers = b.snapshot("transfer");
  b.order(b.ann, b.bob, 70);
  const auto of_accounts = b.snapshot("account");
  b.recover_from(of_transfers);
  REQUIRE(b.is_fenced(b.ann));
  b.recover_from(of_accounts);
  CHECK(b.is_fenced(b.ann));
}

TEST_CASE("fences: given a loss of more records than one piece has, then all of their aggregates are fenced") {
  bank b(1);
  const auto earlier = b.snapshot("transfer");
  const auto count = recovery::records_per_recovery_piece / 2 + 1;  // each has two entries
  for (std::size_t i = 1; i < count; ++i) {
    b.send_mandate(b.ann, b.bob, 0);
    b.run_until_idle();
  }
  b.wait(5s);
  b.order(b.cat, b.bob, 1);
  b.recover_from(earlier);
  CHECK(b.is_fenced(b.cat));
  CHECK(b.rows_in(storage::table::deadletters) == count);
}

TEST_CASE("fences: given a lost step whose message has arrived, when the step runs again, then it does not send the message again") {
  bank b(1);
  const std::int64_t sum = GENERATE(as<std::int64_t>{}, 5, delayed_amount);
  const auto earlier = b.snapshot("courier");
  b.order(b.ann, 0, sum);
  REQUIRE(b.balance(b.ann) == 100 + sum);
  b.recover_from(earlier);
  CHECK(b.rows<courier>("courier").size() == 1);
  CHECK(b.balance(b.ann) == 100 + sum);
  CHECK(b.items().empty());
  b.order(b.ann, 0, sum);
  CHECK(b.balance(b.ann) == 100 + 2 * sum);
}

TEST_CASE("fences: given a lost request whose message has arrived, then its sender is fenced, and the item shows the message") {
  bank b(1);
  const auto earlier = b.snapshot("mandate");
  b.order(b.ann, 0, 5);
  b.recover_from(earlier);
  const auto item = b.items().at(0);
  CHECK(item.at("fenced") == json::array({"mandate/1"}));
  CHECK(item.at("events").at(0).at("fields").at("amount") == 5);
  CHECK(b.shard_of("mandate").ask("mandate", 1, compose<issue>(parties{}, amount{})).rejected.value().kind == rejection_kind::fenced);
}

}  // namespace crema::fences_test
