#include "actors/dispatch/locator.hpp"

#include <algorithm>
#include <set>

#include "core/declaration/microservices.hpp"

namespace crema::actors {

std::vector<shard_id> locator::senders_to(const context_declaration& receiver) const {
  const auto here = settings.place;
  std::set<shard_id> found;
  const auto add_all_of = [&](const context_declaration& sender) {
    for (auto shard = shards_of(sender).first; shard < shards_of(sender).end(); ++shard) found.insert(shard);
  };
  for (const auto& p : system.policies) {
    const auto* const sender = p.receiver == receiver.index ? system.recorder_of(*p.event) : nullptr;
    if (sender != nullptr && (p.to || receiver.key_of)) add_all_of(*sender);
    if (sender != nullptr) found.insert(sender->microservice.corresponding_shard(here));
  }
  for (const auto& handler : receiver.rejections) add_all_of(*system.receiver_of(*handler.type));
  for (const auto& schedule : system.schedules)
    if (system.receiver_of(*schedule.command) == &receiver) found.insert(shard_of_schedule(system, schedule, here.shards));
  if (receiver.key_of && std::ranges::any_of(system.contexts, [](const auto& c) { return c.service && c.service->redirect; }))
    for (const auto& c : system.contexts)
      if (c.state != nullptr) add_all_of(c);
  found.erase(here.shard);
  return {found.begin(), found.end()};
}

}  // namespace crema::actors
