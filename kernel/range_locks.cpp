#include "kernel/range_locks.hpp"

#include <algorithm>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "kernel/probes.hpp"

namespace crema::kernel {

namespace {

const value& row_in(const aggregate_state& state) {
  static const value none;
  return state.exists() ? state.fields : none;
}

bool is_changed(const search_range& range, const storage::address& subject, const state_change& step) {
  return range.is_changed_by({subject.id, subject.key, row_in(step.before)}, row_in(step.after));
}

bool holds_back(const range_lock& lock, const transaction* writer) {
  if (lock.is_queued) return false;
  return lock.awaited.empty() || writer == nullptr || (lock.owner->age < writer->age && std::ranges::count(lock.awaited, writer->id) == 0);
}

void add_blocker(std::vector<transaction_ptr>& all, transaction& t) {
  if (std::ranges::count(all, &t, &transaction_ptr::get) == 0) all.push_back(t.shared_from_this());
}

// Makes the search see `after` in place of whatever it would have read for this row.
void show(range_view& view, const row_view& before, const value& after) {
  const auto& range = view.lock->range;
  const bool is_found = range.contains({before.id, before.key, after});
  if (!is_found && !range.contains(before)) return;
  auto at = std::ranges::lower_bound(view.newer_rows, before.id, {}, &reference_row::id);
  if (at == view.newer_rows.end() || at->id != before.id) at = view.newer_rows.insert(at, {before.id, {}});
  at->state = is_found ? after : value();
}

template <class Member>
void remove_at(std::vector<Member*>& all, Member& removed, std::size_t Member::*place) {
  assert_that(all.at(removed.*place) == &removed, "a lock or an intent knows its place");
  (all[removed.*place] = all.back())->*place = removed.*place;
  all.pop_back();
}

}  // namespace

row_change row_change::of(const storage::address& subject, const state_change& step) {
  return {subject.id, subject.key, row_in(step.before), row_in(step.after)};
}

std::vector<transaction_ptr> range_locks::searchers_of(const storage::address& subject, const state_change& step,
                                                       const transaction* own) const {
  std::vector<transaction_ptr> all;
  for (const auto* const lock : contexts_[subject.context].locks)
    if (lock->owner != own && holds_back(*lock, own) && is_changed(lock->range, subject, step)) add_blocker(all, *lock->owner);
  if (!all.empty()) reach(probe::step_waits_for_search);
  return all;
}

// Searches for update take their turns oldest first. Each waits only for the one directly before it, so that a commit wakes one waiter.
transaction* range_locks::turn_before(const context_ranges& in, const transaction& t, const search_request& request) {
  transaction *holder = nullptr, *queued = nullptr;
  for (const auto* const lock : in.locks) {
    if (!lock->range.request().is_for_update || lock->range.request().conditions != request.conditions) continue;
    if (!lock->is_queued)
      holder = lock->owner;
    else if (lock->owner->age < t.age && (queued == nullptr || queued->age < lock->owner->age))
      queued = lock->owner;
  }
  return holder == &t ? nullptr : queued != nullptr ? queued : holder;
}

range_view range_locks::lock(transaction& t, std::uint16_t context, const search_request& request, search_purpose purpose,
                             std::uint64_t durable) {
  auto& in = contexts_[context];
  range_view view;
  if (!t.is_open()) return view;
  if (purpose == search_purpose::stray_notice) {
    in.may_have_strays = true;
    for (const auto* const lock : in.locks)
      if (lock->owner != &t && lock->assumes_no_strays && !lock->is_queued) add_blocker(view.blockers, *lock->owner);
    return view;
  }
  // An intent that was recovered after a restart has no states, so it may be in any range.
  for (const auto* const i : in.intents)
    if (!i->before.fields && i->owner != &t) add_blocker(view.blockers, *i->owner);
  if (!view.blockers.empty()) return view;

  auto* const before = request.is_for_update ? turn_before(in, t, request) : nullptr;
  std::erase_if(t.ranges, [&](const auto& earlier) {
    if ((earlier->awaited.empty() && !earlier->is_queued) || earlier->range.request() != request) return false;
    remove(*earlier);
    return true;
  });
  const auto& lock = t.ranges.emplace_back(std::make_shared<range_lock>(
      range_lock{&t, context, search_range(request), !in.may_have_strays, {}, in.locks.size(), before != nullptr}));
  in.locks.push_back(lock.get());
  in.has_locks = true;
  if (before != nullptr) {
    add_blocker(view.blockers, *before);
    return view;
  }
  view.lock = lock;
  while (!in.appended.empty() && in.appended.front().first < durable) in.appended.pop_front();
  // Which record has last changed the context before this leader began is not known.
  view.last_change = in.last_change != 0 ? in.last_change : durable - 1;
  view.may_have_strays = in.may_have_strays;
  add_changes(in, t, purpose, view);
  if (t.has_setback()) view.lock = nullptr;
  return view;
}

void range_locks::add_changes(const context_ranges& in, transaction& t, search_purpose purpose, range_view& view) {
  const auto& range = view.lock->range;
  for (const auto& [sequence, c] : in.appended) show(view, {c.id, c.key, c.before}, c.after);
  bool has_own = false;
  for (const auto* const i : in.intents) {
    has_own = has_own || i->owner == &t;
    if (i->owner != &t && is_changed(range, i->lock->subject, *i))
      view.uncommitted.emplace_back(i->owner->shared_from_this(), row_change::of(i->lock->subject, *i));
  }
  for (const auto& i : has_own ? std::span(t.intents) : std::span<intent_ptr>()) {
    const auto& subject = i->lock->subject;
    if (subject.context != view.lock->context) continue;
    // A tentative step is a guess, on which no result may rest.
    if (i->is != intent::stage::tentative)
      show(view, {subject.id, subject.key, row_in(i->before)}, row_in(i->after));
    else if (is_changed(range, subject, *i))
      t.note(setback::refuted_overlap);
  }
  add_announcements(in, t, purpose, view);
}

// Of two parallel asks that announce their steps and then check a constraint, at least one sees the other. An announced step may still be
// decided differently, so it can only make a check fail.
void range_locks::add_announcements(const context_ranges& in, const transaction& t, search_purpose purpose, range_view& view) {
  const auto& range = view.lock->range;
  const bool is_for_aggregate = range.request().id || range.request().key;
  for (const auto& [owner, command, is, c] : in.announced) {
    if (owner != &t) {
      const auto is_awaited = [&, &change = c, other = owner](const auto& held) {
        return held != view.lock && held->context == view.lock->context && holds_back(*held, other) && change.changes(held->range);
      };
      // The check of a unique value has its turn, and its rivals have announced their steps before they queued for theirs.
      const bool has_turn = purpose == search_purpose::check && range.request().is_for_update;
      const auto must_yield = [&, other = owner] { return !has_turn && other->age < t.age && std::ranges::none_of(t.ranges, is_awaited); };
      if (c.changes(range) && (is == announcement::kind::last_step || (is == announcement::kind::step && must_yield())))
        view.uncommitted.emplace_back(owner->shared_from_this(), c);
    } else if (purpose != search_purpose::rule) {
      const bool is_found = range.contains({c.id, c.key, c.after});
      if (is_found && is_for_aggregate == (is == announcement::kind::promise)) show(view, {c.id, c.key, c.before}, c.after);
      const bool is_removed = !c.after && (range.request().id == c.id || range.request().key == c.key);
      view.is_absent = view.is_absent || is_removed;
    }
  }
}

// A step that was uncommitted when the range was locked may have committed since, and the store may or may not have shown it. So the search
// is repeated even if the step's transaction has ended.
std::vector<transaction_ptr> range_locks::settle(range_view& view, std::span<const reference_row> found) {
  auto& lock = *view.lock;
  if (lock.range.ends_at(found)) lock.range.end_at(found.back());
  std::vector<transaction_ptr> blockers;
  for (const auto& [owner, change] : view.uncommitted)
    if (change.changes(lock.range)) add_blocker(blockers, *owner);
  for (const auto& b : blockers) lock.awaited.push_back(b->id);
  if (!blockers.empty()) reach(probe::search_waits);
  return blockers;
}

bool range_locks::announce(std::uint16_t context, announcement what) {
  auto& t = *what.owner;
  if (!t.is_open()) return true;
  const auto is_in_the_way = [&](const range_lock* l) { return l->owner != &t && holds_back(*l, &t) && what.change.changes(l->range); };
  const bool must_wait = what.is == announcement::kind::last_step && std::ranges::any_of(contexts_[context].locks, is_in_the_way);
  if (must_wait) what.is = announcement::kind::step;
  withdraw(context, t, what.command);
  if (std::ranges::count(t.announced_in, context) == 0) t.announced_in.push_back(context);
  t.has_announced = true;
  contexts_[context].announced.push_back(std::move(what));
  return !must_wait;
}

void range_locks::withdraw(std::uint16_t context, const transaction& t, std::uint64_t command) {
  std::erase_if(contexts_[context].announced, [&](const announcement& a) { return a.owner == &t && a.command == command; });
}

void range_locks::add_intent(intent& i) {
  auto& all = contexts_[i.lock->subject.context].intents;
  i.place = all.size();
  all.push_back(&i);
}

void range_locks::remove_intent(intent& i) { remove_at(contexts_[i.lock->subject.context].intents, i, &intent::place); }

void range_locks::note_appended(const storage::address& subject, const state_change& step, std::uint64_t sequence, std::uint64_t durable) {
  auto& in = contexts_[subject.context];
  while (!in.appended.empty() && in.appended.front().first < durable) in.appended.pop_front();
  in.appended.emplace_back(in.last_change = sequence, row_change::of(subject, step));
}

void range_locks::remove(range_lock& lock) {
  auto& in = contexts_[lock.context];
  remove_at(in.locks, lock, &range_lock::place);
  in.has_locks = !in.locks.empty();
  lock.owner = nullptr;
}

void range_locks::release(transaction& t) {
  assert_that(!t.is_open(), "locks are held until their transaction has ended");
  for (const auto& lock : t.ranges) remove(*lock);
  t.ranges.clear();
  for (const auto context : t.announced_in)
    std::erase_if(contexts_[context].announced, [&](const announcement& a) { return a.owner == &t; });
  t.announced_in.clear();
}

}  // namespace crema::kernel
