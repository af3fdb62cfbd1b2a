// Ends a read whose client has gone. The code that knows the client opens a scope on the thread that reads. Scans, and waits for other
// nodes, check that scope from time to time, so the layers in between need no parameter for it.
#pragma once

#include <functional>
#include <utility>

#include "core/ports/query_port.hpp"

namespace crema {

class abandonable_read {
 public:
  /// If `is_abandoned` is empty, the reads in this scope always run to their end.
  explicit abandonable_read(std::function<bool()> is_abandoned)
      : is_abandoned_(std::move(is_abandoned)), outer_(std::exchange(innermost(), is_abandoned_ ? this : nullptr)) {}
  ~abandonable_read() { innermost() = outer_; }
  abandonable_read(const abandonable_read&) = delete;
  abandonable_read& operator=(const abandonable_read&) = delete;

  /// Whether the reads of this thread can be abandoned.
  static bool is_open() noexcept { return innermost() != nullptr; }
  /// Throws query_rejected if this thread's read has been abandoned. May cost a system call.
  static void check() {
    if (is_open() && innermost()->is_abandoned_())
      throw query_rejected(rejection::overloaded(
          "The read was ended, because the client has closed its connection. Keep the connection open until the response arrives."));
  }

 private:
  static const abandonable_read*& innermost() noexcept {
    thread_local const abandonable_read* scope = nullptr;
    return scope;
  }

  const std::function<bool()> is_abandoned_;
  const abandonable_read* const outer_;
};

}  // namespace crema
