#include "cluster/member/backup_cut.hpp"

#include <catch2/catch.hpp>

namespace crema::cluster::backup_cut_test {

TEST_CASE("a backup's cut is reached once all shards reach the initial position of the most advanced shard") {
  using offsets = std::vector<std::uint64_t>;
  const instant start;
  backup_cut cut(start);
  CHECK(cut.step(offsets{4, 9}, start) == backup_cut::state::waiting);
  CHECK(cut.step(offsets{8, 12}, start) == backup_cut::state::waiting);
  CHECK(cut.step(offsets{8, 12}, start + backup_cut::time_limit) == backup_cut::state::timed_out);
  CHECK(cut.step(offsets{9, 15}, start) == backup_cut::state::reached);
}

}  // namespace crema::cluster::backup_cut_test
