#include "storage/maintenance/pipeline_stage.hpp"

#include <utility>

#include "core/base/process/process.hpp"

namespace crema::storage {

pipeline_stage::pipeline_stage(const job_options& job) {
  if (job.cores > 1) thread_ = std::thread([this] { run(); });
}

pipeline_stage::~pipeline_stage() {
  {
    const lock_guard lock(mutex_);
    ending_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

void pipeline_stage::post(std::function<void()> task) {
  if (!thread_.joinable()) return task();
  wait(tasks_max - 1);
  const lock_guard lock(mutex_);
  tasks_.push_back(std::move(task));
  changed_.notify_all();
}

void pipeline_stage::wait(std::size_t unfinished) {
  unique_lock lock(mutex_);
  changed_.wait(lock, [&]() REQUIRES(mutex_) { return failure_ || tasks_.size() <= unfinished; });
  if (failure_) std::rethrow_exception(failure_);
}

bool pipeline_stage::wait_for(std::chrono::milliseconds time) {
  unique_lock lock(mutex_);
  return changed_.wait_for(lock, time, [this]() REQUIRES(mutex_) { return failure_ || tasks_.empty(); });
}

void pipeline_stage::run() {
  process::schedule_as_batch();
  for (unique_lock lock(mutex_); !failure_; changed_.notify_all()) {
    changed_.wait(lock, [this]() REQUIRES(mutex_) { return ending_ || !tasks_.empty(); });
    if (ending_) return;
    auto task = std::move(tasks_.front());
    lock.unlock();
    std::exception_ptr thrown;
    try {
      std::exchange(task, nullptr)();
    } catch (...) { thrown = std::current_exception(); }
    lock.lock();
    failure_ = std::move(thrown);
    tasks_.pop_front();
  }
}

}  // namespace crema::storage
