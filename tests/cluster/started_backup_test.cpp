#include <catch2/catch.hpp>

#include "cluster/replica.hpp"
#include "storage/tables/restore_marks.hpp"
#include "testkit/disk/temporary_directory.hpp"
#include "tests/cluster/small_store.hpp"

namespace crema::cluster::started_backup_test {

// If each shard took the time of its first election, a comparison could begin before it, and would not resume that shard's calls.
TEST_CASE("replica: given a backup, when a cluster is started on it, then the start of the process is the time of its restore") {
  const tests::temporary_directory directory;
  replica_dependencies parts;
  parts.consensus.id = 1;
  parts.directory = directory.path;
  parts.storage = storage::log_options_of(testing::small_store());
  parts.open_state = [](const std::filesystem::path& at) { return storage::open_state_store(at, testing::small_store()); };
  parts.started_at = {12345};
  {
    const auto backup = parts.open_state(parts.directory);
    const auto tx = backup->write();
    tx->put(storage::table::meta, "timeline", "0000000000000001");
    storage::put_state_position(*tx, {.log_id = 1, .index = 1, .closed = true, .copy_of = 1});
    tx->commit();
  }
  make_replica(parts, {{1}, {}});
  CHECK(storage::read_restore_mark(*parts.open_state(parts.directory)->read()).value().at.ms == 12345);
}

}  // namespace crema::cluster::started_backup_test
