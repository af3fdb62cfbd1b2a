// Lets calls of other threads into an object, until that ends.
//
// Problem: a callback may come on any thread, also while its receiver is taken apart. Solution: it passes a gate, which the receiver closes
// first. Who is inside then is waited for, and who comes later does nothing.
//
// Thread-safe, but for close(): one thread calls that, and not from inside.
#pragma once

#include <future>
#include <memory>
#include <utility>

namespace crema::process {

class gate {
 public:
  gate() {
    auto empty = std::make_shared<std::promise<void>>();
    is_empty_ = empty->get_future();
    entrance_ = open_ = std::shared_ptr<void>(this, [empty = std::move(empty)](void*) { empty->set_value(); });
  }
  ~gate() { close(); }
  gate(const gate&) = delete;
  gate& operator=(const gate&) = delete;

  /// The caller is inside for as long as it holds this. Null: it is closed.
  std::shared_ptr<void> enter() const noexcept { return entrance_.lock(); }

  /// What makes this call inside, or not at all. It may outlive the gate.
  auto guard(auto call) const {
    return [entrance = entrance_, call = std::move(call)]<class... Arguments>(Arguments&&... arguments) {
      if (const auto inside = entrance.lock()) call(std::forward<Arguments>(arguments)...);
    };
  }

  /// Returns once nobody is inside. From then on, nobody comes in.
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
