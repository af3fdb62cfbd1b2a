#include "cluster/facade/state_listeners.hpp"

#include <utility>

namespace crema::cluster {

std::unique_ptr<subscription> state_listeners::add(std::function<void()> wake) {
  class listening final : public subscription {
   public:
    listening(std::shared_ptr<list> in, std::list<std::function<void()>>::iterator at) : in_(std::move(in)), at_(at) {}
    ~listening() override {
      const lock_guard lock(in_->mutex);
      in_->all.erase(at_);
    }

   private:
    const std::shared_ptr<list> in_;
    const std::list<std::function<void()>>::iterator at_;
  };
  const lock_guard lock(list_->mutex);
  return std::make_unique<listening>(list_, list_->all.insert(list_->all.end(), std::move(wake)));
}

void state_listeners::wake() {
  const lock_guard lock(list_->mutex);
  for (const auto& w : list_->all) w();
}

bool state_listeners::empty() const {
  const lock_guard lock(list_->mutex);
  return list_->all.empty();
}

}  // namespace crema::cluster
