// The loop pool, with real threads that really block.
#include "core/base/process/loop_pool.hpp"

#include <atomic>
#include <catch2/catch.hpp>
#include <future>
#include <semaphore>
#include <set>
#include <vector>

namespace crema::process::loop_pool_test {

using namespace std::chrono_literals;

std::shared_ptr<loop_pool> pool_of(std::size_t threads, std::chrono::milliseconds step_time_max = 1h) {
  return std::make_shared<loop_pool>(loop_pool::options{"test", threads, step_time_max, true});
}

std::unique_ptr<event_loop> woken_loop(loop_pool& pool, std::function<void()> step) {
  return pool.make_loop([step = std::move(step)] {
    step();
    return event_loop::when_woken;
  });
}

TEST_CASE("loop pool: many loops step on its one thread, when they are woken and when they are due") {
  const auto pool = pool_of(1);
  std::set<std::thread::id> threads;
  std::counting_semaphore<> ended(0);
  std::vector<std::unique_ptr<event_loop>> loops;
  const auto step = [&, steps = 0]() mutable {
    threads.insert(std::this_thread::get_id());
    if (++steps < 4) return steps == 1 ? event_loop::at_once : std::chrono::steady_clock::now() + 1ms;
    ended.release();
    return event_loop::when_woken;
  };
  while (loops.size() < 24) loops.emplace_back(pool->make_loop(step))->wake();
  for (std::size_t i = 0; i < loops.size(); ++i) REQUIRE(ended.try_acquire_for(60s));
  CHECK(threads.size() == 1);
}

TEST_CASE("loop pool: a loop never steps on two threads at once, and misses no wake-up") {
  constexpr int wake_ups = 20'000;
  const auto pool = pool_of(4);
  std::atomic<int> sent{0}, inside{0}, overlaps{0};
  std::counting_semaphore<> has_seen_all(0);
  const auto loop = woken_loop(*pool, [&] {
    overlaps += inside++;
    if (sent == wake_ups) has_seen_all.release();
    --inside;
  });
  while (sent++ < wake_ups - 1) loop->wake();
  loop->wake();
  CHECK(has_seen_all.try_acquire_for(60s));
  CHECK(overlaps == 0);
}

TEST_CASE("loop pool: the steps of a round wake another thread once, after the last of them") {
  const auto pool = pool_of(1);
  int steps = 0;
  std::promise<int> steps_before;  // set twice, it throws
  std::vector<std::unique_ptr<event_loop>> loops;
  const auto step = [&] {
    ++steps;
    wake_batch::wake(&steps, [&] { steps_before.set_value(steps); });
  };
  while (loops.size() < 5) loops.push_back(woken_loop(*pool, step));
  const auto first = woken_loop(*pool, [&] {
    for (const auto& l : loops) l->wake();
  });
  first->wake();
  CHECK(steps_before.get_future().get() == 5);
}

TEST_CASE("loop pool: a step that blocks holds up neither other loops, their timers, nor the wake-ups of its round") {
  const bool announces_it = GENERATE(false, true);
  const auto pool = pool_of(1, announces_it ? 1h : 20ms);
  std::promise<void> gate, woken, timed;
  const auto waking = woken_loop(*pool, [&] { wake_batch::wake(&woken, [&] { woken.set_value(); }); });
  const auto blocking = woken_loop(*pool, [&] {
    if (announces_it) loop_pool::before_blocking();
    gate.get_future().wait();
  });
  const auto timer = pool->make_loop([&, steps = 0]() mutable {
    if (++steps < 3) return std::chrono::steady_clock::now() + 1ms;
    timed.set_value();
    return event_loop::when_woken;
  });
  const auto first = woken_loop(*pool, [&] {
    for (const auto* const l : {&waking, &blocking, &timer}) (*l)->wake();
  });
  first->wake();
  CHECK(woken.get_future().wait_for(60s) == std::future_status::ready);
  CHECK(timed.get_future().wait_for(60s) == std::future_status::ready);
  gate.set_value();
}

}  // namespace crema::process::loop_pool_test
