#include "cluster/host/context/replica_slot.hpp"

#include <catch2/catch.hpp>
#include <cerrno>
#include <filesystem>
#include <functional>

#include "cluster/host/context/membership.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/write_set.hpp"
#include "testkit/disk/scratch_disk.hpp"
#include "tests/cluster/small_store.hpp"

namespace crema::cluster::replica_slot_test {

using action = std::function<void(replica_slot&)>;

struct node : testing::scratch_disk {
  /// One process, from its start to its end.
  void run(const action& act) {
    struct : storage::commit_order {
      void commit(std::string_view) override { FAIL("no actors run"); }
    } of_cluster;
    replica_dependencies parts;
    parts.order = &of_cluster;
    parts.send = [](const outgoing&) {};
    parts.directory = root;
    parts.storage = storage::log_options_of(testing::small_store());
    parts.storage.log.segment_bytes = 16'384;
    parts.storage.log.ahead = parts.storage.flush_in_background = false;
    parts.open_state = [](const std::filesystem::path& at) { return storage::open_state_store(at, testing::small_store()); };
    host_settings settings;
    settings.node = is_standalone ? standalone_node_name : "n1";
    settings.is_standalone = is_standalone;
    settings.join = join;
    settings.seed = seed += 100;
    read_access readers(1, {});
    replica_slot slot(settings, parts, readers);
    act(slot);
  }

  /// Likewise, but it ends with a power cut.
  void run_until_power_cut(const action& act) {
    run([&](replica_slot& slot) {
      act(slot);
      disk->cut_power();
    });
    disk->restart(seed);
  }
  void make_standalone() {
    is_standalone = true;
    join.clear();
  }

  std::uint64_t seed = 0;
  bool is_standalone = false;
  std::vector<std::string> join = {"here"};
};

void idle(replica_slot&) {}
void bootstrap_cluster(replica_slot& slot) { slot.initialize(3); }

void commit_data(replica_slot& slot) {
  slot->advance();
  REQUIRE(slot->is_ready_to_lead());  // without a tick
  std::string changes;
  storage::append_change(changes, {storage::table::meta, "format", "acknowledged"});
  auto result = proposal_result::rejected;
  slot->propose(changes, [&](proposal_result r) { result = r; });
  slot->advance();
  REQUIRE(result == proposal_result::committed);
}
void require_data(replica_slot& slot) { CHECK(slot->state().read()->get(storage::table::meta, "format") == "acknowledged"); }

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
      has_power ? n.disk->resume_after_kill() : n.disk->restart(operation);
      REQUIRE_NOTHROW(n.run(check));
    }
}

TEST_CASE("replica slot: given a missing log, then an empty replica starts again, and a member of a cluster is rejected") {
  node n;
  const auto log = storage::log_directory_of(n.root);
  n.run(idle);
  std::filesystem::remove_all(log);  // as a power cut during the bootstrap leaves it
  n.run_until_power_cut(bootstrap_cluster);
  std::filesystem::remove_all(log);
  CHECK_THROWS_WITH(n.run(idle), Catch::Contains("is missing"));
}

TEST_CASE("replica slot: given a standalone node after a power cut, then its state has every commit before an election") {
  node n;
  n.make_standalone();
  n.run_until_power_cut(commit_data);
  n.run(require_data);
}

TEST_CASE("replica slot: given a standalone node without its log, then it starts only if its last run has ended cleanly") {
  node n;
  n.make_standalone();
  n.run(commit_data);
  std::filesystem::remove_all(storage::log_directory_of(n.root));
  n.run(require_data);
  n.run_until_power_cut(commit_data);
  std::filesystem::remove_all(storage::log_directory_of(n.root));
  CHECK_THROWS_WITH(n.run(idle), Catch::Contains("is missing"));
}

TEST_CASE("replica slot: given the data of a standalone node, then a named node begins a cluster with them, but does not join one") {
  node n;
  n.make_standalone();
  n.run_until_power_cut(commit_data);
  n.is_standalone = false;
  n.join = {"there"};
  CHECK_THROWS_WITH(n.run(idle), Catch::Contains("needs an empty directory"));
  n.join.clear();
  n.run([](replica_slot& slot) {
    require_data(slot);
    CHECK(read_nodes(*slot).empty());
  });
}

TEST_CASE("replica slot: given a replica with another member, or one that waits to join, then a standalone node is rejected") {
  node n;
  const bool has_joined = GENERATE(false, true);
  n.run([&](replica_slot& slot) {
    if (!has_joined) return;
    slot.initialize(1);
    commit_data(slot);
    REQUIRE(slot->raft().change_members({slot->id()}, {2}));
    slot->advance();
  });
  n.make_standalone();
  CHECK_THROWS_WITH(n.run(idle), Catch::Contains("is a cluster replica"));
}

TEST_CASE("replica slot: given a bootstrap that fails at any disk operation, then the node starts again and completes it") {
  fail_each_operation(nullptr, bootstrap_cluster, [](replica_slot& slot) {
    if (slot.cluster_id() == 0) bootstrap_cluster(slot);
    CHECK(slot->configuration().voters == std::vector{slot->id()});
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
