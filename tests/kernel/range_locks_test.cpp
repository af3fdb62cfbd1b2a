// Which searches wait for an announced step. tests/actors/search_test.cpp has the behaviour of whole transactions.
#include "kernel/range_locks.hpp"

#include <catch2/catch.hpp>

namespace crema::kernel::range_locks_test {

namespace {

struct ticket {
  static constexpr std::string_view type_name = "ticket";
  std::int64_t queue = 0;
  static field_list fields() { return {field<&ticket::queue>("queue")}; }
};

transaction_ptr begun_at(std::int64_t ms) {
  const auto number = static_cast<std::uint64_t>(ms);
  return std::make_shared<transaction>(storage::transaction_id{0, 1, number}, transaction_age{ms, number}, storage::address{}, ms);
}

struct shard {
  range_locks ranges{1};
  transaction_ptr older = begun_at(1), younger = begun_at(2);

  bool announce(transaction& t, announcement::kind is) { return ranges.announce(0, {&t, 1, is, {7, {}, {}, value::of(ticket{})}}); }
  bool must_wait(transaction& t, search_purpose purpose, bool is_for_update) {
    auto view = ranges.lock(t, 0, {.state = &type_of<ticket>(), .is_for_update = is_for_update}, purpose, 1);
    return !range_locks::settle(view, {}).empty();
  }
};

}  // namespace

TEST_CASE("range locks: every search waits for a last step") {
  shard s;
  REQUIRE(s.announce(*s.younger, announcement::kind::last_step));
  const auto purpose = GENERATE(search_purpose::rule, search_purpose::check);
  CHECK(s.must_wait(*s.older, purpose, GENERATE(false, true)));
}

TEST_CASE("range locks: a step cannot become a last step while it would change a search") {
  shard s;
  REQUIRE_FALSE(s.must_wait(*s.older, search_purpose::rule, false));
  CHECK_FALSE(s.announce(*s.younger, announcement::kind::last_step));
  CHECK_FALSE(s.must_wait(*s.older, search_purpose::rule, false));
}

TEST_CASE("range locks: a rule's search cannot starve an older step, and a check that has its turn passes it") {
  shard s;
  s.announce(*s.older, announcement::kind::step);
  const auto purpose = GENERATE(search_purpose::rule, search_purpose::check);
  const bool is_for_update = GENERATE(false, true);
  CHECK(s.must_wait(*s.younger, purpose, is_for_update) == (purpose == search_purpose::rule || !is_for_update));
}

}  // namespace crema::kernel::range_locks_test
