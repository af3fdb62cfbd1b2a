// A thread that works in rounds wakes each other thread once per round.
#include "core/base/process/wake_batch.hpp"

#include <catch2/catch.hpp>
#include <string>
#include <thread>

namespace crema::process::wake_batch_test {

namespace {

struct sleepers {
  void wake(const char& whom) {
    wake_batch::wake(&whom, [this, &whom] { woken += whom; });
  }
  const char a = 'a', b = 'b';
  std::string woken;
};

}  // namespace

TEST_CASE("wake batch: each target is woken once when the batch ends, and immediately without a batch") {
  sleepers s;
  {
    const wake_batch round;
    s.wake(s.a);
    s.wake(s.b);
    s.wake(s.a);
    CHECK(s.woken.empty());
  }
  CHECK(s.woken == "ab");
  s.wake(s.a);
  CHECK(s.woken == "aba");
}

TEST_CASE("wake batch: a flush is scheduled once in each round that has a wake-up") {
  sleepers s;
  int scheduled = 0;
  const wake_batch loop([&] { ++scheduled; });
  for (int round = 1; round <= 2; ++round) {
    s.wake(s.a);
    s.wake(s.b);
    CHECK(scheduled == round);
    wake_batch::flush();
  }
  CHECK(s.woken == "abab");
}

TEST_CASE("wake batch: a wake-up caused by another wake-up is part of the same flush") {
  sleepers s;
  {
    const wake_batch round;
    wake_batch::wake(&s, [&] { s.wake(s.b); });
  }
  CHECK(s.woken == "b");
}

TEST_CASE("wake batch: a nested batch defers to the outer batch, and other threads are unaffected") {
  sleepers s;
  const wake_batch outer;
  {
    const wake_batch inner;
    s.wake(s.a);
  }
  std::thread([&] { s.wake(s.b); }).join();
  s.wake(s.a);
  CHECK(s.woken == "b");
  wake_batch::flush();
  CHECK(s.woken == "ba");
}

}  // namespace crema::process::wake_batch_test
