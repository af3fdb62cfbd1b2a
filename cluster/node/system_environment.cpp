#include "cluster/node/system_environment.hpp"

#include <algorithm>
#include <ctime>
#include <utility>

#include "core/base/process/mutex.hpp"
#include "core/base/process/process.hpp"

namespace crema::cluster {

namespace {

// Unlike the steady clock, CLOCK_BOOTTIME keeps running while the machine is suspended. The leader's lease relies on that.
std::chrono::nanoseconds since_boot() noexcept {
  timespec now{};
  clock_gettime(CLOCK_BOOTTIME, &now);
  return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

std::shared_ptr<process::loop_pool> make_pool(const char* name, std::size_t threads, bool batches_wake_ups) {
  return std::make_shared<process::loop_pool>(
      process::loop_pool::options{.name = name, .threads = threads, .batches_wake_ups = batches_wake_ups});
}

class system_environment final : public environment {
 public:
  system_environment(std::shared_ptr<process::loop_pool> replicas, std::shared_ptr<process::loop_pool> log)
      : replicas_(replicas ? std::move(replicas) : make_pool("journal", 1, true)),
        log_(log ? std::move(log) : make_pool("log", 1, true)),
        waiting_(make_pool("cluster", std::max(2U, process::available_cores() / 2), false)) {}

  instant now() const noexcept override { return instant(since_boot() - started_); }
  std::uint64_t random() override { return process::random_number(); }

  // Every shard calls this periodically, so a sample is cached and reused for a short time.
  resource_usage usage(const std::filesystem::path& directory) override {
    constexpr std::chrono::milliseconds sample_min{400};
    unique_lock lock(mutex_);
    const std::chrono::duration<double> passed = now() - sampled_at_;
    if (passed < sample_min) return usage_;
    sampled_at_ = now();
    const auto used = std::clock();
    const auto busy = static_cast<double>(used - std::exchange(used_, used)) / CLOCKS_PER_SEC;
    usage_.load_permille = static_cast<std::uint64_t>(std::clamp(busy / (passed.count() * process::available_cores()), 0.0, 1.0) * 1000);
    lock.unlock();
    std::error_code failed;  // ignored: if the disk has failed, the storage layer reports a more useful error
    const auto disk = std::filesystem::space(directory, failed);
    lock.lock();
    usage_.disk_free_bytes = failed ? 0 : disk.available;
    return usage_;
  }
  std::unique_ptr<peer_transport> connect(const transport_settings& settings, const local_peer& owner, transport_events events) override {
    return open_transport(settings, owner, std::move(events));
  }

  std::unique_ptr<event_loop> make_loop(loop_kind kind, event_loop::step_function step) override {
    const auto& pool = kind == loop_kind::replica ? replicas_ : kind == loop_kind::log ? log_ : waiting_;
    return pool->make_loop([this, step = std::move(step)] {
      const auto due = step();
      if (due == event_loop::when_woken) return due;
      const auto own_now = now();
      return due <= own_now ? event_loop::at_once : std::chrono::steady_clock::now() + (due - own_now);
    });
  }
  std::shared_future<void> spawn(std::function<void()> task) override { return std::async(std::launch::async, std::move(task)); }
  bool wait(const std::shared_future<void>& done, std::chrono::milliseconds limit) override {
    if (done.wait_for(std::chrono::seconds(0)) != std::future_status::ready) process::loop_pool::before_blocking();
    if (limit != no_limit) return done.wait_for(limit) == std::future_status::ready;
    done.wait();
    return true;
  }
  void pause(std::chrono::milliseconds time) override { process::pause_soon(time); }

 private:
  const std::shared_ptr<process::loop_pool> replicas_, log_, waiting_;
  const std::chrono::nanoseconds started_ = since_boot();
  mutex mutex_;
  instant sampled_at_ GUARDED_BY(mutex_) = instant(-std::chrono::seconds(1));
  std::clock_t used_ GUARDED_BY(mutex_) = std::clock();
  resource_usage usage_ GUARDED_BY(mutex_);
};

}  // namespace

std::shared_ptr<environment> make_system_environment(std::shared_ptr<process::loop_pool> replicas,
                                                     std::shared_ptr<process::loop_pool> log) {
  return std::make_shared<system_environment>(std::move(replicas), std::move(log));
}

}  // namespace crema::cluster
