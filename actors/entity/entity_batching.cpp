// How an entity decides a batch of asks (dispatch/ask_batch.hpp) or of import lines (dispatch/line_batch.hpp) on behalf of idle aggregates.
// For each command, the entity takes the latch of the aggregate's lock, assumes the aggregate's identity, and makes one attempt to decide
// the command. It never waits: a command that would have to wait stays undecided.
#include <boost/unordered/unordered_flat_set.hpp>

#include "actors/entity/ask_rounds.hpp"
#include "actors/entity/attempt_runner.hpp"
#include "actors/entity/entity.hpp"
#include "actors/execution/actor_scheduler.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {

// Returns the lock with its state loaded. Returns null for an outdated state, because only the aggregate's own actor may rebuild a state.
lock_ptr loaded(const entity_dependencies& shared, lock_ptr lock) {
  if (!lock || lock->is_loaded) return lock;
  const auto state = state_loader(shared, shared.system.contexts[lock->subject.context], lock->subject.id).read_if_current();
  if (!state) return nullptr;
  shared.transactions.set_loaded_state(*lock, *state);
  return lock;
}

std::optional<std::uint64_t> stored_id_of(const entity_dependencies& shared, const storage::address& a) {
  return a.key.empty() ? a.id : stored_id_of_key(shared.store, shared.system.contexts[a.context], a.key);
}

// Returns null for a new key, because only the partition supervisor may allocate an id.
lock_ptr lock_for_ask(const entity_dependencies& shared, const storage::address& a, std::uint64_t evictions) {
  auto& locks = shared.transactions.locks;
  if (auto lock = locks.find(a)) return lock;
  const auto id = stored_id_of(shared, a);
  return id ? locks.make_unless_evicted({a.context, *id, a.key}, evictions) : nullptr;
}

lock_ptr lock_for_line(const entity_dependencies& shared, const storage::address& a, partition_lease& lease) {
  return lease.while_valid([&] {
    auto& locks = shared.transactions.locks;
    if (auto lock = locks.find(a)) return lock;
    auto id = stored_id_of(shared, a);
    if (!id) id = shared.contexts[a.context].allocate_id(shared.system.contexts[a.context], shared.settings, a.key);
    return locks.make({a.context, *id, a.key}, {}, lease.guard);
  });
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
    const auto entries = std::span(batch.entries).first(std::min(batch.entries.size(), ask_batch::decided_max));
    auto locks = shared_.transactions.locks.find_all(entries);
    shared_.transactions.prefetch_states(locks);
    for (auto lock = locks.begin(); auto& e : entries) {
      e_.lock = std::move(*lock++);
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
    e_.lock = nullptr;
    thread_share_.release();
  }
  d->causes.clear();
  shared_.dispatcher.reply(*d, {});
}

void entity::decide_entry(delivery_ptr& d, ask_batch::entry& e, std::uint64_t evictions) {
  try {
    e_.lock = loaded(shared_, e_.lock ? std::move(e_.lock) : lock_for_ask(shared_, e.to, evictions));
    if (e_.try_take_latch()) {
      e_.entry = &e;
      d->to = e_.lock->subject;
      d->payload = e.command;
      d->seed = e.seed;
      d->trace.span_id = e.span_id;
      d->depends_on = 0;
      d->causes.clear();
      d->has_looked_up = false;
      d->own_time_since_us()->store(d->began_us, std::memory_order_relaxed);
      attempt_in_batch(d);
      if (e.reply) e_.record_wait(*d);
      if (e_.state.version > 0) shared_.transactions.locks.keep(e_.lock, e_.state);
    }
  } catch (const std::exception&) {}  // the entry stays undecided; the aggregate's own actor then gets the same failure, and reports it
  d->as<delivery::ask>().token = 0;
  e_.entry = nullptr;
  end_attempt_in_batch();
}

// After some lines, the entity sends the batch to itself, so that other actors can use the thread.
void entity::decide_lines(line_batch_ptr lines) {
  constexpr int lines_per_turn = 64;
  lines_ = lines.get();
  e_.decides_lines = true;
  bool goes_on = true;
  for (int left = lines_per_turn; goes_on && left > 0; --left) {
    lines->current = {lines->next_line()};
    goes_on = lines->current.line && decide_line(*lines, lines->current.line);
    if (goes_on) lines->current = {};
    // A line that needs its own actor must find the id of its new key, which only the lock knows so far.
    if (!goes_on && e_.lock) {
      shared_.transactions.snapshot(*e_.lock, nullptr, e_.state);
      if (e_.state.version == 0) lines->current.new_aggregate = e_.lock;
    }
    end_attempt_in_batch();
  }
  e_.decides_lines = false;
  lines_ = nullptr;
  goes_on ? send_to(caf::actor_cast<caf::actor>(this), std::move(lines)) : lines->end();
}

// Returns whether the line was appended.
bool entity::decide_line(const line_batch& of, delivery_ptr d) {
  const auto context = d->to.context;
  const auto& lease = of.leases[shared_.locations.queue_of(d->to).partition];
  const bool is_addressed = d->to.id != 0 || !d->to.key.empty();
  if (!lease || !is_addressed || shared_.dispatcher.is_closing() || !may_bypass_actors(shared_, context) ||
      !process::worker_pool::may_continue(actor_scheduler::group_of(context)))
    return false;
  try {
    e_.lock = loaded(shared_, lock_for_line(shared_, d->to, *lease));
    if (!e_.try_take_latch() || shared_.open_items.rule_on(*d, e_.lock->subject.id).is != open_item_guard::ruling::action::deliver)
      return false;
    d->to.id = e_.lock->subject.id;
    d->began_us = shared_.time.steady_us();
    d->acknowledged = false;
    e_.identity.guard = lease->guard;
    attempt_in_batch(d);
  } catch (const std::exception&) {}  // as in decide_entry()
  d->acknowledged = true;
  return d->as<delivery::request>().progress != completion::not_done;
}

void entity::attempt_in_batch(delivery_ptr& d) {
  d->span_id = new_span_id(e_.random);
  e_.identity.id = d->to.id;
  e_.identity.key = d->to.key;
  e_.identity.guard.where = shared_.locations.queue_of(d->to);
  e_.enter(*d);
  decision_ptr none;
  attempt_runner(e_, d, none, nullptr, nullptr).run();
}

void entity::end_attempt_in_batch() noexcept {
  e_.release_latch();
  e_.identity.gauge->aggregate = {};
}

}  // namespace crema::actors
