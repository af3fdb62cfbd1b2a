#include "app/client/task_queue.hpp"

#include <exception>
#include <utility>

#include "core/base/process/process.hpp"
#include "core/base/telemetry/log.hpp"

namespace crema {

namespace {
thread_local bool is_queue_thread = false;
}  // namespace

task_queue::task_queue(std::string name, std::function<std::int64_t()> steady_ms, bool has_thread)
    : state_(new state{std::move(name), std::move(steady_ms)}), has_thread_(has_thread) {}

task_queue::~task_queue() {
  {
    const lock_guard lock(state_->mutex);
    state_->ends = true;
  }
  state_->changed.notify_one();
  if (thread_.joinable()) thread_.get_id() == std::this_thread::get_id() ? thread_.detach() : thread_.join();
}

void task_queue::post(task work, std::chrono::milliseconds delay) {
  const auto kept = state_;  // keeps the state alive, because the posted task may destroy this queue
  unique_lock lock(kept->mutex);
  kept->tasks.emplace(kept->steady_ms() + delay.count(), std::move(work));
  if (has_thread_ && !thread_.joinable()) {
    const process::blocked_signals inherited;
    thread_ = std::thread([kept] { kept->run(); });
  }
  lock.unlock();
  kept->changed.notify_one();
}

bool task_queue::run_due() {
  const auto kept = state_;
  unique_lock lock(kept->mutex);
  return kept->running_on == std::thread::id() && kept->run_due(lock);
}

bool task_queue::is_called_from_task() const {
  const lock_guard lock(state_->mutex);
  return state_->running_on == std::this_thread::get_id();
}

bool task_queue::is_any_queue_thread() { return is_queue_thread; }

std::string task_queue::current_exception_text() try { throw; } catch (const std::exception& e) {
  return e.what();
} catch (...) { return "it threw an object that is not a std::exception"; }

bool task_queue::state::run_due(unique_lock& lock) {
  if (tasks.empty() || tasks.begin()->first > steady_ms()) return false;
  auto work = std::move(tasks.extract(tasks.begin()).mapped());
  running_on = std::this_thread::get_id();
  lock.unlock(mutex);
  try {
    std::exchange(work, nullptr)();
  } catch (...) {
    telemetry::log(telemetry::level::error, "a callback has thrown an exception", {{"thread", name}, {"reason", current_exception_text()}});
  }
  lock.lock(mutex);
  running_on = {};
  return true;
}

void task_queue::state::run() {
  process::name_thread(name);
  is_queue_thread = true;
  for (unique_lock lock(mutex);;) {
    if (run_due(lock)) continue;
    if (ends) return;
    tasks.empty() ? changed.wait(lock) : void(changed.wait_for(lock, std::chrono::milliseconds(tasks.begin()->first - steady_ms())));
  }
}

}  // namespace crema
