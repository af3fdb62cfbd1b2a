#include "cluster/member/system_environment.hpp"

#include <algorithm>
#include <condition_variable>
#include <ctime>
#include <mutex>
#include <thread>
#include <utility>

#include "base/process/process.hpp"
#include "base/process/wake_batch.hpp"

namespace crema::cluster {

namespace {

// Unlike the steady clock, this one goes on while the machine sleeps. A lease needs that.
std::chrono::nanoseconds since_boot() noexcept {
  timespec now{};
  clock_gettime(CLOCK_BOOTTIME, &now);
  return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

class thread_loop final : public event_loop {
 public:
  thread_loop(const environment& env, step_function step) : env_(env), step_(std::move(step)) {}
  ~thread_loop() override { stop(); }

  void wake() override {
    {
      const std::lock_guard lock(mutex_);
      if (is_stopped_) return;
      is_woken_ = true;
      if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
    }
    process::wake_batch::wake(changed_.get(), [changed = changed_] { changed->notify_one(); });
  }

  void stop() override {
    {
      const std::lock_guard lock(mutex_);
      is_stopped_ = true;
    }
    changed_->notify_one();
    if (thread_.joinable()) thread_.join();
  }

 private:
  void run() {
    process::name_thread("cluster");
    for (auto due = when_woken;; due = step_()) {
      std::unique_lock lock(mutex_);
      const auto is_called = [this] { return std::exchange(is_woken_, false) || is_stopped_; };
      if (due == when_woken)
        changed_->wait(lock, is_called);
      else
        changed_->wait_for(lock, due - env_.now(), is_called);
      if (is_stopped_) return;
    }
  }

  const environment& env_;
  const step_function step_;
  const std::shared_ptr<std::condition_variable> changed_ = std::make_shared<std::condition_variable>();  // a batch may outlive the loop
  std::mutex mutex_;
  bool is_woken_ = false, is_stopped_ = false;
  std::thread thread_;
};

class system_environment final : public environment {
 public:
  instant now() const noexcept override { return instant(since_boot() - started_); }
  std::uint64_t random() override { return process::random_number(); }

  resource_usage usage(const std::filesystem::path& directory) override {
    std::error_code failed;  // then the disk's own errors say more
    const auto disk = std::filesystem::space(directory, failed);
    return {load_permille(), failed ? 0 : disk.available};
  }
  std::unique_ptr<peer_transport> connect(const transport_settings& settings, const local_peer& owner, transport_events events) override {
    return open_transport(settings, owner, std::move(events));
  }

  std::unique_ptr<event_loop> make_loop(blocking /*kind*/, event_loop::step_function step) override {
    return std::make_unique<thread_loop>(*this, std::move(step));
  }
  std::shared_future<void> spawn(std::function<void()> task) override { return std::async(std::launch::async, std::move(task)); }
  bool wait(const std::shared_future<void>& done, std::chrono::milliseconds limit) override {
    process::wake_batch::flush();
    if (limit != no_limit) return done.wait_for(limit) == std::future_status::ready;
    done.wait();
    return true;
  }
  void pause(std::chrono::milliseconds time) override { process::pause_soon(time); }

 private:
  // Each shard asks, so a sample serves for a while.
  std::uint64_t load_permille() {
    constexpr std::chrono::milliseconds sample_min{400};
    const std::lock_guard lock(mutex_);
    const std::chrono::duration<double> passed = now() - sampled_at_;
    if (passed < sample_min) return load_permille_;
    sampled_at_ = now();
    const auto used = std::clock();
    const auto busy = static_cast<double>(used - std::exchange(used_, used)) / CLOCKS_PER_SEC;
    return load_permille_ = static_cast<std::uint64_t>(std::clamp(busy / (passed.count() * process::available_cores()), 0.0, 1.0) * 1000);
  }

  const std::chrono::nanoseconds started_ = since_boot();
  std::mutex mutex_;
  instant sampled_at_;
  std::clock_t used_ = std::clock();
  std::uint64_t load_permille_ = 0;
};

}  // namespace

std::shared_ptr<environment> make_system_environment() { return std::make_shared<system_environment>(); }

}  // namespace crema::cluster
