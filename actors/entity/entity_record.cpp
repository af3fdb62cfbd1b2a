// The part of an entity that records what was decided, and lets go of what follows from it: answer, messages, rows. Also of a "no".
#include <algorithm>

#include "actors/entity/entity.hpp"
#include "base/telemetry/log.hpp"
#include "storage/tables/layout.hpp"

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
  r.trace = own_span_;
  r.compensating = d.compensating;
  if (must_arrive(d)) r.consumed.push_back(d.ref);
  if (d.replays != 0) r.dead_letters_removed.push_back(d.replays);
  return record;
}

// What the events cause elsewhere, by the declaration's policies and notifications, and the timers that the decision asked for.
void entity::add_messages(std::vector<storage::stored_message>& all, const delivery& d, const outcome& o, timestamp at) const {
  const auto add = [&](storage::address to, storage::lane where, value payload) -> storage::stored_message& {
    auto& m = all.emplace_back();
    m.ref.where = where;
    m.to = std::move(to);
    m.from = self();
    m.correlation = d.correlation;
    m.trace = own_span_;
    m.compensating = d.compensating;
    m.payload = std::move(payload);
    return m;
  };
  const event_meta meta{who_.id, 0, at};
  for (const auto& event : o.events) {
    for (const auto& p : shared_.system.policies) {
      if (p.event != &event.type()) continue;
      auto command = p.make(event.data(), meta);
      if (!command) continue;
      const auto& receiver = shared_.system.contexts[p.receiver];
      storage::address to{p.receiver, who_.id, {}};
      if (receiver.key_of) to = {p.receiver, 0, receiver.key_of(command)};
      if (p.to) to.id = p.to(event.data(), meta).value_or(who_.id);
      auto where = shared_.lane_of(to);
      // A receiver with the sender's own number lives in the same shard.
      if (const auto in = shared_.settings.place; in.shards > 1 && (p.to || receiver.key_of))
        if (const auto shard = shared_.shard_of(to, command); shard != in.shard) where = storage::lane_to_shard(to.context, shard);
      add(std::move(to), where, std::move(command));
    }
    if (d.compensating) continue;  // nobody is told of a step that never counted
    for (const auto& n : shared_.system.notifications)
      if (n.event == &event.type())
        if (auto text = n.make(event.data(), meta))
          add({n.context, who_.id, {}}, {n.context, storage::notification_partition}, value::of(std::move(*text)));
  }
  for (const auto& t : o.timers) add(self(), who_.guard.where, t.command).due_ms = shared_.time.wall().ms + t.after.count();
}

// Captures the delivery: where the append is refused, the delivery comes back and a successor handles it.
void entity::release_answer(append_request& request, const delivery_ptr& d) {
  if (d->kind != delivery_kind::request) return;
  request.on_durable.push_back([this_node = &shared_, d, handling = own_span_, appended_us = shared_.time.steady_us(),
                                resource = stored_row{who_.id, state_.version, state_.fields}] {
    auto own = handling;
    own.span_id = {};
    this_node->record_span({"commit", command_name(d->payload), d->to.context, d->to.id, own, handling.span_id, appended_us});
    this_node->dispatcher.acknowledge(*d);
    if (d->on_answer) d->on_answer({std::nullopt, resource, false});
  });
}

// Appends; then this actor's own figures and the others follow. Null: refused, nothing happened, and this actor is about to end.
std::shared_ptr<const storage::journal_record> entity::append(append_request&& request, delivery& d) {
  request.guard = who_.guard;
  request.deferrable = d.kind != delivery_kind::request;  // an ask's step waits for its asker's record
  const bool consumes = request.record && !request.record->consumed.empty();
  shared_.contexts[declaration().index].recorded.add(who_.id);  // first: its next activation looks for its row
  auto written = shared_.journal.append(std::move(request));
  if (!written) {
    ending_ = true;
    quit();
    return nullptr;
  }
  d.recorded = true;
  who_.gauge->last_appended.store(std::max(last_appended(), written->sequence), std::memory_order_relaxed);
  if (d.kind == delivery_kind::undo) shared_.holds.leave(self(), d.ref);
  if (d.compensating && consumes) shared_.dispatcher.compensated(d.ref);
  return written;
}

value entity::folded(const outcome& o) const {
  auto next = declaration().state->copy(state_.fields.data());
  storage::fold(declaration(), next.get(), o.events);
  return {*declaration().state, std::move(next)};
}

// Only requests and asks can be told to wait: what must arrive is taken, whatever it adds.
std::optional<rejection> entity::no_room(const delivery& d, const std::vector<storage::stored_message>& messages) const {
  if (d.acknowledged || must_arrive(d) || d.compensating) return std::nullopt;
  for (const auto& m : messages)
    if (const auto* full = shared_.dispatcher.without_room(m))
      return rejection::overloaded("Too many messages wait for '" + full->name + "' (runtime.outboxMax).");
  return std::nullopt;
}

bool entity::record(const delivery_ptr& d, outcome& o, const tickets& held, timestamp at) {
  if (o.events.empty()) {
    answer_unchanged(d, o);
    return true;
  }
  auto next = folded(o);
  append_request request{.record = make_record(*d, at)};
  auto& r = *request.record;
  r.previous = state_.last_sequence;
  r.version = state_.version + o.events.size();
  for (const auto& t : held)
    if (!t->messages().empty()) r.messages.reserve(t->messages().size() + 1);
  add_messages(r.messages, *d, o, r.at);
  r.events = std::move(o.events);
  for (const auto& t : held) {
    r.confirmed.push_back(t->ref());
    r.messages.insert(r.messages.end(), t->messages().begin(), t->messages().end());
  }
  if (auto why = no_room(*d, r.messages)) {
    refuse(d, std::move(*why));
    return false;
  }
  if (d->kind == delivery_kind::ask) {
    // The asker has not recorded its part: ours, and all that it causes, waits for that.
    r.held = storage::hold{self(), d->correlation, own_span_, d->undo_command, std::move(r.messages)};
    r.messages.clear();
  }
  r.idempotency = d->idempotency;
  storage::derive_rows(request.derived, {declaration(), who_.id, who_.key, state_.fields, state_.version, state_.archived}, next,
                       r.version);

  state_.fields = std::move(next);
  state_.version = r.version;
  if (declaration().is_reference_data) request.on_durable.push_back([all = shared_.references] { all->invalidate(); });
  release_answer(request, d);
  const auto written = append(std::move(request), *d);
  if (!written) return true;
  state_.archived = declaration().archived && declaration().archived(state_.fields.data());
  state_.last_sequence = written->sequence;
  for (const auto& t : held) t->confirm();
  if (d->kind == delivery_kind::ask) {
    shared_.holds.enter(written->subject, written->hold_ref(), d->from);
    depend_on_own_records(*d);
    shared_.dispatcher.reply(*d, o.answer ? o.answer : written->events.front(), std::make_shared<hold_ticket>(shared_, written));
  } else if (d->kind != delivery_kind::request) {
    shared_.dispatcher.acknowledge(*d);
  }
  for (const auto& m : written->messages) shared_.dispatcher.dispatch(m);
  return true;
}

// A chain that failed but is part of the aggregate's history all the same: recorded for nobody's answer.
void entity::record_refused_chain(const delivery_ptr& d, std::vector<value> events, rejection why) {
  outcome o;
  o.events = std::move(events);
  if (must_arrive(*d)) {
    record(d, o, {}, shared_.record_time());
    return;
  }
  auto history = std::make_shared<delivery>(shared_, delivery_kind::request);  // it stands in for a caller who gets the refusal instead
  history->acknowledged = true;
  history->to = d->to;
  copy_origin(*history, *d);
  record(history, o, {}, shared_.record_time());
  refuse(d, std::move(why));
}

// Success without a change: a command that came twice. A message is consumed by it, a caller's key is kept with the answer.
void entity::answer_unchanged(const delivery_ptr& d, const outcome& o) {
  if (!must_arrive(*d) && shared_.holds.any(self()))
    return refuse(d, rejection::overloaded("The last step of " + declaration().name + " " + std::to_string(who_.id) +
                                           " may still be taken back; ask again."));
  if (d->kind == delivery_kind::ask) {
    depend_on_own_records(*d);
    return shared_.dispatcher.reply(*d, o.answer);
  }
  append_request request;
  const bool keep_answer = d->idempotency && exists();
  if (d->kind != delivery_kind::request || keep_answer || d->replays != 0) request.record = make_record(*d, shared_.record_time());
  if (keep_answer) {
    request.record->idempotency = d->idempotency;
    request.record->previous = state_.last_sequence;
    storage::derive_same_row(request.derived, {declaration(), who_.id, who_.key, state_.fields, state_.version, state_.archived});
  }
  release_answer(request, d);
  const auto written = append(std::move(request), *d);
  if (!written) return;
  if (keep_answer) state_.last_sequence = written->sequence;
  if (d->kind != delivery_kind::request) shared_.dispatcher.acknowledge(*d);
}

void entity::refuse(const delivery_ptr& d, rejection why) {
  if (must_arrive(*d)) {
    shared_.rejected_messages.add();
    telemetry::log(telemetry::level::warn, "a message was refused by its receiver's rules and is consumed",
                   {{"receiver", declaration().name + "/" + std::to_string(who_.id)},
                    {"message", std::string(d->payload.type().name)},
                    {"reason", why.detail}});
    return answer_unchanged(d, {});  // consumes it
  }
  depend_on_own_records(*d);
  shared_.dispatcher.refuse(*d, std::move(why));
}

// What this aggregate says may come from a state that is not on disk yet.
void entity::depend_on_own_records(delivery& d) const noexcept { d.depends_on = std::max(d.depends_on, last_appended()); }

}  // namespace crema::actors
