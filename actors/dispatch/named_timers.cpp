#include "actors/dispatch/named_timers.hpp"

#include <algorithm>
#include <utility>

#include "actors/execution/base_actor.hpp"

namespace crema::actors {

namespace {

bool has_timer_name(const storage::stored_message& m) noexcept { return !m.timer_name.empty(); }

}  // namespace

// An aggregate with a key is identified here by its key, because its id can still change until it has recorded its first event.
named_timers::name named_timers::name_of(const storage::stored_message& m) {
  return {m.to.context, m.to.key.empty() ? m.to.id : 0, m.to.key, m.timer_name};
}

void named_timers::add_stored(const storage::stored_message& m) {
  const lock_guard lock(mutex_);
  timers_[name_of(m)].push_back({m.due_ms, m.ref});
  if (m.due_ms == 0) fired_.emplace(m.ref, name_of(m));
  has_any_fired_ = !fired_.empty();
}

bool named_timers::concerns(const storage::journal_record& r) const {
  return (has_any_fired_ && !r.consumed.empty()) || std::ranges::any_of(r.messages, has_timer_name);
}

bool named_timers::append_all(std::span<append_request* const> requests) {
  if (std::ranges::none_of(requests, [this](const auto* request) { return concerns(*request->record); }))
    return journal_.append_all(requests);
  std::map<name, const storage::stored_message*> latest;
  for (const auto* const request : requests)
    for (const auto& m : request->record->messages)
      if (has_timer_name(m)) latest[name_of(m)] = &m;

  const lock_guard lock(mutex_);
  for (const auto* const request : requests) {
    auto& r = *request->record;
    std::vector<storage::stored_message> kept;
    for (auto& m : r.messages) {
      if (has_timer_name(m) && latest[name_of(m)] != &m) continue;
      if (const auto before = has_timer_name(m) ? timers_.find(name_of(m)) : timers_.end(); before != timers_.end())
        for (const auto& old : before->second)
          if (std::ranges::find(r.consumed, old.ref) == r.consumed.end()) r.cancelled.push_back(old);
      if (m.payload) kept.push_back(std::move(m));
    }
    r.messages = std::move(kept);
  }
  if (!journal_.append_all(requests)) return false;
  for (const auto& [n, m] : latest) timers_.erase(n);
  for (const auto* const request : requests) note_appended(*request->record);
  has_any_fired_ = !fired_.empty();
  return true;
}

void named_timers::note_appended(const storage::journal_record& r) {
  for (const auto& m : r.messages)
    if (has_timer_name(m)) timers_[name_of(m)].push_back({m.due_ms, m.ref});
  for (const auto& ref : r.consumed)
    if (const auto timer = fired_.extract(ref))
      if (const auto at = timers_.find(timer.mapped()); at != timers_.end()) {
        std::erase_if(at->second, [&](const auto& t) { return t.ref == ref; });
        if (at->second.empty()) timers_.erase(at);
      }
  for (const auto& old : r.cancelled) {
    auto& status = contexts_[old.ref.where.context];
    --(old.due_ms > 0 ? status.timers : status.outbox);
    if (fired_.erase(old.ref) == 0) send_to(directory_.timers.get(), timer_cancelled{old.due_ms, old.ref.id});
  }
}

std::shared_ptr<const storage::journal_record> named_timers::fire(const storage::stored_message& timer, append_request request) {
  auto n = name_of(timer);
  const lock_guard lock(mutex_);
  const auto at = timers_.find(n);
  if (at == timers_.end()) return nullptr;
  const auto it = std::ranges::find_if(at->second, [&](const auto& t) { return t.ref.id == timer.ref.id; });
  auto written = it == at->second.end() ? nullptr : journal_.append(std::move(request));
  if (!written) return nullptr;
  *it = {0, written->messages.front().ref};
  fired_.emplace(it->ref, std::move(n));
  has_any_fired_ = true;
  return written;
}

bool named_timers::is_cancelled(const storage::outbox_ref& fired) {
  const lock_guard lock(mutex_);
  return !fired_.contains(fired);
}

}  // namespace crema::actors
