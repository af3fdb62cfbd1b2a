#include "actors/transactions/transaction_manager.hpp"

#include <algorithm>
#include <bit>
#include <limits>
#include <tuple>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/journal/stored_journal.hpp"

namespace crema::actors {

namespace {

std::shared_ptr<storage::journal_record> head_of(const storage::journal_record& r) {
  auto head = std::make_shared<storage::journal_record>();
  copy_origin(*head, r);
  head->partition = r.partition;
  head->at = r.at;
  head->subject = r.subject;
  head->caller_span = r.caller_span;
  return head;
}

std::vector<storage::stored_message> last_messages(const storage::journal_record& r, std::size_t count) {
  return {r.messages.end() - static_cast<std::ptrdiff_t>(count), r.messages.end()};
}

void add_remote_read(std::vector<remote_read>& all, const remote_read& read) {
  const auto is_same = [&](const remote_read& known) { return known.shard == read.shard && known.participation == read.participation; };
  if (std::ranges::none_of(all, is_same)) all.push_back(read);
}

storage::outbox_ref stored_ref(const intent& i) noexcept {
  return {{i.lock->subject.context, i.step.request.record->partition}, {i.stored, 0}};
}

// Begins the `commit` span of a participant's record whose coordinator is in another shard. Returns the callback that ends the span.
durable_callback commit_span(const step_dependencies& shared, storage::record_ptr r, std::string_view note) {
  return [&spans = shared.spans, r = std::move(r), note, began_us = shared.time.steady_us()] {
    spans.record_after(*r, "commit", r->subject.context, began_us, false, note);
  };
}

}  // namespace

transaction_manager::transaction_manager(const step_dependencies& shared, request_counts& requests, telemetry::metrics& metrics)
    : shared_(shared),
      requests_(requests),
      epoch_(shared.journal.durable()),
      repeats_(metrics.make_counter("crema_transaction_repeats_total", "Attempts of transactions that were aborted and run again")),
      deadlocks_(metrics.make_counter("crema_deadlocks_total", "Transactions that were aborted to resolve a deadlock")),
      dropped_(metrics.make_counter("crema_steps_dropped_total", "Provisional steps (intents) dropped because of an abort")),
      overlap_violations_(
          metrics.make_counter("crema_overlap_violations_total", "Commands declared to commute, but rejected at their commit")),
      collections_(shared.system.contexts.size()) {
  for (const auto& c : shared.system.contexts)
    waits_.push_back(c.state == nullptr ? telemetry::counter()
                                        : metrics.make_counter("crema_conflicts_total", "Commands that had to wait for another transaction",
                                                               {{"context", c.name}}));
  for (const auto& asker : shared.system.contexts)
    for (const auto* const command : asker.asks)
      if (const auto* const receiver = shared.system.receiver_of(*command)) collections_[receiver->index].is_asked = true;
}

void transaction_manager::recover() {
  for (auto& r : storage::read_open_records(*shared_.store.read(), shared_.types)) {
    if (r->intent) {
      recover_intent(std::move(r));
      continue;
    }
    const lock_guard held(mutex_);
    const auto c = commit_decisions_[r->sequence] = shared_transactions_[*r->commit_decision] =
        new_transaction(*r->commit_decision, {}, r->subject);
    c->state = transaction::phase::committed;
    c->commit_decision = r->open_ref();
    c->participants = std::move(r->participants);
    for (const auto& participant : r->participant_steps) c->shards |= bit_of(participant.shard);
    c->shards &= ~bit_of(shared_.settings.place.shard);
  }
}

// Neither the age of a transaction nor its shared locks are stored. A recovered transaction therefore counts as the youngest, and join()
// accepts no further asks for it.
void transaction_manager::recover_intent(std::shared_ptr<storage::journal_record> r) {
  auto& stored = *r->intent;
  unique_lock held(mutex_);
  const auto known = stored.transaction ? shared_transactions_.find(*stored.transaction) : shared_transactions_.end();
  const auto c = known != shared_transactions_.end() ? known->second
                                                     : new_transaction(stored.transaction.value_or(storage::transaction_id{}),
                                                                       {std::numeric_limits<std::int64_t>::max()}, stored.coordinator);
  const auto lock = make_lock_unless_evicted(r->subject, evictions());
  prepared_step step{.request = {.record = head_of(*r)}, .effects = stored.effects.size()};
  step.request.record->events = std::move(stored.events);
  step.request.record->messages = std::move(stored.effects);
  attach(*c, {lock, std::move(step), std::move(stored.command), nullptr, r->sequence});
  c->stored_intents.insert(participant_of(r->subject, r->sequence));
  if (stored.transaction) shared_transactions_[c->id] = c;
  held.unlock();
  if (!stored.transaction) apply_commit_decision(*c, r->coordinator.value_or(storage::record_ref{}), {});
}

storage::participant transaction_manager::participant_of(const storage::address& a, std::uint64_t stored_intent) const {
  return {{shared_.settings.place.shard, stored_intent}, shared_.types.contexts[a.context], a.id};
}

void transaction_manager::clear() {
  const lock_guard held(mutex_);
  for (const auto& [id, c] : std::exchange(shared_transactions_, {})) release(*c, transaction::phase::aborted);
  commit_decisions_.clear();
  cache_.drop_if([](const aggregate_lock&) { return true; });
}

// Transactions

transaction_age transaction_manager::next_age() noexcept { return {shared_.time.wall().ms, ++last_number_, shared_.settings.place.shard}; }

transaction_ptr transaction_manager::new_transaction(const storage::transaction_id& id, transaction_age age,
                                                     const storage::address& coordinator, std::int64_t participation) const {
  return std::make_shared<transaction>(id, age, storage::address{coordinator.context, coordinator.id, {}}, shared_.time.steady_ms(),
                                       participation);
}

transaction* transaction_manager::find_shared(const storage::transaction_id& id) const {
  const auto at = shared_transactions_.find(id);
  return at == shared_transactions_.end() ? nullptr : at->second.get();
}

void transaction_manager::notify(std::uint64_t shards, ask_message::item item) const {
  if (shards != 0) send_to(shared_.directory.ask_client.get(), transaction_notice{shards, std::move(item)});
}

transaction_ptr transaction_manager::begin(const storage::address& coordinator, transaction_age age, caf::actor entity) {
  auto c = new_transaction({shared_.settings.place.shard, epoch_, ++last_number_}, age, coordinator);
  c->coordinator_entity = std::move(entity);
  return c;
}

bool transaction_manager::add(transaction& to, intent&& step, const lock_view& seen, decision_latch::holder by) {
  const lock_guard held(mutex_);
  auto& lock = *step.lock;
  if (!to.is_open() || !lock.latch.is_held_by(by)) return false;
  if (lock.added != seen.added || !step.step.before.is_same(lock.intents.empty() ? lock.committed : lock.pending)) return false;
  const auto& context = shared_.system.contexts[lock.subject.context];
  step.changes_collection = changes_collection(context, lock.committed, step.step.before, step.step.after);
  if (step.changes_collection && is_locked_by_other(context.index, &to)) return false;
  if (step.changes_collection && context.is_reference_data) to.reference_use |= remote_work::changes_reference_data;
  const auto is_compatible = [&](const intent* other) { return other->owner == &to || (other->command && step.command); };
  assert_that((step.command && lock.exclusive == 0) || std::ranges::all_of(lock.intents, is_compatible),
              "the intents of different transactions share a lock only if all may overlap");
  lock.pending = step.pending = step.step.after;
  attach(to, std::move(step));
  return true;
}

void transaction_manager::attach(transaction& to, intent&& step) {
  auto& i = to.intents.emplace_back(std::move(step));
  i.owner = &to;
  i.lock->intents.push_back(&i);
  i.lock->exclusive += i.command ? 0U : 1U;
  ++i.lock->added;
  collections_[i.lock->subject.context].changing_intents += i.changes_collection ? 1U : 0U;
  to.has_steps = true;
}

// Prepares a step again, because the aggregate's state has changed since the step was decided. If `command` is empty, the step's original
// events are applied to the new state.
//
// `command` is set if the application has declared (with `overlaps`) that the command commutes with other commands. Its rule then runs
// again on the new state. If the rule now rejects the command, or decides something of another kind, that declaration was wrong, and the
// step keeps its original events.
transaction_manager::repeated_step transaction_manager::repeat(const storage::journal_record& r, std::size_t effects, const value& command,
                                                               const aggregate_state& before) const {
  const auto& context = shared_.system.contexts[r.subject.context];
  const process::step_label label{command ? command.type().name : "commit", context.name, r.subject.id,
                                  std::bit_cast<std::uint64_t>(r.trace.span_id)};
  const step_builder builder(shared_, context, label);
  const auto prepare = [&](const std::vector<value>& events, std::vector<storage::stored_message> own) {
    return builder.prepare(head_of(r), before, events, builder.folded(before.fields, events), std::move(own));
  };
  if (!command) return {prepare(r.events, last_messages(r, effects))};
  try {
    lookup_results unused;
    reference_data::reading references(*shared_.references, unused, false);
    const auto o = builder.decide(
        before, command, {r.at, {}, static_cast<std::int64_t>(r.subject.id), false, nullptr, {}, &references, r.principal}, r.trace);
    if (o && o->asks.empty() && o->events.empty() == r.events.empty() && !references.needs() && !references.failure())
      return {prepare(o->events, builder.effects_of(r, *o))};
  } catch (const std::exception&) {}  // if the rule throws, the step keeps its original events, as after a rejection
  return {prepare(r.events, last_messages(r, effects)), true};
}

// An intent was computed from a certain state of its aggregate, and that state may have changed since. This function computes each such
// intent again, from the state that will precede the intent in this commit. Returns false if the transaction has ended meanwhile, or must
// not commit.
bool transaction_manager::rebase_intents(transaction& c, unique_lock& held, bool is_committed) {
  for (auto at = c.intents.begin(); c.is_open() && at != c.intents.end();) {
    const auto lock = at->lock;
    const auto earlier = std::find_if(std::make_reverse_iterator(at), c.intents.rend(), [&](const intent& i) { return i.lock == lock; });
    const auto& expected = earlier != c.intents.rend() ? earlier->step.after : lock->committed;
    if (expected.fields && at->step.before.is_same(expected)) {
      ++at;
      continue;
    }
    if (!expected.fields) {
      load(*lock, held);
    } else {
      const auto [before, record, effects, command] = std::tuple(expected, *at->step.request.record, at->step.effects, at->command);
      held.unlock(mutex_);
      auto repeated = repeat(record, effects, command, before);
      held.lock(mutex_);
      if (!c.is_open()) return false;
      if (repeated.violates_overlap) {
        overlap_violations_.add();
        telemetry::log(telemetry::level::error,
                       is_committed ? "a command that is declared to overlap was rejected at its commit; its first decision is recorded"
                                    : "a command that is declared to overlap was rejected at its commit; its transaction runs again",
                       {{"aggregate", shared_.system.contexts[lock->subject.context].name + "/" + std::to_string(lock->subject.id)},
                        {"command", std::string(command.type().name)}});
        if (!is_committed) return false;
      }
      at->step = std::move(repeated.step);
    }
    // Start again, because other transactions may have committed while the mutex was released.
    at = c.intents.begin();
  }
  return c.is_open();
}

// The messages are sent while mutex_ is held, so that the messages of one aggregate keep their order, whichever actor commits its steps.
transaction_manager::commit_result transaction_manager::append(std::span<const placed_step> steps, timestamp at) {
  std::vector<append_request*> requests;
  requests.reserve(steps.size());
  std::vector<std::shared_ptr<const void>> announced;
  for (const auto& [lock, step] : steps) {
    auto& request = *requests.emplace_back(&step->request);
    auto& r = *request.record;
    const auto earlier = std::find_if(steps.rend() - std::ssize(requests) + 1, steps.rend(),
                                      [&r](const placed_step& other) { return other.step->request.record->subject == r.subject; });
    const auto& before = earlier != steps.rend() ? earlier->step->after : lock ? lock->committed : step->before;
    r.at = at;
    // Link the record to the aggregate's previous record. If that record is part of this same append, it has no sequence yet, and the
    // journal sets the link.
    if (r.writes_row()) r.previous = before.last_sequence;
    step->after.last_sequence = before.last_sequence;
    step->after.created = before.version == 0 && !r.events.empty() && shared_.keeps_creation_times ? at : before.created;
    request.derived.row.header.created = step->after.created;
    request.derived.pinned = lock;
    // Mark the id as recorded before the append, so that the aggregate's next activation reads its state row from the store.
    shared_.contexts[r.subject.context].recorded.add(r.subject.id);
    if (shared_.system.contexts[r.subject.context].is_reference_data && !r.events.empty())
      announced.push_back(shared_.references->announce_change({r.subject.context, r.subject.id}));
  }
  if (auto& first = requests.front()->on_durable; !announced.empty())
    first.insert(first.begin(), [all = shared_.references, until_durable = std::move(announced)] { all->note_commit(); });
  if (!shared_.open_items.append_steps(requests, shared_.dispatcher.timer_names())) return {};

  for (const auto& [lock, step] : steps) {
    const auto& r = *step->request.record;
    if (r.writes_row()) step->after.last_sequence = r.sequence;
    if (changes_collection(shared_.system.contexts[r.subject.context], step->before, step->before, step->after))
      collections_[r.subject.context].last_change.store(r.sequence, std::memory_order_relaxed);
    if (lock && r.writes_row()) lock->committed = step->after;
    shared_.dispatcher.dispatch_all(r);
  }
  return {false, requests.front()->record, requests.back()->record->sequence};
}

transaction_manager::commit_result transaction_manager::commit(const transaction_ptr& of, const lock_ptr& lock, const lock_view& seen,
                                                               prepared_step& own) {
  auto& r = *own.request.record;
  const placed_step first{lock, &own};
  unique_lock held(mutex_);
  if (of && !rebase_intents(*of, held, false)) {
    if (of->is_open()) of->must_repeat = true;
    abort_locked(*of);
    return {true};
  }
  if (is_locked_by_other(r.subject.context, of.get()) &&
      changes_collection(shared_.system.contexts[r.subject.context], own.before, own.before, own.after))
    return {true};
  if (lock && (lock->added != seen.added || !own.before.is_same(lock->committed))) return {true};
  if (lock) lock->reset_pending();
  if (!of) return append({&first, 1}, r.at);

  std::vector<placed_step> steps;
  steps.reserve(1 + of->intents.size());
  steps.push_back(first);
  assert_that(is_coordinated_here(*of) && of->is_open(), "only its coordinator commits a transaction, and only once");
  for (auto& i : of->intents) {
    assert_that(i.stored == 0, "an intent in its coordinator's shard exists only in memory");
    steps.push_back({i.lock, &i.step});
  }
  std::uint64_t to_notify = 0;
  for (const auto& stored : of->stored_intents) {
    r.participant_steps.push_back(stored.intent);
    own.request.not_before = std::max(own.request.not_before, stored.intent.sequence + 1);
    to_notify |= bit_of(stored.intent.shard);
  }
  if (to_notify != 0) {
    for (const auto& local : steps) r.participants.push_back(participant_of(local.step->request.record->subject, 0));
    r.participants.insert(r.participants.end(), of->stored_intents.begin(), of->stored_intents.end());
    of->participants = r.participants;
    r.commit_decision = of->id;
    own.request.deferrable = false;
    // The commit decision is sent before the response, so that the client's next request rarely has to wait for the participants' locks.
    own.request.on_durable.insert(own.request.on_durable.begin(),
                                  [this, id = of->id] { send_to(shared_.directory.ask_client.get(), transaction_committed{id}); });
  }
  auto done = append(steps, r.at);
  if (!done.coordinator) return done;
  release(*of, transaction::phase::committed);
  of->commit_decision = r.open_ref();
  if (to_notify != 0)
    commit_decisions_[r.sequence] = of;
  else if (of->shards != 0)
    shared_transactions_.erase(of->id);
  of->shards = to_notify;
  return done;
}

void transaction_manager::abort(transaction& c) {
  if (!c.is_open()) return;
  const lock_guard held(mutex_);
  abort_locked(c);
}

void transaction_manager::repeat_transactions_across_shards() {
  const lock_guard held(mutex_);
  std::vector<transaction_ptr> open;
  for (const auto& [id, c] : shared_transactions_)
    if (is_coordinated_here(*c) && c->is_open()) open.push_back(c);
  for (const auto& c : open) {
    c->must_repeat = true;
    abort_locked(*c);
  }
}

// Aborts a transaction while mutex_ is held. An abort need not be durable, because the transaction can never commit now, so the other
// shards are told at once. A shard that misses the notice learns of the abort when it next asks for the outcome.
void transaction_manager::abort_locked(transaction& c) {
  if (!c.is_open()) return;
  const auto keeps_alive = c.shared_from_this();
  for (const auto& i : c.intents) {
    dropped_.add();
    if (i.stored == 0) continue;
    const auto r = shared_.records.new_record(i.lock->subject);
    r->partition = i.step.request.record->partition;
    r->consumed = {stored_ref(i)};
    copy_origin(*r, *i.step.request.record);
    append_request request{.record = r, .deferrable = true};
    request.derived.pinned = i.lock;
    shared_.journal.append(std::move(request));
  }
  if (c.must_repeat || c.failure) c.watchers.push_back(c.coordinator_entity);
  release(c, transaction::phase::aborted);
  // While this shard stops, the abort is sent to all shards, not only to the shards in `c.shards`. A participant may have sent an ask to a
  // third shard, of which the coordinator does not know. Once this shard has stopped, the third shard could no longer ask for the
  // transaction's outcome.
  if (is_coordinated_here(c)) notify(is_winding_down_ && c.shards != 0 ? ~std::uint64_t{0} : c.shards, {ask_message::kind::abort, c.id});
  shared_transactions_.erase(c.id);
}

// Sending asks to other shards

bool transaction_manager::enlist_shard(const transaction_ptr& c, shard_id to) {
  const lock_guard held(mutex_);
  if (!c->is_open() || (is_winding_down_ && !shared_transactions_.contains(c->id))) return false;
  c->shards |= bit_of(to);
  shared_transactions_.try_emplace(c->id, c);
  return true;
}

std::uint64_t transaction_manager::wind_down() {
  const lock_guard held(mutex_);
  is_winding_down_ = true;
  std::uint64_t shards = 0;
  for (const auto& [id, c] : shared_transactions_)
    if (is_coordinated_here(*c)) shards |= c->shards;
  return shards;
}

void transaction_manager::add_remote_work(transaction& c, const remote_work& work) {
  const lock_guard held(mutex_);
  if (!c.is_open()) return;
  c.stored_intents.insert(work.intents.begin(), work.intents.end());
  for (const auto& stored : work.intents) c.shards |= bit_of(stored.intent.shard);
  if (!work.intents.empty()) c.has_steps = true;
  for (const auto& read : work.reads) {
    c.shards |= bit_of(read.shard);
    add_remote_read(c.remote_reads, read);
    c.has_remote_reads = true;
  }
  c.reference_use |= work.reference_use;
}

std::vector<remote_read> transaction_manager::remote_reads_of(const transaction& c) {
  const lock_guard held(mutex_);
  return c.remote_reads;
}

bool transaction_manager::may_commit(const storage::transaction_id& id, shard_id from, bool has_waited, const decision_waits& own_waits) {
  const lock_guard held(mutex_);
  auto* const c = find_shared(id);
  if (c == nullptr) return false;
  if (!c->is_open()) return true;
  c->shards |= bit_of(from);
  if (has_waited) c->has_waited = true;
  add_own_waits(*c, own_waits);
  return true;
}

std::vector<transaction_manager::unconfirmed_commit_decision> transaction_manager::unconfirmed_commit_decisions(
    std::optional<storage::transaction_id> only) {
  const lock_guard held(mutex_);
  std::vector<unconfirmed_commit_decision> all;
  const auto add = [&](const transaction& c) {
    if (c.state == transaction::phase::committed && c.commit_decision.id.sequence < shared_.journal.durable())
      all.push_back({c.id, c.commit_decision.id.sequence, c.shards, encode_participants(c.participants)});
  };
  if (!only)
    for (const auto& [sequence, c] : commit_decisions_) add(*c);
  else if (const auto at = shared_transactions_.find(*only); at != shared_transactions_.end())
    add(*at->second);
  return all;
}

void transaction_manager::confirm(shard_id by, std::span<const storage::transaction_id> transactions) {
  std::vector<storage::outbox_ref> ended;
  unique_lock held(mutex_);
  for (const auto& id : transactions) {
    const auto at = shared_transactions_.find(id);
    if (at == shared_transactions_.end() || at->second->state != transaction::phase::committed || (at->second->shards &= ~bit_of(by)) != 0)
      continue;
    const auto c = std::move(shared_transactions_.extract(at).mapped());
    const auto erased = commit_decisions_.erase(ended.emplace_back(c->commit_decision).id.sequence);
    assert_that(erased == 1, "a commit decision is kept until all shards have confirmed it");
  }
  held.unlock();
  if (ended.empty()) return;
  const auto r = shared_.records.new_record({});
  r->consumed = std::move(ended);
  shared_.journal.append({.record = r, .deferrable = true, .is_control_record = true});
}

// Taking part in transactions of other shards

transaction_ptr transaction_manager::join(const storage::transaction_id& id, transaction_age age, const storage::address& coordinator,
                                          std::int64_t participation) {
  const lock_guard held(mutex_);
  auto at = shared_transactions_.find(id);
  if (at == shared_transactions_.end() && id.shard != shared_.settings.place.shard)
    at = shared_transactions_.emplace(id, new_transaction(id, age, coordinator, participation)).first;
  // Each ask carries the age of its transaction, but that age is not stored on disk. So if this shard knows the transaction with a
  // different age, this shard has recovered the transaction after a restart. The transaction has then lost its shared locks, and must not
  // continue.
  if (at == shared_transactions_.end() || at->second->age != age) return nullptr;
  ++at->second->open_asks;
  return at->second;
}

std::optional<transaction_manager::stored_steps> transaction_manager::leave(transaction& c,
                                                                            std::optional<storage::record_ref> reservation) {
  const lock_guard held(mutex_);
  stored_steps result;
  assert_that(c.open_asks > 0, "each ask that has joined a transaction leaves it once");
  --c.open_asks;
  if (!c.is_open()) return std::nullopt;
  if (is_coordinated_here(c)) return result;
  for (auto& i : c.intents) {
    if (i.stored != 0 || !reservation) continue;
    const auto& step = *i.step.request.record;
    const auto r = head_of(step);
    r->previous = i.step.before.last_sequence;
    r->version = i.lock->committed.version;
    r->intent = storage::intent{c.id, c.coordinator, *reservation, i.command, step.events, last_messages(step, i.step.effects)};
    if (!shared_.journal.append({.record = r, .on_durable = {commit_span(shared_, r, "intent")}, .deferrable = true})) return std::nullopt;
    result.last_appended = i.stored = r->sequence;
    c.stored_intents.insert(participant_of(r->subject, i.stored));
  }
  result.work = {c.stored_intents, c.remote_reads, c.reference_use};
  if (!c.reads.empty() || !c.locked_collections.empty()) {
    const auto context = c.reads.empty() ? c.locked_collections.front() : c.reads.front()->lock->subject.context;
    add_remote_read(result.work.reads, {shared_.settings.place.shard, c.participation, context});
  } else if (c.intents.empty() && c.open_asks == 0) {
    // The transaction holds nothing in this shard, so the shard can forget it.
    abort_locked(c);
  }
  return result;
}

// The coordinator validates a transaction only after the transaction has acquired all its locks. So the shared locks in this shard are no
// longer needed, and can be released. If the transaction also has intents here, the shared locks are kept until the commit decision, which
// will arrive soon.
bool transaction_manager::validate(const storage::transaction_id& id, std::int64_t participation) {
  const lock_guard held(mutex_);
  auto* const c = find_shared(id);
  if (c == nullptr || is_coordinated_here(*c) || c->participation != participation) return false;
  if (c->intents.empty() && c->open_asks == 0) abort_locked(*c);
  return true;
}

// This function may drop the transaction's shared locks. That is safe at any time, because the coordinator validates them before it
// commits, and runs the transaction again if they are gone.
void transaction_manager::note_inquiry(transaction& c, bool coordinator_restarts) {
  const lock_guard held(mutex_);
  ++c.unanswered_inquiries;
  c.coordinator_restarts = coordinator_restarts;
  if (c.is_in_doubt() && c.intents.empty() && c.open_asks == 0) return abort_locked(c);
  if (!c.watchers.empty()) search_from(c, true);  // search again, because an earlier probe may have been lost
}

void transaction_manager::note_undecided(const storage::transaction_id& id) {
  const lock_guard held(mutex_);
  if (auto* const c = find_shared(id)) c->unanswered_inquiries = 0;
}

std::optional<std::uint64_t> transaction_manager::apply_commit_decision(const storage::transaction_id& id,
                                                                        std::optional<storage::record_ref> coordinator,
                                                                        std::vector<storage::participant> participants) {
  unique_lock held(mutex_);
  const auto at = shared_transactions_.find(id);
  if (at == shared_transactions_.end() || is_coordinated_here(*at->second)) return 0;
  const auto c = at->second;
  if (!coordinator) abort_locked(*c);
  held.unlock();
  return coordinator ? apply_commit_decision(*c, *coordinator, std::move(participants)) : 0;
}

std::optional<std::uint64_t> transaction_manager::apply_commit_decision(transaction& c, storage::record_ref coordinator,
                                                                        std::vector<storage::participant> participants) {
  unique_lock held(mutex_);
  if (!rebase_intents(c, held, true)) return 0;
  std::vector<placed_step> steps;
  for (auto& i : c.intents) {
    assert_that(i.stored != 0, "a transaction commits only after all of its intents in other shards are durable");
    auto& request = i.step.request;
    request.record->consumed = {stored_ref(i)};
    if (coordinator.sequence != 0) request.record->coordinator = coordinator;
    request.not_before = coordinator.sequence + 1;
    request.deferrable = true;  // the stored intent already makes the step durable, so it can share a later commit
    request.on_durable.push_back(commit_span(shared_, request.record, {}));
    steps.push_back({i.lock, &i.step});
  }
  if (!steps.empty()) steps.front().step->request.record->participants = std::move(participants);
  const auto appended = steps.empty() ? commit_result{} : append(steps, shared_.records.now());
  if (!steps.empty() && !appended.coordinator) return std::nullopt;
  release(c, transaction::phase::committed);
  shared_transactions_.erase(c.id);
  return appended.last_sequence;
}

std::uint64_t transaction_manager::decided_before(std::uint16_t context) {
  const lock_guard held(mutex_);
  auto first = shared_.journal.next_sequence();
  for (const auto& [id, c] : shared_transactions_)
    for (const auto& i : c->intents)
      if (i.stored != 0 && i.lock->subject.context == context) first = std::min(first, i.stored);
  return first;
}

std::vector<transaction_ptr> transaction_manager::joined_transactions() {
  const lock_guard held(mutex_);
  std::vector<transaction_ptr> all;
  for (const auto& [id, c] : shared_transactions_)
    if (!is_coordinated_here(*c)) all.push_back(c);
  return all;
}

}  // namespace crema::actors
