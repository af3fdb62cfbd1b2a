#include <crema/placement.hpp>

#include <catch2/catch.hpp>
#include <set>

#include <crema/system_builder.hpp>
#include <crema/testing/given_when_then.hpp>

namespace crema::placement_test {

namespace {

struct amount {
  std::int64_t amount = 0;
  static field_list fields() { return {field<&amount::amount>("amount")}; }
};
struct opened : event<"Opened", amount> {};
struct counted : event<"Counted", amount> {};
struct till : state<"till", amount> {};
struct day : state<"day", amount> {};
struct open_till : command<"open_till", amount> {};
struct count_day : command<"count_day", amount> {};

result<outcome> decide(const till&, const open_till& c, const given&) { return record_event<opened>(c); }
result<outcome> decide(const day&, const count_day& c, const given&) { return record_event<counted>(c); }

system_declaration shop(bool is_placed) {
  system_builder s("shop");
  s.context<till>("till", "till", "tills").handles<open_till>().records<opened>().asks<count_day>();
  auto days = s.context<day>("day", "day", "days");
  days.handles<count_day>().records<counted>().keyed_by<count_day>([](const auto& c) { return std::to_string(c.amount / 10); });
  if (is_placed) days.placed_by<count_day>([](const auto& c) { return c.amount / 100; });
  return std::move(s).build();
}

}  // namespace

TEST_CASE("next_id_in_shard: one shard allocates 1, 2, 3, and each of several shards allocates its own ids above 0") {
  CHECK(next_id_in_shard(0, {0, 1}) == 1);
  CHECK(next_id_in_shard(1, {0, 1}) == 2);
  std::set<std::uint64_t> all;
  for (shard_id shard = 0; shard < 3; ++shard) {
    std::uint64_t last = 0;
    for (int i = 0; i < 4; ++i) {
      last = next_id_in_shard(last, {shard, 3});
      CHECK(shard_of(last, 3) == shard);
      all.insert(last);
    }
  }
  CHECK(all == std::set<std::uint64_t>{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12});
  CHECK(next_id_in_shard(7, {0, 3}) == 9);  // after ids that were allocated with a single shard
}

TEST_CASE("placement_hash: the hash of a value is frozen") {
  CHECK(placement_hash("01033132570") == 13492191777608798485ULL);
  CHECK(placement_hash(7) == placement_hash(std::int64_t{7}));
  CHECK(placement_hash(7) != placement_hash("7"));
}

TEST_CASE("placement: a keyed aggregate is placed by its context's rule, or else by its key") {
  const auto days = shop(true).contexts[1], by_key = shop(false).contexts[1];
  const auto of = [](std::int64_t amount) { return value::of(count_day{amount}); };
  for (const std::int64_t amount : {100, 110, 190}) CHECK(days.shard_for(0, of(amount), 1000) == days.shard_for(0, of(100), 1000));
  CHECK(by_key.shard_for(0, of(100), 1000) != by_key.shard_for(0, of(110), 1000));
  CHECK(shop(true).contexts[0].shard_for(7, value::of(open_till{1}), 5) == 2U);
  CHECK_FALSE(shop(true).contexts[0].shard_for(0, value::of(open_till{1}), 5));
}

TEST_CASE("placement: one that does not follow from the key is rejected") {
  const auto declare = [](auto key, auto home) {
    system_builder s("shop");
    s.context<day>("day", "day", "days")
        .handles<count_day>()
        .records<counted>()
        .keyed_by<count_day>(key)
        .template colocated_with<count_day>(home);
    return std::move(s).build();
  };
  const auto by_tens = [](const count_day& c) { return std::to_string(c.amount / 10); };
  CHECK_NOTHROW(declare(by_tens, [](const count_day& c) { return c.amount / 10; }));
  CHECK_THROWS_WITH(declare(by_tens, [](const count_day& c) { return c.amount; }), Catch::Contains("does not follow from its key"));
  CHECK_THROWS_WITH(declare([](const count_day&) { return std::string("all"); }, &amount::amount), Catch::Contains("'count_day'"));
}

}  // namespace crema::placement_test
