#include "cluster/host/replication/leader_pacing.hpp"

#include <catch2/catch.hpp>

namespace crema::cluster::leader_pacing_test {

using namespace std::chrono_literals;

constexpr auto start = leader_pacing::time() + 1h;
constexpr std::size_t large = 8192, notice = 128;

TEST_CASE("leader pacing: only small messages wait, and only in the round in which a leader has committed a large entry") {
  leader_pacing p;
  CHECK_FALSE(p.may_hold(notice));
  p.applied(large - 1, true);
  CHECK_FALSE(p.may_hold(notice));
  p.applied(large, false);  // a follower's responses trigger the next commit
  CHECK_FALSE(p.may_hold(notice));

  p.applied(large, true);
  CHECK(p.may_hold(notice));
  CHECK_FALSE(p.may_hold(notice + 1));
  p.end_round();
  CHECK_FALSE(p.may_hold(notice));
}

TEST_CASE("leader pacing: notices go once and in their order, 5 ms after the first of them at the latest") {
  leader_pacing p;
  CHECK(p.notices_due_at() == leader_pacing::time::max());
  p.hold({"n2", "first"}, start);
  p.hold({"n3", "second"}, start + 4ms);
  CHECK(p.notices_due_at() == start + 5ms);

  CHECK(p.take_notices() == std::vector<leader_pacing::notice>{{"n2", "first"}, {"n3", "second"}});
  CHECK(p.take_notices().empty());
  CHECK(p.notices_due_at() == leader_pacing::time::max());
  p.hold({"n2", "third"}, start + 1s);
  CHECK(p.notices_due_at() == start + 1s + 5ms);
}

TEST_CASE("leader pacing: news of a change are told each 20 ms at the most, each 80 ms behind a large entry, and are never dropped") {
  const auto [entry_bytes, every] = GENERATE(std::pair(large - 1, 20ms), std::pair(large, 80ms));
  leader_pacing p;
  p.applied(entry_bytes, true);
  p.end_round();
  CHECK(p.claim_metadata_send(1, start));
  CHECK_FALSE(p.claim_metadata_send(2, start + every - 1ms));
  CHECK(p.metadata_due_at() == start + every);
  CHECK(p.claim_metadata_send(2, start + every));
  CHECK(p.metadata_due_at() == leader_pacing::time::max());
  CHECK_FALSE(p.claim_metadata_send(2, start + 1h));  // nothing has changed
}

}  // namespace crema::cluster::leader_pacing_test
