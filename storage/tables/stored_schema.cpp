#include "storage/tables/stored_schema.hpp"

#include <map>
#include <set>

#include "core/base/text/program_name.hpp"
#include "core/declaration/schema.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/derived_catalog.hpp"
#include "storage/tables/format.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view schema_key = "schema", digest_key = "digest";  // FROZEN

[[noreturn]] void reject_declaration(const std::string& reasons) {
  throw_format_error("this version would misread the stored data. Run the version that wrote it, or fix the declaration:" + reasons);
}

// Whether the system has an actor that would consume this message from its outbox queue.
bool is_deliverable(const system_declaration& system, outbox_queue where, const value& payload, bool is_fan_out) {
  const auto& receiver = system.contexts[where.context];
  if (is_fan_out) return system.fan_out_of(receiver, payload.type()) != nullptr;
  if (receiver.service) return receiver.service->call_of(payload.type()) != nullptr;
  if (payload.as<notification>() != nullptr) return system.sends_calls(receiver);
  return receiver.handler_of(payload.type()) != nullptr && (!destination_shard(where) || system.receives_cross_shard(receiver));
}

void check_waiting_messages(const snapshot& s, const system_declaration& system) {
  const auto types = system.catalog();
  std::map<std::string, std::uint64_t> stuck;
  const bool is_redistributed = has_split_changed(s, system);  // if so, a restore will reassign the outbox queues to other shards
  const auto check_message = [&](outbox_queue where, const value& payload, bool is_fan_out = false) {
    if (is_redistributed) where.partition = 0;
    if (!is_deliverable(system, where, payload, is_fan_out))
      ++stuck["'" + std::string(payload.type().name) + "' for '" + system.contexts[where.context].name + "'"];
  };
  for (const auto t : {table::outbox, table::timers}) {
    const auto at = s.open(t);
    for (bool there = at->seek({}); there; there = at->next()) {
      wire::reader in(at->value());
      if (in.byte() != 0) continue;
      const auto m = decode_message(in, types);
      check_message(m.ref.where, m.payload, m.fan_out_cursor != nullptr);
    }
  }
  for (const auto& r : read_open_records(s, types)) {
    if (!r->intent) continue;
    for (const auto& e : r->intent->events)
      if (const auto& context = system.contexts[r->subject.context]; context.evolver_of(e.type()) == nullptr)
        ++stuck["the intent '" + std::string(e.type().name) + "' of '" + context.name + "'"];
    for (const auto& m : r->intent->effects)
      if (m.payload) check_message(m.ref.where, m.payload);
  }
  if (stuck.empty()) return;
  std::string list;
  for (const auto& [what, count] : stuck) list.append(list.empty() ? "" : ", ").append(std::to_string(count)).append(" of ").append(what);
  throw_format_error(
      "this version could not deliver pending messages or timers: " + list +
      with_program_name(
          ". Keep their context, command, call, policy or notification in the declaration until 'crema outbox' shows none of them"));
}

// Computing a digest takes milliseconds, and each shard checks its schema at every start.
bool has_other_declaration(const snapshot& s, const system_declaration& system) {
  const auto digest = stored_digest(s);
  return digest != 0 && digest != declaration_digest(system);
}

void check_readable(const snapshot& s, const system_declaration& system) {
  std::string all;
  for (const auto& reason : incompatibilities(stored_schema(s), system)) all.append("\n  ").append(reason);
  if (!all.empty()) reject_declaration(all);
  check_waiting_messages(s, system);
}

// A state that gains a field of its stored events would have the field's default, until some later replay gave it the events' value.
void check_new_state_fields(const snapshot& s, const system_declaration& system) {
  const auto schema = stored_schema(s);
  std::string all;
  for (const auto& c : system.contexts) {
    if (!c.resource) continue;
    const auto built = read_build_state(s, {c.resource->id});
    if (c.version != (built ? built->fingerprint : 1)) continue;
    for (const auto& field : new_fields_of(schema, c).in_stored_events)
      all += "\n  Field '" + std::string(c.state->name) + "." + field +
             "' is new, but stored events already have it. To rebuild the states " + "from their events, add to the context '" + c.name +
             "': .version(" + std::to_string(c.version + 1) + ")";
  }
  if (!all.empty()) reject_declaration(all);
}

}  // namespace

std::uint64_t declaration_digest(const system_declaration& system) {
  auto digest = checksum(schema_of(system), 0);
  std::set<std::string> facts;
  for (const auto& c : system.contexts) {
    for (const auto& h : c.commands) facts.insert(c.stored_name + " handles " + std::string(h.type->stored_name));
    if (c.service)
      for (const auto& call : c.service->calls) facts.insert(c.stored_name + " is called with " + std::string(call.type->stored_name));
    if (c.version != 1) facts.insert(c.stored_name + " has version " + std::to_string(c.version));
    if (!c.service && system.sends_calls(c)) facts.insert(c.stored_name + " notifies");
    if (system.receives_cross_shard(c)) facts.insert(c.stored_name + " is told from other shards");
  }
  for (const auto& p : system.policies) facts.insert(std::string(p.event->stored_name) + " tells " + std::string(p.command->stored_name));
  for (const auto& s : system.fan_outs)
    facts.insert(std::string(s.event->stored_name) + " tells all " + std::string(s.command->stored_name));
  for (const auto& n : system.notifications) facts.insert(std::string(n.event->stored_name) + " is notified");
  for (const auto& r : facts) digest = checksum(r, digest);
  const derived_catalog derived(system);
  for (const auto& [what, e] : derived.entries())
    if (!what.is_states()) digest = checksum(number_key(e.complete.fingerprint), digest);
  return digest | 1U;
}

std::uint64_t stored_digest(const snapshot& s) { return read_number(s, table::schemas, digest_key).value_or(0); }

std::string stored_schema(const snapshot& s) { return std::string(s.get(table::schemas, schema_key).value_or("")); }

bool has_placement_changed(const snapshot& s, const system_declaration& system) {
  return read_shard_position(s).shards > 1 && stored_digest(s) != 0 && !contexts_with_changed_placement(stored_schema(s), system).empty();
}

void check_schema(const snapshot& s, const system_declaration& system) {
  if (!has_other_declaration(s, system)) return;
  check_readable(s, system);
  check_new_state_fields(s, system);
  if (has_placement_changed(s, system))
    throw_format_error("context '" + contexts_with_changed_placement(stored_schema(s), system).front() +
                       with_program_name("' has gained or lost placed_by or colocated_with, so this version would look for its aggregates "
                                         "in the wrong shards; move them with 'crema restore' into a new --data directory"));
}

void check_schema_to_restore(const snapshot& s, const system_declaration& system) {
  if (has_other_declaration(s, system)) check_readable(s, system);
}

void record_schema(write_transaction& tx, const system_declaration& system) {
  const auto digest = declaration_digest(system);
  if (stored_digest(tx) == digest) return;
  check_schema(tx, system);
  tx.put(table::schemas, schema_key, schema_of(system));
  tx.put(table::schemas, digest_key, number_key(digest));
}

}  // namespace crema::storage
