#include "storage/tables/reference_part.hpp"

#include <xxhash.h>

#include "core/encoding/codec.hpp"
#include "storage/layout/layout.hpp"
#include "storage/states/refold.hpp"
#include "storage/tables/build_state.hpp"

namespace crema::storage {

namespace {

// Reference data are small, so decisions need not wait for their refold. A row that cannot be folded stays outdated.
std::map<std::uint64_t, std::string> current_rows(const snapshot& now, const system_declaration& system, const context_declaration& c) {
  std::map<std::uint64_t, std::string> rows;
  const auto prefix = collection_prefix(c.resource->id);
  const auto at = now.open(table::state);
  for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next())
    rows.emplace(tail_number(at->key()), at->value());
  if (!is_refolding(now, c)) return rows;
  const auto types = system.catalog();
  refold again(c, types);
  refold::scan outdated{.only_outdated = true};
  again.add_next(now, outdated, std::numeric_limits<std::uint64_t>::max());
  again.advance(now);
  for (const auto& a : again.aggregates()) {
    if (a.error.empty() && again.is_archived(a))
      rows.erase(a.id());
    else
      rows[a.id()] = a.error.empty() ? again.row_of(a) : a.stored;
  }
  return rows;
}

template <class Visit>
void for_each_reference_row(const context_declaration& context, std::string_view rows, Visit visit) {
  for (wire::reader in(rows); !in.done();) {
    const auto of = static_cast<stored_id>(in.varint());
    const auto id = in.varint();
    const auto row = in.bytes();
    if (of == context.id) visit(id, row);
  }
}

}  // namespace

reference_part reference_part::of(std::uint64_t number, std::string rows) {
  const auto hash = XXH3_64bits(rows.data(), rows.size());
  return {{number, hash}, std::move(rows)};
}

reference_part reference_part::read(const snapshot& now, shard_id owner) {
  const auto bytes = now.get(table::meta, key(owner));
  if (!bytes) return {};
  wire::reader in(*bytes);
  const auto number = in.varint();
  return of(number, std::string(in.rest()));
}

std::string reference_part::key(shard_id owner) { return "reference/" + std::to_string(owner); }

std::string reference_part::encode() const {
  std::string out;
  wire::put_varint(out, version.number);
  return out + rows;
}

std::string read_reference_rows(const snapshot& now, const system_declaration& system) {
  std::string out;
  for (const auto& c : system.contexts) {
    if (!c.is_reference_data) continue;
    for (const auto& [id, row] : current_rows(now, system, c)) {
      wire::put_varint(out, to_number(c.id));
      wire::put_varint(out, id);
      wire::put_bytes(out, row);
    }
  }
  return out;
}

std::vector<stored_row> reference_rows_of(const context_declaration& context, std::string_view rows) {
  std::vector<stored_row> all;
  for_each_reference_row(context, rows,
                         [&](std::uint64_t id, std::string_view row) { all.push_back(decode_row(*context.state, id, row)); });
  return all;
}

bool has_outdated_rows(const context_declaration& context, std::string_view rows) {
  bool found = false;
  for_each_reference_row(context, rows, [&](std::uint64_t, std::string_view row) { found = found || is_outdated(context, row); });
  return found;
}

void add_reference_rows(reference_tables& to, std::string_view rows, const system_declaration& system) {
  for (const auto& c : system.contexts)
    if (c.is_reference_data)
      for (auto& stored : reference_rows_of(c, rows)) to[c.state].push_back({stored.id, std::move(stored.row)});
}

void copy_reference_parts(std::span<store* const> shards, const system_declaration& system) {
  std::map<shard_id, std::string> parts;
  for (shard_id owner = 0; owner < shards.size(); ++owner)
    if (auto rows = read_reference_rows(*shards[owner]->read(), system); !rows.empty())
      parts[owner] = reference_part::of(1, std::move(rows)).encode();
  if (parts.empty()) return;
  for (auto* const s : shards) {
    const auto tx = s->write();
    for (const auto& [owner, part] : parts) tx->put(table::meta, reference_part::key(owner), part);
    tx->commit();
  }
}

}  // namespace crema::storage
