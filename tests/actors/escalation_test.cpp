// Failures that escalate in the supervision tree: a whole context restarts, or the node exits.
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/send.hpp>

#include "actors/supervision/services.hpp"
#include "tests/actors/scenarios.hpp"

namespace crema::escalation_test {

using namespace crema::testing;
using std::chrono::milliseconds;

namespace {

/// Repeatedly kills the partition as soon as it has restarted.
void kill_again_and_again(stepped_node& n, std::uint16_t context, int times_killed) {
  for (int killed = 0, waited = 0; killed < times_killed && waited < 100000; ++waited) {
    if (const auto victim = n.shared().directory.partition({context, 0}).get()) {
      caf::anon_send_exit(victim, caf::exit_reason::kill);
      ++killed;
    }
    n.run_until_idle();
    n.advance(milliseconds(1));
  }
}

actors::runtime_settings impatient() {
  auto s = few_partitions();
  s.restart_intensity = 3;
  s.backoff_max = milliseconds(10);
  return s;
}

}  // namespace

TEST_CASE("escalation: a child is restarted alone up to the intensity, and one more failure restarts its supervisor") {
  plain_node n(impatient());
  REQUIRE_FALSE(n.ask("account", {}, deposit{1, "a"}).rejected);
  kill_again_and_again(n, 0, 3);
  n.advance(milliseconds(50));
  CHECK(n.shared().board.all().at("account/partition-0").restarts == 3);
  CHECK(n.shared().board.all().at("account/bulkhead").restarts == 0);
  kill_again_and_again(n, 0, 1);
  n.advance(milliseconds(50));
  CHECK(n.shared().board.all().at("account/bulkhead").restarts == 1);
  CHECK(n.shared().board.all().at("account/partition-0").restarts == 0);
  CHECK(n.shared().board.all().at("account").restarts == 0);
  kill_again_and_again(n, 0, 12);
  n.advance(milliseconds(50));
  CHECK(n.shared().board.all().at("account").restarts == 1);
  CHECK(n.shared().board.all().at("account/bulkhead").restarts == 0);
  CHECK(n.failed_with.empty());
  CHECK_FALSE(n.ask("account", 1, deposit{1, "b"}).rejected);
  check_accounts(n);
  check_at_rest(n);
}

TEST_CASE("escalation: failures that are further apart than the period do not escalate") {
  auto s = impatient();
  s.restart_period = milliseconds(1000);
  plain_node n(s);
  for (int i = 0; i < 10; ++i) {
    kill_again_and_again(n, 0, 1);
    n.advance(milliseconds(400));
  }
  CHECK(n.shared().board.all().at("account/bulkhead").restarts == 0);
  CHECK(n.shared().board.all().at("account/partition-0").restarts == 10);
}

TEST_CASE("escalation: given a context that exceeds the restart intensity, then the node exits and reports the reason once") {
  plain_node n(impatient());
  REQUIRE_FALSE(n.ask("account", {}, deposit{1, "a"}).rejected);
  kill_again_and_again(n, 0, 4 * 4 * 4 - 1);  // each of three supervisors tolerates three failures
  n.advance(milliseconds(50));
  CHECK(n.failed_with.empty());
  kill_again_and_again(n, 0, 1);
  CHECK(n.failed_with.find("account") != std::string::npos);
  CHECK(n.failed_with.find("restartIntensity") != std::string::npos);
  n.crash();
  n.run_until_idle();
  CHECK_FALSE(n.ask("account", 1, deposit{1, "b"}).rejected);
  check_accounts(n);
  check_at_rest(n);
}

TEST_CASE("escalation: given a bulkhead that outlives its supervisor, then its end does not fence off the partitions of its successor") {
  auto s = impatient();
  s.faults_enabled = true;
  plain_node n(s);
  REQUIRE(n.node().try_read(operations::add_fault{{{"target", "account/supervisor"}, {"kind", "crash"}}}));
  auto* const late = dynamic_cast<caf::resumable*>(caf::actor_cast<caf::abstract_actor*>(n.shared().directory.bulkhead(0).get()));
  auto& jobs = n.coordinator().jobs;
  while (std::erase(jobs, late) == 0) REQUIRE(n.step());
  n.advance(milliseconds(50));
  REQUIRE(n.shared().board.all().at("account").restarts == 1);
  jobs.push_back(late);
  n.advance(milliseconds(50));
  CHECK_FALSE(n.ask("account", {}, deposit{1, "a"}).rejected);
  check_at_rest(n);
}

TEST_CASE("escalation: given a root supervisor that terminates, then the node exits and reports it") {
  plain_node n(impatient());
  caf::anon_send_exit(n.node().root(), caf::exit_reason::kill);
  n.run_until_idle();
  CHECK_FALSE(n.failed_with.empty());
}

TEST_CASE(
    "escalation: given a bulkhead that is restarted with its partitions at any step of a transaction, then each caller gets one response "
    "and the "
    "invariants hold") {
  for (std::uint16_t context = 0; context < 3; ++context) {
    for (int step = 0, left = 1; left > 0; ++step) {
      CAPTURE(context, step);
      auto s = few_partitions();
      s.restart_intensity = 1;  // two simultaneous child failures exceed this: the bulkhead fails, which is its context's first failure
      stepped_node n(test_system(), s);
      const auto story = account_mix();
      story.prepare(n);
      const auto all = story.begin(n);
      left = 1;
      for (int i = 0; i < step && left > 0; ++i) left = n.step() ? 1 : 0;
      for (std::uint16_t p = 0; p < 2; ++p) caf::anon_send_exit(n.shared().directory.partition({context, p}).get(), caf::exit_reason::kill);
      n.run_until_idle();
      n.advance(milliseconds(1300));
      CHECK(n.shared().board.all().at(n.system().contexts[context].name + "/bulkhead").restarts == 1);
      for (const auto& p : all) CHECK(p->answers == 1);
      story.check(n, all);
      check_at_rest(n);
    }
  }
}

TEST_CASE(
    "escalation: given a node that gives up at any step of a transaction, when it starts again, then each caller gets one response and the "
    "invariants "
    "hold") {
  for (int step = 0, left = 1; left > 0; ++step) {
    CAPTURE(step);
    auto s = few_partitions();
    s.restart_intensity = 0;  // any child's failure fails the node
    stepped_node n(test_system(), s);
    const auto story = account_mix();
    story.prepare(n);
    const auto all = story.begin(n);
    left = 1;
    for (int i = 0; i < step && left > 0; ++i) left = n.step() ? 1 : 0;
    caf::anon_send_exit(n.shared().directory.bulkhead(1).get(), caf::exit_reason::kill);
    n.run_until_idle();
    n.advance(milliseconds(100));
    CHECK_FALSE(n.failed_with.empty());
    n.crash();
    n.run_until_idle();
    n.advance(milliseconds(1300));
    for (const auto& p : all) CHECK(p->answers == 1);
    story.check(n, all);
    check_at_rest(n);
  }
}

}  // namespace crema::escalation_test
