#include "storage/backup/restore/verdicts_in_transit.hpp"

#include <algorithm>

namespace crema::storage {

void verdicts_in_transit::take(const journal_record& r, shard_id shard) {
  end_ = std::max(end_, r.sequence + r.width());
  last_time_ = r.at;
  for (const auto* refs : {&r.consumed, &r.confirmed})
    for (const auto& ref : *refs) ref.id.index == 0 ? holds_.erase({ref.id.sequence, shard}) : named_timers_.erase({shard, ref.id});
  for (const auto& [due_ms, id] : r.fired) named_timers_.erase({shard, id});
  for (const auto& timer : r.cancelled) named_timers_.erase({shard, timer.ref.id});
  for (const auto& m : r.messages)
    if (!m.timer_name.empty()) named_timers_.emplace(std::pair(shard, m.ref.id), m);
  if (r.held && r.held->asker) holds_.emplace(std::pair(r.sequence, shard), open_hold{r.hold_ref(), *r.held});
  // A verdict that never leaves its sender's hold becomes a discard when that hold is undone.
  for (const auto& m : r.held ? r.held->messages : r.messages) {
    const auto* const v = m.payload.as<verdict>();
    const auto to = destination_shard(m.ref.where);
    if (v == nullptr || !to) continue;
    if (const auto open = holds_.find({v->sequence(), *to}); open != holds_.end()) open->second.discards = r.held || v->discards;
  }
}

// As actors/runtime/named_timers.hpp does in a node.
void verdicts_in_transit::replace_named_timers(journal_record& r, shard_id shard) const {
  std::erase_if(r.messages, [&](const stored_message& m) {
    if (m.timer_name.empty()) return false;
    for (const auto& [place, old] : named_timers_) {
      if (place.first != shard || old.to != m.to || old.timer_name != m.timer_name) continue;
      if (old.due_ms > 0 && old.causation > m.causation) return true;
      if (std::ranges::count(r.cancelled, old.ref, &cancelled_timer::ref) == 0) r.cancelled.push_back({old.due_ms, old.ref});
    }
    return !m.payload;
  });
}

// An asker's step is later than its partner's, so each verdict is known when its hold's turn comes.
void verdicts_in_transit::finish(const std::function<void(journal_record, shard_id)>& give) {
  while (!holds_.empty()) {
    const auto last = holds_.extract(std::prev(holds_.end()));
    const auto& [where, step, discards] = last.mapped();
    if (!discards) continue;
    const auto shard = last.key().second;
    auto r = record_of_verdict(where, step, *discards, last_time_);
    r.sequence = end_;
    replace_named_timers(r, shard);
    for (std::uint32_t index = 0; auto& m : r.messages) m.ref.id = {r.sequence, ++index};
    take(r, shard);
    give(std::move(r), shard);
  }
}

}  // namespace crema::storage
