// The inputs that wait for the next step of a shard's state machine. Any thread may post an input, and the machine's loop takes them.
#pragma once

#include <vector>

#include "cluster/environment.hpp"
#include "cluster/host/context/shard_input.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::cluster {

class input_queue {
 public:
  explicit input_queue(event_loop& machine_loop) : machine_loop_(machine_loop) {}

  /// An input that is not urgent does not wake the machine, and may wait until the next tick.
  void post(input::any what, bool is_urgent = true);
  /// Requests a step without an input.
  void wake() { machine_loop_.wake(); }
  std::vector<input::any> take();

 private:
  event_loop& machine_loop_;
  mutex mutex_;
  std::vector<input::any> inputs_ GUARDED_BY(mutex_);
};

}  // namespace crema::cluster
