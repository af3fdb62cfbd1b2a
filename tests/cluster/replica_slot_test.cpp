#include "cluster/host/replica_slot.hpp"

#include <catch2/catch.hpp>
#include <cerrno>
#include <filesystem>
#include <functional>

#include "cluster/host/membership.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "testkit/disk/scratch_disk.hpp"
#include "tests/cluster/small_store.hpp"

namespace crema::cluster::replica_slot_test {

using action = std::function<void(replica_slot&)>;

struct node : testing::scratch_disk {
  /// One process, from its start to its end.
  void run(const action& act) {
    struct : storage::commit_order {  // without one, the store would close as a standalone node's does
      void commit(std::string_view) override { FAIL("no actors run"); }
    } of_cluster;
    replica_dependencies parts;
    parts.order = &of_cluster;
    parts.directory = root;
    parts.storage = storage::log_options_of(testing::small_store());
    parts.storage.log.segment_bytes = 16'384;
    parts.storage.log.ahead = parts.storage.flush_in_background = false;
    parts.open_state = [](const std::filesystem::path& at) { return storage::open_state_store(at, testing::small_store()); };
    host_settings settings;
    settings.join = {"here"};
    settings.seed = seed += 100;
    read_access readers(1);
    replica_slot slot(settings, parts, readers);
    act(slot);
  }

  std::uint64_t seed = 0;
};

void idle(replica_slot&) {}
void bootstrap_cluster(replica_slot& slot) { slot.found(3); }

// Fails each disk operation of a process that does `act`: once by an I/O error, and once by a power cut. The next process does
// `check`. An earlier process does `prepare`, if there is one.
void fail_each_operation(const action& prepare, const action& act, const action& check) {
  for (std::uint64_t operation = 1;; ++operation)
    for (const bool has_power : {true, false}) {
      CAPTURE(operation, has_power);
      node n;
      if (prepare) n.run(prepare);
      const auto at = n.disk->operations() + operation;
      has_power ? n.disk->fail_operation(at, EIO) : n.disk->cut_power_at(at);
      try {
        n.run(act);
      } catch (const std::runtime_error&) {
        if (n.disk->operations() < at) throw;
      }
      if (n.disk->operations() < at) {
        REQUIRE(operation > 1);
        return;
      }
      has_power ? n.disk->go_on() : n.disk->restart(operation);
      REQUIRE_NOTHROW(n.run(check));
    }
}

TEST_CASE("replica slot: given a missing log, then an empty replica starts again, and a member of a cluster is refused") {
  node n;
  const auto log = storage::log_directory_of(n.root);
  n.run(idle);
  std::filesystem::remove_all(log);  // as a power cut during the bootstrap leaves it
  REQUIRE_NOTHROW(n.run(bootstrap_cluster));
  std::filesystem::remove_all(log);
  CHECK_THROWS_WITH(n.run(idle), Catch::Contains("is missing"));
}

TEST_CASE("replica slot: given a bootstrap that fails at any disk operation, then the node starts again and completes it") {
  fail_each_operation(nullptr, bootstrap_cluster, [](replica_slot& slot) {
    if (slot.cluster_id() == 0) bootstrap_cluster(slot);
    CHECK(slot->who().voters == std::vector{slot->id()});
    CHECK(read_first_voters(*slot->state().read()) == 3U);
  });
}

TEST_CASE("replica slot: given a move that fails at any disk operation, then the node starts again and knows its cluster") {
  const auto move_away = [](replica_slot& slot) { slot.renew(replica_reset::reason::moved); };
  fail_each_operation(bootstrap_cluster, move_away, [](replica_slot& slot) {
    CHECK(slot.cluster_id() != 0);
    const bool has_old_id = slot->id() == slot.cluster_id();  // a cluster has the id of its first replica
    CHECK(has_old_id == (slot->applied() != 0));
  });
}

}  // namespace crema::cluster::replica_slot_test
