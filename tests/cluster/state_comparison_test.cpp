// Replicas hash the same chunks of their states, and the majority decides.
#include "cluster/host/state/state_comparison.hpp"

#include <catch2/catch.hpp>
#include <vector>

#include "storage/kv/memory/memory_store.hpp"

namespace crema::cluster::state_comparison_test {

using storage::table;
using names = std::set<std::string>;

namespace {

std::shared_ptr<storage::store> with_rows(int count, const std::string& last) {
  auto s = storage::make_memory_store();
  const auto tx = s->write();
  for (int i = 0; i < count; ++i) tx->put(i % 2 == 0 ? table::state : table::views, "k" + std::to_string(i), "some value");
  tx->put(table::views, "last", last);
  tx->commit();
  return s;
}

/// The digests of all chunks in one round.
std::vector<std::uint64_t> digests(const storage::store& s, std::uint64_t bytes) {
  std::vector<std::uint64_t> all;
  const auto now = s.read();
  auto piece = read_state_chunk(*now);
  do {
    const auto h = hash_chunk(*now, piece, bytes);
    CHECK(h.digest.number == all.size() + 1);
    all.push_back(h.digest.digest);
    piece = h.next;
  } while (piece.begin.where != table::journal || !piece.begin.key.empty());
  return all;
}

}  // namespace

TEST_CASE("state comparison: equal states have equal chunk digests, and one changed byte changes one digest") {
  const auto a = digests(*with_rows(100, "x"), 200), b = digests(*with_rows(100, "x"), 200), c = digests(*with_rows(100, "y"), 200);
  CHECK(a.size() > 5);
  CHECK(a == b);
  REQUIRE(c.size() == a.size());
  int differ = 0;
  for (std::size_t i = 0; i < a.size(); ++i) differ += a[i] == c[i] ? 0 : 1;
  CHECK(differ == 1);
}

TEST_CASE("state comparison: a replica's own metadata is not compared") {
  const auto a = with_rows(10, "x"), b = with_rows(10, "x");
  const auto tx = b->write();
  tx->put(table::applied, "place", "elsewhere");
  tx->put(table::applied, "replica.identity", "7");
  tx->commit();
  CHECK(digests(*a, 1000) == digests(*b, 1000));
}

TEST_CASE("state comparison: the term and the members are compared") {
  const auto a = with_rows(10, "x"), b = with_rows(10, "x");
  const auto tx = b->write();
  tx->put(table::applied, "replica", "other members");
  tx->commit();
  CHECK(digests(*a, 1000) != digests(*b, 1000));
}

TEST_CASE("state comparison: a digest request is distinguished from all other entries") {
  const auto asked = put_state_chunk({5, {table::views, "k7"}});
  CHECK(asks_for_digest(asked));
  CHECK_FALSE(asks_for_digest(asked.substr(0, 4)));
  CHECK_FALSE(asks_for_digest(""));
  auto other = asked;
  other[0] = static_cast<char>(table::views);
  CHECK_FALSE(asks_for_digest(other));
}

TEST_CASE("state comparison: a majority of all voters decides") {
  CHECK(compare_digests({{"n1", 1}, {"n2", 1}, {"n3", 1}}, 3) == digest_comparison{});
  CHECK(compare_digests({{"n1", 1}, {"n2", 2}, {"n3", 1}}, 3).outliers == names{"n2"});
  CHECK(compare_digests({{"n1", 1}, {"n2", 1}}, 3) == digest_comparison{});
  CHECK(compare_digests({{"n1", 1}, {"new", 2}}, 1).outliers == names{"new"});
}

TEST_CASE("digests that are only late raise no alarm, and a backup is needed only where no majority is possible") {
  using kind = digest_comparison::kind;
  CHECK(compare_digests({}, 3) == digest_comparison{kind::incomplete});
  CHECK(compare_digests({{"n1", 1}, {"n2", 1}}, 4) == digest_comparison{kind::incomplete});
  CHECK(compare_digests({{"n1", 1}, {"n2", 2}}, 3) == digest_comparison{kind::disputed});
  CHECK(compare_digests({{"n1", 1}, {"n2", 2}}, 2) == digest_comparison{kind::diverged});
  CHECK(compare_digests({{"n1", 1}, {"n2", 2}, {"n3", 3}}, 4) == digest_comparison{kind::diverged});
}

}  // namespace crema::cluster::state_comparison_test
