#include "actors/transactions/transaction_manager.hpp"

#include <algorithm>
#include <utility>

#include "actors/transactions/steps/repeated_step.hpp"
#include "actors/transactions/steps/state_loader.hpp"
#include "core/base/process/assertion.hpp"
#include "kernel/probes.hpp"
#include "storage/journal/stored_journal.hpp"

namespace crema::actors {

namespace {

storage::outbox_ref stored_ref(const pending_step& i) noexcept {
  return {{i.lock->subject.context, i.request.record->partition}, {i.stored, 0}};
}

// Begins the `commit` span of a participant's record whose coordinator is in another shard. Returns the callback that ends the span.
durable_callback commit_span(const step_dependencies& shared, storage::record_ptr r, std::string_view note) {
  return [&spans = shared.spans, r = std::move(r), note, began_us = shared.time.steady_us()] {
    spans.record_after(*r, "commit", r->subject.context, began_us, false, note);
  };
}

std::uint64_t other_owners_of_lookups(const step_dependencies& shared) {
  std::uint64_t owners = 0;
  for (const auto& context : shared.system.contexts)
    if (is_looked_up(context)) owners |= owners_of(context, shared.settings.place.shards);
  return owners & ~kernel::bit_of(shared.settings.place.shard);
}

}  // namespace

transaction_manager::transaction_manager(const step_dependencies& shared, request_counts& requests, telemetry::metrics& metrics)
    : locks(shared),
      shared_(shared),
      requests_(requests),
      epoch_(shared.journal.durable()),
      repeats_(metrics.make_counter("crema_transaction_repeats_total", "Attempts of transactions that were aborted and run again")),
      deadlocks_(metrics.make_counter("crema_deadlocks_total", "Transactions that were aborted to resolve a deadlock")),
      dropped_(metrics.make_counter("crema_steps_dropped_total", "Provisional steps (intents) dropped because of an abort")),
      refuted_overlaps_(metrics.make_counter("crema_overlap_violations_total",
                                             "Transactions that ran again without overlap, because a tentative step did not hold")),
      kernel_(shared.settings.place.shard, shared.system.contexts.size(), other_owners_of_lookups(shared),
              process::mix(process::mix(epoch_, shared.settings.place.shard), 0)) {
  for (const auto& c : shared.system.contexts)
    waits_.push_back(c.state == nullptr ? telemetry::counter()
                                        : metrics.make_counter("crema_conflicts_total", "Commands that had to wait for another transaction",
                                                               {{"context", c.name}}));
}

void transaction_manager::recover() {
  for (auto& r : storage::read_open_records(*shared_.store.read(), shared_.types)) {
    if (r->intent) {
      recover_intent(r);
      continue;
    }
    std::uint64_t shards = 0;
    for (const auto& step : r->participant_steps) shards |= kernel::bit_of(step.shard);
    const auto t = std::make_shared<transaction>(*r->commit_decision, kernel::transaction_age{}, r->subject, shared_.time.steady_ms());
    with([&](kernel::protocol& shard) { shard.coordinator.add_recovered(t, r->open_ref(), std::move(r->participants), shards); });
  }
}

void transaction_manager::recover_intent(const std::shared_ptr<storage::journal_record>& r) {
  auto& stored = *r->intent;
  const auto& context = shared_.system.contexts[r->subject.context];
  auto step = std::make_unique<pending_step>();
  step->lock = locks.make_unless_evicted(r->subject, locks.evictions());
  step->command = std::move(stored.command);
  step->stored = r->sequence;
  step->effects = stored.effects.size();
  step->request.record = head_of(*r);
  step->request.record->events = std::move(stored.events);
  step->request.record->messages = std::move(stored.effects);
  const auto t = with([&](kernel::protocol& shard) {
    auto of =
        shard.participant.add_recovered(stored.transaction, stored.coordinator, std::move(step), context.id, shared_.time.steady_ms());
    if (is_looked_up(context)) shard.copies.invalidate(*of, shard.transactions.here(), context.index, row_name_of(context, r->subject));
    return of;
  });
  if (!stored.transaction) record_steps(t, r->coordinator.value_or(storage::record_ref{}), {}, predecessors::have_committed);
}

void transaction_manager::clear() {
  with([](kernel::protocol& shard) { shard.transactions.clear(); });
  locks.clear();
}

void transaction_manager::perform_effects() {
  auto& out = kernel_.out;
  for (const auto& dropped : out.dropped) {
    dropped_.add();
    if (dropped->stored == 0) continue;
    const auto& i = pending_step::of(*dropped);
    const auto r = shared_.records.new_record(i.lock->subject);
    r->partition = i.request.record->partition;
    r->consumed = {stored_ref(i)};
    copy_origin(*r, *i.request.record);
    append_request request{.record = r, .deferrable = true};
    request.derived.pinned = i.lock;
    shared_.journal.append(std::move(request));
  }
  for (const auto& w : out.woken)
    send_to(caf::actor_cast<caf::actor>(static_cast<const watching_actor&>(*w).address),
            locks_changed{});  // NOLINT(*-static-cast-downcast)
  if (!out.notices.empty() || !out.inquiries.empty() || out.starts_resend_timer)
    send_to(shared_.directory.ask_client.get(),
            transaction_notices{std::move(out.notices), std::move(out.inquiries), out.starts_resend_timer});
  for (; out.deadlocks > 0; --out.deadlocks) {
    deadlocks_.add();
    requests_.note_deadlock();
  }
  for (; out.indirect_waits > 0; --out.indirect_waits) requests_.note_indirect_wait();
  if (out.refreshes_copies) shared_.references->wake_copier();
  out = {};
}

void transaction_manager::set_loaded_state(aggregate_lock& lock, const aggregate_state& committed) {
  const lock_guard held(mutex_);
  if (lock.is_loaded) return;
  lock.committed = committed;
  lock.is_loaded = true;
}

void transaction_manager::prefetch_states(std::span<const lock_ptr> of) {
  if (of.size() < 2) return;
  const lock_guard held(mutex_);
  for (const auto& lock : of)
    if (lock)
      if (const auto* const state = static_cast<const char*>(lock->committed.fields.data())) {
        __builtin_prefetch(state - 1, 1);  // the count of its owners precedes it
        __builtin_prefetch(state + 63);
      }
}

kernel::lock_view transaction_manager::snapshot(const aggregate_lock& lock, const transaction* own, aggregate_state& state) {
  assert_that(lock.is_loaded, "an entity loads a lock before it looks at it");
  const lock_guard held(mutex_);
  const auto seen = kernel::lock_table::view(lock, own);
  state = seen.has_own && !seen.has_others ? kernel::lock_table::final_state(lock) : lock.committed;
  return seen;
}

kernel::transaction_age transaction_manager::next_age() noexcept {
  return {shared_.time.wall().ms, ++last_number_, shared_.settings.place.shard};
}

transaction_ptr transaction_manager::begin(const storage::address& coordinator, kernel::transaction_age age, kernel::watcher_ptr entity) {
  auto t = std::make_shared<transaction>(storage::transaction_id{shared_.settings.place.shard, epoch_, ++last_number_}, age, coordinator,
                                         shared_.time.steady_ms());
  t->coordinator_entity = std::move(entity);
  return t;
}

void transaction_manager::abort(transaction& t) {
  if (t.is_open()) with([&](kernel::protocol& shard) { shard.transactions.abort(t); });
}

// The messages are sent while mutex_ is held, so that the messages of one aggregate keep their order, whichever actor commits its steps.
transaction_manager::commit_result transaction_manager::append(std::span<const placed_step> steps, timestamp at, const transaction* of) {
  std::vector<append_request*> requests;
  requests.reserve(steps.size());
  std::vector<std::shared_ptr<const void>> announced;
  for (const auto& [lock, request, change] : steps) {
    requests.push_back(&request);
    auto& r = *request.record;
    const auto earlier = std::find_if(steps.rend() - std::ssize(requests) + 1, steps.rend(),
                                      [&r](const placed_step& other) { return other.request.record->subject == r.subject; });
    const auto& before = earlier != steps.rend() ? earlier->change.after : lock ? lock->committed : change.before;
    r.at = at;
    // Link the record to the aggregate's previous record. If that record is part of this same append, it has no sequence yet, and the
    // journal sets the link.
    if (r.writes_row()) r.previous = before.last_sequence;
    change.after.last_sequence = before.last_sequence;
    change.after.created = before.version == 0 && !r.events.empty() && shared_.keeps_creation_times ? at : before.created;
    request.derived.row.header.created = change.after.created;
    request.derived.pinned = lock;
    // Mark the id as recorded before the append, so that the aggregate's next activation reads its state row from the store.
    shared_.contexts[r.subject.context].recorded.add(r.subject.id);
    if (shared_.system.contexts[r.subject.context].is_reference_data && !r.events.empty())
      announced.push_back(shared_.references->announce_change({r.subject.context, r.subject.id}));
  }
  auto& first = requests.front()->on_durable;
  if (of != nullptr && of->changes_own_rows)
    first.insert(first.begin(), [this, id = of->id] { with([&](kernel::protocol& shard) { shard.copies.note_durable(id, shard.out); }); });
  if (!announced.empty())
    first.insert(first.begin(), [all = shared_.references, until_durable = std::move(announced)] { all->note_commit(); });
  if (!shared_.open_items.append_steps(requests, shared_.dispatcher.timer_names())) return {};

  for (const auto& [lock, request, change] : steps) {
    const auto& r = *request.record;
    if (r.writes_row()) change.after.last_sequence = r.sequence;
    if (const auto& context = shared_.system.contexts[r.subject.context]; context.is_searched && !r.events.empty()) {
      kernel_.locks.ranges.note_appended(r.subject, change, r.sequence, shared_.journal.durable());
      if (context.placement_field && shared_.locations.is_stray(context, change.after.fields))
        kernel_.locks.ranges.note_stray(context.index);
    }
    if (lock && r.writes_row()) lock->committed = change.after;
    shared_.dispatcher.dispatch_all(r);
  }
  return {commit_result::status::appended, requests.front()->record, requests.back()->record->sequence};
}

transaction_manager::commit_result transaction_manager::commit(const commit_request& what, built_step& own) {
  return with([&](kernel::protocol& shard) -> commit_result {
    using enum commit_result::status;
    const auto& of = what.of;
    const auto& lock = what.lock;
    auto& r = *own.request.record;
    if (of && !of->is_open()) return {outdated};
    if (what.latched_by != nullptr && !lock->latch.is_held_by(what.latched_by)) return {outdated};
    if (what.has_unprepared_steps && !kernel::lock_table::are_exact(*of)) return {inexact};
    if (has_locked_ranges(r.subject.context) && !shard.locks.ranges.searchers_of(r.subject, own, of.get()).empty()) return {outdated};
    if (lock && (lock->added != what.seen.added || !own.before.is_same(lock->committed))) return {outdated};
    if (what.unlocked_lookups != nullptr && !shard.copies.lock(nullptr, *what.unlocked_lookups).is_locked()) return {outdated};
    if (lock) lock->reset_pending();
    const placed_step first{lock, own.request, own};
    if (!of) return append({&first, 1}, r.at, nullptr);

    assert_that(what.has_unprepared_steps || of->tentative == 0, "a coordinator knows of each tentative step");
    std::vector<placed_step> steps;
    steps.reserve(1 + of->intents.size());
    steps.push_back(first);
    for (const auto& i : of->intents) {
      assert_that(i->stored == 0, "an intent in its coordinator's shard exists only in memory");
      steps.push_back({i->lock, pending_step::of(*i).request, *i});
    }
    if (const auto& remote = of->remote.intents; !remote.empty()) {
      for (const auto& stored : remote) {
        r.participant_steps.push_back(stored.intent);
        own.request.not_before = std::max(own.request.not_before, stored.intent.sequence + 1);
      }
      for (const auto& local : steps) {
        const auto& subject = local.request.record->subject;
        r.participants.push_back({{of->id.shard, 0}, shared_.types.contexts[subject.context], subject.id});
      }
      r.participants.insert(r.participants.end(), remote.begin(), remote.end());
      r.commit_decision = of->id;
      own.request.deferrable = false;
      // The commit decision is sent before the response, so that the client's next request rarely has to wait for the participants' locks.
      own.request.on_durable.insert(own.request.on_durable.begin(),
                                    [this, id = of->id] { send_to(shared_.directory.ask_client.get(), transaction_committed{id}); });
    }
    auto participants = r.participants;
    auto done = append(steps, r.at, of.get());
    if (done.coordinator) shard.coordinator.commit(of, r.open_ref(), std::move(participants));
    return done;
  });
}

void transaction_manager::confirm(shard_id by, std::span<const storage::transaction_id> transactions) {
  auto ended = with([&](kernel::protocol& shard) { return shard.coordinator.confirm(by, transactions); });
  if (ended.empty()) return;
  const auto r = shared_.records.new_record({});
  r->consumed = std::move(ended);
  shared_.journal.append({.record = r, .deferrable = true, .is_control_record = true});
}

bool transaction_manager::store_intents(kernel::protocol& shard, transaction& t) {
  for (auto* const due : shard.participant.intents_to_store(t)) {
    const auto& i = pending_step::of(*due);
    const auto& step = *i.request.record;
    const auto r = head_of(step);
    r->previous = i.before.last_sequence;
    r->version = i.lock->committed.version;
    r->intent = storage::intent{t.id, t.coordinator, t.reservation, {}, step.events, last_messages(step, i.effects)};
    if (!shared_.journal.append({.record = r, .on_durable = {commit_span(shared_, r, "intent")}, .deferrable = true})) return false;
    shard.participant.note_stored(*due, r->sequence, shared_.types.contexts[r->subject.context]);
  }
  return true;
}

std::optional<std::uint64_t> transaction_manager::apply_commit_decision(const storage::transaction_id& id, storage::record_ref coordinator,
                                                                        std::vector<storage::participant> participants,
                                                                        predecessors earlier) {
  const auto t = with([&](kernel::protocol& shard) { return shard.participant.find(id); });
  return t ? record_steps(t, coordinator, std::move(participants), earlier) : 0;
}

// Gives states and complete records to the intents that were recovered without them, or whose aggregate is not in the expected state. The
// transaction's intents are the first at their aggregates, so no other commit changes these states meanwhile.
void transaction_manager::rebuild_recovered_steps(const transaction& t) {
  struct outdated_step {
    pending_step* step = nullptr;
    lock_ptr lock;
    aggregate_state before;
    step_copy copy;
  };
  const auto find_outdated = [&](kernel::protocol&) -> std::optional<outdated_step> {
    for (auto at = t.intents.begin(); at != t.intents.end(); ++at) {
      auto& i = pending_step::of(**at);
      const auto earlier = std::find_if(std::make_reverse_iterator(at), t.intents.rend(), [&](const auto& e) { return e->lock == i.lock; });
      const auto& expected = earlier != t.intents.rend() ? (*earlier)->after : i.lock->committed;
      if (!i.before.fields || i.before.version != expected.version)
        return outdated_step{&i, i.lock, expected, {*i.request.record, i.effects, i.command}};
    }
    return std::nullopt;
  };
  while (const auto found = with(find_outdated)) {
    if (!found->before.fields) {
      state_loader loader(shared_, shared_.system.contexts[found->lock->subject.context], found->lock->subject.id);
      std::optional<aggregate_state> state;
      while (!state) state = loader.advance();
      set_loaded_state(*found->lock, *state);
      continue;
    }
    auto repeated = repeat_step(shared_, found->copy, found->before);
    with([&](kernel::protocol&) {
      if (t.is_open()) found->step->assign(std::move(repeated.step));
    });
  }
}

// A transaction commits only after its predecessors. So if their decisions will not come, as after a loss of data, they can be inferred.
std::optional<std::uint64_t> transaction_manager::record_steps(const transaction_ptr& t,
                                                               storage::record_ref coordinator,  // NOLINT(*-recursion)
                                                               std::vector<storage::participant> participants, predecessors earlier) {
  const auto first_ahead = [&](kernel::protocol&) {
    auto* const found = kernel::lock_table::first_ahead_of(*t);
    return found != nullptr ? found->shared_from_this() : nullptr;
  };
  while (const auto predecessor = with(first_ahead)) {
    kernel::reach(kernel::probe::decision_out_of_order);
    if (earlier == predecessors::have_own_decisions || !record_steps(predecessor, {}, {}, earlier)) return std::nullopt;
  }
  rebuild_recovered_steps(*t);
  return with([&](kernel::protocol& shard) -> std::optional<std::uint64_t> {
    if (!t->is_open()) return 0;
    std::vector<placed_step> steps;
    for (const auto& stored : t->intents) {
      auto& i = pending_step::of(*stored);
      i.request.record->consumed = {stored_ref(i)};
      if (coordinator.sequence != 0) i.request.record->coordinator = coordinator;
      i.request.not_before = coordinator.sequence + 1;
      i.request.deferrable = true;  // the stored intent already makes the step durable, so it can share a later commit
      i.request.on_durable.push_back(commit_span(shared_, i.request.record, {}));
      steps.push_back({i.lock, i.request, i});
    }
    if (steps.empty()) {
      shard.transactions.abort(*t);  // it has only read here
      return 0;
    }
    steps.front().request.record->participants = std::move(participants);
    const auto appended = append(steps, shared_.records.now(), t.get());
    if (!appended.coordinator) return std::nullopt;
    shard.participant.commit(t);
    return appended.last_sequence;
  });
}

std::uint64_t transaction_manager::decided_before(std::uint16_t context) {
  return with([&](kernel::protocol& shard) { return shard.participant.oldest_intent(context).value_or(shared_.journal.next_sequence()); });
}

std::vector<transaction_manager::held_lock> transaction_manager::held_locks() {
  const auto all_locks = locks.all();
  const auto now = shared_.time.wall();
  const auto began = [&](const transaction& t) { return timestamp{now.ms - (shared_.time.steady_ms() - t.since_ms)}; };
  return with([&](kernel::protocol& shard) {
    std::vector<held_lock> all;
    for (const auto& lock : all_locks) {
      const auto& [waiting, oldest, deciding] = lock->waiting;
      if (deciding) all.push_back({lock->subject, deciding, began(*deciding), waiting, oldest});
      for (auto* const i : lock->intents)
        all.push_back({lock->subject, i->owner->shared_from_this(), pending_step::of(*i).request.record->at, waiting, oldest});
      for (const auto& read : lock->readers) all.push_back({lock->subject, read->owner, read->at, waiting, oldest});
    }
    for (const auto& context : shared_.system.contexts)
      for (const auto* const range : shard.locks.ranges.locks_of(context.index))
        all.push_back({{context.index, 0, {}}, range->owner->shared_from_this(), began(*range->owner), 0, nullptr});
    return all;
  });
}

}  // namespace crema::actors
