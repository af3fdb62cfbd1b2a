#pragma once

#include <utility>

#include "core/base/process/mutex.hpp"

namespace crema {

/// A value that any thread may read or replace.
template <class T>
class synchronized {
 public:
  T get() const {
    const lock_guard lock(mutex_);
    return value_;
  }
  void set(T next) {
    const lock_guard lock(mutex_);
    value_ = std::move(next);
  }

 private:
  mutable mutex mutex_;
  T value_ GUARDED_BY(mutex_);
};

}  // namespace crema
