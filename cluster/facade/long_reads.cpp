#include "cluster/facade/long_reads.hpp"

#include <utility>
#include <vector>

namespace crema::cluster {

std::uint64_t long_reads::begin(answer_handler respond) {
  const lock_guard lock(mutex_);
  scans_.emplace(++last_number_, scan{std::move(respond), time_.steady_ms()});
  return last_number_;
}

void long_reads::finish(std::uint64_t number, result<std::string> outcome) {
  unique_lock lock(mutex_);
  const auto found = scans_.find(number);
  if (found == scans_.end()) return;
  if (!found->second.respond) {
    found->second.outcome = std::move(outcome);
    return;
  }
  const auto ended = scans_.extract(found);
  lock.unlock();
  ended.mapped().respond({std::move(outcome)});
}

void long_reads::resume(std::uint64_t number, answer_handler respond) {
  unique_lock lock(mutex_);
  const auto found = scans_.find(number);
  if (found != scans_.end() && !found->second.outcome && !found->second.respond) {
    found->second = {std::move(respond), time_.steady_ms()};
    return;
  }
  auto ended = scans_.extract(number);
  lock.unlock();
  if (ended && ended.mapped().outcome) return respond({std::move(*ended.mapped().outcome)});
  const auto why = rejection::overloaded("The node that ran this read has changed, or has ended the read. Try again.");
  if (ended) ended.mapped().respond({why});
  respond({why});
}

bool long_reads::is_abandoned(std::uint64_t number) const {
  const lock_guard lock(mutex_);
  return !scans_.contains(number);
}

void long_reads::tick() {
  std::vector<std::pair<answer_handler, std::uint64_t>> due;
  {
    const auto now_ms = time_.steady_ms();
    const lock_guard lock(mutex_);
    std::erase_if(scans_, [now_ms](const auto& s) { return !s.second.respond && now_ms - s.second.since_ms >= abandoned_after_ms; });
    for (auto& [number, s] : scans_) {
      if (!s.respond || now_ms - s.since_ms < answer_within_ms) continue;
      due.emplace_back(std::exchange(s.respond, nullptr), number);
      s.since_ms = now_ms;
    }
  }
  for (const auto& [respond, number] : due) respond({std::string(), number});
}

}  // namespace crema::cluster
