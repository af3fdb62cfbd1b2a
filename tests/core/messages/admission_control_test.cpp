#include "core/messages/admission_control.hpp"

#include <catch2/catch.hpp>

namespace crema::admission_control_test {

namespace {

constexpr std::int64_t second = 1'000'000;

/// Work takes one second, and the interval is two.
admission_control after_one_second_of_work(std::size_t queued_max = admission_control::no_limit) {
  admission_control a(2 * second, queued_max);
  a.on_finished(0, second);
  return a;
}

}  // namespace

TEST_CASE("admission control: the queue holds what the slots can start in time, and at most its limit") {
  CHECK(after_one_second_of_work().room_within(0, second / 2, 20) == 10);
  CHECK(after_one_second_of_work().room_within(0, second * 3 / 2, 1) == 2);
  CHECK(after_one_second_of_work().room_within(0, second * 3 / 2 - 1, 1) == 1);
  CHECK(after_one_second_of_work().room_within(0, 1, 1) == 1);
  CHECK(after_one_second_of_work().room_within(0, -second, 20) == 0);
  CHECK(after_one_second_of_work(7).room_within(0, second, 20) == 7);
  CHECK(after_one_second_of_work(0).room_for_new_work(0, second, 20) == 0);
}

TEST_CASE("admission control: the needed time covers the slower calls, and the mean expires after an interval") {
  auto a = after_one_second_of_work();
  for (int i = 0; i < 100; ++i) a.on_finished(0, i % 2 == 0 ? 900'000 : 1'100'000);
  CHECK(a.needed_us(0) >= 1'100'000);
  CHECK(a.needed_us(0) <= 1'300'000);
  CHECK(a.recent_mean_us(2 * second - 1) == Approx(second).epsilon(0.02));
  CHECK(a.recent_mean_us(2 * second) == 0);
}

TEST_CASE("admission control: one slow call among many hardly shortens the queue, and the estimate expires after two intervals") {
  admission_control a(2 * second, 1000);
  for (int i = 0; i < 30; ++i) a.on_finished(0, second / 20);
  a.on_finished(0, second * 18 / 10);
  CHECK(a.room_within(0, 2 * second - a.needed_us(0), 10) >= 150);
  CHECK(a.needed_us(4 * second - 1) > 0);
  CHECK(a.needed_us(4 * second) == 0);
  CHECK(a.room_for_new_work(4 * second, second, 10) == 1000);
  a.on_finished(4 * second, second / 20);
  CHECK(a.needed_us(4 * second) == second / 20);
}

TEST_CASE("admission control: under lasting overload the queue halves each interval, and an idle slot doubles it") {
  auto a = after_one_second_of_work();
  const auto room = [&] { return a.room_for_new_work(0, second, 16); };
  a.on_rejected(0, room());
  a.on_rejected(2 * second - 1, room());
  CHECK(room() == 16);
  a.on_rejected(2 * second, room());
  CHECK(room() == 8);
  CHECK(a.room_within(0, second, 16) == 16);  // for work that has begun
  for (int i = 2; i < 10; ++i) a.on_rejected(i * 2 * second, room());
  CHECK(room() == 1);
  a.on_idle();
  a.on_rejected(100 * second, room());  // the first of a new overload
  CHECK(room() == 2);
  for (int i = 0; i < 100; ++i) a.on_idle();
  CHECK(room() == 16);
}

TEST_CASE("admission control: before any work has finished, a burst is queued, but lasting load only for one round") {
  admission_control a(2 * second, 1000);
  a.on_started(0);
  CHECK(a.room_for_new_work(second / 10, second, 20) == 1000);
  CHECK(a.room_for_new_work(second / 10 + 1, second, 20) == 20);
}

}  // namespace crema::admission_control_test
