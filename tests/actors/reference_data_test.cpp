// Reference data, which deciders read without a message: in one shard, and from copies in several shards (ADR 105).
#include "actors/reference/reference_data.hpp"

#include <caf/send.hpp>
#include <catch2/catch.hpp>

#include "actors/reference/reference_message.hpp"
#include "actors/supervision/services.hpp"
#include "actors/transactions/remote/ask_message.hpp"
#include "storage/write_set.hpp"
#include "testkit/rng.hpp"
#include "testkit/seeds.hpp"
#include "tests/actors/stepped_shards.hpp"
#include "tests/support/price_list.hpp"

namespace crema::testing::reference_data_test {

using namespace std::chrono_literals;
using actors::reference_data;

// A directory whose names are unique, and a policy that counts its entries after each change.
struct title {
  std::string title;
  static field_list fields() { return {field<&title::title>("title")}; }
};
struct size {
  std::int64_t size = 0;
  static field_list fields() { return {field<&size::size>("size")}; }
};
struct entry : state<"entry", title> {};
struct add_entry : command<"add_entry", title> {};
struct entry_added : event<"EntryAdded", title> {};
struct census : state<"census", size> {};
struct take_census : command<"take_census", title> {};
struct census_taken : event<"CensusTaken", size> {};

result<outcome> decide(const entry&, const add_entry& c, const given& g) {
  const auto has_title = [&](const reference_row& r) { return r.state.as<entry>()->title == c.title; };
  if (std::ranges::any_of(g.all<entry>(), has_title)) return rejection::conflict("Taken.");
  return record_event<entry_added>(c);
}
result<outcome> decide(const census&, const take_census&, const given& g) {
  return record_event<census_taken>(size{std::ssize(g.all<entry>())});
}

system_declaration declare_directory() {
  system_builder s("directory");
  s.context<entry>("entry", "entry", "entries").handles<add_entry>().records<entry_added>().on_create<add_entry>().is_reference_data();
  s.context<census>("census", "census", "censuses").handles<take_census>().records<census_taken>().keyed_by<take_census>(&title::title);
  s.whenever<entry_added>().tell<take_census>();
  return std::move(s).build();
}

// A catalog whose articles have a key. `copy_first` looks one up and changes another.
struct delisted {
  bool delisted = false;
  static field_list fields() { return {field<&delisted::delisted>("delisted")}; }
};
struct article : state<"article", size, delisted> {};
bool archived(const article& s) { return s.delisted; }
struct list_article : command<"list_article", title, size> {};
struct delist_article : command<"delist_article", title, size> {};
struct copy_first : command<"copy_first", title, size> {};
struct article_changed : event<"ArticleChanged", size, delisted> {};
struct quote : state<"quote", size> {};
struct ask_quote : command<"ask_quote", title, size> {};
struct quoted : event<"Quoted", size> {};

result<outcome> decide(const article&, const list_article& c, const given&) { return record_event<article_changed>(c, delisted{}); }
result<outcome> decide(const article&, const delist_article& c, const given&) { return record_event<article_changed>(c, delisted{true}); }
result<outcome> decide(const article&, const copy_first&, const given& g) {
  const auto* const first = g.find<article>("0");
  if (first == nullptr) return rejection::no_such("article");
  return record_event<article_changed>(*first);
}
result<outcome> decide(const quote&, const ask_quote& c, const given& g) {
  const auto* const found = c.title.empty() ? g.find<article>(c.size) : g.find<article>(c.title);
  return record_event<quoted>(size{found != nullptr ? found->size : -1});
}

system_declaration declare_catalog() {
  system_builder s("catalog");
  s.context<article>("article", "article", "articles")
      .handles<list_article, delist_article, copy_first>()
      .records<article_changed>()
      .keyed_by<list_article, delist_article, copy_first>([](const auto& c) { return c.title; })
      .on_create<list_article>()
      .is_reference_data();
  s.context<quote>("quote", "quote", "quotes").handles<ask_quote>().records<quoted>().on_create<ask_quote>();
  return std::move(s).build();
}

namespace {

struct till : stepped_node {
  till() : stepped_node(price_list::declaration(), {}) { run_until_idle(); }

  std::shared_ptr<pending> order_at(std::int64_t price) {
    auto sent = send("order", {}, price_list::place_order{"Kim", "latte", price});
    run_until_idle();
    return sent;
  }
};

using sent = std::shared_ptr<stepped_node::pending>;
using shard_list = std::vector<shard_id>;
constexpr auto time_limit = reference_data::sync_time_limit;

// The latte lives in shard 0, and costs 100.
struct tills : stepped_shards {
  std::uint64_t latte = 0;
  std::vector<testing::shard_message> held;

  explicit tills(shard_id shards = 3) : stepped_shards(price_list::declaration(), {}, shards) {
    latte = run(0, "menu", {}, price_list::add_product{"latte", 100})->answer.value().resource.id;
    wait(1s);
  }
  sent run(shard_id shard, std::string_view context, std::optional<std::uint64_t> id, auto command,
           std::optional<idempotency_key> key = {}) {
    auto s = (*this)[shard].send(context, id, std::move(command), key);
    run_until_idle();
    return s;
  }
  sent set_price(std::int64_t price, std::optional<idempotency_key> key = {}) {
    return run(0, "menu", latte, price_list::change_price{price}, key);
  }
  sent rename(const char* name) { return run(0, "menu", latte, price_list::rename_product{name}); }
  sent order(shard_id shard, std::int64_t price) {
    for (int n = 0;; ++n) {
      const price_list::place_order c{std::to_string(n), "latte", price};
      if ((*this)[0].system().context_named("order").shard_for(0, value::of(c), size()) == shard) return run(shard, "order", {}, c);
    }
  }
  // Does not advance the time.
  bool sells_at(shard_id shard, std::int64_t price) {
    const auto wrong = order(shard, price + 1);
    return wrong->done() && !wrong->ok() && order(shard, price)->ok();
  }
  void cut_off(const std::set<shard_id>& shards) {
    intercepts = [this, shards](const testing::shard_message& b) {
      if (!shards.contains(b.from()) && !shards.contains(b.to())) return false;
      held.push_back(b);
      return true;
    };
  }
  void fail_over(shard_id shard) {
    (*this)[shard].pass_time(1ms);
    (*this)[shard].crash();
    (*this)[shard].run_until_idle();
  }
  // The shard is killed before the change. It is then restarted, but gets no reference data.
  void miss_price(shard_id shard, std::int64_t price) {
    kill(shard);
    const auto change = set_price(price);
    wait(time_limit);
    REQUIRE(change->ok());
    REQUIRE(change->answer->pending_shards == shard_list{shard});
    hold_copies_of(shard);
    restart(shard);
    wait(100ms);
  }
  // The asks still arrive, so changes commit.
  void hold_copies_of(shard_id shard) {
    intercepts = [this, shard](const testing::shard_message& m) {
      if (!m.is_about<actors::reference_message>() || (m.from() != shard && m.to() != shard)) return false;
      held.push_back(m);
      return true;
    };
  }
  std::string rejection_of(const sent& request) {
    wait(6s);
    return request->answer.value().rejected.value().detail;
  }
  storage::reference_part stored_in(shard_id shard) { return storage::reference_part::read(*(*this)[shard].disk()->read(), 0); }
  std::int64_t stored_price(shard_id shard) {
    const auto rows = storage::reference_part::read_rows(*(*this)[shard].disk()->read(), 0, (*this)[0].system().context_named("menu"));
    return rows.at(0).row.as<price_list::product>()->price;
  }
  void overwrite_copy_in(shard_id shard, const storage::reference_delta& rows) {
    wire::writer changes;
    storage::reference_part::write(changes, 0, rows);
    const auto tx = (*this)[shard].disk()->write();
    storage::visit_changes(changes.view(), [&](const storage::change& c) { storage::apply_change(*tx, c); });
    tx->commit();
  }
};

struct depot : stepped_shards {
  explicit depot(layout in) : stepped_shards(declare_catalog(), {}, in) { wait(1s); }

  template <class Command>
  sent start(const std::string& name, std::int64_t amount = 0) {
    return shard_of("article", placement_hash(name)).send("article", {}, compose<Command>(title{name}, reference_data_test::size{amount}));
  }
  template <class Command>
  std::uint64_t change(const std::string& name, std::int64_t amount = 0) {
    const auto changed = start<Command>(name, amount);
    wait(time_limit);
    REQUIRE(changed->ok());
    return changed->answer->resource.id;
  }
  void fill(int first, int end) {
    for (auto n = first; n < end; ++n) {
      start<list_article>(std::to_string(n), n);
      if (n % 100 == 0) run_until_idle();
    }
    wait(1s);
  }
  // What a rule in that shard finds by the key, or else by the id; -1: nothing.
  std::int64_t found_in(std::uint64_t home, const std::string& name, std::uint64_t row_id = 0) {
    const auto asked =
        shard_of("quote", home)
            .send("quote", {}, compose<ask_quote>(title{name}, reference_data_test::size{static_cast<std::int64_t>(row_id)}));
    wait(100ms);
    REQUIRE(asked->ok());
    return asked->answer->resource.row.as<quote>()->size;
  }
};

}  // namespace

TEST_CASE("reference data: a change counts from its answer on, and after a restart") {
  till n;
  REQUIRE_FALSE(n.ask("menu", {}, price_list::add_product{"latte", 100}).rejected);
  CHECK(n.order_at(100)->ok());
  REQUIRE_FALSE(n.ask("menu", 1, price_list::change_price{200}).rejected);
  CHECK_FALSE(n.order_at(100)->ok());
  n.crash();
  n.run_until_idle();
  CHECK_FALSE(n.order_at(100)->ok());
  CHECK(n.order_at(200)->ok());
}

TEST_CASE("reference data: given an acknowledged change, then orders and rejections need no other shard, and nothing is sent") {
  tills all;
  CHECK(all.set_price(200)->answer.value().pending_shards.empty());
  all.wait(1s);
  all.cut_off({0, 1, 2});
  all.wait(10s);
  for (shard_id shard = 0; shard < 3; ++shard) CHECK(all.sells_at(shard, 200));
  CHECK(all.held.empty());
}

TEST_CASE("reference data: a removal is copied, too") {
  tills all;
  REQUIRE(all.run(0, "menu", all.latte, price_list::remove_product{})->ok());
  CHECK(all.order(1, 100)->answer.value().rejected.value().field == "name");
}

TEST_CASE("reference data: given a shard that is cut off but may be running, then a change is rejected, and orders go on") {
  tills all;
  all.cut_off({2});
  const auto change = all.set_price(200);
  CHECK_THAT(all.rejection_of(change), Catch::StartsWith("Shard 2 does not answer, and may still use its copy of 'menu'"));
  CHECK(change->answer->rejected->kind == rejection_kind::overloaded);
  for (shard_id shard = 0; shard < 3; ++shard) CHECK(all.sells_at(shard, 100));
}

TEST_CASE("reference data: orders go on while the owner is down") {
  tills all;
  REQUIRE(all.set_price(200)->ok());
  all.kill(0);
  all.wait(60s);
  CHECK(all.sells_at(1, 200));
}

TEST_CASE("reference data: given a committed change that a copy lacks, then that copy answers no lookup") {
  tills all;
  all.hold_copies_of(2);
  const auto change = all.set_price(200);
  CHECK(all.sells_at(1, 200));
  CHECK_THAT(all.rejection_of(all.order(2, 100)), Catch::StartsWith("Shard 0 has not confirmed that the copy"));
  CHECK(change->answer.value().pending_shards == shard_list{2});
  all.cut_off({});
  all.wait(1s);
  CHECK(all.sells_at(2, 200));
}

TEST_CASE("reference data: given a shard that has missed a change, then a barrier waits until that shard has its copy") {
  tills all;
  const auto barrier_waits = [&] {
    std::optional<barrier_report> report;
    all[0].node().run(operations::probe_barrier{{.goal = {1, 1, 1}}}, [&](const result<barrier_report>& answer) { report = *answer; });
    all.wait(1s);
    return report.value().pending.contains({"reference data", {}, "behind"});
  };
  all.miss_price(2, 200);
  CHECK(barrier_waits());
  all.cut_off({});
  CHECK_FALSE(barrier_waits());
  CHECK(all.stored_price(2) == 200);
}

TEST_CASE("reference data: given a new leader, then it answers no lookup until each owner has answered it") {
  tills all;
  all.miss_price(2, 200);
  const auto old_price = all.order(2, 100), new_price = all.order(2, 200);
  all.hold_copies_of(0);  // shard 1 has the change, but cannot know that it is the last one
  all.wait(3s);
  CHECK_FALSE(old_price->done());
  all.cut_off({});
  all.wait(actors::shard_route::resend_interval);
  CHECK(old_price->answer.value().rejected.value().field == "price");
  CHECK(new_price->ok());
}

TEST_CASE("reference data: given a new leader and a change in flight, then it answers no lookup until that change has ended") {
  tills all;
  all.intercepts = [](const testing::shard_message& m) { return m.is<actors::to_ask_server>() && m.to() == 1; };
  const auto change = all.set_price(200);
  all.fail_over(2);
  all.wait(100ms);
  const auto order = all.order(2, 100);
  CHECK_FALSE(order->done());
  all.cut_off({});
  all.wait(1s);
  CHECK(change->ok());
  CHECK(all.sells_at(2, 200));
}

TEST_CASE("reference data: given a leader that ends between commit and copying, then the repeated request waits for the copies") {
  tills all;
  const idempotency_key key{{1}, 1};
  all.hold_copies_of(0);
  const auto first = all.set_price(200, key);
  all.fail_over(0);
  CHECK(first->answer.value().rejected.value().kind == rejection_kind::outcome_unknown);
  const auto again = all.set_price(200, key);
  CHECK_FALSE(again->done());
  all.cut_off({});
  all.wait(actors::shard_route::resend_interval);
  CHECK(again->answer.value().replayed);
  CHECK(all.sells_at(1, 200));
}

TEST_CASE("reference data: given that a shard's report overtakes its older response, then the change is answered at once") {
  tills all(2);
  all.intercepts = [&](const testing::shard_message& m) {
    const bool is_held = m.is_about<actors::reference_message>() && m.is_reply() && m.from() == 1;
    if (is_held) all.held.push_back(m);
    return is_held;
  };
  const auto change = all.set_price(200);
  all.intercepts = {};
  for (const auto& late : all.held) all.deliver(late);
  all.run_until_idle();
  CHECK(change->ok());
}

TEST_CASE("reference data: a waiting answer outlasts a restart of the copier") {
  tills all;
  all.hold_copies_of(2);
  const auto change = all.set_price(200);
  caf::anon_send_exit(all[0].shared().directory.reference_copier.get(), caf::exit_reason::kill);
  all.cut_off({});
  all.wait(1s);
  CHECK(change->ok());
  CHECK(all.sells_at(2, 200));
}

TEST_CASE("reference data: a change is answered within its own time limit") {
  tills all;
  all.hold_copies_of(2);
  const auto change = all[0].send("menu", all.latte, price_list::change_price{200}, {}, {}, 400ms);
  all.wait(300ms);
  CHECK(change->answer.value().pending_shards == shard_list{2});
}

TEST_CASE("reference data: an answer to a former leader does not count for a new one") {
  tills all(2);
  all.fail_over(1);
  all.cut_off({1});
  all.run_until_idle();
  std::erase_if(all.held, [](const testing::shard_message& m) { return !m.is_about<actors::reference_message>(); });
  const auto late = all.held.at(0);
  REQUIRE(late.is_reply());
  all.cut_off({});
  all.wait(1s);
  all.miss_price(1, 200);
  all.deliver(late);
  all.run_until_idle();
  CHECK_FALSE(all.order(1, 100)->done());
}

TEST_CASE("reference data: given a copy of commits that their owner has lost, then the owner's rows replace it") {
  tills all;
  auto lost = all.stored_in(1).changes_since(0);
  all.set_price(200);
  lost.version.number = GENERATE(1U, 2U, 9U);
  lost.entries.push_back(lost.entries.front());
  lost.entries.back().id += 3;  // a product that the owner does not have
  all.overwrite_copy_in(1, lost);
  all.crash();
  all.wait(1s);
  for (shard_id shard = 0; shard < 3; ++shard) {
    CHECK(all.sells_at(shard, 200));
    CHECK(all.stored_in(shard).version() == all.stored_in(0).version());
    CHECK(storage::reference_part::read_rows(*all[shard].disk()->read(), 0, all[0].system().context_named("menu")).size() == 1);
  }
}

TEST_CASE("reference data: given a shard that has lost a copy which it had confirmed, then it gets the current one") {
  tills all;
  const auto before = all.stored_in(1).changes_since(0);
  all.set_price(200);
  all.overwrite_copy_in(1, before);
  all.fail_over(1);
  all.wait(1s);
  CHECK(all.sells_at(1, 200));
}

TEST_CASE("reference data: rows that cannot be read do not replace the copy") {
  tills all(2);
  all.hold_copies_of(0);
  all.set_price(200);
  auto question = *std::ranges::find_if(all.held, &testing::shard_message::is<actors::reference_message>);
  const auto unreadable =
      storage::reference_part().revise({{all[0].system().context_named("menu").id, all.latte, 0, {}, "\xff"}}, true, {9, 9});
  question.envelope.payload = actors::reference_message{{unreadable->version, {}}, {{0, {*unreadable}}}}.encode();
  all.deliver(question);
  all.run_until_idle();
  CHECK(all.stored_price(1) == 100);
}

TEST_CASE(
    "reference data: given fail-overs and lost, late and repeated messages, then each shard that is not named has stored the change") {
  const auto [first, last] = seeds(8);
  std::size_t named = 0, confirmed = 0;
  for (auto seed = first; seed <= last; ++seed) {
    CAPTURE(seed);
    rng random(seed);
    tills all;
    all.cut_off({0, 1, 2});
    std::int64_t price = 100;
    std::vector<std::int64_t> at_least(all.size(), price);
    sent change;
    for (int step = 0; step < 3000; ++step) {
      const auto shard = static_cast<shard_id>(random.below(all.size()));
      if (!change) change = all[0].send("menu", all.latte, price_list::change_price{++price});
      if (random.one_in(300)) all.fail_over(shard);
      if (random.one_in(30)) all[shard].pass_time(random.one_in(10) ? time_limit : 50ms);
      random.one_in(6) ? void(all[shard].commit()) : void(all[shard].run_actors());
      if (!all.held.empty() && random.one_in(2)) {
        std::swap(all.held.back(), all.held[random.below(all.held.size())]);
        if (!random.one_in(5)) all.deliver(all.held.back());
        if (!random.one_in(5)) all.held.pop_back();
      }
      for (shard_id s = 1; s < all.size(); ++s) {
        if (change->ok()) {
          const bool is_named = std::ranges::count(change->answer->pending_shards, s) > 0;
          ++(is_named ? named : confirmed);
          if (!is_named) at_least[s] = price;
        }
        REQUIRE(all.stored_price(s) >= at_least[s]);
        at_least[s] = all.stored_price(s);
      }
      if (change->done()) change.reset();
    }
    all.cut_off({});
    all.wait(1s);
    for (shard_id s = 0; s < all.size(); ++s) CHECK(all.sells_at(s, all[0].row<price_list::product>("menu", all.latte)->price));
  }
  CHECK(std::min(named, confirmed) > 0);
}

TEST_CASE("reference data: of two transactions that each check the rows and add one, the second sees the first") {
  stepped_shards all(declare_directory(), {}, GENERATE(layouts()));
  all.wait(1s);
  const auto first = all.shard_of("entry", 0).send("entry", {}, compose<add_entry>(title{"tea"}));
  const auto second = all.shard_of("entry", 1).send("entry", {}, compose<add_entry>(title{"tea"}));
  all.wait(1s);
  REQUIRE((first->done() && second->done()));
  CHECK(first->ok() != second->ok());
  CHECK(all.rows<entry>("entry").size() == 1);
}

TEST_CASE("reference data: of a first order and a change that requires that there is none, at most one succeeds") {
  const auto in = GENERATE(layouts());
  std::set<bool> has_ordered;
  for (int lead = -30; lead <= 30; ++lead) {
    CAPTURE(in.shards, in.is_split, lead);
    stepped_shards all(price_list::declaration(), {}, in);
    all.wait(1s);
    const auto added = all.shard_of("menu").send("menu", {}, price_list::add_product{"latte", 100});
    all.wait(1s);
    const price_list::place_order command{"Kim", "latte", 100};
    sent order, change;
    for (int step = -30; step <= 30; ++step, all.step()) {
      if (step == 0) order = all.shard_of("order", placement_hash("Kim")).send("order", {}, command);
      if (step == lead) change = all.shard_of("menu").send("menu", added->answer->resource.id, price_list::rename_product{"mocha"});
    }
    all.wait(2s);
    REQUIRE((order->done() && change->done()));
    CHECK(order->ok() != change->ok());
    has_ordered.insert(order->ok());
  }
  CHECK(has_ordered.contains(true));
}

TEST_CASE("reference data: a policy waits for its shard's copy, and so sees the change that has caused it") {
  stepped_shards all(declare_directory(), {}, GENERATE(layouts()));
  all.wait(1s);
  all.intercepts = [](const testing::shard_message& b) { return b.is_about<actors::reference_message>(); };
  (void)all.shard_of("entry").send("entry", {}, compose<add_entry>(title{"tea"}));
  all.wait(10s);
  all.intercepts = {};
  all.wait(1s);
  const auto counted = all.rows<census>("census");
  REQUIRE(counted.size() == 1);
  CHECK(counted.begin()->second.size == 1);
}

TEST_CASE("reference data: a rule finds one row by its id or its key, also after a crash and a restore") {
  depot all(GENERATE(layouts()));
  all.fill(0, 10);
  const auto tea = all.change<list_article>("tea", 100), gone = all.change<list_article>("gone", 5);
  const auto check_rows = [&](std::int64_t price) {
    for (const auto home : {0U, 1U}) {
      CHECK(all.found_in(home, "tea") == price);
      CHECK(all.found_in(home, "", tea) == price);
      CHECK(all.found_in(home, "7") == 7);
      for (const auto* const name : {"gone", "te"}) CHECK(all.found_in(home, name) == -1);
      for (const auto row_id : {gone, std::uint64_t{0}, std::uint64_t{999}}) CHECK(all.found_in(home, "", row_id) == -1);
    }
  };
  CHECK(all.found_in(1, "gone") == 5);
  all.change<delist_article>("gone");
  check_rows(100);
  all.change<list_article>("tea", 200);
  check_rows(200);
  all.crash();
  all.wait(time_limit);
  check_rows(200);
  all.restore(all.size() == 1 ? 3 : all.size());
  all.wait(time_limit);
  check_rows(200);
  all.change<list_article>("gone", 6);
  CHECK(all.found_in(1, "gone") == 6);
}

TEST_CASE("reference data: a change sends no more with 2,000 rows than with 20, also if it looks up a row") {
  depot all(3);
  const auto bytes_of_changes = [&] {
    std::size_t bytes = 0;
    all.intercepts = [&](const testing::shard_message& m) {
      bytes += m.envelope.payload.size();
      return false;
    };
    all.change<list_article>("0", 1);
    all.change<copy_first>("1");
    all.intercepts = nullptr;
    return bytes;
  };
  all.fill(0, 20);
  const auto with_few = bytes_of_changes();
  all.fill(20, 2000);
  CHECK(all.found_in(2, "1999") == 1999);
  CHECK(bytes_of_changes() < with_few * 3 / 2);
}

TEST_CASE("reference data: a copy stores only the changed rows, and passes on a removal that it has never seen the row of") {
  const stored_id context{7};
  std::vector<storage::reference_delta::entry> rows;
  for (std::uint64_t id = 1; id <= 1000; ++id) rows.push_back({context, id, 0, {}, "row"});
  storage::reference_part owner, relay, behind;
  REQUIRE(relay.accept(*owner.revise(rows, true)));
  owner.revise({{context, 1001, 0, {}, "new"}}, false);
  REQUIRE(behind.accept(owner.changes_since(0)));
  owner.revise({{context, 1001}, {context, 5, 0, {}, "changed"}, {context, 6, 0, {}, "row"}}, false);
  wire::writer written;
  storage::reference_part::write(written, 0, relay.accept(owner.changes_since(1)).value());
  CHECK(written.size() < 100);
  CHECK(behind.accept(relay.changes_since(2)).value().entries.size() == 2);
  CHECK(behind.version() == owner.version());
}

TEST_CASE("reference data: whether there is any order is seen at once, also where the rows are cached") {
  till n;
  REQUIRE_FALSE(n.ask("menu", {}, price_list::add_product{"mocha", 100}).rejected);
  REQUIRE_FALSE(n.ask("menu", 1, price_list::rename_product{"latte"}).rejected);
  REQUIRE(n.order_at(100)->ok());
  CHECK(n.ask("menu", 1, price_list::rename_product{"mocha"}).rejected);
}

TEST_CASE("reference data: one shard proves that there is an order, and only all prove that there is none") {
  tills all;
  REQUIRE(all.rename("mocha")->ok());
  REQUIRE(all.rename("latte")->ok());
  all.cut_off({2});
  const auto rejection_after = [&](std::chrono::milliseconds after) {
    const auto change = all.rename("mocha");
    all.wait(after);
    return change->answer.value().rejected.value();
  };
  CHECK_THAT(rejection_after(time_limit).detail, Catch::StartsWith("Shard 2 does not answer"));
  REQUIRE(all.order(1, 100)->ok());
  CHECK(rejection_after(time_limit).field == "name");
  REQUIRE(all.order(0, 100)->ok());
  CHECK(rejection_after(0ms).field == "name");
}

}  // namespace crema::testing::reference_data_test
