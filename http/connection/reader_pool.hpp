// Runs the readers of webhooks. They are an author's code, so they must not run on an I/O thread. Thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "core/base/process/worker_pool.hpp"
#include "http/handlers/router.hpp"

namespace crema::http {

class reader_pool final : private process::worker_pool {
 public:
  struct task {
    std::function<result<webhook_verdict>()> read;
    std::function<void(result<webhook_verdict>)> done;  ///< called once, also if `read` does not return
  };

  reader_pool() : worker_pool("webhooks") { add_group("slow"); }
  ~reader_pool() override { stop(); }
  /// Later tasks never run.
  using worker_pool::stop;

  /// The first task starts the thread.
  void post(task t) {
    std::call_once(started_, [this] { start(1); });
    submit(new task(std::move(t)));  // run() deletes it
  }

 private:
  static constexpr group_id readers = 1;

  bool run(job j) override {
    if (!may_continue(readers)) return true;
    const std::unique_ptr<task> t(static_cast<task*>(j));
    t->done(t->read());
    return false;
  }
  void on_abandoned(job j, const std::string& /*report*/) override {
    std::exchange(static_cast<task*>(j)->done, nullptr)(rejection::failed("The reader of this request did not return."));
  }

  std::once_flag started_;
};

}  // namespace crema::http
