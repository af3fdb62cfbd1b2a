// The locks of the transaction manager, the waits for them, and the resolution of deadlocks.
#include <algorithm>
#include <utility>

#include "actors/transactions/steps/state_loader.hpp"
#include "actors/transactions/transaction_manager.hpp"
#include "core/base/process/assertion.hpp"

namespace crema::actors {

namespace {

void add_owner(std::vector<transaction_ptr>& all, const intent& i, const transaction* own) {
  if (i.owner != own && (all.empty() || all.back().get() != i.owner)) all.push_back(i.owner->shared_from_this());
}

bool is_waiting(const transaction& c) {
  return c.is_open() && std::ranges::any_of(c.waits, [](const auto& wait) { return !wait.expired(); });
}

// Arranges for `entity` to be notified when the transaction ends. Returns false if the transaction has already ended, in which case no
// notification will come.
bool watch(transaction& c, const caf::actor& entity) {
  if (c.is_open() && std::ranges::find(c.watchers, entity) == c.watchers.end()) c.watchers.push_back(entity);
  return c.is_open();
}

rejection waits_for_itself(const std::vector<decision_id>& cycle, const system_declaration& system) {
  const auto name_of = [&](const decision_id& d) { return system.contexts[d.context].name + "/" + std::to_string(d.aggregate); };
  std::string names;
  for (const auto& d : cycle) names += name_of(d) + " asks ";
  return rejection::conflict("The asks of this transaction form a cycle: " + names + name_of(cycle.front()) +
                             ". An aggregate that waits for a reply can only be read. Nothing was changed.");
}

}  // namespace

// Locks

std::size_t transaction_manager::address_hash::operator()(const storage::address& a) const noexcept {
  return process::mix(a.key.empty() ? a.id : storage::checksum(a.key, 0), a.context);
}

bool transaction_manager::same_aggregate::operator()(const storage::address& a, const storage::address& b) const noexcept {
  return a.context == b.context && a.key == b.key && (!a.key.empty() || a.id == b.id);
}

lock_ptr transaction_manager::find_lock(const storage::address& a) {
  const lock_guard table(table_mutex_);
  const auto at = locks_.find(a);
  return at == locks_.end() ? nullptr : at->second.lock();
}

bool transaction_manager::evict(const std::set<std::pair<std::uint16_t, std::uint64_t>>& aggregates, storage::outbox_queue where) {
  if (const auto at = aggregates.lower_bound({where.context, 0}); at == aggregates.end() || at->first != where.context) return true;
  const auto is_among = [&](const storage::address& a) {
    return a.context == where.context && aggregates.contains({a.context, a.id}) && shared_.locations.queue_of(a) == where;
  };
  cache_.drop_if([&](const aggregate_lock& lock) { return is_among(lock.subject); });
  const lock_guard table(table_mutex_);
  ++evictions_;
  return std::ranges::none_of(locks_, [&](const auto& lock) { return is_among(lock.first); });
}

void transaction_manager::evict_all(storage::outbox_queue where) {
  cache_.drop_if([&](const aggregate_lock& lock) {
    return lock.subject.context == where.context && shared_.locations.queue_of(lock.subject) == where;
  });
}

// The lock table may still map the aggregate's key to an old lock, which has another aggregate id and is about to be destroyed. This
// function then replaces that entry, and returns the old lock in `replaced`. The caller must destroy `replaced` only after it has released
// table_mutex_, because the lock's deleter takes that mutex.
lock_ptr transaction_manager::find_or_make_lock(const storage::address& a, const aggregate_state& committed, lock_ptr& replaced) {
  if (const auto at = locks_.find(a); at != locks_.end()) {
    replaced = at->second.lock();
    if (replaced && replaced->subject.id == a.id) return std::move(replaced);
    locks_.erase(at);
  }
  lock_ptr lock(new aggregate_lock{a}, [this](const aggregate_lock* ended) {
    const std::unique_ptr<const aggregate_lock> owned(ended);
    const lock_guard table(table_mutex_);
    if (const auto at = locks_.find(ended->subject); at != locks_.end() && at->second.expired()) locks_.erase(at);
  });
  auto& recorded = shared_.contexts[a.context].recorded;
  lock->committed = committed;
  if (!committed.fields && !recorded.may_contain(a.id))
    lock->committed.fields = value::defaults_of(*shared_.system.contexts[a.context].state);
  lock->is_loaded.store(static_cast<bool>(lock->committed.fields), std::memory_order_relaxed);
  locks_.emplace(a, lock);
  // `recorded` has the ids of the aggregates that may have a record in the journal. In a context that receives no asks, a starting entity
  // looks for an existing lock only if the aggregate's id is in `recorded`. So add the id, to make the aggregate's next entity find this
  // lock.
  if (!is_asked(a.context)) recorded.add(a.id);
  return lock;
}

// The calling entity's fencing token is checked while table_mutex_ is held. After a restart, the aggregate's new entity starts only once
// the old entity's token has become invalid. So the new entity finds every lock that the old entity has created.
lock_ptr transaction_manager::make_lock(const storage::address& a, const aggregate_state& committed, const fence& of_entity) {
  lock_ptr replaced;
  const lock_guard table(table_mutex_);
  return shared_.journal.accepts(of_entity) ? find_or_make_lock(a, committed, replaced) : nullptr;
}

lock_ptr transaction_manager::make_lock_unless_evicted(const storage::address& a, std::uint64_t evictions) {
  lock_ptr replaced;
  const lock_guard table(table_mutex_);
  return evictions == evictions_ ? find_or_make_lock(a, {}, replaced) : nullptr;
}

void transaction_manager::set_loaded_state(aggregate_lock& lock, const aggregate_state& committed) {
  const lock_guard held(mutex_);
  if (lock.is_loaded) return;
  lock.committed = committed;
  lock.is_loaded = true;
}

// Loads the aggregate's committed state into the lock, unless it is already loaded. A lock that was recovered after a restart has no state
// yet, and its transaction may commit before any entity has loaded the state.
void transaction_manager::load(aggregate_lock& lock, unique_lock& held) {
  if (lock.is_loaded) return;
  held.unlock(mutex_);
  state_loader loader(shared_, shared_.system.contexts[lock.subject.context], lock.subject.id);
  std::optional<aggregate_state> state;
  while (!state) state = loader.advance();
  set_loaded_state(lock, *state);
  held.lock(mutex_);
}

lock_view transaction_manager::snapshot(aggregate_lock& lock, const transaction* own, aggregate_state& committed) {
  assert_that(lock.is_loaded, "an entity loads a lock before it looks at it");
  const lock_guard held(mutex_);
  committed = lock.committed;
  auto others = lock.intents.size(), exclusive = lock.exclusive;
  if (own != nullptr && others > 0)
    for (const auto& i : own->intents) {
      if (i.lock.get() != &lock) continue;
      --others;
      exclusive -= i.command ? 0U : 1U;
    }
  return {others != lock.intents.size(), others != 0, exclusive != 0, !lock.readers.empty(), lock.added};
}

aggregate_state transaction_manager::pending_state(aggregate_lock& lock) {
  unique_lock held(mutex_);
  if (lock.intents.empty()) lock.pending = lock.committed;
  if (lock.pending.fields) return lock.pending;
  held.unlock();
  return pending_states(lock).back().state;
}

std::vector<transaction_manager::intermediate_state> transaction_manager::pending_states(aggregate_lock& lock) {
  unique_lock held(mutex_);
  std::vector<intermediate_state> states;
  if (lock.intents.empty()) lock.pending = lock.committed;
  if (lock.pending.fields) {
    for (const auto* const i : lock.intents) states.push_back({i->pending, i->owner->shared_from_this()});
    if (states.empty() || !states.back().state.is_same(lock.pending)) states.push_back({lock.pending, nullptr});
    return states;
  }
  struct copied_intent {
    storage::journal_record record;
    value command;
    transaction_ptr owner;
  };
  std::vector<copied_intent> all;
  for (const auto* const i : lock.intents) all.push_back({*i->step.request.record, i->command, i->owner->shared_from_this()});
  const auto committed = lock.committed;
  const auto seen = std::tuple(lock.added, lock.resets, lock.intents.size());
  held.unlock();
  for (const auto& [record, command, owner] : all)
    states.push_back({repeat(record, 0, command, states.empty() ? committed : states.back().state).step.after, owner});
  held.lock();
  if (seen != std::tuple(lock.added, lock.resets, lock.intents.size())) return states;
  for (auto at = states.begin(); auto* const i : lock.intents) i->pending = at++->state;
  lock.pending = states.back().state;
  return states;
}

std::vector<transaction_ptr> transaction_manager::writers_of(const aggregate_lock& lock, const transaction* own) {
  const lock_guard held(mutex_);
  std::vector<transaction_ptr> all;
  for (const auto* const i : lock.intents) add_owner(all, *i, own);
  return all;
}

std::vector<read_lock_ptr> transaction_manager::readers_of(const aggregate_lock& lock, const transaction* own) {
  const lock_guard held(mutex_);
  std::vector<read_lock_ptr> all;
  for (const auto& read : lock.readers)
    if (read->owner.get() != own) all.push_back(read);
  return all;
}

bool transaction_manager::add_read(read_lock_ptr read, decision_latch::holder by) {
  const lock_guard held(mutex_);
  auto& owner = *read->owner;
  if (!owner.is_open() || !read->lock->latch.is_held_by(by)) return false;
  read->lock->readers.push_back(read);
  owner.reads.push_back(std::move(read));
  return true;
}

std::vector<lock_ptr> transaction_manager::all_locks() {
  std::vector<lock_ptr> all;
  {
    const lock_guard table(table_mutex_);
    for (const auto& [subject, lock] : locks_) all.push_back(lock.lock());
  }
  std::erase(all, nullptr);
  return all;
}

bool transaction_manager::is_locked_by_other(std::uint16_t context, const transaction* own) const {
  const auto* const locker = collections_[context].locker;
  return locker != nullptr && locker != own;
}

// The transaction takes the lock at once, and then waits for the existing intents to end. If it waited first, a stream of new intents could
// starve it.
std::vector<transaction_ptr> transaction_manager::lock_collection(const transaction_ptr& c, std::uint16_t context) {
  const lock_guard held(mutex_);
  auto& collection = collections_[context];
  if (is_locked_by_other(context, c.get())) return {collection.locker->shared_from_this()};
  if (c->is_open() && std::exchange(collection.locker, c.get()) == nullptr) {
    collection.is_locked = true;
    c->locked_collections.push_back(context);
  }
  std::vector<transaction_ptr> writers;
  for (const auto& lock : collection.changing_intents > 0 ? all_locks() : std::vector<lock_ptr>())
    for (const auto* const i : lock->intents)
      if (lock->subject.context == context && i->changes_collection) add_owner(writers, *i, c.get());
  return writers;
}

transaction_ptr transaction_manager::locker_of(std::uint16_t context, const transaction* own) {
  const lock_guard held(mutex_);
  return is_locked_by_other(context, own) ? collections_[context].locker->shared_from_this() : nullptr;
}

// Ends a transaction, and releases its intents and locks. An abort invalidates each aggregate's pending state (the state with all intents
// applied). A commit leaves the pending state valid, because intents that share an aggregate commute.
void transaction_manager::release(transaction& c, transaction::phase as) {
  c.state = as;
  for (auto& i : c.intents) {
    auto& lock = *i.lock;
    const auto at = std::ranges::find(lock.intents, &i);
    assert_that(at != lock.intents.end(), "an intent holds its lock until its transaction ends");
    lock.intents.erase(at);
    lock.exclusive -= i.command ? 0U : 1U;
    collections_[lock.subject.context].changing_intents -= i.changes_collection ? 1U : 0U;
    if (as == transaction::phase::aborted) lock.reset_pending();
  }
  for (const auto& read : c.reads) read->lock->readers.erase(std::ranges::find(read->lock->readers, read));
  for (const auto context : c.locked_collections) {
    collections_[context].locker = nullptr;
    collections_[context].is_locked = false;
  }
  for (const auto& entity : c.watchers) send_to(entity, locks_changed{});
  c.intents.clear();
  c.reads.clear();
  c.locked_collections.clear();
  c.watchers.clear();
  c.coordinator_entity = nullptr;
}

// Waits and deadlocks

// A new deadlock must contain a new edge of the wait-for graph. The search for deadlocks therefore starts only at each new waiter, and at
// each list of blocking transactions that has changed.
void transaction_manager::await(aggregate_lock& lock, const caf::actor& entity, std::span<const changed_wait> waits,
                                aggregate_lock::queue waiting) {
  std::vector<transaction*> new_waiters;
  std::vector<blocker_list> new_blockers;
  bool are_all_open = true;
  const lock_guard held(mutex_);
  std::swap(lock.waiting, waiting);
  for (const void* watched = nullptr; const auto& [wait, blockers] : waits) {
    const bool is_new = !std::exchange(wait->blockers, blockers);
    are_all_open = are_all_open && !blockers->empty();  // an empty list means that the blockers have ended since the attempt
    if (std::exchange(watched, blockers.get()) != blockers.get())
      for (const auto& blocker : *blockers) are_all_open = watch(*blocker, entity) && are_all_open;
    auto* const waiter = wait->waiter.get();
    if (waiter == nullptr) continue;
    if (!is_new) {
      if (new_blockers.empty() || new_blockers.back() != blockers) new_blockers.push_back(blockers);
      continue;
    }
    are_all_open = watch(*waiter, entity) && are_all_open;
    std::erase_if(waiter->waits, [](const auto& earlier) { return earlier.expired(); });
    waiter->waits.push_back(wait);
    new_waiters.push_back(waiter);
    if (std::ranges::any_of(*blockers, [waiter](const transaction_ptr& b) { return b.get() != waiter && is_waiting(*b); }))
      requests_.note_indirect_wait();
    if (!waiter->has_waited.exchange(true) && !is_coordinated_here(*waiter))
      send_to(shared_.directory.ask_server.get(), transaction_waits{wait->waiter});
  }
  if (!are_all_open) send_to(entity, locks_changed{});
  for (auto* const waiter : new_waiters) search_from(*waiter, false);
  for (const auto& blockers : new_blockers)
    for (const auto& blocker : *blockers) search_from(*blocker, true);
}

// The search is repeated until it finds no cycle, because `origin` may be on several cycles, and aborting one victim may not break all of
// them.
void transaction_manager::search_from(transaction& origin, bool in_other_shards) {
  const auto unique = process::mix(epoch_, shared_.settings.place.shard);
  while (origin.is_open() && search(origin, {process::mix(unique, ++last_number_), origin.id, origin.id, origin.age},
                                    in_other_shards ? 0 : ~std::uint64_t{0})) {}
}

// Runs one search for a deadlock. If the search finds a cycle, this function aborts the victim, or asks the victim's coordinator to abort
// it. Returns true if the caller should search again: the next search will skip this victim, and may find another cycle. The search also
// continues in the other shards of the transaction `from`, except in the shards whose bits are set in `searched_shards`.
bool transaction_manager::search(transaction& from, const deadlock_probe& probe, std::uint64_t searched_shards) {
  const auto here = shared_.settings.place.shard;
  const auto found = search_deadlock(from, probe, here);
  for (const auto& [c, extended_probe] : found.elsewhere)
    notify((c->shards | bit_of(c->id.shard)) & ~bit_of(here) & ~(c == &from ? searched_shards : 0),
           {ask_message::kind::search, c->id, 0, {}, 0, encode_probe(extended_probe)});
  if (!found.victim) return false;
  if (found.victim->shard != here) {
    notify(bit_of(found.victim->shard), {ask_message::kind::victim, *found.victim});
    if (found.local_victim != nullptr) found.local_victim->must_repeat = true;
    return found.local_victim != nullptr && found.local_victim != &from;
  }
  auto* const victim = found.local_victim != nullptr ? found.local_victim : find_shared(*found.victim);
  if (victim != nullptr) abort_victim(*victim);
  return victim != nullptr;
}

void transaction_manager::continue_search(const storage::transaction_id& at, const deadlock_probe& probe, shard_id from) {
  const lock_guard held(mutex_);
  if (auto* const c = find_shared(at); c != nullptr && c->is_open()) search(*c, probe, bit_of(from));
}

void transaction_manager::abort_victim(const storage::transaction_id& id) {
  const lock_guard held(mutex_);
  if (auto* const c = find_shared(id); c != nullptr && is_coordinated_here(*c)) abort_victim(*c);
}

void transaction_manager::abort_victim(transaction& c) {
  if (!c.is_open()) return;
  deadlocks_.add();
  requests_.note_deadlock();
  c.must_repeat = true;
  abort_locked(c);
}

void transaction_manager::await_own_decision(const transaction_ptr& c, const decision_waits& waits) {
  const lock_guard held(mutex_);
  add_own_waits(*c, waits);
}

// Notes that asks of the transaction are blocked by other asks of the same transaction. The coordinator's shard collects these waits from
// all shards. If the waits form a cycle, the transaction fails instead of running again, because another attempt would only form the same
// cycle.
void transaction_manager::add_own_waits(transaction& c, const decision_waits& waits) {
  const auto known = c.own_waits.size();
  c.own_waits.insert(waits.begin(), waits.end());
  if (!c.is_open() || c.own_waits.size() == known) return;
  if (!is_coordinated_here(c)) return send_to(shared_.directory.ask_server.get(), transaction_waits{c.shared_from_this()});
  const auto cycle = find_cycle(c.own_waits);
  if (cycle.empty()) return;
  c.failure = std::make_unique<const rejection>(waits_for_itself(cycle, shared_.system));
  abort_locked(c);
}

decision_waits transaction_manager::own_waits_of(const transaction& c) {
  const lock_guard held(mutex_);
  return c.own_waits;
}

// Reports

std::vector<transaction_manager::held_lock> transaction_manager::held_locks() {
  const auto locks = all_locks();
  const auto now = shared_.time.wall();
  const auto began = [&](const transaction& c) { return timestamp{now.ms - (shared_.time.steady_ms() - c.since_ms)}; };
  const lock_guard held(mutex_);
  std::vector<held_lock> all;
  for (const auto& lock : locks) {
    const auto& [waiting, oldest, deciding] = lock->waiting;
    if (deciding) all.push_back({lock->subject, deciding, began(*deciding), waiting, oldest});
    for (const auto* const i : lock->intents)
      all.push_back({lock->subject, i->owner->shared_from_this(), i->step.request.record->at, waiting, oldest});
    for (const auto& read : lock->readers) all.push_back({lock->subject, read->owner, read->at, waiting, oldest});
  }
  for (const auto& context : shared_.system.contexts)
    if (auto* const locker = collections_[context.index].locker)
      all.push_back({{context.index, 0, {}}, locker->shared_from_this(), began(*locker), 0, nullptr});
  return all;
}

}  // namespace crema::actors
