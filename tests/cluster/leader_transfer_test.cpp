#include "cluster/host/leadership/leader_transfer.hpp"

#include <catch2/catch.hpp>

namespace crema::cluster::leader_transfer_test {

using namespace std::chrono_literals;
using action = leader_transfer::action;

namespace {

/// Replica 1 leads in term 7, and has just probed 2 and 3.
struct probing {
  probing() { REQUIRE(step() == action::probe); }
  action step(std::chrono::milliseconds later = {}) { return transfer.step(raft, has_actors, now += later); }
  void answer(replica_id from, bool accepts = true) { transfer.receive_response({from, 7, transfer.probe(), accepts}, now); }

  instant now{10s};
  consensus_status raft{7, 1, role::leader};
  bool has_actors = true;
  leader_transfer transfer{{2, 3}, 7, now, 600ms};
};

}  // namespace

TEST_CASE_METHOD(probing, "leadership transfer: the first candidate that accepts is asked to lead once the actors have ended") {
  answer(3);
  answer(2);
  CHECK(transfer.successor() == 3);
  CHECK(step() == action::wait);
  has_actors = false;
  CHECK(step() == action::ask_raft);
  SECTION("it takes over") {
    raft = {8, 0, role::follower};
    CHECK(step(1s) == action::wait);
    raft.leader = 3;
    CHECK(step() == action::finish);
    CHECK_FALSE(transfer.failure());
  }
  SECTION("it does not") {
    CHECK(step(599ms) == action::wait);
    CHECK(step(1ms) == action::finish);
    CHECK(transfer.failure().value().kind == rejection_kind::outcome_unknown);
  }
}

TEST_CASE_METHOD(probing, "leadership transfer: a response that is late, from another term or from an unknown replica is ignored") {
  const auto first = transfer.probe();
  now += 1001ms;
  answer(2);
  CHECK(step() == action::probe);
  transfer.receive_response({2, 7, first, true}, now);
  transfer.receive_response({2, 6, transfer.probe(), true}, now);
  answer(4);
  CHECK(step(999ms) == action::finish);
  CHECK(transfer.successor() == 0);
  CHECK(transfer.failure().value().kind == rejection_kind::conflict);
}

TEST_CASE_METHOD(probing, "leadership transfer: it ends at once without a candidate") {
  answer(2, false);
  if (GENERATE(false, true)) answer(3);
  CHECK(step() == action::wait);
  transfer.drop(3);
  has_actors = false;
  CHECK(step() == action::finish);
  CHECK(transfer.failure());
}

}  // namespace crema::cluster::leader_transfer_test
