#include "actors/dispatch/inbox.hpp"

#include <catch2/catch.hpp>

#include "core/encoding/codec.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/layout/layout.hpp"
#include "tests/actors/test_system.hpp"

namespace crema::inbox_test {

using namespace crema::testing;
using actors::inbox;
using storage::outbox_ref;

namespace {

constexpr storage::outbox_queue here{2, 1};

outbox_ref ref(std::uint64_t sequence, std::uint32_t index = 1, storage::outbox_queue where = here) { return {where, {sequence, index}}; }

struct disk {
  std::unique_ptr<storage::store> store = storage::make_memory_store();
  system_declaration system = test_system();
  type_catalog types = system.catalog();

  void put_message(outbox_ref r) {
    storage::stored_message m;
    m.ref = r;
    m.to = {r.where.context, 7, {}};
    m.payload = value::of(note{static_cast<std::int64_t>(r.id.sequence), "x"});
    std::string bytes(1, '\0');
    storage::encode_message(m, bytes, types);
    put(r, bytes);
  }
  void put(outbox_ref r, const std::string& bytes) {
    const auto t = store->write();
    t->put(storage::table::outbox, storage::outbox_key(r, types), bytes);
    t->commit();
  }
  std::vector<std::uint64_t> read(inbox& in, std::size_t limit = 100) {
    std::vector<std::uint64_t> found;
    for (const auto& m : in.read(*store->read(), types, limit)) found.push_back(m.ref.id.sequence);
    return found;
  }
};

using list = std::vector<std::uint64_t>;

}  // namespace

TEST_CASE("inbox: a closed inbox drops a new message, because it is on disk") {
  inbox in(here);
  CHECK(in.classify(ref(5)) == inbox::timing::never);
}

TEST_CASE("inbox: given messages on disk around the barrier, when it reads, then it gets those up to the barrier, in order, and is live") {
  disk d;
  for (const auto s : {30U, 10U, 20U, 40U}) d.put_message(ref(s));
  d.put_message(ref(15, 1, {2, 0}));
  d.put_message(ref(15, 1, {2, 2}));
  inbox in(here);
  in.open();
  CHECK(in.classify(ref(10)) == inbox::timing::later);  // the barrier's position is not known yet
  in.barrier_passed(30);
  CHECK(in.classify(ref(30)) == inbox::timing::never);
  CHECK(in.classify(ref(31)) == inbox::timing::later);
  CHECK(d.read(in) == list{10, 20, 30});
  CHECK(in.state() == inbox::phase::reading);
  CHECK(d.read(in).empty());
  CHECK(in.state() == inbox::phase::live);
  CHECK(in.classify(ref(30)) == inbox::timing::never);
  CHECK(in.classify(ref(31)) == inbox::timing::now);
  CHECK(in.was_read(ref(30)));
  CHECK_FALSE(in.was_read(ref(31)));
}

TEST_CASE("inbox: given more messages on disk than fit in one read, then further reads skip and repeat none") {
  disk d;
  for (std::uint64_t s = 1; s <= 10; ++s)
    for (std::uint32_t i = 1; i <= 2; ++i) d.put_message(ref(s, i));
  inbox in(here);
  in.open();
  in.barrier_passed(10);
  list all;
  for (auto part = d.read(in, 3); !part.empty(); part = d.read(in, 3)) {
    CHECK(part.size() <= 3);
    all.insert(all.end(), part.begin(), part.end());
  }
  CHECK(all == list{1, 1, 2, 2, 3, 3, 4, 4, 5, 5, 6, 6, 7, 7, 8, 8, 9, 9, 10, 10});
}

TEST_CASE("inbox: given too many stashed messages, when they are dropped, then another barrier reloads them from disk in order") {
  disk d;
  for (std::uint64_t s = 1; s <= 4; ++s) d.put_message(ref(s));
  inbox in(here);
  in.open();
  in.barrier_passed(2);
  CHECK(in.classify(ref(3)) == inbox::timing::later);
  in.overflow();
  CHECK(in.classify(ref(4)) == inbox::timing::never);
  CHECK(d.read(in) == list{1, 2});
  CHECK(d.read(in).empty());
  CHECK(in.state() == inbox::phase::needs_barrier);
  CHECK(in.classify(ref(5)) == inbox::timing::later);
  in.barrier_passed(4);
  CHECK(d.read(in) == list{3, 4});
  CHECK(d.read(in).empty());
  CHECK(in.state() == inbox::phase::live);
  CHECK(in.classify(ref(5)) == inbox::timing::now);
}

TEST_CASE("inbox: given a live one, when it is opened again, then it reads from the beginning") {
  disk d;
  d.put_message(ref(1));
  inbox in(here);
  in.open();
  in.barrier_passed(1);
  (void)d.read(in);
  (void)d.read(in);
  in.open_again();
  d.put_message(ref(2));
  in.barrier_passed(2);
  CHECK(d.read(in) == list{1, 2});
}

TEST_CASE("inbox: given stored bytes that are not a message, then reading reports an error") {
  disk d;
  d.put(ref(1), "\x01\xff\xff");
  inbox in(here);
  in.open();
  in.barrier_passed(1);
  CHECK_THROWS_AS(d.read(in), decode_error);
}

}  // namespace crema::inbox_test
