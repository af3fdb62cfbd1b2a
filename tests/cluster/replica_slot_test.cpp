#include "cluster/host/replica_slot.hpp"

#include <catch2/catch.hpp>
#include <filesystem>

#include "storage/directory/data_directory.hpp"
#include "testkit/disk/temporary_directory.hpp"
#include "tests/cluster/small_store.hpp"

namespace crema::cluster::replica_slot_test {

TEST_CASE("replica slot: given a missing log, then an empty replica starts again, and a member of a cluster is refused") {
  const tests::temporary_directory directory;
  replica_dependencies parts;
  parts.directory = directory.path;
  parts.storage = storage::log_options_of(testing::small_store());
  parts.open_state = [](const std::filesystem::path& at) { return storage::open_state_store(at, testing::small_store()); };
  host_settings settings;
  settings.join = {"here"};
  const auto start = [&](bool bootstraps) {
    read_access readers(1);
    settings.seed += 2;
    replica_slot slot(settings, parts, readers);
    if (bootstraps) slot.found(1);
  };
  const auto log = storage::log_directory_of(directory.path);
  start(false);
  std::filesystem::remove_all(log);  // as a power cut during the bootstrap leaves it
  REQUIRE_NOTHROW(start(true));
  std::filesystem::remove_all(log);
  CHECK_THROWS_WITH(start(false), Catch::Contains("is missing"));
}

}  // namespace crema::cluster::replica_slot_test
