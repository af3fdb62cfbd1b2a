#include "actors/execution/commit_rounds.hpp"

#include <array>
#include <catch2/catch.hpp>

namespace crema::actors::commit_rounds_test {

using namespace std::chrono_literals;

struct three_journals {
  three_journals() {
    for (std::size_t i = 0; i < members.size(); ++i)
      members[i] = rounds.add({[this, i] { return has_steps[i]; }, [this, i] { ++woken[i]; }});
  }
  bool begins(std::size_t journal) { return rounds.enter(members[journal], now) <= now; }
  void ends(std::size_t journal) { rounds.leave(members[journal], now); }

  commit_rounds rounds;
  std::array<commit_rounds::member, 3> members;
  std::array<bool, 3> has_steps{};
  std::array<int, 3> woken{};
  process::instant now{1h};
};

TEST_CASE("commit rounds: all journals that have steps begin together, and a latecomer waits for the last of them") {
  three_journals t;
  t.has_steps = {true, true, false};
  REQUIRE(t.begins(0));
  CHECK(t.woken == std::array{0, 1, 0});
  CHECK(t.rounds.includes(t.members[1]));
  CHECK(t.begins(1));
  CHECK_FALSE(t.begins(2));
  t.ends(0);
  CHECK_FALSE(t.begins(0));
  t.ends(1);
  CHECK(t.woken == std::array{1, 1, 1});
  CHECK(t.begins(2));
}

TEST_CASE("commit rounds: a commit that does not end delays the others once") {
  three_journals t;
  REQUIRE(t.begins(0));
  CHECK(t.rounds.enter(t.members[1], t.now) == t.now + commit_rounds::wait_min);
  t.now += commit_rounds::wait_min;
  for (int round = 0; round < 3; ++round) {
    CHECK(t.begins(1));
    t.ends(1);
  }
}

TEST_CASE("commit rounds: nobody waits for a journal whose last commit was late, until it is timely again") {
  three_journals t;
  REQUIRE(t.begins(0));
  t.now += 1s;
  t.ends(0);
  REQUIRE(t.begins(0));
  CHECK(t.begins(1));
  t.ends(0);
  t.ends(1);
  REQUIRE(t.begins(0));
  CHECK_FALSE(t.begins(1));
}

TEST_CASE("commit rounds: the wait follows the time that commits take, up to its limit") {
  three_journals t;
  const auto [took, waits] =
      GENERATE(table<std::chrono::milliseconds, std::chrono::milliseconds>({{10ms, 30ms}, {90ms, commit_rounds::wait_max}}));
  for (int round = 0; round < 200; ++round) {
    REQUIRE(t.begins(0));
    t.now += took;
    t.ends(0);
  }
  REQUIRE(t.begins(0));
  CHECK(std::chrono::round<std::chrono::milliseconds>(t.rounds.enter(t.members[1], t.now) - t.now) == waits);
}

TEST_CASE("commit rounds: a journal that stops in the middle of a round is not waited for") {
  three_journals t;
  REQUIRE(t.begins(0));
  REQUIRE_FALSE(t.begins(1));
  t.rounds.remove(t.members[0]);
  CHECK(t.woken[1] == 1);
  CHECK(t.begins(1));
}

}  // namespace crema::actors::commit_rounds_test
