#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <future>
#include <string>
#include <vector>

namespace crema::storage {

/// Calls `request` for each key, on up to `parallel` threads, including the calling thread. After an exception, no further call begins, and
/// the exception is rethrown when the running calls have ended. `on_progress` is called on the calling thread, with the number of calls
/// that have begun.
inline void for_each_key(
    const std::vector<std::string>& keys, std::size_t parallel, const std::function<void(const std::string&)>& request,
    const std::function<void(std::size_t)>& on_progress = [](std::size_t) {}) {
  std::atomic<std::size_t> next = 0;
  const auto work = [&](bool reports) {
    try {
      for (std::size_t i = 0; (i = next++) < keys.size();) {
        request(keys[i]);
        if (reports) on_progress(i);
      }
    } catch (...) {
      next = keys.size();
      throw;
    }
  };
  std::vector<std::future<void>> others;
  while (others.size() + 1 < std::min(parallel, keys.size())) others.push_back(std::async(std::launch::async, work, false));
  work(true);
  for (auto& other : others) other.get();
}

}  // namespace crema::storage
