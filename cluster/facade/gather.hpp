#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <crema/result.hpp>
#include "core/base/process/mutex.hpp"

namespace crema::cluster {

/// Runs `count` asynchronous operations concurrently. `start(i, handler)` begins one of them, and its handler may be called on any thread.
/// When all have ended, `done` receives their results in order, or the first rejection.
template <class T, class Start>
void gather(std::size_t count, const Start& start, std::function<void(result<std::vector<T>>)> done) {
  struct progress {
    progress(std::size_t n, std::function<void(result<std::vector<T>>)> callback) : values(n), open(n), done(std::move(callback)) {}
    crema::mutex mutex;
    std::vector<T> values GUARDED_BY(mutex);
    std::size_t open GUARDED_BY(mutex);
    std::optional<rejection> why GUARDED_BY(mutex);
    const std::function<void(result<std::vector<T>>)> done;
  };
  if (count == 0) return done(std::vector<T>());
  const auto all = std::make_shared<progress>(count, std::move(done));
  for (std::size_t i = 0; i < count; ++i)
    start(i, [all, i](result<T> one) {
      unique_lock lock(all->mutex);
      if (one) all->values[i] = std::move(*one);
      if (!one && !all->why) all->why = std::move(one.why());
      if (--all->open > 0) return;
      auto outcome = all->why ? result<std::vector<T>>(std::move(*all->why)) : std::move(all->values);
      lock.unlock();
      all->done(std::move(outcome));
    });
}

}  // namespace crema::cluster
