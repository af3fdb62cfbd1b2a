// An unreadable stored value is never used for a decision or treated as absent, and other values stay available.
#include <nlohmann/json.hpp>

#include "actors/supervision/services.hpp"
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/customercenter.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "storage/layout/layout.hpp"
#include "tests/actors/at_rest_checks.hpp"
#include "tests/actors/test_system.hpp"
#include "tests/support/damaged_store.hpp"

namespace crema::damaged_value_test {

using namespace crema::testing;
using std::chrono::milliseconds;
using storage::table;

namespace {

constexpr std::uint16_t accounts = 0, ledgers = 1, shadows = 2, statements = 0;

actors::runtime_settings settings() {
  actors::runtime_settings s;
  s.partitions = 2;
  s.idle = milliseconds(100);
  s.idempotency_ttl = milliseconds(10000);
  return s;
}

struct node_on_damage : stepped_node {
  node_on_damage() : node_on_damage(std::make_shared<damaged_store>(std::shared_ptr<storage::store>(storage::make_memory_store()))) {}
  explicit node_on_damage(const std::shared_ptr<damaged_store>& s) : stepped_node(test_system(), settings(), s), spoilt(s) {
    run_until_idle();
  }

  std::uint64_t opened(std::int64_t amt = 100) { return ask("account", {}, deposit{amt, "open"}).resource.id; }
  // With no active aggregate, the next request reads its state from disk.
  void passivate_all() {
    advance(milliseconds(1500));
    REQUIRE(shared().active.load() == 0);
  }
  rejection_kind rejection_of(const std::shared_ptr<pending>& p) {
    advance(milliseconds(3000));
    REQUIRE(p->answers == 1);
    REQUIRE(p->answer->rejected);
    return p->answer->rejected->kind;
  }

  const std::shared_ptr<damaged_store> spoilt;
};

idempotency_key key_of(std::uint8_t n) {
  idempotency_key k;
  k.key.fill(n);
  k.fingerprint = 1000U + n;
  return k;
}

std::string key_on_disk(std::uint8_t n) { return std::string(16, static_cast<char>(n)); }

}  // namespace

TEST_CASE("damaged value: given a state row that cannot be read, then requests to it fail, nothing is recorded, and others continue") {
  node_on_damage n;
  const auto damaged = n.opened(), sound = n.opened();
  n.passivate_all();
  n.spoilt->damage(table::state, storage::row_key({false, stored_id_of("account")}, damaged));
  const auto events = n.event_names().size();
  CHECK(n.rejection_of(n.send("account", damaged, deposit{1, "lost"})) == rejection_kind::failed);
  CHECK(n.event_names().size() == events);
  CHECK_THROWS_AS(n.node().get({false, accounts}, damaged), storage::storage_error);
  CHECK_FALSE(n.ask("account", sound, deposit{1, "fine"}).rejected);
  n.spoilt->heal();
  n.advance(milliseconds(1000));
  CHECK_FALSE(n.ask("account", damaged, deposit{1, "again"}).rejected);
  CHECK(n.row<account>("account", damaged)->tags == "open,again,");
}

TEST_CASE("damaged value: given a message to an aggregate whose row cannot be read, then it becomes a dead letter that says why") {
  node_on_damage n;
  const auto id = n.opened();
  n.passivate_all();
  n.spoilt->damage(table::state, storage::row_key({false, stored_id_of("shadow")}, id));
  CHECK_FALSE(n.ask("account", id, deposit{1, "told"}).rejected);
  n.advance(milliseconds(3000));
  const auto letters = n.node().show(operations::list_dead_letters{});
  REQUIRE(letters.size() == 1);
  CHECK(letters[0]["error"].get<std::string>().find("a value in 'state' is damaged") != std::string::npos);
  n.spoilt->heal();
  CHECK(n.row<shadow>("shadow", id)->tags == "open,");
}

TEST_CASE("damaged value: given an index that cannot tell who has a key, then nobody else gets it") {
  node_on_damage n;
  const auto id = n.opened();
  CHECK_FALSE(n.ask("account", id, transfer{5, "first", "books"}).rejected);
  n.passivate_all();
  n.spoilt->damage(table::index, storage::unique_key(stored_id_of("ledger"), "books"));
  CHECK(n.rejection_of(n.send("account", id, transfer{5, "second", "books"})) == rejection_kind::failed);
  CHECK_FALSE(n.ask("account", id, transfer{5, "third", "other books"}).rejected);
  CHECK(n.failed_with.empty());
  n.spoilt->heal();
  CHECK_FALSE(n.ask("account", id, transfer{5, "fourth", "books"}).rejected);
  CHECK(n.row<account>("account", id)->booked == 15);
  CHECK(n.row<ledger>("ledger", 1)->entries == 2);
  CHECK(n.rows_in(table::state) == 4);  // account, shadow, and two ledgers
}

TEST_CASE("damaged value: given an answer under an idempotency key that cannot be read, then nothing is done, however often it is asked") {
  node_on_damage n;
  const auto id = n.ask("account", {}, deposit{100, "open"}, key_of(1)).resource.id;
  n.spoilt->damage(table::idempotency, key_on_disk(1));
  for (int i = 0; i < 3; ++i) CHECK(n.rejection_of(n.send("account", {}, deposit{100, "open"}, key_of(1))) == rejection_kind::internal);
  CHECK(n.event_names().size() == 2);  // Deposited, Noted
  n.spoilt->heal();
  const auto again = n.ask("account", {}, deposit{100, "open"}, key_of(1));
  CHECK(again.replayed);
  CHECK(again.resource.id == id);
}

TEST_CASE("damaged value: given an unreadable idempotency key, then the housekeeper still removes the keys after it") {
  node_on_damage n;
  for (std::uint8_t k : {std::uint8_t{1}, std::uint8_t{2}, std::uint8_t{3}}) (void)n.ask("account", {}, deposit{1, "open"}, key_of(k));
  n.spoilt->damage(table::idempotency, key_on_disk(2));
  n.advance(milliseconds(25000));
  CHECK(n.rows_in(table::idempotency) == 1);
  CHECK(n.failed_with.empty());
}

TEST_CASE("damaged value: given a view row that cannot be read, then its next change stops the view") {
  node_on_damage n;
  const auto damaged = n.opened(), sound = n.opened();
  n.spoilt->damage(table::views, storage::row_key({true, stored_id_of("statement")}, damaged));
  CHECK_FALSE(n.ask("account", damaged, deposit{1, "a"}).rejected);
  CHECK_FALSE(n.ask("account", sound, deposit{1, "b"}).rejected);
  n.advance(milliseconds(5000));
  CHECK_THROWS_WITH(n.node().get({true, statements}, sound), Catch::Contains("is incomplete"));
  CHECK(n.failed_with.empty());
}

TEST_CASE("damaged value: given an unreadable outbox entry, then startup fails and reports it") {
  const auto disk = std::shared_ptr<storage::store>(storage::make_memory_store());
  const auto spoilt = std::make_shared<damaged_store>(disk);
  node_on_damage n(spoilt);
  fault never("note:stuck");
  const auto id = n.opened();
  CHECK_FALSE(n.ask("account", id, deposit{1, "stuck"}).rejected);
  n.stop();
  const auto now = disk->read();
  const auto at = now->open(table::outbox);
  REQUIRE(at->seek({}));
  spoilt->damage(table::outbox, at->key());
  CHECK_THROWS_WITH(n.start(), Catch::Contains("a value in 'outbox' is damaged"));
  spoilt->heal();
  n.start();
  n.run_until_idle();
  CHECK(n.node().ready());
}

TEST_CASE("damaged value: given an unreadable row or checkpoint of a view, then only that view stops") {
  const auto spoilt = std::make_shared<damaged_store>(std::shared_ptr<storage::store>(storage::make_memory_store()));
  stepped_node n(cafeteria::cafeteria(), settings(), spoilt);
  const auto order_of = [&](const char* phone) {
    CHECK_FALSE(n.ask("order", {}, cafeteria::place_order{phone, "coffee", 1, 10}).rejected);
    n.advance(milliseconds(10000));
  };
  n.run_until_idle();
  order_of("010");
  if (GENERATE(true, false))
    spoilt->damage(table::views, storage::row_key({true, stored_id_of("mypage")}, 1));
  else
    spoilt->damage(table::meta, storage::checkpoint_key(stored_id_of("mypage")));
  n.crash();  // so that the projector does not remember them
  n.run_until_idle();
  CHECK_FALSE(n.ask("order", 1, cafeteria::cancel_order{}).rejected);
  order_of("020");
  constexpr std::uint16_t mypages = 0, sale_pages = 2;
  CHECK(n.node().list({true, mypages}, {}).why().kind == rejection_kind::building);
  CHECK(n.view_row<cafeteria::sale_page>(sale_pages, 3).value().phone_number == "020");
}

TEST_CASE("cached states: aggregates that fit into the cache come back without a read, each as it was left") {
  auto s = settings();
  s.partitions = 1;
  s.passivate_above = 1;
  s.cached_bytes_max = GENERATE(0U, 1500U, 150'000U);  // room for no state, one, or many
  const auto disk = std::make_shared<damaged_store>(std::shared_ptr<storage::store>(storage::make_memory_store()));
  stepped_node n(test_system(), s, disk);
  n.run_until_idle();
  for (int i = 0; i < 3; ++i) n.ask("account", {}, deposit{1, "open"});
  for (const auto* const tag : {"a", "b", "c"})
    for (std::uint64_t id = 1; id <= 3; ++id) n.ask("account", id, deposit{1, tag});
  CHECK(n.row<account>("account", 1)->tags == "open,a,b,c,");
  n.ask("account", {}, deposit{1, "takes the last one's place"});
  disk->damage(table::state, storage::row_key({false, stored_id_of("account")}, 1));
  const auto again = n.send("account", 1, deposit{1, "d"});
  n.run_until_idle();
  CHECK((again->answers == 1 && !again->answer->rejected) == (s.cached_bytes_max == 150'000));
}

}  // namespace crema::damaged_value_test
