// Runs the functions that read (parse and verify) webhook requests. They are application code, which may be slow or hang, so they must not
// run on an I/O thread. Thread-safe.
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
    std::function<result<webhook_result>()> read;
    std::function<void(result<webhook_result>)> done;  ///< called exactly once, even if `read` hangs
  };

  reader_pool() : worker_pool("webhooks") { add_group("slow"); }
  ~reader_pool() override { stop(); }
  /// Stops the pool. Tasks that are posted afterwards never run.
  using worker_pool::stop;

  /// Queues the task. The pool's thread is started by the first call.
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
    std::exchange(static_cast<task*>(j)->done, nullptr)(
        rejection::failed("The function that reads this webhook did not return within the time limit. Nothing was recorded."));
  }

  std::once_flag started_;
};

}  // namespace crema::http
