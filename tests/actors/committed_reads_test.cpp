// Reads of rows see every committed transaction, also before the participant's shard has recorded its step (cluster/facade/
// intent_resolver.hpp). A shard router reads stepped shards, whose commit messages are held back.
#include <crema/system_builder.hpp>

#include "actors/transactions/remote/ask_message.hpp"
#include "app/client/node_client.hpp"
#include "cluster/facade/intent_resolver.hpp"
#include "cluster/router/shard_router.hpp"
#include "core/declaration/microservices.hpp"
#include "core/reads/row_lookup.hpp"
#include "core/reads/unknown_outcome.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::committed_reads_test {

using namespace std::chrono_literals;
using actors::ask_message;
using cluster::intent_resolver;

struct name {
  std::string name;
  static field_list fields() { return {field<&name::name>("name")}; }
};
struct count {
  std::int64_t count = 0;
  static field_list fields() { return {field<&count::count>("count")}; }
};

struct order : state<"order", name> {};
struct ordered : event<"Ordered", name> {};
struct place : command<"place", name> {};
struct dish : state<"dish", name, count> {};
struct sold : event<"Sold", name, count> {};
struct sell : command<"sell", name> {};
struct payment : state<"payment"> {};
struct pay : command<"pay"> {};

result<outcome> decide(const order&, const place& c, const given& g) {
  if (g.replies.empty()) return ask<sell>(c);
  if (g.replies.size() == 1) return ask(pay{});
  return record_event<ordered>(c);
}
result<outcome> decide(const dish& s, const sell& c, const given&) { return record_event<sold>(c, count{s.count + 1}); }
result<outcome> decide(const payment&, const pay&, const given&) { return nothing(); }

system_declaration declare_kitchen() {
  system_builder s("kitchen");
  s.context<order>("order", "order", "orders").handles<place>().records<ordered>().asks<sell, pay>().on_create<place>();
  s.context<dish>("dish", "dish", "dishes").handles<sell>().records<sold>().keyed_by<sell>(&name::name).overlaps<sell>();
  s.context<payment>("payment", "payment", "payments").handles<pay>();
  return std::move(s).build();
}

constexpr auto payment_time = 500ms;
constexpr collection_ref dishes{false, 1};

actors::runtime_settings slow_payments() {
  actors::runtime_settings s;
  s.contexts["payment"].slow_min = s.contexts["payment"].slow_max = payment_time;
  return s;
}

struct idle_loop final : process::event_loop {
  void wake() override {}
  void stop() override {}
};

// "waits", the count of a dish, or the first sentence of the rejection, which names the microservice that has not answered.
using reading = std::shared_ptr<std::string>;

// Each context is a microservice. Soup and tea have been sold once.
struct kitchen : testing::stepped_shards {
  kitchen() : stepped_shards(declare_kitchen(), slow_payments(), {1, true}) {
    std::vector<shard_facade*> facades;
    for (shard_id s = 0; s < size(); ++s) {
      facades.push_back(&(*this)[s].node());
      resolver.add({*facades.back(), [this, s](const storage::open_query& wanted, bool, const cluster::open_entries_handler& done) {
                      const auto answer = [=, this] { done(cluster::open_entries_in(*(*this)[s].disk(), wanted)); };
                      wanted.context || wanted.all_intents || !read_commit_decisions ? answer() : read_commit_decisions(answer, done);
                    }});
    }
    router.emplace(cluster::shard_router::parts{.shards = facades, .rows_max = 100, .intents = &resolver});
    for (const auto* const sold_dish : {"soup", "tea"}) place_order(sold_dish);
    pass(2 * payment_time);
    REQUIRE(rows<order>("order").size() == 2);
  }

  void place_order(const std::string& of) {
    (void)shard_of("order").send("order", {}, compose<place>(name{of}));
    run_until_idle();
  }
  /// The dish has a stored intent, but its vote is lost.
  void prepare_order(const std::string& of) {
    place_order(of);
    intercepts = [earlier = intercepts, dish = &shard_of("dish"), this](const testing::shard_message& m) {
      return (earlier && earlier(m)) || (m.is<actors::to_ask_client>() && &(*this)[m.from()] == dish);
    };
    pass(payment_time + 10ms);
  }
  /// The coordinator's row shows its step, and the dish has only an intent.
  void commit_order(const std::string& of) {
    const auto before = rows<order>("order").size();
    intercepts = [this](const testing::shard_message& b) {
      if (!b.is<actors::to_ask_server>()) return false;
      if (std::ranges::count(ask_message::decode(b.envelope.payload).items, ask_message::kind::commit, &ask_message::item::is) == 0)
        return false;
      held_commits.push_back(b);
      return true;
    };
    place_order(of);
    pass(payment_time + 10ms);
    REQUIRE(rows<order>("order").size() == before + 1);
  }
  void pass(std::chrono::milliseconds time) {
    for (; time > 0ms; time -= 10ms) {
      wait(10ms, 10ms);
      time_of_resolver += 10ms;
      while (step_resolver() <= time_of_resolver) {}
    }
  }
  void deliver_commits() {
    intercepts = nullptr;
    for (const auto& b : held_commits) deliver(b);
    pass(100ms);
  }

  reading read(std::string_view how, const std::string& key, shard_mask missing = {}) {
    const auto told = std::make_shared<std::string>("waits");
    const auto tell = [told](const result<std::int64_t>& sum) {
      CHECK(*told == "waits");
      CHECK((sum || sum.why().kind == rejection_kind::overloaded));
      *told = sum ? std::to_string(*sum) : sum.why().detail.substr(0, sum.why().detail.find('.'));
    };
    if (how == "id") {
      router->fetch(dishes, id_of_key(*router, dishes, key).value(),
                    [tell](const result<std::optional<stored_row>>& row, shard_mask silent) {
                      CHECK(silent.any() == !row);
                      row ? tell((*row)->row.as<dish>()->count) : tell(row.why());
                    });
      return told;
    }
    const auto reads = how == "key" ? scope_of_key(router->system(), dishes, key) : how == "list" ? query_scope{dishes} : query_scope{};
    router->await_committed_steps(reads, missing, [this, tell, key](shard_mask silent) {
      if (silent.any()) return tell(unknown_transaction_outcome(*router, silent));
      std::int64_t sum = 0;
      for (const auto& [id, d] : rows<dish>("dish")) sum += d.name == key ? d.count : 0;
      tell(sum);
    });
    return told;
  }

  /// Optional: takes the place of a read of commit decisions, which `answer` would serve.
  std::function<void(std::function<void()> answer, const cluster::open_entries_handler& done)> read_commit_decisions;
  std::vector<testing::shard_message> held_commits;
  process::instant time_of_resolver;
  process::event_loop::step_function step_resolver;
  intent_resolver resolver{[this] { return time_of_resolver; },
                           [this](process::event_loop::step_function run) {
                             step_resolver = std::move(run);
                             return std::make_unique<idle_loop>();
                           }};
  std::optional<cluster::shard_router> router;
};

constexpr auto without_order = "The microservice 'order' is unavailable", without_dish = "The microservice 'dish' is unavailable";

const char* each_read() { return GENERATE("id", "key", "list", "all events"); }

TEST_CASE("committed reads: given a transaction that its coordinator shows, then a read of a participant waits for its step") {
  kitchen k;
  k.commit_order("soup");
  k.verify();
  const auto soup = k.read(each_read(), "soup");
  k.pass(100ms);
  CHECK(*soup == "waits");
  k.deliver_commits();
  CHECK(*soup == "2");
  k.verify();
}

TEST_CASE("committed reads: given a committed step that creates its aggregate, then a read by key waits for it") {
  kitchen k;
  k.commit_order("cake");
  const auto cake = k.read("key", "cake");
  k.deliver_commits();
  CHECK(*cake == "1");
}

TEST_CASE("committed reads: a read does not wait for an undecided transaction") {
  kitchen k;
  k.prepare_order("soup");
  REQUIRE(k.shard_of("dish").rows_in(storage::table::outbox) == 1);
  CHECK(*k.read(each_read(), "soup") == "1");
}

TEST_CASE("committed reads: given a committed and an undecided step of one aggregate, then a read waits only for the first") {
  kitchen k;
  k.commit_order("soup");
  k.prepare_order("soup");
  const auto soup = k.read(each_read(), "soup");
  k.deliver_commits();
  REQUIRE(k.shard_of("dish").rows_in(storage::table::outbox) == 1);
  CHECK(*soup == "2");
}

TEST_CASE("committed reads: a read of one aggregate ignores the intents of the others") {
  kitchen k;
  k.commit_order("soup");
  k.read_commit_decisions = [](const auto&, const auto&) { FAIL("it asks the coordinator's shard"); };
  CHECK(*k.read(GENERATE("id", "key"), "tea") == "1");
  CHECK(*k.read("key", "cake") == "0");
}

TEST_CASE("committed reads: given a commit decision that is confirmed while the read asks for it, then the read shows the step") {
  kitchen k;
  k.commit_order("soup");
  std::function<void()> answer;
  k.read_commit_decisions = [&](std::function<void()> later, const auto&) { answer = std::move(later); };
  const auto soup = k.read(each_read(), "soup");
  k.deliver_commits();
  REQUIRE(k.rows_in(storage::table::outbox) == 0);
  answer();
  CHECK(*soup == "2");
}

TEST_CASE("committed reads: given a step that is not recorded in time, or a silent coordinator, then the rejection names that shard") {
  kitchen k;
  k.commit_order("soup");
  const bool is_coordinator_silent = GENERATE(false, true);
  if (is_coordinator_silent) k.read_commit_decisions = [](const auto&, const auto&) {};
  const auto soup = k.read(each_read(), "soup");
  k.pass(intent_resolver::wait_max - 10ms);
  CHECK(*soup == "waits");
  k.pass(10ms);
  CHECK(*soup == (is_coordinator_silent ? without_order : without_dish));
  k.deliver_commits();  // the read must not be answered again
}

TEST_CASE("committed reads: given a coordinator's shard that cannot be read, then a read of its participant is rejected at once") {
  kitchen k;
  k.prepare_order("soup");
  k.read_commit_decisions = [](const auto&, const auto& done) { done(rejection::overloaded("It is down.")); };
  CHECK(*k.read(each_read(), "soup") == without_order);
  CHECK(*k.read(GENERATE("id", "key"), "tea") == "1");
}

TEST_CASE("committed reads: given a coordinator's shard that fails after the step is recorded, then the read shows the step") {
  kitchen k;
  k.commit_order("soup");
  cluster::open_entries_handler answer;
  k.read_commit_decisions = [&](const auto&, const auto& done) { answer = done; };
  const auto soup = k.read(each_read(), "soup");
  k.deliver_commits();
  answer(rejection::overloaded("It is down."));
  CHECK(*soup == "2");
}

TEST_CASE("committed reads: a read does not ask a coordinator's shard that it already treats as missing") {
  kitchen k;
  k.prepare_order("soup");
  k.read_commit_decisions = [](const auto&, const auto&) { FAIL("it asks the coordinator's shard"); };
  CHECK(*k.read("list", "soup", shard_mask().set(shards_of(k.router->system(), {false, 0}, k.size()).first)) == without_order);
}

TEST_CASE(
    "committed reads: given a coordinator's shard that cannot be read, then the C++ client's reads of its participants are rejected") {
  kitchen k;
  k.prepare_order("soup");
  k.read_commit_decisions = [](const auto&, const auto& done) { done(rejection::overloaded("It is down.")); };
  std::shared_ptr<node_client> port;
  const auto run_tasks = [&](const auto&) {
    while (port->run_due()) {}
  };
  port = std::make_shared<node_client>(std::make_shared<node_link>([] { return 0; }, run_tasks), http::server_settings(), 1);
  port->connect({.facade = *k.router, .feed = {}});
  const auto read = [&](row_address at) {
    const auto found = system_client(port).read<dish>(std::move(at)).get();
    return found ? std::to_string(found->row.count) : found.why().detail;
  };
  CHECK(read("soup").starts_with(without_order));
  CHECK(read(id_of_key(*k.router, dishes, "soup").value()).starts_with(without_order));
  CHECK(read("tea") == "1");
  CHECK(read("cake") == rejection::no_such("resource").detail);
  k.intercepts = nullptr;
  k.prepare_order("cake");
  CHECK(read("cake").starts_with(without_order));
  port->disconnect();
}

}  // namespace crema::committed_reads_test
