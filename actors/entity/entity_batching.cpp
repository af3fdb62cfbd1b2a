// How an entity decides a batch of asks on behalf of idle aggregates (dispatch/ask_batch.hpp). For each entry, the entity takes the latch
// of the aggregate's lock, assumes the aggregate's identity, and makes one attempt to decide the ask. It never waits: an entry that would
// have to wait stays undecided.
#include <boost/unordered/unordered_flat_set.hpp>

#include "actors/entity/attempt_runner.hpp"
#include "actors/entity/entity.hpp"
#include "actors/execution/actor_scheduler.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {

// Returns the aggregate's lock with the state loaded. Returns null for a new key, because only the partition supervisor may allocate an id.
// Also returns null for an outdated state, because only the aggregate's own actor may rebuild a state.
lock_ptr loaded_lock_of(const entity_dependencies& shared, const storage::address& a, std::uint64_t evictions) {
  auto& transactions = shared.transactions;
  auto lock = transactions.locks.find(a);
  if (!lock) {
    const auto id = a.key.empty() ? a.id : stored_id_of_key(shared.store, shared.system.contexts[a.context], a.key);
    if (id) lock = transactions.locks.make_unless_evicted({a.context, *id, a.key}, evictions);
  }
  if (!lock || lock->is_loaded) return lock;
  const auto state = state_loader(shared, shared.system.contexts[a.context], lock->subject.id).read_if_current();
  if (!state) return nullptr;
  transactions.set_loaded_state(*lock, *state);
  return lock;
}

}  // namespace

void entity::decide_batch(delivery_ptr d) {
  auto& batch = *d->as<delivery::ask>().batch;
  batch.has_reached_entity = true;
  const auto context = d->to.context;
  // An erasure must not go unnoticed while the batch runs. An erasure first suspends its aggregates, and then evicts them from the cache.
  // So read the count of evictions first, and check for a suspension second. If an erasure begins after that check, its evictions change
  // the count.
  const auto evictions = shared_.transactions.locks.evictions();
  if (!shared_.dispatcher.is_closing() && !shared_.directory.suspension.get() && thread_share_.acquire(d->sender, context)) {
    // The aggregates with an undecided entry. Their later entries are skipped too, so that the asks to one aggregate keep their order.
    boost::unordered_flat_set<std::uint64_t> skipped;
    for (auto& e : std::span(batch.entries).first(std::min(batch.entries.size(), ask_batch::decided_max))) {
      d->began_us = shared_.time.steady_us();
      // The batch stops if the context's rules have been slow. Each remaining ask then gets its own actor, so that several threads can work
      // on the asks.
      if (d->began_us / 1000 >= d->deadline_ms || !process::worker_pool::may_continue(actor_scheduler::group_of(context))) break;
      const auto aggregate = [&e] { return storage::checksum(e.to.key, e.to.id); };
      if (skipped.empty() || !skipped.contains(aggregate())) decide_entry(d, e, evictions);
      if (!e.reply) skipped.insert(aggregate());
      // After a rejection, or once the transaction has ended, the asking entity needs no further replies.
      if (e.reply ? e.reply->rejected.has_value() : !d->transaction()->is_open()) break;
    }
    thread_share_.release();
  }
  d->causes.clear();
  shared_.dispatcher.reply(*d, {});
}

void entity::decide_entry(delivery_ptr& d, ask_batch::entry& e, std::uint64_t evictions) {
  try {
    e_.lock = loaded_lock_of(shared_, e.to, evictions);
    if (e_.try_take_latch()) {
      e_.entry = &e;
      d->to = e_.lock->subject;
      d->payload = e.command;
      d->seed = e.seed;
      d->trace.span_id = e.span_id;
      d->span_id = new_span_id(e_.random);
      d->depends_on = 0;
      d->causes.clear();
      d->has_looked_up = false;
      d->own_time_since_us()->store(d->began_us, std::memory_order_relaxed);
      e_.identity.id = d->to.id;
      e_.identity.key = d->to.key;
      e_.identity.guard.where = shared_.locations.queue_of(d->to);
      e_.enter(*d);
      decision_ptr none;
      attempt_runner(e_, d, none, nullptr, nullptr).run();
      if (e.reply) e_.record_wait(*d);
      if (e_.state.version > 0) shared_.transactions.locks.keep(e_.lock, e_.state);
    }
  } catch (const std::exception&) {}  // the entry stays undecided; the aggregate's own actor then gets the same failure, and reports it
  d->as<delivery::ask>().token = 0;
  e_.release_latch();
  e_.entry = nullptr;
  e_.identity.gauge->aggregate = {};
}

}  // namespace crema::actors
