#pragma once

#include <chrono>
#include <future>
#include <memory>
#include <stop_token>
#include <thread>

#include "storage/backup/object_store.hpp"

namespace crema::storage {

/// Waits for the result of a call to an object store. Throws store_rejection if `stop` is requested first.
template <class Answer>
Answer await_store(std::future<Answer> answer, const std::stop_token& stop) {
  while (answer.wait_for(std::chrono::milliseconds(50)) != std::future_status::ready)
    if (stop.stop_requested()) throw store_rejection("The node stopped while it was waiting for the backup store.");
  return answer.get();
}

/// Wraps a store whose calls may hang. A call to a network file system may never return, and cannot be cancelled. So each call runs on a
/// separate thread, which is abandoned when `stop` is requested.
class interruptible_store final : public object_store {
 public:
  interruptible_store(std::shared_ptr<object_store> below, std::stop_token stop) : below_(std::move(below)), stop_(std::move(stop)) {}

  void put(const std::string& key, std::string bytes) override { call(&object_store::put, key, std::move(bytes)); }
  std::string get(const std::string& key) override { return call(&object_store::get, key); }
  std::vector<std::string> list(const std::string& folder, const std::string& after) override {
    return call(&object_store::list, folder, after);
  }
  void remove(const std::string& key) override { call(&object_store::remove, key); }

 private:
  template <class Answer, class... Parameters>
  Answer call(Answer (object_store::*operation)(Parameters...), std::decay_t<Parameters>... arguments) {
    if (stop_.stop_requested()) throw store_rejection("The node has stopped.");
    std::packaged_task<Answer(std::shared_ptr<object_store>, Parameters...)> task(operation);
    auto answer = task.get_future();
    std::thread(std::move(task), below_, std::move(arguments)...).detach();
    return await_store(std::move(answer), stop_);
  }

  const std::shared_ptr<object_store> below_;
  const std::stop_token stop_;
};

}  // namespace crema::storage
