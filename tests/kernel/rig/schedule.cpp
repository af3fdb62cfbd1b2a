#include "tests/kernel/rig/schedule.hpp"

#include <algorithm>
#include <utility>

namespace crema::kernel::rig {

void schedule::post(lane in, event e) {
  auto at = in.is == lane::kind::own ? lanes_.end() : std::ranges::find(lanes_, in, &busy_lane::name);
  if (at == lanes_.end()) at = lanes_.insert(at, {in, std::uint64_t{1} << (3 * below(4))});
  at->events.push_back(std::move(e));
}

bool schedule::run_one() {
  std::uint64_t sum = 0;
  for (const auto& l : lanes_) sum += l.speed;
  if (sum == 0) return false;
  auto at = lanes_.begin();
  for (auto left = below(sum); left >= at->speed; ++at) left -= at->speed;
  const auto next = std::move(at->events.front());
  at->events.pop_front();
  if (at->events.empty()) lanes_.erase(at);
  next();
  return true;
}

void schedule::drop_work_of(shard_id shard) {
  std::erase_if(lanes_, [shard](const busy_lane& l) {
    return l.name.shard == shard && (l.name.is == lane::kind::mailbox || l.name.is == lane::kind::disk);
  });
}

}  // namespace crema::kernel::rig
