#include "storage/tables/reference_delta.hpp"

#include <algorithm>
#include <map>

#include "core/encoding/codec.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"
#include "storage/states/state_rebuild.hpp"
#include "storage/tables/build_state.hpp"

namespace crema::storage {

namespace {

using rows_by_id = std::map<std::uint64_t, std::string>;

// Rebuilds outdated states in memory, so that decisions need not wait for the build that stores the new states. A row whose rebuild fails
// stays outdated.
void replace_outdated_rows(rows_by_id& rows, state_rebuild& outdated, const snapshot& now) {
  outdated.advance(now);
  for (const auto& a : outdated.aggregates())
    rows[a.id()] = !a.error.empty() ? a.stored : outdated.is_archived(a) ? std::string() : outdated.row_of(a);
}

// Fills in the key of each aggregate, which is stored only in its records. The records are read in journal order, so that each block is
// decompressed once.
void read_aggregate_keys(std::span<reference_delta::entry> entries, const snapshot& now, const type_catalog& types) {
  std::map<std::uint64_t, reference_delta::entry*> by_sequence;
  for (auto& e : entries)
    if (!e.row.empty()) by_sequence.emplace(decode_row_header(e.row).sequence, &e);
  record_finder journal(now);
  for (const auto& [sequence, e] : by_sequence) {
    const auto* const last = journal.find(sequence);
    if (last == nullptr)
      throw decode_error("record " + std::to_string(sequence) +
                         " is missing from the journal, and is needed to find the key of a row of reference data");
    e->key = decode_body(sequence, last->partition, last->body, types).subject.key;
  }
}

void add_reference_entries(std::vector<reference_delta::entry>& to, rows_by_id rows, const context_declaration& c, const snapshot& now,
                           const type_catalog& types) {
  const auto first = to.size();
  for (auto& [id, row] : rows) to.push_back({.context = c.id, .id = id, .row = std::move(row)});
  if (c.key_of) read_aggregate_keys(std::span(to).subspan(first), now, types);
}

}  // namespace

std::string reference_delta::encode() const {
  wire::writer out;
  out.varint(since);
  out.varint(version.number);
  out.fixed64(version.hash);
  for (const auto& e : entries) {
    out.varint(to_number(e.context));
    out.varint(e.id);
    out.varint(e.changed_in);
    out.bytes(e.key);
    out.bytes(e.row);
  }
  return out.str();
}

reference_delta reference_delta::decode(std::string_view bytes) {
  wire::reader in(bytes);
  reference_delta delta{in.varint(), {in.varint(), in.fixed64()}};
  while (!in.done())
    delta.entries.push_back(
        {static_cast<stored_id>(in.varint()), in.varint(), in.varint(), std::string(in.bytes()), std::string(in.bytes())});
  return delta;
}

std::vector<reference_delta::entry> read_reference_rows(const snapshot& now, const system_declaration& system, const type_catalog& types) {
  std::vector<reference_delta::entry> all;
  for (const auto& c : system.contexts) {
    if (!c.is_reference_data) continue;
    rows_by_id rows;
    const auto prefix = collection_prefix(c.resource->id);
    const auto at = now.open(table::state);
    for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next())
      rows.emplace_hint(rows.end(), tail_number(at->key()), at->value());
    if (is_rebuilding_states(now, c)) {
      state_rebuild outdated(c, types);
      state_rebuild::scan everything{.only_outdated = true};
      outdated.add_next(now, everything, std::numeric_limits<std::uint64_t>::max());
      replace_outdated_rows(rows, outdated, now);
    }
    add_reference_entries(all, std::move(rows), c, now, types);
  }
  return all;
}

std::vector<reference_delta::entry> read_reference_rows(const snapshot& now, const system_declaration& system, const type_catalog& types,
                                                        std::span<const reference_address> wanted) {
  std::vector<reference_delta::entry> all;
  for (auto at = wanted.begin(); at != wanted.end();) {
    const auto& c = system.contexts[at->first];
    const bool may_be_outdated = is_rebuilding_states(now, c);
    rows_by_id rows;
    state_rebuild outdated(c, types);
    for (; at != wanted.end() && at->first == c.index; ++at) {
      rows[at->second] = now.get(table::state, row_key(c.resource->id, at->second)).value_or("");
      if (!may_be_outdated) continue;
      for (const auto where : {c.resource->id, archive_of(c.id)}) {
        const auto key = row_key(where, at->second);
        if (const auto row = now.get(table::state, key); row && is_outdated(c, *row)) outdated.add(key, *row);
      }
    }
    if (may_be_outdated) replace_outdated_rows(rows, outdated, now);
    add_reference_entries(all, std::move(rows), c, now, types);
  }
  return all;
}

const context_declaration* reference_context(const system_declaration& system, stored_id id) noexcept {
  const auto found = std::ranges::find(system.contexts, id, &context_declaration::id);
  return found != system.contexts.end() && found->is_reference_data ? &*found : nullptr;
}

}  // namespace crema::storage
