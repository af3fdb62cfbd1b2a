#include "actors/background/view_waiters.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "storage/tables/build_state.hpp"
#include "storage/tables/view_progress.hpp"

namespace crema::actors {

void view_waiters::add(view_goal goal, std::int64_t deadline_ms, freshness_handler done) {
  assert_that(!goal.ends.empty(), "a read waits for a fixed position");
  const auto now_ms = shared_.time.steady_ms();
  const lock_guard lock(mutex_);
  if (!waiters_.empty() && waiters_.front().deadline_ms <= now_ms)
    std::erase_if(waiters_, [now_ms](const waiter& w) { return w.deadline_ms <= now_ms; });
  waiters_.push_back({std::move(goal), deadline_ms, std::move(done)});
  has_waiters_ = true;
}

void view_waiters::review() {
  if (!has_waiters_) return;
  const auto now_ms = shared_.time.steady_ms();
  std::vector<std::pair<freshness_handler, result<view_freshness>>> completed;
  {
    const lock_guard lock(mutex_);
    // The snapshot is taken under the mutex, so that no waiter is judged by a snapshot from before its arrival.
    const auto now = shared_.store.read();
    std::map<std::uint16_t, std::optional<storage::view_progress>> by_view;  // nullopt while the view is being built
    const auto outcome_of = [&](const view_goal& goal) -> std::optional<result<view_freshness>> {
      const auto& view = shared_.system.views[goal.view];
      const auto [progress, is_new] = by_view.try_emplace(goal.view);
      if (is_new)
        if (const auto build = storage::read_build_state(*now, {view.resource.id});
            !build || build->phase == storage::build_phase::complete)
          progress->second = storage::view_progress::read(*now, view, shared_.settings.place, shared_.types);
      if (!progress->second) return storage::view_is_behind(view, "it is being built");
      const auto freshness = progress->second->freshness_for(goal);
      return freshness ? std::optional(result<view_freshness>(*freshness)) : std::nullopt;
    };
    std::erase_if(waiters_, [&](const waiter& w) {
      auto outcome = outcome_of(w.goal);
      if (outcome) completed.emplace_back(w.done, std::move(*outcome));
      return outcome || w.deadline_ms <= now_ms;
    });
    has_waiters_ = !waiters_.empty();
  }
  for (auto& [done, outcome] : completed) done(std::move(outcome));
}

std::vector<std::uint64_t> view_waiters::ends_awaited(const view_declaration& view) const {
  std::vector<std::uint64_t> highest;
  if (!has_waiters_) return highest;
  const auto now_ms = shared_.time.steady_ms();
  const lock_guard lock(mutex_);
  for (const auto& w : waiters_) {
    if (w.goal.view != view.index || w.deadline_ms <= now_ms) continue;
    highest.resize(w.goal.ends.size());
    std::ranges::transform(highest, w.goal.ends, highest.begin(), std::ranges::max);
  }
  return highest;
}

}  // namespace crema::actors
