// How long commits wait for flushes: edge cases of the rule, and its effect when a node writes faster than its disk. Runs are computed, so
// no real time passes.
#include "storage/kv/logged/flusher.hpp"

#include <algorithm>
#include <catch2/catch.hpp>
#include <cstdint>
#include <functional>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace crema::storage::throttle_test {

using std::chrono::nanoseconds;

namespace {

constexpr std::uint64_t mb = 1'000'000;

// 100 commits and a flush of as many bytes, which takes a second: 10 ms for one.
memory_load with(std::uint64_t bytes) { return {64 * mb, 128 * mb, bytes / 2, 100, bytes / 2, std::chrono::seconds(1)}; }

using random_source = std::mt19937_64;
using sizes = std::function<std::uint64_t(random_source&)>;
using speeds = std::function<double(random_source&)>;  // bytes per second, for one flush

// A model of storage/kv/logged/flusher.cpp, with a disk and a writer that always has more to commit.
class run {
 public:
  run(sizes size, speeds speed) : size_(std::move(size)), speed_(std::move(speed)) {}

  void commit() {
    const auto began = now_;
    while (active_ + flushing_ >= limit) pass(ends_ - now_);
    if (now_ == began && flushing_ > 0) {
      const auto flush_time = std::max(last_flush_, now_ - flush_began_);
      const auto delay = commit_delay({free, limit, active_, commits_, flushing_, to_ns(flush_time)});
      REQUIRE(delay);
      pass(std::min(static_cast<double>(delay->count()) / 1e9, ends_ - now_));
    }
    waits.push_back(now_ - began);
    constexpr double of_its_own = 0.0003;
    pass(of_its_own);
    const auto bytes = size_(random_);
    active_ += bytes;
    ++commits_;
    if (active_ + flushing_ > limit + bytes) beyond_the_limit = true;
    begin_flush();
  }

  std::vector<double> waits;  // seconds
  bool beyond_the_limit = false;

 private:
  static constexpr std::uint64_t due = 32 * mb, free = 2 * due, limit = 4 * due;
  static nanoseconds to_ns(double seconds) { return nanoseconds(static_cast<std::int64_t>(seconds * 1e9)); }

  void begin_flush() {
    if (flushing_ > 0 || active_ < due) return;
    flushing_ = std::exchange(active_, 0);
    commits_ = 0;
    flush_began_ = now_;
    ends_ = now_ + static_cast<double>(flushing_) / speed_(random_);
  }
  void pass(double seconds) {
    const auto until = now_ + seconds;
    while (flushing_ > 0 && ends_ <= until) {
      now_ = ends_;
      last_flush_ = ends_ - flush_began_;
      flushing_ = 0;
      begin_flush();
    }
    now_ = until;
  }

  const sizes size_;
  const speeds speed_;
  random_source random_{1};
  double now_ = 0, flush_began_ = 0, ends_ = 0, last_flush_ = 0;
  std::uint64_t active_ = 0, commits_ = 0, flushing_ = 0;
};

}  // namespace

TEST_CASE("throttle: commits do not wait below a memory threshold, then wait gradually longer, and finally wait for the flush") {
  CHECK(commit_delay(with(0)) == nanoseconds(0));
  CHECK(commit_delay(with(64 * mb)) == nanoseconds(0));
  CHECK(commit_delay(with(128 * mb)) == std::nullopt);
  CHECK(commit_delay(with(500 * mb)) == std::nullopt);
  auto before = nanoseconds(0);
  for (auto bytes = 64 * mb; bytes < 128 * mb; bytes += mb) {
    const auto delay = commit_delay(with(bytes));
    REQUIRE(delay);
    CHECK(*delay >= before);
    CHECK(*delay - before < std::chrono::milliseconds(5));
    before = *delay;
  }
  CHECK(before > std::chrono::milliseconds(100));
}

TEST_CASE("throttle: a commit does not wait if no flush is running, or if it is the first during a flush") {
  CHECK(commit_delay({64 * mb, 128 * mb, 100 * mb, 100, 0, std::chrono::seconds(1)}) == nanoseconds(0));
  CHECK(commit_delay({64 * mb, 128 * mb, 0, 0, 100 * mb, std::chrono::seconds(1)}) == nanoseconds(0));
}

TEST_CASE("throttle: given a node that writes more than its disk takes, then no commit waits for much longer than the others") {
  const auto any_of = [](std::vector<std::uint64_t> all) {
    return [all = std::move(all)](random_source& r) { return all[r() % all.size()]; };
  };
  const std::vector<std::pair<std::string, sizes>> writers{{"small", any_of({20'000})},
                                                           {"large", any_of({mb})},
                                                           {"mixed", any_of({2'000, 2'000, 100'000, 500'000})},
                                                           {"few large", [](auto& r) { return r() % 500 == 0 ? 4 * mb : 50'000; }}};
  const std::vector<std::pair<std::string, speeds>> disks{{"steady", [](auto&) { return 20e6; }},
                                                          {"slow", [](auto&) { return 5e6; }},
                                                          {"uneven", [](auto& r) { return 5e6 + static_cast<double>(r() % 10'000'000); }},
                                                          {"busy now and then", [](auto& r) { return r() % 10 == 0 ? 5e6 : 20e6; }}};
  for (const auto& [writer, size] : writers)
    for (const auto& [disk, speed] : disks) {
      CAPTURE(writer, disk);
      run r(size, speed);
      for (int n = 0; n < 40'000; ++n) r.commit();
      CHECK_FALSE(r.beyond_the_limit);
      std::sort(r.waits.begin(), r.waits.end());
      const auto p99 = r.waits[r.waits.size() * 99 / 100];
      CHECK(p99 > 0);
      CHECK(r.waits.back() <= 5 * p99);
    }
}

}  // namespace crema::storage::throttle_test
