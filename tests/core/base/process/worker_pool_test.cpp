// The worker pool and the watchdog, with real threads that really block.
#include "core/base/process/worker_pool.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <catch2/catch.hpp>
#include <filesystem>
#include <future>

#include "core/base/process/step.hpp"
#include "core/base/process/watchdog.hpp"

namespace crema::process::worker_pool_test {

using Catch::Contains;
using namespace std::chrono_literals;

bool eventually(const std::function<bool()>& holds) {
  for (const auto end = std::chrono::steady_clock::now() + 60s; !holds(); std::this_thread::yield())
    if (std::chrono::steady_clock::now() > end) return false;
  return true;
}

/// It outlives the test, as a lost thread does.
struct gate {
  static gate& closed() {
    static auto* const all = new std::list<gate>;
    return all->emplace_back();
  }
  void wait() {
    ++arrived;
    is_open.wait(false);
  }
  void open() {
    is_open = true;
    is_open.notify_all();
  }
  std::atomic<bool> is_open{false};
  std::atomic<std::size_t> arrived{0};
};

struct task {
  worker_pool::group_id group;
  step_label label;
  std::function<void()> code;
  std::promise<std::string> ended;  // "done", or the error
};

class task_pool : public worker_pool {
 public:
  static constexpr group_id slow = 1, quick = 2;

  explicit task_pool(std::chrono::milliseconds step_timeout = 1h) : worker_pool("test") {
    watchdog::configure({step_timeout});
    add_group("slow");
    add_group("quick");
    start(1);
  }
  ~task_pool() override { stop(); }

  std::shared_future<std::string> post(group_id group, std::function<void()> code, std::uint64_t identity = ++last_identity) {
    auto& t = tasks->emplace_back(group, step_label{"brew", "drink", 7, identity}, std::move(code));
    auto ended = t.ended.get_future().share();
    submit(&t);
    return ended;
  }

  static inline std::uint64_t last_identity = 1000;

 private:
  bool run(job j) override {
    auto& t = *static_cast<task*>(j);
    if (!may_continue(t.group)) return true;
    try {
      run_step(t.label, t.code);
      t.ended.set_value("done");
    } catch (const std::exception& e) { t.ended.set_value(e.what()); }
    return false;
  }
  void on_abandoned(job j, const std::string& report) override { static_cast<task*>(j)->ended.set_value(report); }

  static inline auto* const tasks = new std::list<task>;
};

TEST_CASE("worker pool: given a group whose steps all block, then it gets at most its own threads, and another group is served") {
  constexpr auto most = worker_pool::threads_per_group_max;
  auto& all = gate::closed();
  task_pool pool;
  std::vector<std::shared_future<std::string>> blocked;
  for (std::size_t i = 0; i < most + 3; ++i) blocked.push_back(pool.post(task_pool::slow, [&all] { all.wait(); }));
  REQUIRE(eventually([&] { return all.arrived == most; }));
  CHECK(pool.post(task_pool::quick, [] {}).get() == "done");
  REQUIRE(eventually([&] { return pool.backlog_of(task_pool::slow).longest_wait > 500ms; }));
  CHECK(pool.backlog_of(task_pool::slow).jobs == 3);
  CHECK(all.arrived == most);
  all.open();
  for (const auto& b : blocked) CHECK(b.get() == "done");
}

TEST_CASE("worker pool: a group with many short steps is isolated too, and returns to the shared workers afterwards") {
  task_pool pool;
  const auto thread_of = [&](std::chrono::milliseconds work) {
    std::array<char, 16> name{};
    const auto code = [&] {
      std::this_thread::sleep_for(work);
      ::pthread_getname_np(::pthread_self(), name.data(), name.size());
    };
    REQUIRE(pool.post(task_pool::slow, code).get() == "done");
    return std::string(name.data());
  };
  CHECK(eventually([&] { return thread_of(2ms) == "test:slow"; }));
  CHECK(eventually([&] { return thread_of(0ms) == "test"; }));
}

TEST_CASE("worker pool: a step that spins loses its priority, and the thread that replaces it does not") {
  task_pool pool;
  const auto priority = [] { return ::getpriority(PRIO_PROCESS, static_cast<id_t>(::gettid())); };
  const auto usual = priority();
  if (usual == PRIO_MAX - 1) return;
  std::atomic<int> seen = usual;
  REQUIRE(pool.post(task_pool::slow,
                    [&] {
                      while ((seen = priority()) == usual) {}
                    })
              .get() == "done");
  REQUIRE(pool.post(task_pool::slow, [&] { seen = priority(); }).get() == "done");
  CHECK(seen == usual);
}

[[gnu::noinline]] void wait_in_a_named_function(gate& g) {
  g.wait();
  ++g.arrived;
}

TEST_CASE(
    "watchdog: given a step that does not end, then it is abandoned with its stack, throws from then on, and holds its thread until it "
    "ends") {
  auto& late = gate::closed();
  task_pool pool(100ms);
  const auto lost_before = watchdog::lost_threads();
  const auto report = pool.post(
                              task_pool::slow, [&late] { wait_in_a_named_function(late); }, 1)
                          .get();
  CHECK_THAT(report, Contains("brew of drink/7 did not return within 100 ms") && Contains("wait_in_a_named_function"));
  CHECK(watchdog::lost_threads() == lost_before + 1);
  CHECK(watchdog::stuck_steps(&pool).at(0).is_abandoned);
  CHECK(pool.post(
                task_pool::slow, [] {}, 1)
            .get() == report);
  CHECK(pool.post(
                task_pool::slow, [] {}, 1025)
            .get() == "done");
  late.open();  // if the step returned now, its promise would be set twice, which ends the process
  CHECK(eventually([&] { return watchdog::stuck_steps(&pool).empty(); }));
  CHECK((late.arrived == 2 && watchdog::lost_threads() == lost_before));
}

TEST_CASE("watchdog: a step is named before its timeout, and no longer once it has ended") {
  auto& slow = gate::closed();
  task_pool pool;
  const auto ended = pool.post(task_pool::slow, [&slow] { slow.wait(); });
  REQUIRE(eventually([&] { return !watchdog::stuck_steps(&pool).empty(); }));
  CHECK(watchdog::stuck_steps(&pool).at(0).name() == "brew of drink/7");
  slow.open();
  CHECK(ended.get() == "done");
  CHECK(eventually([&] { return watchdog::stuck_steps(&pool).empty(); }));
}

TEST_CASE("watchdog: a loop around calls into the engine is abandoned between two of them") {
  auto& calls = gate::closed();
  task_pool pool(100ms);
  const auto code = [&calls] {
    for (;;) {
      const engine_call from_step;
      ++calls.arrived;
      std::this_thread::sleep_for(1ms);
      ++calls.arrived;
    }
  };
  CHECK_THAT(pool.post(task_pool::slow, code).get(), Contains("did not return"));
  CHECK(calls.arrived % 2 == 0);
}

TEST_CASE("watchdog: a step that waits for the engine is not abandoned") {
  auto &disk = gate::closed(), &never = gate::closed();
  task_pool pool(100ms);
  const auto waits = pool.post(task_pool::quick, [&disk] {
    const engine_call from_step;
    disk.wait();
  });
  for (int i = 0; i < 2; ++i) CHECK_THAT(pool.post(task_pool::slow, [&never] { never.wait(); }).get(), Contains("did not return"));
  disk.open();
  CHECK(waits.get() == "done");
}

TEST_CASE("watchdog: an abandoned step may end after its pool, also by an exception") {
  auto& late = gate::closed();
  std::atomic<pid_t> thread = 0;
  const auto code = [&] {
    thread = ::gettid();
    late.wait();
    throw std::runtime_error("too late");
  };
  CHECK_THAT(task_pool(100ms).post(task_pool::slow, code).get(), Contains("did not return"));
  late.open();
  CHECK(eventually([&] { return !std::filesystem::exists("/proc/self/task/" + std::to_string(thread)); }));
}

TEST_CASE("watchdog: a pool that stops waits for a stuck step within its timeout") {
  auto& slow = gate::closed();
  task_pool pool;
  pool.prepare_to_stop(&pool);
  const auto ended = pool.post(task_pool::slow, [&slow] { slow.wait(); });
  REQUIRE(eventually([&] { return !watchdog::stuck_steps(&pool).empty(); }));
  slow.open();
  CHECK(ended.get() == "done");
}

TEST_CASE("step: the engine may run a step within a call from another") {
  task_pool pool;
  const auto code = [] {
    const engine_call from_step;
    run_step({"evolve", "menu"}, [] {});
  };
  for (int i = 0; i < 2; ++i) CHECK(pool.post(task_pool::quick, code).get() == "done");
}

TEST_CASE("step: an object that is no std::exception becomes one") {
  CHECK_THROWS_AS(run_step({"brew", "drink"}, [] { throw 42; }), std::runtime_error);
}

}  // namespace crema::process::worker_pool_test
