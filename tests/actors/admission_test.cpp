// What a shard with a full disk still takes from other shards (actors/messaging/admission_policy.hpp).
#include <crema/system_builder.hpp>

#include "storage/journal/stored_journal.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::admission_test {

using namespace std::chrono_literals;
using Catch::Contains;

struct amount {
  std::int64_t litres = 0;
  static field_list fields() { return {field<&amount::litres>("litres")}; }
};

// A pump asks the one tank for fuel. For 0 litres it only reads the tank. Each sale sends a message that issues a receipt.
struct tank : state<"tank", amount> {};
struct draw : command<"draw", amount> {};
struct drawn : event<"Drawn", amount> {};
result<outcome> decide(const tank& s, const draw& c, const given&) {
  if (c.litres == 0) return outcome{};
  return record_event<drawn>(amount{s.litres + c.litres});
}

struct pump : state<"pump", amount> {};
struct sell : command<"sell", amount> {};
struct sold : event<"Sold", amount> {};
result<outcome> decide(const pump&, const sell& c, const given& g) {
  if (g.replies.empty()) return ask<draw>(c);
  return record_event<sold>(c);
}

struct receipt : state<"receipt", amount> {};
struct issue : command<"issue", amount> {};
struct issued : event<"Issued", amount> {};
result<outcome> decide(const receipt&, const issue& c, const given&) { return record_event<issued>(c); }

struct turnover : row<"turnover", amount> {};

system_declaration filling_station() {
  system_builder s("station");
  s.context<pump>("pump", "pump", "pumps").handles<sell>().records<sold>().asks<draw>().on_create<sell>();
  s.context<tank>("tank", "tank", "tanks").handles<draw>().records<drawn>().keyed_by<draw>([](const draw&) { return std::string("only"); });
  s.context<receipt>("receipt", "receipt", "receipts").handles<issue>().records<issued>();
  s.whenever<sold>().tell<issue>();
  s.view<turnover>("receipt", "turnover", "turnovers").on<sold>([](rows<turnover>& all, const sold& e, const event_meta&) {
    all.upsert(1, [&](turnover& t) { t.litres += e.litres; });
  });
  return std::move(s).build();
}

// Each context is a microservice. The disk of one of them can fill up.
struct station : testing::stepped_shards {
  explicit station(std::string_view context) : stepped_shards(filling_station(), {}, {1, true}), full(shard_of(context)) {
    full.replace_store(storage::make_faulty_store(full.disk(), disk));
    full.start();
    const auto first = sell_litres(1);
    wait(2s);
    REQUIRE(first->ok());
  }

  std::shared_ptr<testing::stepped_node::pending> sell_litres(std::int64_t litres) {
    return shard_of("pump").send("pump", {}, compose<sell>(amount{litres}));
  }
  std::int64_t litres_drawn() { return rows<tank>("tank").begin()->second.litres; }
  std::uint64_t end_of_journal() { return storage::next_sequence(*full.disk()->read()); }

  const std::shared_ptr<storage::fault_plan> disk = std::make_shared<storage::fault_plan>();
  testing::stepped_node& full;
};

TEST_CASE("admission: given a full disk, then an ask that would write is rejected, and an ask that only reads is answered") {
  station n("tank");
  n.disk->set_space_available(false);
  const auto end = n.end_of_journal();
  const auto writes = n.sell_litres(5), reads = n.sell_litres(0);
  n.wait(1s);
  REQUIRE((writes->done() && !writes->ok()));
  CHECK(writes->answer->rejected->kind == rejection_kind::overloaded);
  CHECK_THAT(writes->answer->rejected->detail, Contains("The microservice 'tank' rejects changes") && Contains("data.reserveBytes"));
  CHECK(reads->ok());
  CHECK(n.end_of_journal() == end);

  n.disk->set_space_available(true);
  const auto later = n.sell_litres(10);
  n.wait(1s);
  CHECK(later->ok());
  CHECK(n.litres_drawn() == 11);
  n.check_at_rest();
}

TEST_CASE("admission: given a disk that fills up after a step was stored, then its transaction still commits") {
  station n("tank");
  const auto end = n.end_of_journal();
  const auto sale = n.sell_litres(5);
  while (n.end_of_journal() == end) REQUIRE(n.step());
  REQUIRE(n.litres_drawn() == 1);
  n.disk->set_space_available(false);
  n.wait(1s);
  CHECK(sale->ok());
  CHECK(n.litres_drawn() == 6);
  n.check_at_rest();
}

TEST_CASE("admission: given a full disk, then messages and events of other shards wait there, and arrive once when space is freed") {
  station n("receipt");
  const auto litres_in_view = [&] { return n.full.view_row<turnover>(0, 1).value().litres; };
  n.disk->set_space_available(false);
  const auto sale = n.sell_litres(5);
  n.wait(5s);
  CHECK(sale->ok());
  CHECK(n.rows<receipt>("receipt").size() == 1);
  CHECK(n.shard_of("pump").rows_in(storage::table::outbox) == 1);
  CHECK(litres_in_view() == 1);

  n.disk->set_space_available(true);
  n.wait(5s);
  CHECK(n.rows<receipt>("receipt").size() == 2);
  CHECK(litres_in_view() == 6);
  n.check_at_rest();
}

}  // namespace crema::admission_test
