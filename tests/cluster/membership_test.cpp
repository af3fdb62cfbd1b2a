// Cluster membership as seen by the leader, with injected times.
#include "cluster/host/context/membership.hpp"

#include <catch2/catch.hpp>

#include "testkit/disk/temporary_directory.hpp"
#include "tests/cluster/small_store.hpp"

namespace crema::cluster::membership_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

/// Replica 1 leads by itself. It knows the nodes n1, n2 and n3, whose replicas have the same numbers.
class leading_replica {
 public:
  leading_replica() {
    make_replica(parts(), {{1}, {}});
    here_ = std::make_unique<replica>(parts());
    while (!here_->is_ready_to_lead()) {
      here_->tick();
      here_->advance();
    }
    for (const replica_id id : {1U, 2U, 3U}) here_->propose(put_node("n" + std::to_string(id), {id, ""}), [](proposal_result) {});
    here_->advance();
  }
  replica& operator*() { return *here_; }
  replica* operator->() { return here_.get(); }
  bool knows(const std::string& name) const { return read_nodes(*here_->state().read()).contains(name); }

 private:
  replica_dependencies parts() const {
    replica_dependencies p;
    p.consensus.id = 1;
    p.directory = directory_.path;
    p.storage = storage::log_options_of(testing::small_store());
    p.open_state = [](const std::filesystem::path& at) { return storage::open_state_store(at, testing::small_store()); };
    p.send = [](const outgoing&) {};
    p.on_read = [](const read_state&) {};
    return p;
  }

  tests::temporary_directory directory_;
  std::unique_ptr<replica> here_;
};

}  // namespace

TEST_CASE("membership: given fewer replicas than nodes, then only assigned nodes are admitted, and the others count as running") {
  leading_replica leader;
  const membership::time now{seconds(100)};
  membership m({2, 2});  // n3 and n1
  for (const replica_id id : {2U, 3U}) {
    REQUIRE(m.handle_announcement(*leader, {"n" + std::to_string(id), {id, ""}, 0}, now));
    leader->advance();
  }
  CHECK(leader->configuration().learners == std::vector<replica_id>{3});
  std::optional<rejection> rejected;
  m.remove(*leader, "n2", now, [&](const std::optional<rejection>& why) { rejected = why; });
  CHECK(rejected.value().detail.find("is running") != std::string::npos);
}

TEST_CASE("membership: given a short log, then a learner still votes only once it has a state") {
  leading_replica leader;
  membership m;
  const auto votes_with = [&](std::uint64_t applied) {
    REQUIRE(m.handle_announcement(*leader, {"n2", {2, ""}, applied}, {}));
    leader->advance();
    return has(leader->configuration().voters, 2);
  };
  CHECK_FALSE(votes_with(0));
  CHECK_FALSE(votes_with(0));
  CHECK(votes_with(1));
}

TEST_CASE("membership: given a microservice with one voter, then a learner gets no vote without a second learner that still runs") {
  leading_replica leader;
  const auto row_of = [](replica_id id) { return node_row{id, "", "a"}; };
  for (const replica_id id : {1U, 2U, 3U}) leader->propose(put_node("n" + std::to_string(id), row_of(id)), [](proposal_result) {});
  leader->advance();
  membership m({0, 64, "a"});
  const auto voters_after = [&](replica_id id, std::uint64_t applied, seconds now) {
    REQUIRE(m.handle_announcement(*leader, {"n" + std::to_string(id), row_of(id), applied}, membership::time(now)));
    leader->advance();
    return leader->configuration().voters.size();
  };
  for (const replica_id id : {2U, 3U}) REQUIRE(voters_after(id, 0, seconds(100)) == 1);
  CHECK(voters_after(2, 1, seconds(100)) == 1);
  CHECK(voters_after(2, 1, seconds(100)) == 1);
  CHECK(voters_after(3, 1, seconds(101)) == 1);
  CHECK(voters_after(2, 1, seconds(101)) == 3);
}

TEST_CASE("membership: given a node that returns with an empty disk during another change, then its old replica is still removed") {
  leading_replica leader;
  membership m;
  const auto announce = [&](const std::string& name, replica_id id) { REQUIRE(m.handle_announcement(*leader, {name, {id, ""}, 0}, {})); };
  announce("n2", 2);
  leader->advance();
  announce("n3", 3);
  announce("n2", 22);
  leader->advance();
  announce("n2", 22);
  leader->advance();
  REQUIRE(has(leader->configuration().learners, 2));
  m.retire_replica(*leader, {});
  leader->advance();
  CHECK(std::set(leader->configuration().learners.begin(), leader->configuration().learners.end()) == std::set<replica_id>{3, 22});
}

TEST_CASE("membership: given a leader that was paused, then no node times out before it has had time to respond") {
  leading_replica leader;
  membership m;
  membership::time now{seconds(100)};
  const auto inspect = [&] {
    m.record_contact(3, now);
    m.remove_silent(*leader, {}, {}, seconds(8), now);
    leader->advance();
  };
  m.record_contact(2, now);
  inspect();
  now += seconds(60);
  inspect();
  CHECK(leader.knows("n2"));
  for (const auto end = now + seconds(8); now < end; now += milliseconds(500)) inspect();
  CHECK(leader.knows("n2"));
  inspect();
  CHECK_FALSE(leader.knows("n2"));
  CHECK(leader.knows("n3"));
}

}  // namespace crema::cluster::membership_test
