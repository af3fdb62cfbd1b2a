#include "actors/entity/step_recorder.hpp"

#include <algorithm>
#include <bit>

#include "actors/transactions/steps/outcomes.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "core/encoding/reply_codec.hpp"
#include "core/ports/idempotency.hpp"
#include "storage/layout/imported_lines.hpp"

namespace crema::actors {

namespace {

bool is_stored(const idempotency_key& key, const storage::snapshot& now) {
  return key.is_of_import ? storage::imported_lines::checksum_of(now, key).has_value()
                          : now.get(storage::table::idempotency, stored_key(key)).has_value();
}

}  // namespace

std::shared_ptr<storage::journal_record> step_recorder::make_record(const delivery& d, timestamp at) const {
  auto record = std::make_shared<storage::journal_record>();
  auto& r = *record;
  r.partition = e_.identity.guard.where.partition;
  r.at = at;
  r.subject = e_.self();
  r.version = e_.state.version;
  r.causation = d.causation;
  r.correlation = d.correlation;
  r.principal = d.principal;
  r.trace = e_.own_span;
  if (d.is<delivery::ask>())
    r.caller_span = d.as<delivery::ask>().caller_span;
  else if (!d.causes.empty())
    r.causes = d.causes;
  if (d.is_durable()) r.consumed.push_back(d.ref());
  if (d.is_replay()) r.dead_letters_removed.push_back(d.as<delivery::request>().replays);
  return record;
}

built_step step_recorder::build(const delivery& d, accepted& step) const {
  auto head = make_record(d, step.at);
  head->seed = d.seed ? d.seed : shared_.dispatcher.new_seed(step.at);
  head->is_by_owner = d.is<delivery::request>() && !d.as<delivery::request>().owners.empty();
  head->is_failure = d.is<delivery::request>() && d.as<delivery::request>().is_failure;
  head->idempotency = d.idempotency();
  if (head->idempotency && !head->idempotency->is_of_import) head->answer = encode_answer(step.decided.answer);
  auto effects = e_.steps().effects_of(*head, step.decided);
  return e_.steps().build(std::move(head), e_.state, std::move(step.decided.events), std::move(step.next), std::move(effects));
}

// Rejects the command, and returns false, if `why` is set or there is no room for the step's messages.
bool step_recorder::admit(const delivery_ptr& d, const built_step& step, std::optional<rejection> why) {
  if (!why) why = e_.checks().check_capacity(*d, step.request.record->messages);
  if (!why) return true;
  e_.record_handled(*d, true, name_of(why->kind));
  reject(d, std::move(*why));
  return false;
}

// A decision without events may still need a record: to consume a durable message, to store an idempotency key with its response, or to
// commit the steps of the participants.
step_recorder::status step_recorder::commit(const delivery_ptr& d, accepted step, const transaction_manager::commit_request& with) {
  auto& o = step.decided;
  // A write request that happens to change nothing still stores its idempotency key. Otherwise a late copy of the request could undo a
  // later change. The key is not stored if the rule changed nothing and returned an answer, because such a request is a read.
  const bool has_effect =
      !o.events.empty() || o.has_effects() || d->is_durable() || d->is_replay() || d->is_import() || (with.of && with.of->has_steps);
  if (!has_effect && (!d->idempotency() || o.answer || !e_.state.exists())) {
    append_request barrier{.guard = e_.identity.guard};
    respond_when_durable(barrier, d, e_.state, std::move(o.answer));
    const auto written = shared_.journal.append(std::move(barrier));
    note_appended(*d, written, written ? written->sequence : 0);
    e_.record_handled(*d, false);
    return status::done;
  }

  auto built = build(*d, step);
  if (!admit(d, built, std::nullopt)) return status::done;
  // The append must not be deferred if a client may be waiting for it. A client may be waiting if the step records the result of an
  // external call, or if the aggregate's work is unfinished according to its declaration (`is_pending`).
  const bool may_be_awaited =
      d->is_external_fact() || (d->is_durable() && e_.steps().satisfies(e_.declaration().is_pending, e_.state.fields));
  built.request.guard = e_.identity.guard;
  built.request.deferrable = e_.decides_lines || (d->is_durable() && (!may_be_awaited || wakes_pending_aggregate(*built.request.record)));
  if (!e_.decides_lines) respond_when_durable(built.request, d, built.after, std::move(o.answer));
  const auto committed = shared_.transactions.commit(with, built);
  if (committed.is != transaction_manager::commit_result::status::appended) return status::outdated;
  note_appended(*d, committed.coordinator, committed.last_sequence);
  if (committed.coordinator) e_.state = std::move(built.after);
  e_.record_handled(*d, false);
  if (committed.coordinator && d->is<delivery::request>())
    if (const auto begin_next = std::exchange(d->as<delivery::request>().on_appended, nullptr)) begin_next();
  return status::done;
}

step_recorder::status step_recorder::add_intent(const delivery_ptr& d, accepted step, const kernel::lock_view& seen, bool is_tentative) {
  auto& ask = d->as<delivery::ask>();
  const auto token = is_tentative ? kernel::tentative_reply::token_of_step(std::bit_cast<std::uint64_t>(d->span_id)) : 0;
  auto answer = is_tentative ? reply_of(step.decided) : value();
  auto built = build(*d, step);
  // Admission control for transactions from other shards. Only steps that change something are checked, so reads are never rejected. A
  // transaction that began in this shard has already passed admission control.
  const bool needs_admission = ask.transaction->id.shard != shared_.settings.place.shard;
  if (!admit(d, built, needs_admission ? shared_.admission.rejection_for(change_source::other_shard) : std::nullopt)) return status::done;
  built.request.deferrable = true;
  auto pending = std::make_unique<pending_step>(std::move(built));
  pending->lock = e_.lock;
  if (is_tentative) {
    pending->is = kernel::intent::stage::tentative;
    pending->command = d->payload;
    pending->token = token;
    pending->answer = std::move(answer);
  }
  if (!shared_.transactions.with([&](kernel::protocol& shard) { return shard.locks.add(*ask.transaction, std::move(pending), seen, &e_); }))
    return status::outdated;
  ask.token = token;
  return status::added;
}

void step_recorder::reply(delivery& d, value answer) {
  depend_on_own_records(d);
  if (e_.entry != nullptr)
    e_.entry->reply = {e_.entry->ask,      {},       std::move(answer),
                       d.depends_on,       d.marked, std::move(d.causes),
                       d.uses_stored_data, {},       shared_.dispatcher.tentative_reply_of(d)};
  else
    shared_.dispatcher.reply(d, std::move(answer));
  e_.record_handled(d, false);
}

// Arranges for the response to a request to be sent once the append is durable. The callback owns the delivery, so if the journal rejects
// the append, the delivery is redelivered to this entity's successor.
void step_recorder::respond_when_durable(append_request& request, const delivery_ptr& d, const aggregate_state& after, value answer) const {
  if (!d->is<delivery::request>()) return;
  // Fail now if the answer cannot be encoded, because the response handler must not throw.
  if (answer) require_encodable(answer);
  request.on_durable.push_back([this_node = &shared_, d, handling = e_.own_span, appended_us = shared_.time.steady_us(), r = request.record,
                                resource = stored_row{e_.identity.id, after.version, after.fields}, answer = std::move(answer)] {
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
bool step_recorder::wakes_pending_aggregate(const storage::journal_record& r) const {
  return std::ranges::any_of(r.messages, [&](const auto& m) {
    return m.to.id == e_.identity.id && m.to.context != e_.declaration().index && shared_.system.contexts[m.to.context].is_pending;
  });
}

// Updates the delivery and the entity after an append to the journal. `written` is null if the journal rejected the append, and this actor
// then terminates. This function does not respond to a request: see respond_when_durable().
void step_recorder::note_appended(delivery& d, const storage::record_ptr& written, std::uint64_t last_sequence) {
  if (!written) return e_.end();
  if (d.is<delivery::request>()) d.as<delivery::request>().progress = completion::unknown;
  if (d.is_durable()) shared_.dispatcher.acknowledge(d);
  e_.identity.gauge->last_appended.store(std::max(e_.last_appended(), last_sequence), std::memory_order_relaxed);
}

// Appends a record that consumes a durable message without changing the aggregate, and sends the record's messages. Returns null if the
// journal rejected the append.
storage::record_ptr step_recorder::consume_without_step(delivery& d, std::shared_ptr<storage::journal_record> r) {
  append_request request{.guard = e_.identity.guard, .record = std::move(r), .deferrable = !d.is_external_fact()};
  storage::record_ptr written =
      shared_.open_items.append_steps(std::array{&request}, shared_.dispatcher.timer_names()) ? request.record : nullptr;
  note_appended(d, written, written ? written->sequence : 0);
  if (written) shared_.dispatcher.dispatch_all(*written);
  return written;
}

// A rejected request may be retried with its idempotency key, and may then succeed, so that key is not stored. A key that is derived from
// it is stored instead, and keeps the retries from recording the failure again.
step_recorder::status step_recorder::record_rejected_transaction(const delivery_ptr& d, accepted step, rejection why,
                                                                 const transaction_ptr& in) {
  const auto seen = e_.lock ? shared_.transactions.snapshot(*e_.lock, nullptr, e_.state) : kernel::lock_view{};
  const auto key = d->idempotency() ? std::optional(key_of_failure(*d->idempotency())) : std::nullopt;
  if ((e_.state.exists() && e_.checks().check_next_owner(*d, step.next)) || (key && is_stored(*key, *shared_.store.read()))) {
    reject(d, std::move(why));
    return status::done;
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
  step.at = shared_.records.now();
  if (commit(history, std::move(step), {in, e_.lock, seen}) != status::done) return status::outdated;
  if (!d->is_durable()) reject(d, std::move(why));
  return status::done;
}

// Makes the response wait for this aggregate's latest record, because the response may reflect a state that is not durable yet.
void step_recorder::depend_on_own_records(delivery& d) const noexcept {
  d.depends_on = std::max({d.depends_on, e_.last_appended(), e_.state.last_sequence});
}

// A durable message has no caller that could learn of its rejection, so it is kept for an operator.
void step_recorder::store_dead_letter(delivery& d, const rejection& why) {
  assert_that(d.is_durable(), "a rejection is stored only if no caller can receive it");
  const auto r = make_record(d, shared_.records.now());
  r->dead_lettered = dead_letter_of(d, why.detail, 1, e_.identity.guard.where, r->at);
  if (!consume_without_step(d, r)) return;
  ++shared_.contexts[e_.declaration().index].dead_letters;
  telemetry::log(telemetry::level::error,
                 with_program_name("a message was rejected by its rule and went to the dead letters; see: crema deadletters list"),
                 {{"aggregate", e_.declaration().name + "/" + std::to_string(e_.identity.id)},
                  {"command", std::string(command_name(d.payload))},
                  {"reason", why.detail},
                  {"id", entry_id_of(shared_.settings.place, r->sequence).text()}});
}

// Consumes a rejected durable message, and sends the sender's on_rejected command in the same record. The sender is addressed by its id,
// because that command need not contain the sender's key.
void step_recorder::send_rejection_to_sender(delivery& d, const rejection_handler& handler, const rejection& why) {
  storage::stored_message m;
  try {
    m.payload = e_.steps().run([&] { return handler.make(d.payload.data(), why); });
  } catch (const std::exception& e) {
    return store_dead_letter(
        d, rejection::failed(why.detail +
                             " The sender could not be told of this rejection, because its on_rejected function failed: " + e.what()));
  }
  m.to = d.from;
  m.from = e_.self();
  m.correlation = d.correlation;
  m.principal = d.principal;
  m.trace = e_.own_span;
  m.seed = d.seed.derive("rejection");
  m.ref.where = shared_.locations.queue_to(m.to, shared_.locations.shard_of(m.to));
  const auto r = make_record(d, shared_.records.now());
  r->messages.push_back(std::move(m));
  consume_without_step(d, r);
}

void step_recorder::reject(const delivery_ptr& d, rejection why) {
  if (e_.decides_lines) return;  // the line stays undecided, and is rejected by its aggregate's own actor
  if (d->is<delivery::message>() && d->from.id != 0)
    if (const auto* const handler = shared_.system.contexts[d->from.context].rejection_handler_of(d->payload.type()))
      return send_rejection_to_sender(*d, *handler, why);
  if (d->is_durable()) return store_dead_letter(*d, why);
  depend_on_own_records(*d);
  if (e_.entry != nullptr)
    e_.entry->reply = {e_.entry->ask, std::move(why), {}, d->depends_on};
  else
    shared_.dispatcher.reject(*d, std::move(why));
}

}  // namespace crema::actors
