#include "storage/tables/constraint_progress.hpp"

#include <algorithm>
#include <set>

#include "core/declaration/derived_definition.hpp"
#include "core/encoding/wire.hpp"
#include "core/queries/constraint_violations.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/open_records.hpp"
#include "storage/tables/build_state.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view constraint_requests_key = "constraints/requests";  // FROZEN

// Describes the fields as the definition of their index does, so that whatever makes that index obsolete also makes the check obsolete.
std::string definition_of_fields(const context_declaration& context, const std::vector<field_path>& paths, bool ignores_case) {
  finder_declaration index{.name = {}, .fields = {}, .ignores_case = ignores_case};
  for (const auto& path : paths) {
    index.fields.push_back(path.front());
    index.inner.emplace_back(path.begin() + 1, path.end());
  }
  return definition_of(*context.state, index);
}

// The target's version counts, because a rebuild of its states may archive aggregates. A restore and a recovery begin a new timeline.
std::uint64_t constraint_basis(const snapshot& s, const system_declaration& system, const context_declaration& context) {
  std::set<std::string> constraints;
  for (const auto& u : context.uniques) constraints.insert("unique " + definition_of_fields(context, u.fields, u.ignores_case));
  for (const auto& r : context.references) {
    const auto& target = system.contexts[r.context];
    constraints.insert("to " + target.stored_name + " " + std::to_string(target.version) + " " +
                       definition_of_fields(context, {r.field}, false));
  }
  auto text = std::to_string(context.version);
  for (const auto& constraint : constraints) text += '\n' + constraint;
  text.append("\n").append(s.get(table::meta, "timeline").value_or(""));
  return checksum(text, read_number(s, table::meta, constraint_requests_key).value_or(0));
}

}  // namespace

void constraint_progress::note(std::uint64_t id, const std::optional<std::string>& finding) {
  reached_id = std::max(reached_id, id);
  if (!finding) {
    listed.erase(id);
  } else if (listed.size() < listed_max || listed.contains(id)) {
    listed[id] = *finding;
  } else {
    if (!finding->empty()) ++unlisted;
    if (first_unlisted_id == 0) first_unlisted_id = id;
  }
}

void constraint_progress::resume_if_list_has_room() {
  if (first_unlisted_id == 0 || listed.size() > listed_max / 2) return;
  reached_id = std::exchange(first_unlisted_id, 0) - 1;
  unlisted = 0;
}

std::string constraint_progress::encode() const {
  std::string out;
  wire::put_fixed64(out, basis);
  for (const auto n : {reached_id, last_id, unlisted, first_unlisted_id}) wire::put_varint(out, n);
  for (const auto& [id, constraint] : listed) {
    wire::put_varint(out, id);
    wire::put_bytes(out, constraint);
  }
  return out;
}

std::string constraint_progress_key(const context_declaration& context) {
  return std::string(constraint_keys_prefix) + std::to_string(to_number(context.id));
}

std::vector<const context_declaration*> constrained_contexts(const system_declaration& system, shard_position place) {
  std::vector<const context_declaration*> all;
  for (const auto& c : system.contexts)
    if (has_constraints(c) && c.microservice.shards(place.shards).contains(place.shard)) all.push_back(&c);
  return all;
}

std::optional<constraint_progress> read_constraint_progress(const snapshot& s, const system_declaration& system,
                                                            const context_declaration& context) {
  const auto basis = constraint_basis(s, system, context);
  const auto stored = s.get(table::meta, constraint_progress_key(context));
  if (!stored) return std::nullopt;
  wire::reader in(*stored);
  if (in.fixed64() != basis) return std::nullopt;
  constraint_progress progress{basis, in.varint(), in.varint(), {}, in.varint(), in.varint()};
  while (!in.done()) {
    const auto id = in.varint();
    progress.listed.emplace(id, in.bytes());
  }
  return progress;
}

constraint_progress begin_constraint_check(const snapshot& s, const system_declaration& system, const context_declaration& context) {
  constraint_progress progress{constraint_basis(s, system, context)};
  const auto prefix = collection_prefix(context.resource->id);
  if (const auto at = s.open(table::state); at->seek_before(after_prefix(prefix)) && at->key().starts_with(prefix))
    progress.last_id = tail_number(at->key());
  return progress;
}

std::pair<std::string, std::string> request_constraint_checks(const snapshot& s) {
  return {std::string(constraint_requests_key), number_key(read_number(s, table::meta, constraint_requests_key).value_or(0) + 1)};
}

void plan_constraint_checks(write_transaction& tx, const system_declaration& system, shard_position place) {
  std::set<std::string> obsolete;
  {
    const auto at = tx.open(table::meta);
    for (bool there = at->seek(constraint_keys_prefix); there && at->key().starts_with(constraint_keys_prefix); there = at->next())
      if (at->key() != constraint_requests_key) obsolete.emplace(at->key());
  }
  for (const auto* const context : constrained_contexts(system, place)) {
    const auto key = constraint_progress_key(*context);
    if (!read_constraint_progress(tx, system, *context)) {
      // An intent may still create a row, and so may a rebuild of the states, which can take an aggregate out of the archive.
      const auto fresh = begin_constraint_check(tx, system, *context);
      if (fresh.is_walking() || is_rebuilding_states(tx, *context) || !read_open_entries(tx, {.context = context->id}).empty()) continue;
      tx.put(table::meta, key, fresh.encode());
    }
    obsolete.erase(key);
  }
  for (const auto& key : obsolete) tx.erase(table::meta, key);
}

}  // namespace crema::storage
