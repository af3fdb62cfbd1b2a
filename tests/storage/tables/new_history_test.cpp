#include <catch2/catch.hpp>

#include "storage/kv/memory/memory_store.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/history.hpp"

namespace crema::storage::new_history_test {

TEST_CASE("new history: groups keep their offsets and lose their members") {
  const auto s = make_memory_store();
  const auto tx = s->write();
  for (const auto* key : {"feed/members/billing", "feed/offsets/billing", "format", "history"}) tx->put(table::meta, key, "before");
  begin_history(*tx, 0xfeed);
  CHECK(tx->get(table::meta, "history") == "000000000000feed");
  CHECK(tx->get(table::meta, "feed/offsets/billing") == "before");
  CHECK(tx->get(table::meta, "format") == "before");
  CHECK_FALSE(tx->get(table::meta, "feed/members/billing"));
}

TEST_CASE("new history: a record keeps the history in which it was written") {
  const auto s = make_memory_store();
  const auto begin_at = [&](std::uint64_t next, std::uint64_t id) {
    const auto tx = s->write();
    if (!tx->get(table::meta, "history")) tx->put(table::meta, "history", "0000000000000001");
    tx->put(table::meta, next_sequence_key(), number_key(next));
    begin_history(*tx, id);
    tx->commit();
  };
  begin_at(10, 2);
  begin_at(10, 3);
  begin_at(20, 4);
  const history_list histories(*s);
  CHECK(histories.of(9) == "0000000000000001");
  CHECK(histories.of(10) == "0000000000000003");
  CHECK(histories.of(19) == "0000000000000003");
  CHECK(histories.of(20) == "0000000000000004");
}

TEST_CASE("new history: given a sender that has lost records, then its next messages are new, and those that it has kept are not") {
  const auto s = make_memory_store();
  const auto tx = s->write();
  tx->put(table::meta, arrivals_key(1, stored_id{2}), arrivals_value({10, 3}));
  tx->put(table::meta, arrivals_key(2, stored_id{2}), arrivals_value({9, 3}));
  const std::uint64_t next_sequences[] = {50, 10, 10};
  rewind_arrivals(*tx, next_sequences, std::array{stored_id{0}, stored_id{1}, stored_id{2}});
  CHECK((read_arrivals(*tx, 1, stored_id{2}) < message_id{10, 0}));
  CHECK((read_arrivals(*tx, 1, stored_id{2}) >= message_id{9, 7}));
  CHECK((read_arrivals(*tx, 2, stored_id{2}) == message_id{9, 3}));
  CHECK_FALSE(tx->get(table::meta, arrivals_key(1, stored_id{0})));
}

}  // namespace crema::storage::new_history_test
