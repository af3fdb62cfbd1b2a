// Protects an object from concurrent callbacks during its destruction.
//
// Each callback enters the gate, and the object closes the gate before it is destroyed. Closing waits for running callbacks; later ones do
// nothing.
//
// Thread-safe, except that only one thread may call close(), and not from inside the gate.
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
    entrance_ = open_ = std::shared_ptr<void>(this, [empty = std::move(empty)](void*) { empty->set_value(); });
  }
  ~lifetime_guard() { close(); }
  lifetime_guard(const lifetime_guard&) = delete;
  lifetime_guard& operator=(const lifetime_guard&) = delete;

  /// The caller is inside the gate while it holds the result. Null if the gate is closed.
  std::shared_ptr<void> enter() const noexcept { return entrance_.lock(); }

  /// Wraps `call` so that it runs inside the gate, or not at all. The wrapper may outlive the gate.
  auto guard(auto call) const {
    return [entrance = entrance_, call = std::move(call)]<class... Arguments>(Arguments&&... arguments) {
      if (const auto inside = entrance.lock()) call(std::forward<Arguments>(arguments)...);
    };
  }

  /// Refuses new callers, and waits until all have left.
  void close() {
    open_.reset();
    is_empty_.wait();
  }

 private:
  std::shared_ptr<void> open_;
  std::weak_ptr<void> entrance_;
  std::future<void> is_empty_;
};

}  // namespace crema::process
