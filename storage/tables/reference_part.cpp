#include "storage/tables/reference_part.hpp"

#include <xxhash.h>

#include <algorithm>
#include <limits>

#include "core/encoding/codec.hpp"
#include "storage/layout/layout.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view reference_prefix = "reference/";

std::string part_key(shard_id owner) { return std::string(reference_prefix) + std::to_string(owner); }
std::string part_rows_prefix(shard_id owner) { return part_key(owner) + '/'; }
std::string staged_rows_prefix(shard_id owner) { return part_key(owner) + '+'; }

// An upper bound of the bytes that a row takes in a message or a write set.
std::size_t encoded_size_of(const reference_delta::entry& e) {
  constexpr std::size_t overhead = 48;
  return overhead + e.key.size() + e.row.size();
}

// Divides a series of changes into write sets of about `bytes_max` each.
struct write_set_series {
  std::size_t bytes_max = reference_piece_bytes;
  std::vector<std::string> sets = {};

  void add(std::string_view key, std::optional<std::string_view> value) {
    if (sets.empty() || sets.back().size() >= bytes_max) sets.emplace_back();
    append_change(sets.back(), {table::meta, key, value});
  }
};

std::string stored_version(std::uint64_t number, bool includes_staged_rows) {
  wire::writer bytes;
  bytes.varint(number);
  if (includes_staged_rows) bytes.byte(1);
  return bytes.str();
}

bool includes_staged_rows(const snapshot& now, shard_id owner) {
  const auto bytes = now.get(table::meta, part_key(owner));
  if (!bytes) return false;
  wire::reader in(*bytes);
  in.varint();
  return !in.done();
}

std::string stored_name_of(const reference_delta::entry& e) { return row_key({false, e.context}, e.id); }

std::string stored_value_of(const reference_delta::entry& e) {
  wire::writer bytes;
  bytes.varint(e.changed_in);
  bytes.bytes(e.key);
  bytes.raw(e.row);
  return bytes.str();
}

// Calls visit(name, value) for each entry of the table `meta` whose key is `prefix` and a name that begins with `within`.
template <class Visit>
void visit_entries_under(const snapshot& now, const std::string& prefix, std::string_view within, Visit visit) {
  const auto first = prefix + std::string(within);
  const auto at = now.open(table::meta);
  for (bool there = at->seek(first); there && at->key().starts_with(first); there = at->next())
    visit(at->key().substr(prefix.size()), at->value());
}

void commit_each(store& to, const std::vector<std::string>& write_sets) {
  for (const auto& changes : write_sets) {
    const auto tx = to.write();
    visit_changes(changes, [&](const change& c) { apply_change(*tx, c); });
    tx->commit();
  }
}

// The hash of one row of reference data. A removed (empty) row has the hash 0, so the sum of all hashes does not depend on which removed
// rows a copy still remembers.
std::uint64_t reference_hash(stored_id context, std::uint64_t id, std::string_view key, std::string_view row) {
  if (row.empty()) return 0;
  const auto of_key = XXH3_64bits_withSeed(key.data(), key.size(), id);
  return XXH3_64bits_withSeed(row.data(), row.size(), of_key + to_number(context));
}

// Visits the rows in this shard's copy of the reference data that `owner` owns. Only rows whose key in the table `state` begins with
// `within` are visited. If a row is visited twice, the second visit has its current content.
template <class Visit>
void visit_copied_rows(const snapshot& now, shard_id owner, std::string_view within, Visit visit) {
  const auto decode = [&](std::string_view name, std::string_view value) {
    wire::reader in(value);
    visit(reference_delta::entry{collection_of_row(name), tail_number(name), in.varint(), std::string(in.bytes()), std::string(in.rest())});
  };
  visit_entries_under(now, part_rows_prefix(owner), within, decode);
  if (includes_staged_rows(now, owner)) visit_entries_under(now, staged_rows_prefix(owner), within, decode);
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
  std::map<std::uint64_t, std::string> by_id;
  visit_copied_rows(now, owner, collection_prefix({false, context.id}), [&](reference_delta::entry e) { by_id[e.id] = std::move(e.row); });
  std::vector<stored_row> all;
  for (const auto& [id, row] : by_id)
    if (!row.empty()) all.push_back(decode_row(*context.state, id, row));
  return all;
}

void reference_part::write(wire::writer& changes, shard_id owner, const reference_delta& changed) {
  changes.raw(write_sets(owner, changed, std::numeric_limits<std::size_t>::max()).front());
}

std::vector<std::string> reference_part::write_sets(shard_id owner, const reference_delta& changed, std::size_t bytes_max) {
  std::size_t bytes = 0;
  for (const auto& e : changed.entries) bytes += encoded_size_of(e);
  const bool is_staged = bytes > bytes_max;
  write_set_series out{is_staged ? bytes_max : std::numeric_limits<std::size_t>::max()};
  const auto placed = part_rows_prefix(owner), staged = staged_rows_prefix(owner);
  if (is_staged) {
    for (const auto& e : changed.entries) out.add(staged + stored_name_of(e), stored_value_of(e));
    out.add(part_key(owner), stored_version(changed.version.number, true));
  }
  for (const auto& e : changed.entries) {
    out.add(placed + stored_name_of(e), stored_value_of(e));
    if (is_staged) out.add(staged + stored_name_of(e), std::nullopt);
  }
  out.add(part_key(owner), stored_version(changed.version.number, false));
  return std::move(out.sets);
}

std::vector<std::string> reference_part::cleanup_sets(const snapshot& now, shard_id owner, std::size_t bytes_max) {
  write_set_series out{bytes_max};
  const bool has_switched = includes_staged_rows(now, owner);
  const auto placed = part_rows_prefix(owner), staged = staged_rows_prefix(owner);
  visit_entries_under(now, staged, {}, [&](std::string_view name, std::string_view value) {
    if (has_switched) out.add(placed + std::string(name), value);
    out.add(staged + std::string(name), std::nullopt);
  });
  if (has_switched) out.add(part_key(owner), stored_version(read_version_number(now, owner), false));
  return std::move(out.sets);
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

reference_piece reference_part::piece_since(std::uint64_t number, std::optional<reference_position> from, std::size_t bytes_max) const {
  reference_piece piece{{number, version_}, from};
  const auto first = from.value_or(reference_position{number + 1});
  std::size_t bytes = 0;
  for (auto at = by_version_.lower_bound({first.changed_in, {first.context, first.id}}); at != by_version_.end(); ++at) {
    const auto& [context, id] = at->second;
    const auto& c = rows_.at(at->second);
    if (bytes >= bytes_max && bytes > 0) {
      piece.next = {c.changed_in, context, id};
      break;
    }
    piece.delta.entries.push_back({context, id, c.changed_in, c.key, c.row});
    bytes += encoded_size_of(piece.delta.entries.back());
  }
  return piece;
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
  for (auto* const s : shards) {
    write_set_series erasures;
    visit_entries_under(*s->read(), {}, reference_prefix, [&](std::string_view key, std::string_view) { erasures.add(key, std::nullopt); });
    commit_each(*s, erasures.sets);
  }
  for (shard_id owner = 0; owner < shards.size(); ++owner) {
    const auto rows = reference_part().revise(read_reference_rows(*shards[owner]->read(), system, types), true);
    if (!rows) continue;
    const auto write_sets = reference_part::write_sets(owner, *rows);
    for (auto* const s : shards) commit_each(*s, write_sets);
  }
}

}  // namespace crema::storage
