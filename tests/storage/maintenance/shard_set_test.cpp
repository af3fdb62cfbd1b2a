#include "storage/maintenance/shard_set.hpp"

#include <catch2/catch.hpp>

#include "recovery/restore/restore.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "testkit/disk/temporary_directory.hpp"
#include "tests/storage/small_system.hpp"

namespace crema::shard_set_test {

using namespace recovery;
using namespace small;
using Catch::Contains;
namespace fs = std::filesystem;

namespace {

const progress_handler quiet = [](const std::string&, std::uint64_t) {};

node_store_options small_store(bool read_only) {
  node_store_options o;
  o.filter_bytes = 0;
  o.log.log.segment_bytes = 1U << 20U;
  o.state.read_only = read_only;
  return o;
}

// Three shards of cups in `data`, in a node's layout, and their backup.
struct backed_up {
  tests::temporary_directory scratch;
  const fs::path data = scratch.path / "data", backup = scratch.path / "backup";

  explicit backed_up(std::uint64_t cups_made) {
    const auto one = make_memory_store();
    hand h(*one);
    for (std::uint64_t id = 1; id <= cups_made; ++id) h.write(hand::step(cups, id, {made("010", 1)}));
    std::vector<std::unique_ptr<store>> three;
    for (std::size_t s = 0; s < 3; ++s) three.push_back(open_node_store(data / name_of_shard(s), small_store(false)));
    restore(*one, data_target(three), the_system(), the_timeline, {}, quiet);
    for (std::size_t s = 0; s < 3; ++s) three[s]->copy_to(backup / name_of_shard(s), {});
  }
};

void check_all(const fs::path& directory) {
  const shard_set all(directory);
  for (std::size_t s = 0; s < all.directories().size(); ++s)
    all.check(s, *open_node_store(all.directories()[s], small_store(true))->read());
}

}  // namespace

TEST_CASE("shard set: given a backup or a node's directory that lacks any one shard, then it is rejected, and the shard is named") {
  const backed_up b(6);
  for (const auto& directory : {b.backup, b.data})
    for (const auto* const shard : {"shard-0", "shard-1", "shard-2"}) {
      fs::rename(directory / shard, b.scratch.path / "lost");
      CHECK_THROWS_WITH(check_all(directory), Contains(std::string(shard) + " is missing"));
      fs::rename(b.scratch.path / "lost", directory / shard);
      CHECK_NOTHROW(check_all(directory));
    }
  CHECK_THROWS_WITH(check_all(b.backup / "shard-1"), Contains("is the directory of a single shard"));
}

TEST_CASE("shard set: given a shard in the place of another, then it is rejected") {
  const backed_up b(6);
  fs::remove_all(b.backup / "shard-1");
  fs::copy(b.backup / "shard-0", b.backup / "shard-1");
  CHECK_THROWS_WITH(check_all(b.backup), Contains("is shard 0 of 3, not 1 of 3"));
}

}  // namespace crema::shard_set_test
