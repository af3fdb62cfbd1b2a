#include "actors/transactions/steps/step_builder.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/encoding/json.hpp"
#include "core/messages/addressing.hpp"
#include "storage/layout/fan_out_cursor.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {

void fill_message(storage::stored_message& m, const storage::journal_record& r, storage::address to, storage::outbox_queue where,
                  value payload) {
  m.ref.where = where;
  m.to = std::move(to);
  m.from = r.subject;
  m.correlation = r.correlation;
  m.principal = r.principal;
  m.trace = r.trace;
  m.payload = std::move(payload);
}

storage::stored_message& add_message(storage::journal_record& r, storage::address to, storage::outbox_queue where, value payload) {
  fill_message(r.messages.emplace_back(), r, std::move(to), where, std::move(payload));
  return r.messages.back();
}

// The caller of a suspended rule learns of the suspension from its lookups, and discards the result.
template <class Rule>
result<outcome> unless_suspended(const Rule& rule) try {
  return rule();
} catch (const rule_suspended&) { return nothing(); }

timestamp due_time_of(const timer_request& t, timestamp set_at) {
  return {std::clamp<std::int64_t>(t.at ? t.at->ms : set_at.ms + detail::bounded_duration(t.after).ms().count(), 1, last_timestamp_ms)};
}

}  // namespace

std::vector<child_address> children_created_by(const storage::journal_record& r, const system_declaration& system) {
  std::vector<child_address> all;
  for (const auto& m : r.messages)
    if (const auto& to = system.contexts[m.to.context];
        to.parent && m.to.context != r.subject.context && to.creates_child(m.payload.type()))
      all.push_back({to.resource->collection, m.to.id});
  return all;
}

result<outcome> step_builder::decide(const aggregate_state& state, const value& command, given inputs, const trace_context& trace) const {
  const auto* const handler = context_.handler_of(command.type());
  if (handler == nullptr)
    throw std::logic_error("no context handles " + std::string(command.type().name) + "; add the command to a context's handles<…>()");
  const auto& s = shared_.settings;
  inputs.local = s.local_time(inputs.now);
  inputs.exists = state.exists();
  inputs.settings = &s.system;
  return run([&] {
    return unless_suspended([&] {
      return s.run_rule ? s.run_rule({context_, state.fields, state.version, command, inputs, trace})
                        : handler->decide(state.fields.data(), command.data(), inputs);
    });
  });
}

result<outcome> step_builder::check(const aggregate_state& state, const value& command, given inputs) const {
  inputs.local = shared_.settings.local_time(inputs.now);
  inputs.exists = state.exists();
  inputs.settings = &shared_.settings.system;
  const auto rule = [&] { return context_.handler_of(command.type())->decide(state.fields.data(), command.data(), inputs); };
  return run([&] { return unless_suspended(rule); });
}

std::optional<result<outcome>> step_builder::decide_hypothetically(std::uint64_t id, const aggregate_state& state, const value& command,
                                                                   timestamp at, const crema::principal& by) const {
  reference_data::reading references(*shared_.references);
  auto decided = check(state, command, {at, {}, static_cast<std::int64_t>(id), false, nullptr, {}, &references, by});
  return references.was_used() ? std::nullopt : std::optional(std::move(decided));
}

aggregate_state step_builder::state_after(const aggregate_state& before, std::size_t events, value next) const {
  const bool is_archived = satisfies(context_.archived, next);
  return {std::move(next), before.version + events, before.last_sequence, before.created, is_archived};
}

value step_builder::folded(const value& state, const std::vector<value>& events) const {
  if (events.empty()) return state;
  auto next = context_.state->copy(state.data());
  run([&, &own = context_] { storage::fold(own, next.get(), events); });
  return {*context_.state, std::move(next)};
}

bool step_builder::satisfies(const state_predicate& predicate, const value& state) const {
  return predicate && run([&] { return predicate(state.data()); });
}

std::string step_builder::key_of(const context_declaration& receiver, const value& command) const {
  if (!receiver.key_of) return {};
  return run([&] { return address_key(receiver, command); });
}

std::vector<storage::stored_message> step_builder::effects_of(const storage::journal_record& r, const outcome& o) const {
  std::vector<storage::stored_message> all;
  storage::seed_sequence seeds(r.seed);
  for (const auto& c : o.calls) all.push_back(call_of(r, c, seeds.next("call", c.call.type().stored_name, c.service)));
  for (const auto& t : o.timers) {
    if (!t.command && t.name.empty()) throw std::logic_error("cancelling_timer() needs a name: pass the name of the timer to cancel");
    auto& m = all.emplace_back();
    fill_message(m, r, r.subject, {r.subject.context, r.partition}, t.command);
    m.is_due_at_instant = t.at.has_value();
    m.timer_name = t.name;
    if (!t.command) continue;
    m.due_ms = due_time_of(t, shared_.time.wall()).ms;
    m.seed = seeds.next("timer", t.command.type().stored_name, t.name);
    m.seed.earliest = m.seed ? std::max(r.seed.earliest, due_time_of(t, r.seed.earliest)) : timestamp{};
  }
  return all;
}

built_step step_builder::build(std::shared_ptr<storage::journal_record> record, const aggregate_state& before, std::vector<value> events,
                               value next, std::vector<storage::stored_message> effects) const {
  built_step step{{before, before}, {.record = std::move(record)}, effects.size()};
  auto& r = *step.request.record;
  r.events = std::move(events);
  r.version = step.after.version += r.events.size();
  storage::seed_sequence seeds(r.seed);
  for (const auto& event : r.events) add_consequences(r, event, seeds);
  std::ranges::move(effects, std::back_inserter(r.messages));

  const storage::aggregate_before row{context_,       r.subject.id,    r.subject.key, before.fields,
                                      before.version, before.archived, before.created};
  if (!r.events.empty()) {
    step.after.archived = satisfies(context_.archived, next);
    storage::derive_rows(step.request.derived, row, next, r.version);
    step.after.fields = std::move(next);
  } else if (r.idempotency) {
    storage::derive_same_row(step.request.derived, row);
  }
  return step;
}

// Adds the messages that the event causes: commands from policies, commands for all aggregates that match a query (fan-outs), and
// notifications to people.
void step_builder::add_consequences(storage::journal_record& r, const value& event, storage::seed_sequence& seeds) const {
  const auto here = shared_.settings.place;
  const event_meta meta{static_cast<std::int64_t>(r.subject.id), 0, r.at, r.principal};
  for (const auto& p : shared_.system.policies)
    if (p.event == &event.type()) add_commands(r, p, event, meta, seeds);
  for (const auto& s : shared_.system.fan_outs) {
    const auto command = s.event == &event.type() ? run([&] { return s.make(event.data(), meta); }) : value();
    const auto receivers = shared_.locations.shards_of(shared_.system.contexts[s.receiver]);
    // All shards get one seed, so that a receiver's seed does not depend on the number of shards.
    const auto seed = command ? seeds.next("fan-out", command.type().stored_name) : storage::step_seed{};
    for (auto shard = receivers.first; command && shard < receivers.end(); ++shard) {
      const auto where =
          shard == here.shard ? storage::outbox_queue{s.receiver, storage::fan_out_partition} : storage::queue_to_shard(s.receiver, shard);
      auto cursor = std::make_shared<const std::string>(run([&] { return storage::first_cursor(s, command); }));
      auto& m = add_message(r, {s.receiver, 0, {}}, where, command);
      m.fan_out_cursor = std::move(cursor);
      m.seed = seed;
    }
  }
  for (const auto& n : shared_.system.notifications) {
    auto text = n.event == &event.type() ? run([&] { return n.make(event.data(), meta); }) : std::nullopt;
    if (!text) continue;
    if (const auto& service = shared_.settings.notification_service; !service.empty() && !text->to.empty()) {
      r.messages.push_back(call_of(r, {value::of(std::move(*text)), service}, seeds.next("notification", n.event->stored_name)));
      continue;
    }
    auto& m = add_message(r, {n.context, r.subject.id, {}}, {n.context, storage::call_partition}, value::of(std::move(*text)));
    if (const auto& notifier = shared_.system.contexts[n.context]; shared_.locations.is_foreign(notifier)) {
      m.ref.where = storage::queue_to_shard(n.context, notifier.microservice.corresponding_shard(here));
      // Another shard will send the notification. The notification's id includes this shard's timeline (the id of its journal's history).
      // Store that timeline in the message, so that the notification has the same id in the other shard.
      m.first_timeline = std::stoull(shared_.timeline, nullptr, 16);
    }
  }
}

void step_builder::add_commands(storage::journal_record& r, const policy_declaration& p, const value& event, const event_meta& meta,
                                storage::seed_sequence& seeds) const {
  const auto& receiver = shared_.system.contexts[p.receiver];
  for (auto& [command, receiver_id] : run([&] { return p.commands_for(event.data(), meta); })) {
    storage::address to{p.receiver, r.subject.id, {}};
    if (receiver.key_of) to = {p.receiver, 0, key_of(receiver, command)};
    if (receiver_id) to.id = *receiver_id;
    if (receiver.creates_child(command.type())) to.id = allocate_child(r, receiver, command);
    const auto where = shared_.locations.queue_to(to, shared_.locations.shard_of(to, command, !receiver_id));
    auto& m = add_message(r, std::move(to), where, std::move(command));
    m.is_from_request = label_.sender.has_quota() && r.principal.kind() == principal_kind::user;
    if (r.seed) m.seed = seeds.next("message", p.command->stored_name, receiver_id ? std::to_string(*receiver_id) : m.to.key);
  }
}

storage::stored_message step_builder::call_of(const storage::journal_record& r, const call_request& c,
                                              const storage::step_seed& seed) const {
  const auto& service = shared_.system.service_for(c);
  // During the pause, any step may repeat a step that the restore has lost, so the service may have known the key since the step could
  // first run. The call gets that age, so that it is not sent after the service has forgotten the key.
  const auto& status = shared_.contexts[service.index].service;
  const auto recorded_at = seed && status.paused ? std::min(r.at, std::max(seed.earliest, status.restored_until)) : r.at;
  auto stored =
      std::make_shared<storage::stored_call>(storage::stored_call{seed ? seed.token() : shared_.settings.random_token(), recorded_at, {}});
  const call_context context{stored->key, recorded_at, r.at, &shared_.settings.system};
  stored->request = run([&] { return service.service->call_of(c.call.type())->make_request(c.call.data(), context); });
  if (!stored->request.target.starts_with('/'))
    throw std::logic_error("the target of the call '" + std::string(c.call.type().name) + "' must begin with /");
  storage::stored_message m;
  fill_message(m, r, {service.index, r.subject.id, {}}, {service.index, storage::call_partition}, c.call);
  m.call = std::move(stored);
  m.seed = seed;
  return m;
}

// The parent's shard allocates the child's id, even if the child belongs to another microservice. The id becomes durable together with the
// message that carries it, so a redelivery reaches the same child.
std::uint64_t step_builder::allocate_child(const storage::journal_record& of_parent, const context_declaration& child,
                                           const value& command) const {
  if (run([&] { return child.placement_hash(command); }) != of_parent.subject.id)
    throw std::logic_error("'" + std::string(command.type().name) + "' must have its parent's id in '" +
                           std::string(child.state->fields[child.parent->field].name) + "'; use id_as<…> in the policy");
  return shared_.contexts[child.index].allocate_id(child, shared_.settings, {}, &of_parent);
}

}  // namespace crema::actors
