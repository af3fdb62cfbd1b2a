// After a failed sync, the store reports the error and rejects writes until it is reopened. A second sync would "succeed" without the data
// that the first one lost.
#include <catch2/catch.hpp>
#include <cerrno>

#include "storage/kv/lmdb/lmdb_store.hpp"
#include "testkit/disk/scratch_disk.hpp"
#include "testkit/disk/temporary_directory.hpp"

namespace crema::storage::failing_sync_test {

TEST_CASE(
    "lmdb: given a sync that fails, then the commit fails, nothing more is taken, and what was committed before is there after a restart") {
  const tests::temporary_directory directory;
  testing::faulty_disk disk(directory.path);
  {
    const auto store = open_lmdb(directory.path, {});
    const auto commit = [&](const char* key) {
      const auto tx = store->write();
      tx->put(table::state, key, "value");
      tx->commit();
    };
    commit("before");
    const auto before = disk.syncs();
    disk.fail_syncs(EIO);
    try {
      commit("lost");
      FAIL("the commit took place");
    } catch (const storage_error& e) { CHECK(e.code() == storage_errc::io); }
    disk.fail_syncs(0);
    CHECK(disk.syncs() == before + 1);  // not retried
    try {
      commit("after");
      FAIL("the store goes on after a failed sync");
    } catch (const storage_error& e) {
      CHECK(e.code() == storage_errc::io);
      CHECK(std::string(e.what()).find("restart") != std::string::npos);
    }
    CHECK(disk.syncs() == before + 1);
    CHECK(store->read()->get(table::state, "before").has_value());
  }
  const auto store = open_lmdb(directory.path, {});
  CHECK(store->read()->get(table::state, "before").has_value());
  CHECK_FALSE(store->read()->get(table::state, "after").has_value());
}

TEST_CASE("lmdb: given no room at any operation of a commit, then the store goes on, or says that it has to be opened again") {
  int goes_on = 0, ends = 0;
  bool rejected = true;
  for (std::uint64_t n = 1; rejected; ++n) {
    CAPTURE(n);
    const tests::temporary_directory directory(testing::scratch_root());
    testing::faulty_disk disk(directory.path);
    const auto store = open_lmdb(directory.path, {});
    const auto commit = [&](const char* key) {
      const auto tx = store->write();
      tx->put(table::state, key, "value");
      tx->commit();
    };
    commit("before");
    disk.fail_operation(disk.operations() + n, ENOSPC);
    try {
      commit("under way");
      rejected = false;
    } catch (const storage_error& e) {
      ++(e.code() == storage_errc::io ? ends : goes_on);
      if (e.code() == storage_errc::io) continue;
      CHECK(e.code() == storage_errc::full);
    }
    disk.forget_faults();
    CHECK(store->read()->get(table::state, "before").has_value());
    CHECK_NOTHROW(commit("after"));
  }
  CHECK(goes_on > 1);
  CHECK(ends == 1);  // when the final write, which validates the commit, fails
}

}  // namespace crema::storage::failing_sync_test
