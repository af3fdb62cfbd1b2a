#include "http/connection/query_pool.hpp"

#include <boost/asio/post.hpp>
#include <latch>
#include <utility>

#include "core/base/process/process.hpp"

namespace crema::http {

namespace {

std::int64_t steady_now_us() { return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::microseconds(1); }

}  // namespace

query_pool::query_pool(std::size_t threads, std::chrono::milliseconds wait_max)
    : thread_count_(threads), wait_max_(wait_max), admission_(wait_max_.count()), threads_(threads) {
  // The latch makes each thread run exactly one of the naming tasks.
  const auto all_named = std::make_shared<std::latch>(threads);
  for (std::size_t i = 0; i < threads; ++i)
    boost::asio::post(threads_, [all_named] {
      process::name_thread("queries");
      all_named->arrive_and_wait();
    });
}

void query_pool::post(std::function<void()> work) {
  const lock_guard lock(mutex_);
  enqueue(continued_, std::move(work));
}

bool query_pool::try_post(std::function<void(bool)> query) {
  const auto now_us = steady_now_us();
  const lock_guard lock(mutex_);
  const bool must_wait = unfinished_ >= thread_count_;
  if (must_wait && unfinished_ - thread_count_ >= admission_.room_for_new_work(now_us, wait_max_.count(), thread_count_)) {
    admission_.on_rejected(now_us, unfinished_ - thread_count_);
    return false;
  }
  enqueue(new_, [run = std::move(query), must_wait] { run(must_wait); });
  return true;
}

void query_pool::enqueue(std::deque<task>& queue, task work) {
  queue.push_back(std::move(work));
  ++unfinished_;
  boost::asio::post(threads_, [this] { run_next(); });
}

void query_pool::run_next() {
  unique_lock lock(mutex_);
  auto& queue = continued_.empty() || (continued_last_ && !new_.empty()) ? new_ : continued_;
  continued_last_ = &queue == &continued_;
  auto work = std::move(queue.front());
  queue.pop_front();
  const auto began_us = steady_now_us();
  admission_.on_started(began_us);
  lock.unlock();
  std::exchange(work, nullptr)();
  const auto now_us = steady_now_us();
  lock.lock();
  admission_.on_finished(now_us, now_us - began_us);
  if (--unfinished_ < thread_count_) admission_.on_idle();
}

}  // namespace crema::http
