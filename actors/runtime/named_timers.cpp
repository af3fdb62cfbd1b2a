#include "actors/runtime/named_timers.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "actors/runtime/base_actor.hpp"

namespace crema::actors {

namespace {

bool has_timer_name(const storage::stored_message& m) noexcept { return !m.timer_name.empty(); }

// A message of a confirmed step names that step. One of the record's own step has no causation yet, and is the latest.
std::uint64_t step_of(const storage::stored_message& m) noexcept {
  return m.causation != 0 ? m.causation : std::numeric_limits<std::uint64_t>::max();
}

}  // namespace

// An aggregate that is found by a key keeps its number only once it has an event.
named_timers::name named_timers::name_of(const storage::stored_message& m) {
  return {m.to.context, m.to.key.empty() ? m.to.id : 0, m.to.key, m.timer_name};
}

bool named_timers::affected_by(const storage::journal_record& r) noexcept {
  return std::ranges::any_of(r.held ? r.held->messages : r.messages, has_timer_name);
}

void named_timers::add_stored(const storage::stored_message& m) {
  const std::lock_guard lock(mutex_);
  auto& s = slots_[name_of(m)];
  s.timers.push_back({m.due_ms, m.ref});
  if (m.due_ms == 0)
    fired_.emplace(m.ref, name_of(m));
  else
    s.decided_by = std::max(s.decided_by, m.causation);
}

void named_timers::add_stored(const storage::outbox_ref& where, const storage::hold& step) {
  const std::lock_guard lock(mutex_);
  for (const auto& m : step.messages)
    if (has_timer_name(m)) ++slots_[held_[where].emplace_back(name_of(m))].holds;
}

std::shared_ptr<const storage::journal_record> named_timers::append(append_request request) {
  auto& r = *request.record;
  std::map<name, const storage::stored_message*> latest;
  for (const auto& m : r.messages)
    if (has_timer_name(m))
      if (auto& known = latest[name_of(m)]; known == nullptr || step_of(*known) <= step_of(m)) known = &m;

  const std::lock_guard lock(mutex_);
  std::vector<std::pair<name, std::uint64_t>> decided;  // with the step; 0: this record
  std::vector<storage::stored_message> kept;
  for (auto& m : r.messages) {
    if (has_timer_name(m)) {
      auto n = name_of(m);
      const auto before = slots_.find(n);
      if (latest[n] != &m || (before != slots_.end() && before->second.decided_by > step_of(m))) continue;
      if (before != slots_.end())
        for (const auto& old : before->second.timers)
          if (std::ranges::find(r.consumed, old.ref) == r.consumed.end()) r.cancelled.push_back(old);
      decided.emplace_back(std::move(n), m.causation);
    }
    if (m.payload) kept.push_back(std::move(m));
  }
  r.messages = std::move(kept);
  auto written = journal_.append(std::move(request));
  if (!written) return nullptr;

  for (const auto& [n, step] : decided) {
    auto& s = slots_[n];
    s.timers.clear();
    s.decided_by = step != 0 ? step : written->sequence;
  }
  for (const auto& m : written->messages)
    if (has_timer_name(m)) slots_[name_of(m)].timers.push_back({m.due_ms, m.ref});
  if (written->held)
    for (const auto& m : written->held->messages)
      if (has_timer_name(m)) ++slots_[held_[written->hold_ref()].emplace_back(name_of(m))].holds;
  for (const auto* refs : {&written->consumed, &written->confirmed})
    for (const auto& ref : *refs) release(ref);
  for (const auto& d : decided) erase_if_empty(d.first);
  for (const auto& old : written->cancelled) {
    auto& status = contexts_[old.ref.where.context];
    --(old.due_ms > 0 ? status.timers : status.outbox);
    if (fired_.erase(old.ref) == 0) send_to(directory_.timers.get(), timer_cancelled{old.due_ms, old.ref.id});
  }
  return written;
}

std::shared_ptr<const storage::journal_record> named_timers::fire(const storage::stored_message& timer, append_request request) {
  auto n = name_of(timer);
  const std::lock_guard lock(mutex_);
  const auto at = slots_.find(n);
  if (at == slots_.end()) return nullptr;
  const auto it = std::ranges::find_if(at->second.timers, [&](const auto& t) { return t.ref.id == timer.ref.id; });
  auto written = it == at->second.timers.end() ? nullptr : journal_.append(std::move(request));
  if (!written) return nullptr;
  *it = {0, written->messages.front().ref};
  fired_.emplace(it->ref, std::move(n));
  return written;
}

named_timers::verdict named_timers::classify(const storage::outbox_ref& ref) {
  const std::lock_guard lock(mutex_);
  const auto at = fired_.find(ref);
  if (at == fired_.end()) return verdict::drop;
  return slots_.at(at->second).holds > 0 ? verdict::wait : verdict::handle;
}

// A hold was confirmed or undone, or a timer that had fired was consumed.
void named_timers::release(const storage::outbox_ref& ref) {
  if (const auto hold = held_.extract(ref))
    for (const auto& n : hold.mapped()) {
      --slots_.at(n).holds;
      erase_if_empty(n);
    }
  if (const auto timer = fired_.extract(ref)) {
    std::erase_if(slots_.at(timer.mapped()).timers, [&](const auto& t) { return t.ref == ref; });
    erase_if_empty(timer.mapped());
  }
}

void named_timers::erase_if_empty(const name& n) {
  if (const auto at = slots_.find(n); at != slots_.end() && at->second.timers.empty() && at->second.holds == 0) slots_.erase(at);
}

}  // namespace crema::actors
