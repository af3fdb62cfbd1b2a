#include "actors/execution/commit_rounds.hpp"

#include <algorithm>
#include <utility>

namespace crema::actors {

commit_rounds::member commit_rounds::add(journal_port journal) {
  const lock_guard lock(mutex_);
  return members_.insert(members_.end(), state{std::move(journal)});
}

void commit_rounds::remove(member m) {
  const lock_guard lock(mutex_);
  stop_awaiting(*m);
  members_.erase(m);
}

bool commit_rounds::includes(member m) const {
  const lock_guard lock(mutex_);
  return m->round != 0;
}

process::instant commit_rounds::enter(member m, process::instant now) {
  const lock_guard lock(mutex_);
  if (m->round != 0) return now;
  m->is_waiting = awaited_ > 0 && now < deadline_;
  if (m->is_waiting) return deadline_;
  ++round_;
  awaited_ = 0;
  deadline_ = now + wait_limit();
  for (auto& s : members_) {
    if (s.round != 0 || (&s != &*m && !s.journal.has_steps())) continue;
    s.round = round_;
    s.began = now;
    s.is_waiting = false;
    if (!s.was_late) ++awaited_;
    if (&s != &*m) s.journal.wake();
  }
  return now;
}

void commit_rounds::leave(member m, process::instant now) {
  constexpr int samples = 8;
  const lock_guard lock(mutex_);
  if (m->round == 0) return;
  stop_awaiting(*m);
  m->round = 0;
  m->was_late = now - m->began > wait_limit();
  usual_ += (std::min(now - m->began, wait_limit()) - usual_) / samples;
}

void commit_rounds::stop_awaiting(const state& s) {
  if (s.round == 0 || s.round != round_ || s.was_late || --awaited_ > 0) return;
  for (const auto& other : members_)
    if (other.is_waiting) other.journal.wake();
}

process::instant::duration commit_rounds::wait_limit() const {
  constexpr int times_usual = 3;
  return std::clamp<process::instant::duration>(times_usual * usual_, wait_min, wait_max);
}

}  // namespace crema::actors
