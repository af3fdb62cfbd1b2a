#include "kernel/lock_table.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "kernel/probes.hpp"

namespace crema::kernel {

namespace {

using stage = intent::stage;

std::span<intent* const> final_intents(const aggregate_lock& lock) { return std::span(lock.intents).first(lock.exclusive + lock.prepared); }

void add_owner(std::vector<transaction_ptr>& all, const intent& i, const transaction* own) {
  if (i.owner != own && (all.empty() || all.back().get() != i.owner)) all.push_back(i.owner->shared_from_this());
}

}  // namespace

lock_view lock_table::view(const aggregate_lock& lock, const transaction* own) {
  lock_view seen{.has_readers = !lock.readers.empty(), .added = lock.added};
  if (lock.intents.empty()) return seen;
  auto others = lock.intents.size();
  auto exclusive = lock.exclusive;
  auto prepared = lock.prepared;
  for (const auto& i : own != nullptr ? std::span(own->intents) : std::span<const intent_ptr>()) {
    if (i->lock.get() != &lock) continue;
    --others;
    exclusive -= i->is == stage::exclusive ? 1U : 0U;
    prepared -= i->is == stage::prepared ? 1U : 0U;
    (i->is == stage::tentative ? seen.has_own_tentative : seen.has_own_final) = seen.has_own = true;
  }
  seen.has_others = others != 0;
  seen.is_exclusive = exclusive != 0;
  seen.has_prepared = prepared != 0;
  seen.may_join_chain =
      seen.has_prepared && own != nullptr && !lock.is_chain_closed && final_intents(lock).back()->owner->id.shard == own->id.shard;
  seen.is_chain_long = lock.chain_length >= chain_length_max;
  return seen;
}

std::vector<transaction_ptr> lock_table::writers_of(const aggregate_lock& lock, const transaction* own, bool only_final) {
  std::vector<transaction_ptr> all;
  for (const auto* const i : only_final ? final_intents(lock) : std::span(lock.intents)) add_owner(all, *i, own);
  return all;
}

std::vector<read_lock_ptr> lock_table::readers_of(const aggregate_lock& lock, const transaction* own) {
  std::vector<read_lock_ptr> all;
  for (const auto& read : lock.readers)
    if (read->owner.get() != own) all.push_back(read);
  return all;
}

const aggregate_state& lock_table::final_state(const aggregate_lock& lock) {
  const auto finals = final_intents(lock);
  return finals.empty() ? lock.committed : finals.back()->after;
}

bool lock_table::add_read(read_lock_ptr read, decision_latch::holder by) {
  auto& owner = *read->owner;
  if (!owner.is_open() || !read->lock->latch.is_held_by(by)) return false;
  read->lock->readers.push_back(read);
  owner.reads.push_back(std::move(read));
  return true;
}

bool lock_table::add(transaction& to, intent_ptr step, const lock_view& seen, decision_latch::holder by) {
  auto& lock = *step->lock;
  if (!to.is_open() || !lock.latch.is_held_by(by)) return false;
  const bool is_guess = step->is == stage::tentative && !lock.intents.empty();
  if (lock.added != seen.added || !step->before.is_same(is_guess ? lock.pending : final_state(lock))) return false;
  if (ranges.has_locks(lock.subject.context) && !ranges.searchers_of(lock.subject, *step, &to).empty()) return false;
  const auto is_own_and_final = [&](const intent* other) { return other->owner == &to && other->is != stage::tentative; };
  assert_that(step->is == stage::tentative ? lock.exclusive == 0 && static_cast<bool>(step->command)
                                           : step->is == stage::exclusive && std::ranges::all_of(lock.intents, is_own_and_final),
              "a new step is either tentative and meets no exclusive one, or exclusive and follows only final steps of its own");
  lock.pending = step->pending = step->after;
  attach(to, std::move(step));
  return true;
}

// The stage is not stored. Recovered steps count as exclusive, even if several transactions have them, so that nothing joins their chain.
void lock_table::add_recovered(transaction& to, intent_ptr step) {
  assert_that(step->stored != 0 && step->is == stage::exclusive && step->lock->intents.size() == step->lock->exclusive,
              "intents are recovered before any command runs");
  attach(to, std::move(step));
}

void lock_table::attach(transaction& to, intent_ptr step) {
  auto& i = *to.intents.emplace_back(std::move(step));
  auto& lock = *i.lock;
  i.owner = &to;
  lock.intents.push_back(&i);
  ++(i.is == stage::tentative ? to.tentative : lock.exclusive);
  ++lock.added;
  ranges.add_intent(i);
  to.has_steps.store(true, std::memory_order_release);
}

// The pending state stays as it is. If the steps commute, it is still right, and otherwise it is only the guess for the next tentative
// step.
void lock_table::prepare(transaction& t, aggregate_lock& lock, preparation how) {
  const auto seen = view(lock, &t);
  assert_that(t.is_open() && seen.has_own_tentative && !seen.is_exclusive, "only tentative steps are prepared");
  assert_that(
      how == preparation::exclusively ? !seen.has_others : !seen.has_prepared || (seen.may_join_chain && how == preparation::for_commit),
      "a step is prepared only behind steps whose commits its coordinator's shard can order");
  if (seen.has_prepared) {
    reach(probe::chain_joined);
    t.predecessors.push_back(writers_of(lock, &t, true).back());
    t.has_predecessors = true;
  }
  for (const auto& i : t.intents) {
    if (i->lock.get() != &lock || i->is != stage::tentative) continue;
    assert_that(i->before.equals(final_state(lock)), "a final step is decided on the state that will precede it");
    const auto first_tentative = lock.intents.begin() + std::ssize(final_intents(lock));
    const auto at = std::find(first_tentative, lock.intents.end(), i.get());
    std::rotate(first_tentative, at, at + 1);
    i->is = how == preparation::exclusively ? stage::exclusive : stage::prepared;
    i->command = {};
    ++(how == preparation::exclusively ? lock.exclusive : lock.prepared);
    --t.tentative;
  }
  if (how == preparation::exclusively) return;
  ++lock.chain_length;
  lock.is_chain_closed = lock.is_chain_closed || how == preparation::for_rejection;
}

bool lock_table::are_exact(const transaction& t) {
  if (t.has_revised_steps) return false;
  for (auto at = t.intents.begin(); t.tentative != 0 && at != t.intents.end(); ++at) {
    const auto& i = **at;
    if (i.is != stage::tentative) continue;
    const auto& lock = *i.lock;
    if (lock.prepared != 0) return false;
    const auto earlier = std::find_if(std::make_reverse_iterator(at), t.intents.rend(), [&](const auto& e) { return e->lock == i.lock; });
    if (!i.before.equals(earlier != t.intents.rend() ? (*earlier)->after : lock.committed)) return false;
  }
  return true;
}

// An intent of release 0.1 that has a command has no place in a chain. It is decided again at its commit, in any order.
transaction* lock_table::first_ahead_of(const transaction& t) {
  for (const auto& i : t.intents)
    if (const auto& first = *i->lock->intents.front(); first.owner != &t && !i->command) return first.owner;
  return nullptr;
}

// An abort invalidates each aggregate's pending state. A commit leaves it valid.
void lock_table::release(transaction& t, effects& out) {
  assert_that(!t.is_open(), "locks are held until their transaction has ended");
  const bool is_aborted = t.state == transaction::phase::aborted;
  for (auto& i : t.intents) {
    auto& lock = *i->lock;
    const auto at = std::ranges::find(lock.intents, i.get());
    assert_that(at != lock.intents.end(), "an intent holds its lock until its transaction ends");
    lock.intents.erase(at);
    lock.exclusive -= i->is == stage::exclusive ? 1U : 0U;
    if (i->is == stage::prepared) {
      lock.is_chain_closed = --lock.prepared != 0 && (lock.is_chain_closed || is_aborted);
      if (lock.prepared == 0) lock.chain_length = 0;
    }
    ranges.remove_intent(*i);
    if (!is_aborted) continue;
    lock.reset_pending();
    out.dropped.push_back(std::move(i));
  }
  for (const auto& read : t.reads) read->lock->readers.erase(std::ranges::find(read->lock->readers, read));
  if (!t.ranges.empty() || t.has_announced) ranges.release(t);
  t.intents.clear();
  t.tentative = 0;
  t.reads.clear();
}

}  // namespace crema::kernel
