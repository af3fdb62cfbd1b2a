#include "actors/network/unreadable_input.hpp"

#include "core/base/telemetry/log.hpp"
#include "core/declaration/microservices.hpp"

namespace crema::actors {

void unreadable_input::report(const std::string& reader, shard_id from, const std::string& why) {
  const auto problem = reader + " cannot read what " + describe_shard(system_, {from, shards_}) + " sends: " + why +
                       ". The data waits there until this node is upgraded to a version that can read it.";
  unique_lock lock(mutex_);
  if (std::exchange(problems_[{reader, from}], problem) == problem) return;
  lock.unlock();
  telemetry::log(telemetry::level::error,
                 "this version cannot read data from another shard; the data waits in that shard until this node is upgraded",
                 {{"problem", problem}});
}

void unreadable_input::clear(const std::string& reader, shard_id from) {
  const lock_guard lock(mutex_);
  if (!problems_.empty()) problems_.erase({reader, from});
}

std::vector<std::string> unreadable_input::problems() const {
  std::vector<std::string> all;
  const lock_guard lock(mutex_);
  for (const auto& [of, problem] : problems_) all.push_back(problem);
  return all;
}

}  // namespace crema::actors
