#include "cluster/host/raft_safety_checks.hpp"

#include <catch2/catch.hpp>

namespace crema::cluster::raft_safety_checks_test {

TEST_CASE("raft safety checks: each violation is named") {
  const raft_safety_checks::observation leading{1, {7, 1, role::leader, 20, 21}, 20, true, true, true, true};
  const auto after = [&](auto change) -> std::string {
    raft_safety_checks rules;
    rules.check({1});
    rules.check(leading);
    auto next = leading;
    change(next);
    try {
      rules.check(next);
      return "holds";
    } catch (const std::logic_error& e) { return std::string(e.what()).substr(assertion_failed_prefix.size()); }
  };
  CHECK(after([](auto& o) { o.applied = 21; }) == "only committed entries of the log are applied");
  CHECK(after([](auto& o) { o.applied = 19; }) == "a commit is never rolled back");
  CHECK(after([](auto& o) { o.raft.term = 6; }) == "the term never decreases");
  CHECK(after([](auto& o) { o.raft.leader = 2; }) == "a term has one leader");
  CHECK(after([](auto& o) { o.raft.current_role = role::follower; }) == "only a leader runs actors");
  CHECK(after([](auto& o) { o.is_readable = false; }) == "actors run on a readable replica");
  CHECK(after([](auto& o) { o.acts = false; }) == "only an acting leader has a lease");
  CHECK(after([](auto& o) { o.replica = 3; }) == "a replica is not replaced under its actors");
  CHECK(after([](auto& o) { o = {3}; }) == "holds");
  CHECK(after([](auto& o) { o = {1, {8, 2, role::follower, 20, 20}, 20}; }) == "holds");
}

}  // namespace crema::cluster::raft_safety_checks_test
