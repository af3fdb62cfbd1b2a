#include "cluster/host/driver/input_queue.hpp"

#include <cstddef>
#include <utility>
#include <variant>

namespace crema::cluster {

void input_queue::post(input::any what, bool is_urgent) {
  // Inputs pile up while the disk hangs. Beyond this limit, messages from other nodes are dropped, which the protocols tolerate.
  constexpr std::size_t inputs_max = 10'000;
  unique_lock lock(mutex_);
  if (inputs_.size() >= inputs_max &&
      (std::holds_alternative<input::message>(what) || std::holds_alternative<input::read_index_wanted>(what)))
    return;
  inputs_.push_back(std::move(what));
  lock.unlock();
  if (is_urgent) wake();
}

std::vector<input::any> input_queue::take() {
  const lock_guard lock(mutex_);
  return std::exchange(inputs_, {});
}

}  // namespace crema::cluster
