// How a decision becomes a record or an intent, and when it is answered.
#include <algorithm>

#include "actors/entity/entity.hpp"
#include "core/encoding/reply_codec.hpp"

namespace crema::actors {

std::shared_ptr<storage::journal_record> entity::make_record(const delivery& d, timestamp at) const {
  auto record = std::make_shared<storage::journal_record>();
  auto& r = *record;
  r.partition = who_.guard.where.partition;
  r.at = at;
  r.subject = self();
  r.version = state_.version;
  r.causation = d.causation;
  r.correlation = d.correlation;
  r.principal = d.principal;
  r.trace = own_span_;
  if (d.is<delivery::ask>())
    r.asker_span = d.as<delivery::ask>().asker_span;
  else if (!d.causes.empty())
    r.causes = d.causes;
  if (d.is_durable()) r.consumed.push_back(d.ref());
  if (d.is_replay()) r.dead_letters_removed.push_back(d.as<delivery::request>().replays);
  return record;
}

// Without events, a message is still consumed, an idempotency key is stored with the response, and the partners' steps are recorded.
entity::progress entity::record(const delivery_ptr& d, const chain_ptr& of, outcome& o, value next, const lock_view& seen, timestamp at) {
  const bool is_asked = d->is<delivery::ask>(), is_step = !o.events.empty() || o.has_effects();
  if (is_asked && !is_step) {
    if (const auto in = shared_.settings.place; in.shards > 1 && state_.last_sequence != 0)  // one journal orders itself
      d->causes.push_back({in.shard, state_.last_sequence});
    return reply(*d, std::move(o.answer));
  }
  // A write that changes nothing still stores its key: otherwise a late copy of it could undo a later change. With an answer, it is a read.
  const auto key = d->idempotency();
  const bool has_effect = is_step || d->is_durable() || d->is_replay() || d->is_import() || (of && of->has_steps);
  if (!has_effect && (!key || o.answer || !state_.exists())) {
    append_request barrier{.guard = who_.guard};
    release_answer(barrier, d, state_, std::move(o.answer));
    const auto written = shared_.journal.append(std::move(barrier));
    note_appended(*d, written, written ? written->sequence : 0);
    record_handled(*d, false);
    return progress::done;
  }

  auto answer = o.answer || o.events.empty() ? o.answer : o.events.front();
  auto head = make_record(*d, at);
  head->idempotency = key;
  if (key && !key->is_of_import) head->answer = encode_answer(o.answer);
  auto effects = steps().effects_of(*head, o);
  auto step = steps().prepare(std::move(head), state_, std::move(o.events), std::move(next), std::move(effects));
  // A transaction that began in this shard was admitted then. Any other is admitted step by step, so that its reads are not refused.
  const bool needs_admission = is_asked && of->id.shard != shared_.settings.place.shard;
  auto why = needs_admission ? shared_.admission.refusal(change_source::other_shard) : std::nullopt;
  if (!why) why = checks().no_capacity(*d, step.request.record->messages);
  if (why) {
    record_handled(*d, true, name_of(why->kind));
    refuse(d, std::move(*why));
    return progress::done;
  }
  if (is_asked) {
    if (!has_lock()) return progress::done;
    step.request.deferrable = true;
    intent pending{lock_, std::move(step), may_overlap(*d) && !d->as<delivery::ask>().has_asked ? d->payload : value()};
    return shared_.transactions.add(*of, std::move(pending), seen, this) ? reply(*d, std::move(answer)) : progress::outdated;
  }

  // A client may be waiting for a call's result, or for a pending aggregate.
  const bool may_be_awaited = d->is_external_fact() || (d->is_durable() && steps().satisfies(declaration().is_pending, state_.fields));
  step.request.guard = who_.guard;
  step.request.deferrable = d->is_durable() && (!may_be_awaited || wakes_pending_aggregate(*step.request.record));
  release_answer(step.request, d, step.after, std::move(o.answer));
  const auto committed = shared_.transactions.commit(of, lock_, seen, step);
  if (committed.is_outdated) return progress::outdated;
  note_appended(*d, committed.root, committed.last_sequence);
  if (committed.root) state_ = std::move(step.after);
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

// Captures the delivery, so that it is redelivered to a successor if the append is refused.
void entity::release_answer(append_request& request, const delivery_ptr& d, const aggregate_state& after, value answer) {
  if (!d->is<delivery::request>()) return;
  if (answer) require_encodable(answer);  // the response handler must not throw
  request.on_durable.push_back([this_node = &shared_, d, handling = own_span_, appended_us = shared_.time.steady_us(), r = request.record,
                                resource = stored_row{who_.id, after.version, after.fields}, answer = std::move(answer)] {
    auto own = handling;
    own.span_id = {};
    this_node->spans.record({"commit", command_name(d->payload), d->to.context, d->to.id, own, handling.span_id, appended_us});
    this_node->dispatcher.acknowledge(*d);
    auto& on_answer = d->as<delivery::request>().on_answer;
    if (!on_answer) return;
    command_response response{.refused = {}, .resource = resource, .answer = answer};
    if (r) response.children = children_created_by(*r, this_node->system);
    on_answer(std::move(response));
  });
}

// Whether the record sends a message to an aggregate with the same number that can be pending. That aggregate's record is then urgent, and
// both share a commit.
bool entity::wakes_pending_aggregate(const storage::journal_record& r) const {
  return std::ranges::any_of(r.messages, [&](const auto& m) {
    return m.to.id == who_.id && m.to.context != declaration().index && shared_.system.contexts[m.to.context].is_pending;
  });
}

// `written` is null if the append was refused; this actor then terminates. A request is answered later, by release_answer.
void entity::note_appended(delivery& d, const storage::record_ptr& written, std::uint64_t last_sequence) {
  if (!written) {
    ending_ = true;
    return quit();
  }
  if (d.is<delivery::request>()) d.as<delivery::request>().progress = completion::unknown;
  if (d.is_durable()) shared_.dispatcher.acknowledge(d);
  who_.gauge->last_appended.store(std::max(last_appended(), last_sequence), std::memory_order_relaxed);
}

// Appends a record that consumes a message without a step, and sends its messages. Returns null if the append was refused.
storage::record_ptr entity::consume_by(delivery& d, std::shared_ptr<storage::journal_record> r) {
  append_request request{.guard = who_.guard, .record = std::move(r), .deferrable = !d.is_external_fact()};
  storage::record_ptr written =
      shared_.open_items.append_steps(std::array{&request}, shared_.dispatcher.timer_names()) ? request.record : nullptr;
  note_appended(d, written, written ? written->sequence : 0);
  if (written) shared_.dispatcher.dispatch_all(*written);
  return written;
}

// Records the `if_rejected` events of a failed chain. The caller still gets the rejection.
entity::progress entity::record_rejected_chain(const delivery_ptr& d, outcome& o, value next, rejection why) {
  const auto seen = lock_ ? shared_.transactions.look(*lock_, nullptr, state_) : lock_view{};
  if (state_.exists() && checks().check_next_owner(*d, next)) {
    refuse(d, std::move(why));
    return progress::done;
  }
  auto history = d;
  if (!d->is_durable()) {
    history = std::make_shared<delivery>(shared_.dispatcher, delivery::request{});  // a placeholder; the real caller gets the rejection
    history->acknowledged = true;
    history->to = d->to;
    history->payload = d->payload;
    copy_origin(*history, *d);
  }
  if (record(history, nullptr, o, std::move(next), seen, shared_.records.now()) != progress::done) return progress::must_repeat;
  if (!d->is_durable()) refuse(d, std::move(why));
  return progress::done;
}

// A response may depend on state that is not durable yet.
void entity::depend_on_own_records(delivery& d) const noexcept {
  d.depends_on = std::max({d.depends_on, last_appended(), state_.last_sequence});
}

}  // namespace crema::actors
