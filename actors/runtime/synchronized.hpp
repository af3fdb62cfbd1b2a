#pragma once

#include <mutex>
#include <utility>

namespace crema::actors {

/// A value that any thread may read or replace.
template <class T>
class synchronized {
 public:
  T get() const {
    const std::lock_guard lock(mutex_);
    return value_;
  }
  void set(T next) {
    const std::lock_guard lock(mutex_);
    value_ = std::move(next);
  }

 private:
  mutable std::mutex mutex_;
  T value_;
};

}  // namespace crema::actors
