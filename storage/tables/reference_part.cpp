#include "storage/tables/reference_part.hpp"

#include <xxhash.h>

#include <algorithm>

#include "core/encoding/codec.hpp"
#include "storage/layout/layout.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view reference_prefix = "reference/";

std::string part_key(shard_id owner) { return std::string(reference_prefix) + std::to_string(owner); }
std::string part_rows_prefix(shard_id owner) { return part_key(owner) + '/'; }

// The hash of one row of reference data. A removed (empty) row has the hash 0, so the sum of all hashes does not depend on which removed
// rows a copy still remembers.
std::uint64_t reference_hash(stored_id context, std::uint64_t id, std::string_view key, std::string_view row) {
  if (row.empty()) return 0;
  const auto of_key = XXH3_64bits_withSeed(key.data(), key.size(), id);
  return XXH3_64bits_withSeed(row.data(), row.size(), of_key + to_number(context));
}

// Visits the rows in this shard's copy of the reference data that `owner` owns. Only rows whose key in the table `state` begins with
// `within` are visited.
template <class Visit>
void visit_copied_rows(const snapshot& now, shard_id owner, std::string_view within, Visit visit) {
  const auto of_part = part_rows_prefix(owner), prefix = of_part + std::string(within);
  const auto at = now.open(table::meta);
  for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next()) {
    const auto name = at->key().substr(of_part.size());
    wire::reader in(at->value());
    visit(reference_delta::entry{collection_of_row(name), tail_number(name), in.varint(), std::string(in.bytes()), std::string(in.rest())});
  }
}

}  // namespace

reference_part reference_part::read(const snapshot& now, shard_id owner) {
  reference_part part;
  visit_copied_rows(now, owner, {}, [&](reference_delta::entry e) { part.put(std::move(e)); });
  part.version_.number = read_version_number(now, owner);
  return part;
}

std::uint64_t reference_part::read_version_number(const snapshot& now, shard_id owner) {
  const auto bytes = now.get(table::meta, part_key(owner));
  return bytes ? wire::reader(*bytes).varint() : 0;
}

std::vector<stored_row> reference_part::read_rows(const snapshot& now, shard_id owner, const context_declaration& context) {
  std::vector<stored_row> all;
  visit_copied_rows(now, owner, collection_prefix({false, context.id}), [&](const reference_delta::entry& e) {
    if (!e.row.empty()) all.push_back(decode_row(*context.state, e.id, e.row));
  });
  return all;
}

void reference_part::write(wire::writer& changes, shard_id owner, const reference_delta& changed) {
  wire::writer bytes;
  bytes.varint(changed.version.number);
  append_change(changes, {table::meta, part_key(owner), bytes.view()});
  const auto prefix = part_rows_prefix(owner);
  for (const auto& e : changed.entries) {
    bytes.clear();
    bytes.varint(e.changed_in);
    bytes.bytes(e.key);
    bytes.raw(e.row);
    append_change(changes, {table::meta, prefix + row_key({false, e.context}, e.id), bytes.view()});
  }
}

reference_delta reference_part::changes_since(std::uint64_t number, std::optional<stored_id> only) const {
  reference_delta delta{number, version_};
  for (auto at = by_version_.lower_bound({number + 1, {}}); at != by_version_.end(); ++at) {
    const auto& [context, id] = at->second;
    if (only && context != *only) continue;
    const auto& c = rows_.at(at->second);
    delta.entries.push_back({context, id, c.changed_in, c.key, c.row});
  }
  return delta;
}

std::optional<reference_delta> reference_part::revise(std::vector<reference_delta::entry> rows, bool is_whole, reference_version seen) {
  const auto number = std::max(seen, version_).number + 1;
  if (is_whole) add_removals(rows, number);
  std::erase_if(rows, [this](const reference_delta::entry& e) {
    const auto& known = content_of(e);
    return known.row == e.row && known.key == e.key;
  });
  if (rows.empty() && seen <= version_) return std::nullopt;
  for (auto& e : rows) e.changed_in = number;
  return advance(std::move(rows), number);
}

// Each row keeps the version number that the owning shard gave it. If each shard numbered the rows of its copy itself, a row that two
// shards pass to each other would look changed in every exchange.
std::optional<reference_delta> reference_part::accept(reference_delta delta) {
  if (delta.is_whole()) add_removals(delta.entries, delta.version.number);
  std::erase_if(delta.entries, [this](const reference_delta::entry& e) {
    const auto& known = content_of(e);
    return known.changed_in == e.changed_in && known.row == e.row && known.key == e.key;
  });
  if (hash_after(delta.entries) != delta.version.hash) return std::nullopt;
  return advance(std::move(delta.entries), delta.version.number);
}

const reference_part::content& reference_part::content_of(const reference_delta::entry& e) const {
  static const content none;
  const auto found = rows_.find({e.context, e.id});
  return found != rows_.end() ? found->second : none;
}

// Appends to `all_rows` a tombstone (an empty row) for each current row that `all_rows` lacks.
void reference_part::add_removals(std::vector<reference_delta::entry>& all_rows, std::uint64_t number) const {
  std::vector<row_name> named;
  named.reserve(all_rows.size());
  for (const auto& e : all_rows) named.emplace_back(e.context, e.id);
  std::ranges::sort(named);
  for (const auto& [name, c] : rows_)
    if (!c.row.empty() && !std::ranges::binary_search(named, name)) all_rows.push_back({name.first, name.second, number});
}

std::uint64_t reference_part::hash_after(const std::vector<reference_delta::entry>& changed) const {
  auto hash = version_.hash;
  for (const auto& e : changed) {
    const auto& known = content_of(e);
    hash += reference_hash(e.context, e.id, e.key, e.row) - reference_hash(e.context, e.id, known.key, known.row);
  }
  return hash;
}

reference_delta reference_part::advance(std::vector<reference_delta::entry> changed, std::uint64_t number) {
  for (const auto& e : changed) put(e);
  const auto before = std::exchange(version_.number, number);
  return {before, version_, std::move(changed)};
}

void reference_part::put(reference_delta::entry e) {
  const row_name name{e.context, e.id};
  auto& c = rows_[name];
  version_.hash += reference_hash(e.context, e.id, e.key, e.row) - reference_hash(e.context, e.id, c.key, c.row);
  by_version_.erase({c.changed_in, name});
  by_version_.emplace(e.changed_in, name);
  c = {e.changed_in, std::move(e.key), std::move(e.row)};
}

void copy_reference_parts(std::span<store* const> shards, const system_declaration& system) {
  const auto types = system.catalog();
  wire::writer parts;
  for (shard_id owner = 0; owner < shards.size(); ++owner)
    if (const auto rows = reference_part().revise(read_reference_rows(*shards[owner]->read(), system, types), true))
      reference_part::write(parts, owner, *rows);
  for (auto* const s : shards) {
    const auto tx = s->write();
    bool has_changes = !parts.empty();
    const auto at = tx->open(table::meta);
    for (bool there = at->seek(reference_prefix); there && at->key().starts_with(reference_prefix); there = at->next()) {
      tx->erase(table::meta, std::string(at->key()));
      has_changes = true;
    }
    visit_changes(parts.view(), [&](const change& c) { apply_change(*tx, c); });
    if (has_changes) tx->commit();
  }
}

}  // namespace crema::storage
