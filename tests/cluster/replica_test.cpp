// Replicas on real files, step by step: commits, snapshots, power cuts and damaged data.
#include <catch2/catch.hpp>
#include <fstream>

#include "cluster/host/context/membership.hpp"
#include "cluster/node/node_storage.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/logged/commit_buffer.hpp"
#include "storage/write_set.hpp"
#include "testkit/disk/scratch_disk.hpp"
#include "tests/cluster/small_store.hpp"

namespace crema::cluster::replica_test {

namespace {

/// Replicas 1 to 3, of the nodes n1 to n3. Replica 1 leads. Snapshots are collected, and not delivered.
struct three_replicas {
  explicit three_replicas(const members& configuration) {
    auto rows = put_node("n1", {1, ""}) + put_node("n2", {2, ""}) + put_node("n3", {3, ""});
    storage::append_change(rows, {storage::table::state, "a", "precious"});
    for (const replica_id id : {1U, 2U, 3U}) {
      auto p = parts_of(id);
      p.storage = storage::with_node_log(p.storage, p.directory);
      if (id == 1) leaders_log = p.storage.node_log;
      make_replica(p, has(configuration.voters, id) ? configuration : members{}, rows);
      all.try_emplace(id, parts[id] = p);
    }
    leader().raft().campaign();
    run();
  }
  replica_dependencies parts_of(replica_id id) {
    auto p = replica_dependencies_of(scratch.root / std::to_string(id), testing::small_store());
    p.consensus.id = id;
    p.storage.log.segment_bytes = 16'384;
    p.storage.recent_commits = std::make_shared<storage::commit_buffer>(1U << 20U);
    p.copy_in_background = p.storage.log.ahead = p.storage.flush_in_background = false;
    p.send = [this](const outgoing& o) {
      on_send();
      o.state.empty() ? sent.push_back(o.what) : snapshots.push_back(o);
    };
    return p;
  }
  replica& leader() { return all.at(1); }
  void run() {
    for (int round = 0; round < 20; ++round) {
      for (auto& [id, r] : all) r.advance();
      for (const auto& m : std::exchange(sent, {}))
        if (m.to != silent) all.at(m.to).receive(m.payload);
    }
  }
  void put(std::string_view key, std::uint64_t decided_in = 0) {
    std::string changes;
    storage::append_change(changes, {storage::table::state, key, "later"});
    const auto done = [this](proposal_result r) { last_result = r; };
    leader().propose(changes, done, decided_in);
  }
  /// Makes replica 3 a learner, and returns the snapshot that it is offered.
  outgoing add_learner() {
    REQUIRE(leader().raft().change_members({1, 2}, {3}));
    run();
    return snapshots.at(0);
  }
  void lose_power() {
    scratch.disk->cut_power();
    all.clear();
    parts.clear();
    leaders_log.reset();
  }
  void damage_leader() const { damage(1, "precious"); }
  /// Flips a bit of the text's last byte, wherever the data file has it.
  void damage(replica_id id, std::string_view text) const {
    const auto file = scratch.root / std::to_string(id) / storage::data_file_name;
    std::ifstream in(file, std::ios::binary);
    const std::string bytes(std::istreambuf_iterator<char>(in), {});
    REQUIRE(bytes.find(text) != std::string::npos);
    for (auto at = bytes.find(text); at != std::string::npos; at = bytes.find(text, at + 1))
      testing::faulty_disk::flip_bit(file, at + text.size() - 1, 0);
  }
  void commit(const storage::change& c) {
    std::string changes;
    storage::append_change(changes, c);
    leader().propose(changes, [](proposal_result) {});
    run();
  }
  /// The entry `n` has the key "n-key-0" and the value "value-n.". Only the leader flushes each, so replicas pack the index differently.
  void fill(storage::table where) {
    for (int n = 100; n < 200; ++n) {
      commit({where, std::to_string(n) + "-key-0", "value-" + std::to_string(n) + "."});
      if (n == 100 || n % 7 == 0) leader().state().trim();
      commit({where, std::to_string(399 - n) + "-key-0", "value-" + std::to_string(399 - n) + "."});
    }
    for (auto& [id, r] : all) r.state().trim();
  }
  std::map<std::string, std::string> entries(replica_id id, storage::table where) {
    std::map<std::string, std::string> found;
    const auto now = all.at(id).state().read();
    for (const auto at = now->open(where); at->next();) found.emplace(at->key(), at->value());
    return found;
  }
  /// Repairs replica 2 from the leader's copy. `meanwhile` runs after the copy is made.
  repair_result repair_follower(const std::function<void()>& meanwhile = [] {}) {
    all.at(2).mark_damaged();
    all.at(2).tick();
    const auto index = leader().copy_for_repair(all.at(2).applied()).value();
    meanwhile();
    const auto result = all.at(2).repair_copy(leader().offered_state(), index);
    if (result != repair_result::intact) return result;
    REQUIRE(all.at(2).repair(all.at(2).repaired_state(), index, [] {}));
    all.erase(2);
    all.try_emplace(2, parts.at(2)).first->second.advance();
    return result;
  }

  testing::scratch_disk scratch;
  replica_id silent = 0;  ///< it receives nothing
  std::vector<message> sent;
  std::vector<outgoing> snapshots;
  std::optional<proposal_result> last_result;
  std::function<void()> on_send = [] {};
  std::shared_ptr<storage::shared_log> leaders_log;
  std::map<replica_id, replica_dependencies> parts;
  std::map<replica_id, replica> all;
};

}  // namespace

TEST_CASE("replicas: an acknowledged change survives a power cut on a majority") {
  three_replicas t({{1, 2}});
  t.put("b");
  t.run();
  REQUIRE(t.last_result == proposal_result::committed);
  t.lose_power();
  t.scratch.disk->restart(testing::unsynced::lost);
  for (const replica_id id : {1U, 2U}) {
    auto parts = t.parts_of(id);
    parts.storage.log.read_only = true;
    const auto stopped =
        storage::make_logged_store(parts.open_state(parts.directory), storage::log_directory_of(parts.directory), parts.storage);
    CHECK(stopped->read()->get(storage::table::state, "b") == "later");
  }
}

TEST_CASE("replicas: a change that was decided in an earlier term is rejected") {
  three_replicas t({{1, 2, 3}});
  t.put("b", t.leader().raft().status().term - 1);
  t.run();
  CHECK(t.last_result == proposal_result::rejected);
  CHECK_FALSE(t.leader().state().read()->get(storage::table::state, "b"));
}

TEST_CASE("replicas: a leader applies a commit before it announces it, so that a read under its lease sees it") {
  three_replicas t({{1, 2, 3}});
  t.on_send = [&] { CHECK(t.leader().applied() == t.leader().raft().status().committed); };
  t.put("b");
  t.run();
  CHECK(t.last_result == proposal_result::committed);
}

TEST_CASE("replicas: given another copy of the state than the one that is offered, then it is not installed") {
  three_replicas t({{1, 2}});
  const auto offer = t.add_learner();
  auto& learner = t.all.at(3);
  learner.receive(offer.what.payload, offer.state, offer.what.snapshot + 1);
  learner.advance();
  CHECK(learner.applied() == 0);
}

TEST_CASE("snapshot: after a power cut at any point of its installation, a replica has the old state or the new one") {
  bool is_installed = false;
  for (std::uint64_t n = 1; !is_installed; ++n) {
    CAPTURE(n);
    three_replicas t({{1, 2}});
    t.put("b");
    t.run();
    const auto offer = t.add_learner();
    auto& disk = *t.scratch.disk;
    disk.cut_power_at(disk.operations() + n);
    try {
      t.all.at(3).receive(offer.what.payload, offer.state, offer.what.snapshot);
      t.all.at(3).advance();
    } catch (const storage::storage_error&) { REQUIRE_FALSE(disk.has_power()); }
    is_installed = disk.has_power();
    t.lose_power();
    disk.restart(n);
    const replica reopened(t.parts_of(3));
    const bool is_new = reopened.state().read()->get(storage::table::state, "b") == "later";
    CHECK(reopened.applied() == (is_new ? offer.what.snapshot : 0));
    CHECK((is_new || !is_installed));
  }
}

TEST_CASE("snapshot: a copy that did not arrive is offered again") {
  three_replicas t({{1, 2}});
  const auto first = t.add_learner();
  t.put("b");
  t.run();
  t.leader().report_snapshot(3, false);
  for (int ticks = 0; ticks < 20; ++ticks, t.run()) t.leader().tick();
  CHECK(t.snapshots.at(1).what.snapshot == first.what.snapshot);
}

TEST_CASE("snapshot: given a copy from before its receiver became a member, then the receiver still stores the same bytes as the leader") {
  three_replicas t({{1}});
  const auto commits = [&](replica_id id) {
    return *t.parts.at(id).storage.recent_commits->after(t.snapshots.back().what.snapshot, 1U << 20U);
  };
  const auto change_members = [&](const std::vector<replica_id>& learners) {
    REQUIRE(t.leader().raft().change_members({1}, learners));
    t.run();
  };
  change_members({2});
  const auto before = t.snapshots.at(0).what.snapshot;
  change_members({});
  // The copy for replica 2 is completed only now, as a large one would be.
  t.leader().raft().supply({{before, t.leader().raft().term_of(before), {{1}, {2}}}, {}});
  change_members({3});
  const auto offer = t.snapshots.back();
  REQUIRE(offer.what.to == 3);
  t.all.at(3).receive(offer.what.payload, offer.state, offer.what.snapshot);
  t.run();
  t.put("b");
  t.run();
  REQUIRE(t.all.at(3).applied() == t.leader().applied());
  CHECK(std::ranges::equal(commits(3), commits(1), [](const auto& a, const auto& b) { return *a == *b; }));
}

TEST_CASE("damage: a snapshot is verified before it is sent") {
  three_replicas t({{1, 2}});
  const bool is_damaged = GENERATE(false, true);
  if (is_damaged) t.damage_leader();
  REQUIRE(t.leader().raft().change_members({1, 2}, {3}));
  t.run();
  CHECK(t.snapshots.size() == (is_damaged ? 0U : 1U));
  CHECK(t.leader().is_damaged() == is_damaged);
}

TEST_CASE("snapshot: the log is retained during the transfer, and as long again, unless all members have caught up") {
  three_replicas t({{1, 2}});
  t.add_learner();
  t.silent = 3;
  t.put("b");
  t.run();
  t.leader().state().trim();
  const auto log = t.leaders_log->segments();
  const auto purge = log->begin_purge();
  const auto is_retained_after = [&](int ticks) {
    for (; ticks > 0; --ticks, t.run()) t.leader().tick();
    t.put("c");
    t.run();
    t.leader().state().trim();
    return !log->finish_purge(purge);
  };
  CHECK(is_retained_after(2000));
  t.leader().report_snapshot(3, true);
  SECTION("its receiver is still behind") {
    CHECK(is_retained_after(1990));
    CHECK_FALSE(is_retained_after(20));
  }
  SECTION("no member is behind") {
    REQUIRE(t.leader().raft().change_members({1, 2}, {}));
    CHECK_FALSE(is_retained_after(3));
  }
}

TEST_CASE("damage: a replica is copied after all if its shard cannot commit otherwise") {
  three_replicas t({{1}});
  t.damage_leader();
  REQUIRE(t.leader().raft().change_members({1, 2}, {}));
  int ticks = 0;
  for (t.run(); t.snapshots.empty() && ticks < 1000; ++ticks, t.run()) t.leader().tick();
  CHECK(ticks == 200);
}

TEST_CASE("damage: a read or a scrub marks the replica") {
  three_replicas t({{1, 2, 3}});
  t.damage_leader();
  storage::scrub_position start;
  SECTION("read") { CHECK_THROWS(t.leader().state().read()->get(storage::table::state, "a")); }
  SECTION("scrub") { t.leader().state().scrub(start, 1U << 20U); }
  CHECK(t.leader().is_damaged());
}

TEST_CASE("damage: a replica whose checksums show no damage may differ from the majority, and repairs no other one") {
  three_replicas t({{1, 2, 3}});
  REQUIRE(t.leader().copy_for_repair(0));
  t.leader().mark_damaged();
  CHECK_FALSE(t.leader().copy_for_repair(0));
}

TEST_CASE("damage: two replicas that are damaged in different entries make an intact one") {
  three_replicas t({{1, 2}});
  const auto where = GENERATE(storage::table::state, storage::table::index);
  const auto [of_leader, of_follower] = GENERATE(Catch::Generators::table<std::string, std::string>(
      {{"value-150.", "value-250."}, {"value-100.", "value-299."}, {"value-299.", "value-100."}}));
  CAPTURE(where, of_leader, of_follower);
  t.fill(where);
  const auto expected = t.entries(2, where);
  t.damage(1, of_leader);
  t.damage(2, of_follower);
  REQUIRE(t.repair_follower() == repair_result::intact);
  CHECK(t.entries(2, where) == expected);
  CHECK_FALSE(t.all.at(2).is_damaged());
}

TEST_CASE("damage: adjacent rows are repaired from each other, but an index block that both replicas have lost is not guessed") {
  three_replicas t({{1, 2}});
  const auto where = GENERATE(storage::table::state, storage::table::index);
  t.fill(where);
  const auto expected = t.entries(2, where);
  t.damage(1, "value-150.");
  t.damage(2, "value-151.");
  const bool shares_a_block = where == storage::table::index;
  REQUIRE(t.repair_follower() == (shares_a_block ? repair_result::impossible : repair_result::intact));
  if (!shares_a_block) CHECK(t.entries(2, where) == expected);
}

TEST_CASE("damage: a damaged key, or several damaged bytes of an index block, are replaced by the other replica's entries") {
  three_replicas t({{1, 2}});
  const auto where = GENERATE(storage::table::state, storage::table::index);
  t.fill(where);
  const auto expected = t.entries(2, where);
  t.damage(1, where == storage::table::state ? "150-key-0" : "value-150.");
  t.damage(1, "value-151.");
  t.damage(1, "value-152.");
  REQUIRE(t.repair_follower() == repair_result::intact);
  CHECK(t.entries(2, where) == expected);
}

TEST_CASE("damage: a repaired copy has the changes that came after it, and no erased entry returns") {
  three_replicas t({{1, 2}});
  t.fill(storage::table::state);
  auto expected = t.entries(2, storage::table::state);
  for (const auto* const text : {"value-150.", "value-160."}) t.damage(1, text);
  const auto change = [&] {
    t.commit({storage::table::state, "150-key-0", std::nullopt});
    t.commit({storage::table::state, "160-key-0", expected["160-key-0"] = "changed"});
    t.commit({storage::table::state, "170-key-0", expected["170-key-0"] = "changed"});
  };
  REQUIRE(t.repair_follower(change) == repair_result::intact);
  expected.erase("150-key-0");
  CHECK(t.entries(2, storage::table::state) == expected);
}

TEST_CASE("damage: an entry that both replicas have lost is not dropped") {
  three_replicas t({{1, 2}});
  t.fill(storage::table::state);
  t.damage(1, "value-150.");
  t.damage(2, GENERATE("value-150.", "150-key-0"));
  CHECK(t.repair_follower() == repair_result::impossible);
}

TEST_CASE("damage: the copy for a repair is verified") {
  three_replicas t({{1, 2, 3}});
  t.damage_leader();
  REQUIRE_FALSE(t.leader().is_damaged());
  CHECK(t.leader().copy_for_repair(0));
  CHECK(t.leader().is_damaged());
}

TEST_CASE("damage: a repair keeps the entries after its copy, also those that are not committed yet") {
  three_replicas t({{1, 2}});
  t.all.at(2).mark_damaged();
  t.all.at(2).tick();
  const auto index = t.leader().copy_for_repair(t.all.at(2).applied()).value();
  t.put("committed");
  t.run();
  t.put("acknowledged");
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

}  // namespace crema::cluster::replica_test
