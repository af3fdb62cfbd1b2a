// How an entity turns a decision into a record or an intent, and when it responds to the caller.
#include <algorithm>

#include "actors/entity/entity.hpp"
#include "core/encoding/reply_codec.hpp"
#include "core/messages/idempotency.hpp"
#include "storage/layout/imported_lines.hpp"

namespace crema::actors {

namespace {

bool is_stored(const idempotency_key& key, const storage::snapshot& now) {
  return key.is_of_import ? storage::imported_lines::contains(now, key) : now.get(storage::table::idempotency, stored_key(key)).has_value();
}

}  // namespace

std::shared_ptr<storage::journal_record> entity::make_record(const delivery& d, timestamp at) const {
  auto record = std::make_shared<storage::journal_record>();
  auto& r = *record;
  r.partition = identity_.guard.where.partition;
  r.at = at;
  r.subject = self();
  r.version = state_.version;
  r.causation = d.causation;
  r.correlation = d.correlation;
  r.principal = d.principal;
  r.trace = own_span_;
  if (d.is<delivery::ask>())
    r.caller_span = d.as<delivery::ask>().caller_span;
  else if (!d.causes.empty())
    r.causes = d.causes;
  if (d.is_durable()) r.consumed.push_back(d.ref());
  if (d.is_replay()) r.dead_letters_removed.push_back(d.as<delivery::request>().replays);
  return record;
}

// A decision without events may still need a record: to consume a durable message, to store an idempotency key with its response, or to
// commit the steps of the participants.
entity::progress entity::record(const delivery_ptr& d, const transaction_ptr& of, outcome& o, value next, const lock_view& seen,
                                timestamp at) {
  const bool is_asked = d->is<delivery::ask>(), is_step = !o.events.empty() || o.has_effects();
  if (is_asked && !is_step) {
    // With several shards, store the aggregate's last record as a cause, so that this read is ordered after that record. With one shard,
    // the order of the journal already shows this.
    if (const auto in = shared_.settings.place; in.shards > 1 && state_.last_sequence != 0)
      d->causes.push_back({in.shard, state_.last_sequence});
    return reply(*d, std::move(o.answer));
  }
  // A write request that happens to change nothing still stores its idempotency key. Otherwise a late copy of the request could undo a
  // later change. The key is not stored if the rule changed nothing and returned an answer, because such a request is a read.
  const auto key = d->idempotency();
  const bool has_effect = is_step || d->is_durable() || d->is_replay() || d->is_import() || (of && of->has_steps);
  if (!has_effect && (!key || o.answer || !state_.exists())) {
    append_request barrier{.guard = identity_.guard};
    respond_when_durable(barrier, d, state_, std::move(o.answer));
    const auto written = shared_.journal.append(std::move(barrier));
    note_appended(*d, written, written ? written->sequence : 0);
    record_handled(*d, false);
    return progress::done;
  }

  auto answer = o.answer || o.events.empty() ? o.answer : o.events.front();
  auto head = make_record(*d, at);
  head->seed = d->seed ? d->seed : shared_.dispatcher.new_seed(at);
  head->is_by_owner = d->is<delivery::request>() && !d->as<delivery::request>().owners.empty();
  head->is_failure = d->is<delivery::request>() && d->as<delivery::request>().is_failure;
  head->idempotency = key;
  if (key && !key->is_of_import) head->answer = encode_answer(o.answer);
  auto effects = steps().effects_of(*head, o);
  auto step = steps().prepare(std::move(head), state_, std::move(o.events), std::move(next), std::move(effects));
  // Admission control for transactions from other shards. Only steps that change something are checked, so reads are never rejected. A
  // transaction that began in this shard has already passed admission control.
  const bool needs_admission = is_asked && of->id.shard != shared_.settings.place.shard;
  auto why = needs_admission ? shared_.admission.rejection_for(change_source::other_shard) : std::nullopt;
  if (!why) why = checks().check_capacity(*d, step.request.record->messages);
  if (why) {
    record_handled(*d, true, name_of(why->kind));
    reject(d, std::move(*why));
    return progress::done;
  }
  if (is_asked) {
    if (!ensure_lock()) return progress::done;
    step.request.deferrable = true;
    intent pending{lock_, std::move(step), may_overlap(*d) && !d->as<delivery::ask>().has_asked ? d->payload : value()};
    return shared_.transactions.add(*of, std::move(pending), seen, this) ? reply(*d, std::move(answer)) : progress::outdated;
  }

  // The append must not be deferred if a client may be waiting for it. A client may be waiting if the step records the result of an
  // external call, or if the aggregate's work is unfinished according to its declaration (`is_pending`).
  const bool may_be_awaited = d->is_external_fact() || (d->is_durable() && steps().satisfies(declaration().is_pending, state_.fields));
  step.request.guard = identity_.guard;
  step.request.deferrable = d->is_durable() && (!may_be_awaited || wakes_pending_aggregate(*step.request.record));
  respond_when_durable(step.request, d, step.after, std::move(o.answer));
  const auto committed = shared_.transactions.commit(of, lock_, seen, step);
  if (committed.is_outdated) return progress::outdated;
  note_appended(*d, committed.coordinator, committed.last_sequence);
  if (committed.coordinator) state_ = std::move(step.after);
  record_handled(*d, false);
  return progress::done;
}

entity::progress entity::reply(delivery& d, value answer) {
  depend_on_own_records(d);
  if (entry_ != nullptr)
    entry_->reply = {entry_->ask, {}, std::move(answer), d.depends_on, d.marked, std::move(d.causes), d.uses_stored_data};
  else
    shared_.dispatcher.reply(d, std::move(answer));
  record_handled(d, false);
  return progress::done;
}

// Arranges for the response to a request to be sent once the append is durable. The callback owns the delivery, so if the journal rejects
// the append, the delivery is redelivered to this entity's successor.
void entity::respond_when_durable(append_request& request, const delivery_ptr& d, const aggregate_state& after, value answer) {
  if (!d->is<delivery::request>()) return;
  // Fail now if the answer cannot be encoded, because the response handler must not throw.
  if (answer) require_encodable(answer);
  request.on_durable.push_back([this_node = &shared_, d, handling = own_span_, appended_us = shared_.time.steady_us(), r = request.record,
                                resource = stored_row{identity_.id, after.version, after.fields}, answer = std::move(answer)] {
    auto own = handling;
    own.span_id = {};
    this_node->spans.record({"commit", command_name(d->payload), d->to.context, d->to.id, own, handling.span_id, appended_us});
    this_node->dispatcher.acknowledge(*d);
    auto& on_answer = d->as<delivery::request>().on_answer;
    if (!on_answer) return;
    command_response response{.rejected = {}, .resource = resource, .answer = answer};
    if (r) response.children = children_created_by(*r, this_node->system);
    on_answer(std::move(response));
  });
}

// Whether the record `r` sends a message to an aggregate that a client may be waiting for. Such a receiver has the same id as this
// aggregate, and belongs to another context that declares `is_pending` (a test for unfinished work). The receiver's record will be
// committed without delay, so `r` can be deferred and share that commit.
bool entity::wakes_pending_aggregate(const storage::journal_record& r) const {
  return std::ranges::any_of(r.messages, [&](const auto& m) {
    return m.to.id == identity_.id && m.to.context != declaration().index && shared_.system.contexts[m.to.context].is_pending;
  });
}

// Updates the delivery and the entity after an append to the journal. `written` is null if the journal rejected the append, and this actor
// then terminates. This function does not respond to a request: see respond_when_durable().
void entity::note_appended(delivery& d, const storage::record_ptr& written, std::uint64_t last_sequence) {
  if (!written) {
    ending_ = true;
    return quit();
  }
  if (d.is<delivery::request>()) d.as<delivery::request>().progress = completion::unknown;
  if (d.is_durable()) shared_.dispatcher.acknowledge(d);
  identity_.gauge->last_appended.store(std::max(last_appended(), last_sequence), std::memory_order_relaxed);
}

// Appends a record that consumes a durable message without changing the aggregate, and sends the record's messages. Returns null if the
// journal rejected the append.
storage::record_ptr entity::consume_without_step(delivery& d, std::shared_ptr<storage::journal_record> r) {
  append_request request{.guard = identity_.guard, .record = std::move(r), .deferrable = !d.is_external_fact()};
  storage::record_ptr written =
      shared_.open_items.append_steps(std::array{&request}, shared_.dispatcher.timer_names()) ? request.record : nullptr;
  note_appended(d, written, written ? written->sequence : 0);
  if (written) shared_.dispatcher.dispatch_all(*written);
  return written;
}

// Records the events that the rule has named for the case that its transaction fails (`if_rejected`). The caller still gets the rejection.
//
// A rejected request may be retried with its idempotency key, and may then succeed, so that key is not stored. A key that is derived from
// it is stored instead, and keeps the retries from recording the failure again.
entity::progress entity::record_rejected_transaction(const delivery_ptr& d, outcome& o, value next, rejection why) {
  const auto seen = lock_ ? shared_.transactions.snapshot(*lock_, nullptr, state_) : lock_view{};
  const auto key = d->idempotency() ? std::optional(key_of_failure(*d->idempotency())) : std::nullopt;
  if ((state_.exists() && checks().check_next_owner(*d, next)) || (key && is_stored(*key, *shared_.store.read()))) {
    reject(d, std::move(why));
    return progress::done;
  }
  auto history = d;
  if (!d->is_durable()) {
    // A placeholder, because the real caller gets the rejection.
    history = std::make_shared<delivery>(
        shared_.dispatcher, delivery::request{.idempotency = key, .owners = d->as<delivery::request>().owners, .is_failure = true});
    history->acknowledged = true;
    history->to = d->to;
    history->payload = d->payload;
    copy_origin(*history, *d);
  }
  if (record(history, nullptr, o, std::move(next), seen, shared_.records.now()) != progress::done) return progress::must_repeat;
  if (!d->is_durable()) reject(d, std::move(why));
  return progress::done;
}

// Makes the response wait for this aggregate's latest record, because the response may reflect a state that is not durable yet.
void entity::depend_on_own_records(delivery& d) const noexcept {
  d.depends_on = std::max({d.depends_on, last_appended(), state_.last_sequence});
}

}  // namespace crema::actors
