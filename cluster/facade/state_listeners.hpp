#pragma once

#include <functional>
#include <list>
#include <memory>

#include "core/base/process/mutex.hpp"
#include "core/ports/event_port.hpp"

namespace crema::cluster {

/// A list of subscribers that are woken when a shard's state advances. Thread-safe. The callbacks run under the list's lock, so they must
/// not add or destroy a subscription.
class state_listeners {
 public:
  std::unique_ptr<subscription> add(std::function<void()> wake);
  void wake();
  bool empty() const;

 private:
  struct list {
    crema::mutex mutex;
    std::list<std::function<void()>> all GUARDED_BY(mutex);
  };
  const std::shared_ptr<list> list_ = std::make_shared<list>();
};

}  // namespace crema::cluster
