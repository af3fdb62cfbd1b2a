#include "actors/messaging/circuit_breaker.hpp"

#include <catch2/catch.hpp>

namespace crema::actors::circuit_breaker_test {

namespace {

bulkhead_settings figures() {
  bulkhead_settings s;
  s.window = milliseconds(1000);
  s.window_calls_min = 10;
  s.failure_rate_percent = 50;
  s.slow_call = milliseconds(100);
  s.slow_rate_percent = 80;
  s.open_time = milliseconds(500);
  s.half_open_probes = 3;
  return s;
}

void report(circuit_breaker& b, std::int64_t now, int times, call_health result, std::int64_t took = 1) {
  for (int i = 0; i < times; ++i) {
    REQUIRE(b.admit(now));
    b.report(now, result, took);
  }
}

circuit_breaker opened(const bulkhead_settings& s, std::int64_t now = 0) {
  circuit_breaker b(s);
  for (std::uint32_t i = 0; i < s.window_calls_min; ++i) b.report(now, call_health::failure, 1);
  REQUIRE(b.state() == circuit_state::open);
  return b;
}

}  // namespace

TEST_CASE("circuit breaker: given only failures for a whole call timeout, then earlier successes do not keep it closed") {
  auto s = figures();
  s.call_timeout = milliseconds(200);
  circuit_breaker b(s);
  report(b, 0, 100, call_health::success);
  const auto [at_ms, failures] = GENERATE(std::pair(199, 20), std::pair(200, 9));
  report(b, at_ms, failures, call_health::failure);
  CHECK(b.state() == circuit_state::closed);
  report(b, 200, 1, call_health::failure);
  CHECK(b.state() == circuit_state::open);
}

TEST_CASE("circuit breaker: an aggregate that keeps failing or is slow counts once, and ten different ones open it") {
  circuit_breaker b(figures());
  const auto [result, took] = GENERATE(std::pair(call_health::failure, 1), std::pair(call_health::success, 100));
  for (int i = 0; i < 100; ++i) b.report(0, result, took, {{1, 0}});
  CHECK(b.window().calls == 1);
  for (std::uint64_t aggregate = 2; aggregate <= 10; ++aggregate) b.report(0, result, took, {{aggregate, 0}});
  CHECK(b.state() == circuit_state::open);
}

TEST_CASE("circuit breaker: a request that is retried counts once, although each attempt reaches a new aggregate") {
  circuit_breaker b(figures());
  for (std::uint64_t aggregate = 1; aggregate <= 100; ++aggregate) b.report(0, call_health::failure, 1, {{aggregate, 0, 4711}});
  CHECK(b.window().calls == 1);
}

TEST_CASE("circuit breaker: given a recovered participant with one sick aggregate, then that fails only one probe") {
  auto b = opened(figures());
  const auto probe = [&](std::int64_t now, std::uint64_t aggregate, call_health result) {
    REQUIRE(b.admit(now));
    b.report(now, result, 0, {{aggregate, now}});
  };
  probe(500, 1, call_health::failure);
  CHECK(b.state() == circuit_state::open);
  probe(1000, 1, call_health::failure);
  for (std::uint64_t aggregate = 2; aggregate <= 4; ++aggregate) probe(1000, aggregate, call_health::success);
  CHECK(b.state() == circuit_state::closed);
}

TEST_CASE("circuit breaker: given fewer calls than the rates need, when all of them fail, then it stays closed, the next one opens it") {
  circuit_breaker b(figures());
  report(b, 0, 9, call_health::failure);
  CHECK(b.state() == circuit_state::closed);
  report(b, 0, 1, call_health::failure);
  CHECK(b.state() == circuit_state::open);
  CHECK_FALSE(b.admit(0));
}

TEST_CASE("circuit breaker: given a failure rate, when exactly the percentage failed, then it opens, and one call less leaves it closed") {
  auto s = figures();
  s.window_calls_min = 100;
  circuit_breaker below(s);
  report(below, 0, 51, call_health::success);
  report(below, 0, 49, call_health::failure);
  CHECK(below.state() == circuit_state::closed);
  circuit_breaker at(s);
  report(at, 0, 50, call_health::success);
  report(at, 0, 49, call_health::failure);
  CHECK(at.state() == circuit_state::closed);
  report(at, 0, 1, call_health::failure);
  CHECK(at.state() == circuit_state::open);
}

TEST_CASE("circuit breaker: given failures, when the window's time has passed, then they no longer count") {
  circuit_breaker b(figures());
  report(b, 0, 9, call_health::failure);
  report(b, 999, 1, call_health::success);
  CHECK(b.state() == circuit_state::open);  // 9 of 10: all in the window
  circuit_breaker later(figures());
  report(later, 0, 9, call_health::failure);
  report(later, 1000, 10, call_health::success);
  CHECK(later.state() == circuit_state::closed);
  CHECK(later.window().calls == 10);
  CHECK(later.window().failed == 0);
}

TEST_CASE("circuit breaker: given more calls within the window than it can hold, then the oldest are evicted") {
  auto s = figures();
  s.failure_rate_percent = 100;
  circuit_breaker b(s);
  report(b, 0, 1, call_health::failure);
  report(b, 0, 10000, call_health::success);
  CHECK(b.window().calls == 10000);
  CHECK(b.window().failed == 0);
}

TEST_CASE("circuit breaker: given slow calls, when their rate is reached, then it opens, and a call is slow from its limit on") {
  circuit_breaker b(figures());
  report(b, 0, 10, call_health::success, 99);
  CHECK(b.window().slow == 0);
  report(b, 0, 39, call_health::success, 100);
  CHECK(b.state() == circuit_state::closed);  // 39 of 49
  report(b, 0, 1, call_health::success, 100);
  CHECK(b.state() == circuit_state::open);  // 40 of 50
}

TEST_CASE("circuit breaker: given a limit of errors in a row, when a success is among them, then they are counted afresh") {
  auto s = figures();
  s.window_calls_min = 1000;
  s.consecutive_errors = 3;
  circuit_breaker b(s);
  report(b, 0, 2, call_health::failure);
  report(b, 0, 1, call_health::success);
  report(b, 0, 2, call_health::failure);
  CHECK(b.state() == circuit_state::closed);
  report(b, 0, 1, call_health::failure);
  CHECK(b.state() == circuit_state::open);
}

TEST_CASE("circuit breaker: given no limit of errors in a row, when few calls fail in a row, then it stays closed") {
  auto s = figures();
  s.window_calls_min = 1000;
  circuit_breaker b(s);
  report(b, 0, 500, call_health::failure);
  CHECK(b.state() == circuit_state::closed);
}

TEST_CASE("circuit breaker: an open circuit rejects calls with the remaining time, and then allows probes") {
  auto b = opened(figures(), 100);
  CHECK(b.open_for_ms(100) == 500);
  CHECK(b.open_for_ms(599) == 1);
  CHECK_FALSE(b.admit(599));
  CHECK(b.admit(600));
  CHECK(b.state() == circuit_state::half_open);
  CHECK(b.open_for_ms(600) == 0);
}

TEST_CASE("circuit breaker: a half-open circuit rejects calls beyond its probe limit, and closes when all probes succeed") {
  auto b = opened(figures());
  for (int i = 0; i < 3; ++i) CHECK(b.admit(500));
  CHECK_FALSE(b.admit(500));
  b.report(510, call_health::success, 1);
  b.report(510, call_health::success, 1);
  CHECK(b.state() == circuit_state::half_open);
  b.report(510, call_health::success, 1);
  CHECK(b.state() == circuit_state::closed);
  CHECK(b.window().calls == 0);
  CHECK(b.admit(510));
}

TEST_CASE("circuit breaker: given a half-open one, when a probe fails or is slow, then it opens again for the whole time") {
  for (const bool slow : {false, true}) {
    auto b = opened(figures());
    REQUIRE(b.admit(500));
    b.report(700, slow ? call_health::success : call_health::failure, slow ? 200 : 1);
    CHECK(b.state() == circuit_state::open);
    CHECK_FALSE(b.admit(1199));
    CHECK(b.admit(1200));
  }
}

TEST_CASE("circuit breaker: given neutral results, then a closed circuit ignores them and a half-open circuit frees the probe") {
  circuit_breaker closed(figures());
  report(closed, 0, 100, call_health::neutral);
  CHECK(closed.window().calls == 0);
  auto b = opened(figures());
  for (int i = 0; i < 3; ++i) REQUIRE(b.admit(500));
  CHECK_FALSE(b.admit(500));
  b.report(500, call_health::neutral, 0);
  CHECK(b.state() == circuit_state::half_open);
  CHECK(b.admit(500));
  CHECK_FALSE(b.admit(500));
}

TEST_CASE("circuit breaker: given an open one, when calls from before report, then they change nothing") {
  auto b = opened(figures());
  for (int i = 0; i < 20; ++i) b.report(10, call_health::success, 1);
  CHECK(b.state() == circuit_state::open);
  CHECK(b.window().calls == 0);
}

TEST_CASE("circuit breaker: given a half-open one, when calls from before it opened report late, then they are no probes") {
  auto b = opened(figures());
  REQUIRE(b.admit(500));
  for (int i = 0; i < 5; ++i) b.report(510, call_health::success, 510);
  CHECK(b.state() == circuit_state::half_open);
  b.report(510, call_health::failure, 510);
  CHECK(b.state() == circuit_state::half_open);
  b.report(510, call_health::neutral, 510);
  CHECK(b.admit(510));
  CHECK(b.admit(510));
  CHECK_FALSE(b.admit(510));
}

TEST_CASE("circuit breaker: it opens only if most recent senders fail, and at least three") {
  using process::sender_id;
  using enum call_health;
  circuit_breaker b(figures());
  std::uint64_t aggregates = 0;
  std::int64_t now_ms = 0;
  const auto is_open_after = [&](int calls, const principal& who, call_health result, sender_id sender = {}) {
    for (int i = 0; i < calls; ++i)
      if (b.admit(now_ms)) b.report(now_ms, result, 0, {{++aggregates, now_ms, 0, circuit_breaker::sender_of(who, sender)}});
    return b.state() == circuit_state::open;
  };
  const auto user = [](const char* name) { return principal(principal_kind::user, name); };
  const principal guest(principal_kind::guest), till(principal_kind::device, "1");

  SECTION("two senders are too few, and all guests are one sender") {
    CHECK_FALSE(is_open_after(100, till, failure));
    for (std::uint64_t address = 1; address <= 100; ++address)
      CHECK_FALSE(is_open_after(1, guest, failure, sender_id::guest(address << 32U, std::to_string(address))));
    CHECK(is_open_after(1, user("kim"), failure));
  }
  SECTION("half of the senders are not most, and only a sender's last call counts") {
    for (const auto* const name : {"a", "b", "c"}) CHECK_FALSE(is_open_after(1, user(name), success));
    for (const auto* const name : {"x", "y", "z"}) CHECK_FALSE(is_open_after(100, user(name), failure));
    CHECK(is_open_after(1, user("a"), failure));
  }
  SECTION("a sender is recent for one window") {
    for (const auto* const name : {"x", "y"}) CHECK_FALSE(is_open_after(10, user(name), failure));
    now_ms = 1000;
    CHECK_FALSE(is_open_after(10, user("z"), failure));
    CHECK(is_open_after(2, {}, failure));
  }
  SECTION("the same holds for probes") {
    CHECK(is_open_after(10, {}, failure));
    now_ms = 500;
    for (const auto* const name : {"x", "y"}) CHECK_FALSE(is_open_after(100, user(name), failure));
    const auto result = GENERATE(call_health::success, call_health::failure);
    is_open_after(3, user("kim"), result);
    CHECK(b.state() == (result == success ? circuit_state::closed : circuit_state::open));
  }
}

}  // namespace crema::actors::circuit_breaker_test
