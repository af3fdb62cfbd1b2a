// A replica with damaged data is not copied, and is repaired without losing its vote.
#include <catch2/catch.hpp>
#include <fstream>

#include "app/testkit/disk/faulty_disk.hpp"
#include "app/testkit/disk/temporary_directory.hpp"
#include "cluster/member/member.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/write_set.hpp"
#include "tests/cluster/small_store.hpp"

namespace crema::cluster::damaged_replica_test {

namespace {

/// Replicas 1 to 3, of the nodes n1 to n3. Replica 1 leads. Snapshots are counted, and not delivered.
struct three_replicas {
  explicit three_replicas(const members& who) {
    auto rows = put_node("n1", {1, ""}) + put_node("n2", {2, ""}) + put_node("n3", {3, ""});
    storage::append_change(rows, {storage::table::state, "a", "precious"});
    for (const replica_id id : {1U, 2U, 3U}) {
      auto p = replica_dependencies_of(directory.path / std::to_string(id), testing::small_store());
      p.consensus.id = id;
      p.copy_in_background = false;
      p.send = [this](const outgoing& o) { o.state.empty() ? sent.push_back(o.what) : void(++snapshots); };
      p.storage = storage::with_node_log(p.storage, p.directory);
      if (id == 1) leaders_log = p.storage.node_log;
      make_replica(p, has(who.voters, id) ? who : members{}, rows);
      all.try_emplace(id, parts[id] = p);
    }
    leader().agreement().campaign();
    run();
  }
  replica& leader() { return all.at(1); }
  void run() {
    for (int round = 0; round < 20; ++round) {
      for (auto& [id, r] : all) r.advance();
      for (const auto& m : std::exchange(sent, {})) all.at(m.to).receive(m.payload);
    }
  }
  void damage_leader() const {
    const auto file = directory.path / "1" / storage::data_file_name;
    std::ifstream in(file, std::ios::binary);
    const auto at = std::string(std::istreambuf_iterator<char>(in), {}).find("precious");
    testing::faulty_disk::flip_bit(file, at, 0);
  }

  const tests::temporary_directory directory;
  std::vector<message> sent;
  int snapshots = 0;
  std::shared_ptr<storage::shared_log> leaders_log;
  std::map<replica_id, replica_dependencies> parts;
  std::map<replica_id, replica> all;
};

}  // namespace

TEST_CASE("damage: a snapshot is verified before it is sent") {
  three_replicas t({{1, 2}});
  const bool is_damaged = GENERATE(false, true);
  if (is_damaged) t.damage_leader();
  REQUIRE(t.leader().agreement().change_members({1, 2}, {3}));
  t.run();
  CHECK(t.snapshots == (is_damaged ? 0 : 1));
  CHECK(t.leader().is_damaged() == is_damaged);
}

TEST_CASE("snapshot: the log is retained during the transfer, and as long again") {
  three_replicas t({{1, 2}});
  REQUIRE(t.leader().agreement().change_members({1, 2}, {3}));
  t.run();
  const auto is_retained_after = [&](int ticks) {
    for (; ticks > 0; --ticks, t.run()) t.leader().tick();
    return t.leaders_log->segments()->retains();
  };
  CHECK(is_retained_after(2000));
  REQUIRE(t.leader().agreement().change_members({1, 2}, {}));
  t.run();
  t.leader().report_snapshot(3, true);
  CHECK(is_retained_after(1990));
  CHECK_FALSE(is_retained_after(20));
}

TEST_CASE("damage: a replica is copied after all if its shard cannot commit otherwise") {
  three_replicas t({{1}});
  t.damage_leader();
  REQUIRE(t.leader().agreement().change_members({1, 2}, {}));
  int ticks = 0;
  for (t.run(); t.snapshots == 0 && ticks < 1000; ++ticks, t.run()) t.leader().tick();
  CHECK(ticks == 200);
}

TEST_CASE("damage: a read or a scrub marks the replica, which then repairs no other one") {
  three_replicas t({{1, 2, 3}});
  t.damage_leader();
  storage::scrub_position start;
  SECTION("read") { CHECK_THROWS(t.leader().state().read()->get(storage::table::state, "a")); }
  SECTION("scrub") { t.leader().state().scrub(start, 1U << 20U); }
  CHECK(t.leader().is_damaged());
  CHECK_FALSE(t.leader().verified_copy(0));
}

TEST_CASE("damage: the copy for a repair is verified") {
  three_replicas t({{1, 2, 3}});
  t.damage_leader();
  REQUIRE_FALSE(t.leader().is_damaged());
  CHECK_FALSE(t.leader().verified_copy(0));
  CHECK(t.leader().is_damaged());
}

TEST_CASE("damage: a repair keeps the entries after its copy, also those that are not committed yet") {
  three_replicas t({{1, 2}});
  const auto put = [&](std::string_view key) {
    std::string changes;
    storage::append_change(changes, {storage::table::state, key, "later"});
    t.leader().propose(changes, [](proposal_result) {});
  };
  t.all.at(2).mark_damaged();
  t.all.at(2).tick();
  const auto index = t.leader().verified_copy(t.all.at(2).applied()).value();
  put("committed");
  t.run();
  put("acknowledged");
  t.leader().advance();
  for (const auto& m : std::exchange(t.sent, {})) t.all.at(m.to).receive(m.payload);
  t.all.at(2).advance();

  CHECK_FALSE(t.all.at(2).repair(t.leader().offered_state(), index - 1, [] {}));
  REQUIRE(t.all.at(2).repair(t.leader().offered_state(), index, [] {}));
  t.all.erase(2);
  auto& repaired = t.all.try_emplace(2, t.parts.at(2)).first->second;
  repaired.advance();
  CHECK(repaired.id() == 2);
  CHECK_FALSE(repaired.is_damaged());
  CHECK(repaired.state().read()->get(storage::table::state, "committed") == "later");
  t.run();  // it stops if it has lost what it acknowledged
  CHECK(repaired.state().read()->get(storage::table::state, "acknowledged") == "later");
}

}  // namespace crema::cluster::damaged_replica_test
