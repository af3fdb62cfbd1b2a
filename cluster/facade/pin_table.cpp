#include "cluster/facade/pin_table.hpp"

#include <limits>
#include <utility>

namespace crema::cluster {

storage::cut_start pin_table::add(std::uint64_t id, storage::cut_scope scope, bool has_lease) {
  const storage::cut_snapshot::catalogs of{live_.system(), live_.types(), live_.derived(), place_};
  entry made{std::make_shared<pin>(of, pin_(), std::move(scope), live_),
             has_lease ? time_.steady_ms() + lease_ms : std::numeric_limits<std::int64_t>::max()};
  {
    const lock_guard lock(mutex_);
    if (is_stopped_) throw query_rejected(rejection::stopped("The node is stopping. Try again."));
    if (pins_.size() >= pins_max)
      throw query_rejected(rejection::overloaded("The node is overloaded: too many reads hold a snapshot of the data. Try again later."));
    pins_.try_emplace(id, std::move(made));
  }
  return with(id, [](const storage::cut_snapshot& cut, const actors::stored_queries&) { return cut.start(); });
}

std::shared_ptr<pin_table::pin> pin_table::find(std::uint64_t id) const {
  const lock_guard lock(mutex_);
  const auto found = pins_.find(id);
  if (found == pins_.end()) throw query_rejected(snapshot_is_lost());
  return found->second.held;
}

void pin_table::renew(std::uint64_t id) {
  const lock_guard lock(mutex_);
  if (const auto found = pins_.find(id); found != pins_.end()) found->second.expires_ms = time_.steady_ms() + lease_ms;
}

void pin_table::release(std::uint64_t id) {
  const lock_guard lock(mutex_);
  pins_.erase(id);
}

void pin_table::tick() {
  const lock_guard lock(mutex_);
  std::erase_if(pins_, [now_ms = time_.steady_ms()](const auto& p) { return p.second.expires_ms <= now_ms; });
}

void pin_table::stop() {
  const lock_guard lock(mutex_);
  is_stopped_ = true;
  pins_.clear();
}

}  // namespace crema::cluster
