// Work that waits in its middle for what only its caller can bring about. It has a thread of its own, as it has in a real node, but of the
// two only one runs at a time: so it is as repeatable as all the rest.
#pragma once

#include <functional>
#include <semaphore>
#include <thread>
#include <utility>

namespace crema::sim {

class errand {
 public:
  /// `work` throws nothing. Nothing of it happens before go_on().
  explicit errand(std::function<void()> work)
      : thread_([this, work = std::move(work)] {
          its_turn_.acquire();
          work();
          is_over_ = true;
          callers_turn_.release();
        }) {}
  /// It is over.
  ~errand() { thread_.join(); }
  errand(const errand&) = delete;
  errand& operator=(const errand&) = delete;

  /// Returns when it waits or is over.
  void go_on() {
    its_turn_.release();
    callers_turn_.acquire();
  }
  bool is_over() const noexcept { return is_over_; }

  /// By the work itself: until go_on().
  void wait() {
    callers_turn_.release();
    its_turn_.acquire();
  }

 private:
  std::binary_semaphore its_turn_{0}, callers_turn_{0};
  bool is_over_ = false;
  std::thread thread_;
};

}  // namespace crema::sim
