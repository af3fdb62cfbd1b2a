// Protects an object from concurrent callbacks during its destruction.
//
// Each callback enters the guard before it uses the object, and the object closes the guard before it is destroyed. Closing waits for
// running callbacks to finish. Callbacks that start later do nothing.
//
// Thread-safe, except that only one thread may call close(), and not from a guarded callback.
#pragma once

#include <future>
#include <memory>
#include <utility>

namespace crema::process {

class lifetime_guard {
 public:
  lifetime_guard() {
    auto empty = std::make_shared<std::promise<void>>();
    is_empty_ = empty->get_future();
    token_ = open_ = std::shared_ptr<void>(this, [empty = std::move(empty)](void*) { empty->set_value(); });
  }
  ~lifetime_guard() { close(); }
  lifetime_guard(const lifetime_guard&) = delete;
  lifetime_guard& operator=(const lifetime_guard&) = delete;

  /// Returns a token that delays close() for as long as the caller keeps it. Returns null if the guard is already closed.
  std::shared_ptr<void> enter() const noexcept { return token_.lock(); }

  /// Wraps `call` so that it runs only while the guard is open, and delays close() while it runs. The wrapper may outlive the guard.
  auto guard(auto call) const {
    return [token = token_, call = std::move(call)]<class... Arguments>(Arguments&&... arguments) {
      if (const auto inside = token.lock()) call(std::forward<Arguments>(arguments)...);
    };
  }

  /// Prevents new callers from entering, and waits until all current callers have left.
  void close() {
    open_.reset();
    is_empty_.wait();
  }

 private:
  std::shared_ptr<void> open_;
  std::weak_ptr<void> token_;
  std::future<void> is_empty_;
};

}  // namespace crema::process
