#include "actors/transactions/tentative_steps.hpp"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "actors/transactions/search/step_checks.hpp"
#include "actors/transactions/steps/outcomes.hpp"
#include "actors/transactions/steps/repeated_step.hpp"
#include "core/values/nested.hpp"
#include "kernel/probes.hpp"

namespace crema::actors {

namespace {

using kernel::lock_table;

struct copied_intent {
  pending_step* step = nullptr;  // valid only while its transaction is open
  kernel::state_change change;
  bool is_tentative = false;
  step_copy original;
  std::optional<repeated_step> repeated = {};

  explicit copied_intent(kernel::intent& i)
      : step(&pending_step::of(i)),
        change(i),
        is_tentative(i.is == kernel::intent::stage::tentative),
        original{*step->request.record, step->effects, i.command} {}

  // Returns true if the step's reply has changed. Call it within transaction_manager::with().
  bool replace_step() {
    if (!repeated) return false;
    const bool is_revised = !kernel::are_equal(step->answer, repeated->answer);
    step->answer = std::move(repeated->answer);
    step->assign(std::move(repeated->step));
    step->request.deferrable = true;
    return is_revised;
  }
};

// One transaction's tentative steps at one aggregate, decided on the state that the final steps leave.
struct final_decisions {
  const step_dependencies& shared;
  std::vector<copied_intent> steps;
  std::vector<kernel::read_lock_ptr> readers;
  aggregate_state base;

  final_decisions(const step_dependencies& dependencies, transaction_manager& transactions, const transaction& t,
                  const aggregate_lock& lock)
      : shared(dependencies) {
    transactions.with([&](kernel::protocol&) {
      for (const auto& i : t.intents)
        if (i->lock.get() == &lock && i->is == kernel::intent::stage::tentative) steps.emplace_back(*i);
      readers = lock_table::readers_of(lock, &t);
      base = lock_table::final_state(lock);
    });
  }

  // Returns false if a step does not hold, or disturbs a reader.
  bool decide(const step_builder& rules) {
    for (auto state = base; auto& i : steps) {
      if (!i.change.before.equals(state)) {
        kernel::reach(kernel::probe::step_revised);
        i.change = i.repeated.emplace(repeat_step(shared, i.original, state)).step;
        if (rules.context().checks_steps() && !step_checks::of(shared.locations, i.original.record.subject, i.change).empty()) return false;
        if (i.repeated->is_refuted || (!rules.context().state->is_flat && exceeds_bounds(state.fields, i.change.after.fields)) ||
            !std::ranges::all_of(readers, [&](const auto& read) { return holds_on(*read, i.change.after, rules); }))
          return false;
      }
      state = i.change.after;
    }
    return true;
  }

  // Whether a new decision changes the result of a search, even of its own transaction. Call it within transaction_manager::with().
  bool disturb_searches(const kernel::range_locks& ranges) const {
    return std::ranges::any_of(steps, [&](const copied_intent& i) {
      return i.repeated && !ranges.searchers_of(i.original.record.subject, i.change, nullptr).empty();
    });
  }
};

auto version_of(const aggregate_lock& lock) { return std::tuple(lock.added, lock.resets, lock.intents.size()); }

}  // namespace

aggregate_state tentative_steps::pending_state() const {
  std::vector<copied_intent> all;
  decltype(version_of(lock_)) seen;
  auto state = transactions_.with([&](kernel::protocol&) {
    if (lock_.intents.empty()) lock_.pending = lock_.committed;
    if (lock_.pending.fields) return lock_.pending;
    for (auto* const i : lock_.intents) all.emplace_back(*i);
    seen = version_of(lock_);
    return lock_.committed;
  });
  if (all.empty()) return state;
  for (auto& i : all) {
    const bool stands = i.change.before.fields && (!i.is_tentative || i.change.before.equals(state));
    state = i.change.after = stands ? i.change.after : repeat_step(shared_, i.original, state).step.after;
  }
  transactions_.with([&](kernel::protocol&) {
    if (seen != version_of(lock_)) return;
    for (const auto& i : all) i.step->pending = i.change.after;
    lock_.pending = state;
  });
  return state;
}

// A step that needs no new decision leaves `after`. Every other step is checked against the readers when it is prepared, so `pending` only
// serves to avoid that conflict. A recovered step has no `after`, and there `pending` is exact.
std::vector<tentative_steps::possible_state> tentative_steps::possible_states() const {
  for (;; std::ignore = pending_state()) {
    auto all = transactions_.with([&](kernel::protocol&) {
      std::vector<possible_state> found;
      if (!lock_.intents.empty() && !lock_.pending.fields) return found;
      found.push_back({lock_.committed, nullptr});
      for (const auto* const i : lock_.intents) {
        if (i->after.fields) found.push_back({i->after, i->owner->shared_from_this()});
        if (!i->pending.is_same(i->after)) found.push_back({i->pending, i->owner->shared_from_this()});
      }
      return found;
    });
    if (!all.empty()) return all;
  }
}

tentative_steps::preparation_result tentative_steps::prepare(transaction& t, lock_table::preparation how, const step_builder& rules) const {
  final_decisions own(shared_, transactions_, t, lock_);
  const bool holds = own.decide(rules);
  return transactions_.with([&](kernel::protocol& shard) {
    const auto seen = lock_table::view(lock_, &t);
    if (!t.is_open() || !own.base.is_same(lock_table::final_state(lock_)) || (seen.has_prepared && !seen.may_join_chain))
      return preparation_result::outdated;
    if (!holds || own.disturb_searches(shard.locks.ranges)) return preparation_result::refuted;
    for (auto& i : own.steps) t.has_revised_steps = i.replace_step() || t.has_revised_steps;
    lock_table::prepare(t, lock_, how);
    if (how != lock_table::preparation::exclusively && !transactions_.store_intents(shard, t)) t.note(kernel::setback::lost_work);
    return preparation_result::done;
  });
}

// The entity that holds the latch may be deciding a command meanwhile. It notices the change by aggregate_lock::added, and begins anew.
bool tentative_steps::rebase(transaction& t, std::vector<revised_reply>& revised) const {
  const auto& context = shared_.system.contexts[lock_.subject.context];
  const process::step_label label{"commit", context.name, lock_.subject.id, 0};
  final_decisions own(shared_, transactions_, t, lock_);
  const auto keeps_aggregate = [](const copied_intent& i) { return i.change.before.exists() && i.change.after.exists(); };
  if (!own.decide({shared_, context, label}) || !std::ranges::all_of(own.steps, keeps_aggregate)) return false;
  return transactions_.with([&](kernel::protocol& shard) {
    if (!t.is_open() || lock_.prepared != 0 || own.disturb_searches(shard.locks.ranges)) return false;
    // Readers are appended, so the last one shows whether there are new ones. The caller then finds the steps inexact, and tries again.
    const auto last = std::find_if(lock_.readers.rbegin(), lock_.readers.rend(), [&](const auto& read) { return read->owner.get() != &t; });
    if (last != lock_.readers.rend() && std::ranges::count(own.readers, *last) == 0) return true;
    for (auto& i : own.steps)
      if (i.replace_step()) revised.push_back({i.step->token, i.step->answer});
    ++lock_.added;
    return true;
  });
}

}  // namespace crema::actors
