// A store may expire a snapshot that is still in use. Readers continue with a new snapshot if they can. Otherwise the client must retry.
#include <nlohmann/json.hpp>

#include "storage/store.hpp"
#include "tests/actors/stepped_node.hpp"
#include "tests/actors/test_system.hpp"
#include "tests/support/observed_store.hpp"

namespace crema::expired_snapshot_test {

using namespace crema::testing;
using std::chrono::milliseconds;
using storage::table;

namespace {

// Expires the snapshot once, at the n-th read of one table.
class impatient_store final : public observed_store {
 public:
  impatient_store() : observed_store(storage::make_memory_store(), [this](read_kind, table t) { inspect(t); }) {}

  void expire(table t, int nth) {
    in_ = t;
    left_ = nth;
  }
  bool expired() const { return left_ <= 0; }

 private:
  void inspect(table t) {
    if (t == in_ && left_ > 0 && --left_ == 0) throw storage::storage_error(storage::storage_errc::expired, "it took too long; ask again.");
  }

  table in_ = table::meta;
  int left_ = 0;
};

struct node_on_impatience : stepped_node {
  explicit node_on_impatience(std::shared_ptr<impatient_store> s = std::make_shared<impatient_store>())
      : stepped_node(test_system(), settings(), s), kept(std::move(s)) {
    run_until_idle();
  }
  static actors::runtime_settings settings() {
    actors::runtime_settings s;
    s.partitions = 2;
    s.poison_attempts = 1;
    return s;
  }
  const std::shared_ptr<impatient_store> kept;
};

// Reads a few events at a time, like a stream consumer.
std::vector<std::uint64_t> offsets(const system_facade& n, event_query q) {
  std::vector<std::uint64_t> all;
  for (bool at_end = false; !at_end;) {
    auto page = n.events(q);
    for (const auto& e : page.events) all.push_back(e.offset);
    q.from = page.next;
    q.trail = std::move(page.trail);
    at_end = page.at_end;
  }
  return all;
}

}  // namespace

TEST_CASE("expired snapshot: given a query that takes too long, then its caller is asked to retry") {
  node_on_impatience n;
  (void)n.ask("account", {}, deposit{1, "a"});
  const collection_ref accounts{false, 0};
  const auto rejection_of = [&](const std::function<void()>& query) {
    n.kept->expire(table::state, 1);
    try {
      query();
    } catch (const query_rejected& e) { return e.why(); }
    FAIL("it was answered");
    return rejection{};
  };
  for (const auto& why :
       {rejection_of([&] { (void)n.node().get(accounts, 1); }), rejection_of([&] { (void)n.node().list(accounts, {}); }), rejection_of([&] {
          (void)n.node().read(operations::trace_causes{0, 1})->write();
        })}) {
    CHECK(why.kind == rejection_kind::overloaded);
    CHECK(why.detail == "it took too long; ask again.");
    CHECK(why.retry_after_ms > 0);
  }
  CHECK(n.node().get(accounts, 1));
}

TEST_CASE("expired snapshot: given an expiry at any read of an event reader, then each event is read once") {
  node_on_impatience n;
  for (int i = 0; i < 100; ++i) (void)n.ask("account", i == 0 ? std::nullopt : std::optional<std::uint64_t>(1), deposit{1, "a"});
  event_query all, history;
  history.context = 0;
  history.id = 1;
  all.limit = history.limit = 7;
  all.scan_limit = history.scan_limit = 50;
  for (const auto& query : {all, history}) {
    const auto expected = offsets(n.node(), query);
    REQUIRE(expected.size() >= 100);
    int looks = 1;
    for (;; ++looks) {
      n.kept->expire(table::journal, looks);
      REQUIRE(offsets(n.node(), query) == expected);
      if (!n.kept->expired()) break;
    }
    CHECK(looks > 10);
  }
}

TEST_CASE("expired snapshot: given one while events are shown, then the views have them all") {
  node_on_impatience n;
  const auto id = n.ask("account", {}, deposit{1, "a"}).resource.id;
  n.advance(milliseconds(100));
  for (int sum = 2; sum <= 4; ++sum) {
    n.kept->expire(table::views, 1);
    (void)n.ask("account", id, deposit{1, "b"});
    n.advance(milliseconds(1000));
    REQUIRE(n.kept->expired());
    CHECK(n.view_row<statement>(0, id)->sum == sum);
  }
}

}  // namespace crema::expired_snapshot_test
