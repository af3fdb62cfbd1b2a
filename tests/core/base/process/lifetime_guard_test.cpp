#include "core/base/process/lifetime_guard.hpp"

#include <atomic>
#include <catch2/catch.hpp>
#include <chrono>
#include <functional>
#include <future>
#include <vector>

namespace crema::process::lifetime_guard_test {

TEST_CASE("gate: calls run until the guard is closed, and are safe after it is destroyed") {
  std::vector<int> heard;
  std::function<void(int)> call;
  {
    lifetime_guard g;
    call = g.guard([&](int n) { heard.push_back(n); });
    call(1);
    CHECK(g.enter());
    g.close();
    call(2);
    CHECK_FALSE(g.enter());
  }
  call(3);
  CHECK(heard == std::vector{1});
}

TEST_CASE("gate: closing waits for a call that is inside") {
  lifetime_guard g;
  std::promise<void> inside, closed;
  std::atomic<bool> has_run{false};
  const auto call = std::async(std::launch::async, g.guard([&] {
    inside.set_value();
    closed.get_future().wait_for(std::chrono::milliseconds(100));  // times out, unless closing fails to wait
    has_run = true;
  }));
  inside.get_future().wait();
  g.close();
  CHECK(has_run);
  closed.set_value();
}

}  // namespace crema::process::lifetime_guard_test
