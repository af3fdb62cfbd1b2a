#include "modules/postgresql/view_table.hpp"

#include <algorithm>
#include <span>
#include <stdexcept>
#include <utility>

#include "core/base/text/text.hpp"
#include "core/encoding/codec.hpp"
#include "core/encoding/json.hpp"
#include "core/values/memory_bytes.hpp"

namespace crema::postgresql {

namespace {

std::string key_of(const finder_declaration& finder, const record_type& type, const std::vector<scalar>& arguments) {
  std::string key = finder.name;
  for (std::size_t i = 0; i < arguments.size(); ++i)
    key += '\0' + parameter_text(finder.parameter(type, i), arguments[i]).value_or(std::string(1, '\1'));
  return key;
}

std::vector<std::string> keys_of(const finder_declaration& finder, const value& row) {
  std::vector<std::string> keys;
  for (const auto& arguments : finder.arguments_of(row)) keys.push_back(key_of(finder, row.type(), arguments));
  return keys;
}

// Returns the JSON that a jsonb column must contain (operator @>) for its row to match the finder's argument, such as
// [{"productName":"tea"}].
std::string containing(const field_spec& f, std::span<const std::size_t> inner, const scalar& argument) {
  if (f.kind == field_kind::list) return "[" + containing(f.parts.front(), inner, argument) + "]";
  if (f.kind != field_kind::record) return to_json_text(f, argument);
  const auto& part = f.parts[inner.front()];
  return "{\"" + std::string(part.name) + "\":" + containing(part, inner.subspan(1), argument) + "}";
}

}  // namespace

std::string bytea_text(std::string_view bytes) { return "\\x" + to_hex(bytes); }

std::string bytea_bytes(std::string_view hex) {
  std::string out;
  for (std::size_t at = 2; at + 1 < hex.size(); at += 2) out += static_cast<char>(16 * hex_digit(hex[at]) + hex_digit(hex[at + 1]));
  return out;
}

view_table::view_table(connection& server, const table_layout& layout, std::string schema, shard_position in, std::uint64_t last_id,
                       std::size_t cached_bytes_max)
    : server_(server),
      layout_(layout),
      view_(*layout.view),
      schema_(std::move(schema)),
      table_(schema_ + "." + sql_name(layout.tables.front().name)),
      cached_bytes_max_(cached_bytes_max),
      in_(in),
      last_id_(last_id),
      highest_(std::stoull(server_.texts("SELECT coalesce(max(id), 0) FROM " + table_).front())),
      highest_stored_(highest_),
      has_all_last_ids_(highest_ == 0) {}

void view_table::put(std::uint64_t id, value row) {
  const bool is_new = id > highest_;
  const bool changes_old_row = !is_new && !used_finders_.empty();
  auto& e = changes_old_row ? find(id) : rows_[id];
  const auto stays = [&](const finder_declaration* f) { return e.row && row && keys_of(*f, e.row) == keys_of(*f, row); };
  if (changes_old_row && !std::all_of(used_finders_.begin(), used_finders_.end(), stays)) {
    old_rows_changed_ = true;
    has_all_last_ids_ = false;
    for (const auto* const f : used_finders_)
      for (const auto* const r : {&e.row, &row})
        if (*r)
          for (const auto& key : keys_of(*f, *r)) key_bytes_ -= last_ids_.erase(key) * key.size();
  } else if (is_new && row) {
    for (const auto* const f : used_finders_)
      for (auto& key : keys_of(*f, row)) set_last_id(std::move(key), id);
  }
  set_row(e, std::move(row));
  if (!e.is_changed) changed_.push_back(id);
  e.is_changed = true;
  highest_ = std::max(highest_, id);
}

reference_row view_table::last(std::string_view name, const std::vector<scalar>& arguments) {
  const auto& finders = view_.resource.finders;
  const auto finder = std::find_if(finders.begin(), finders.end(), [&](const auto& f) { return f.name == name; });
  if (finder == finders.end()) throw std::logic_error("view '" + view_.name + "' has no finder '" + std::string(name) + "'");
  const bool is_first = used_finders_.insert(&*finder).second;
  if (is_first && highest_ > 0) has_all_last_ids_ = false;
  if (is_first || old_rows_changed_) write();
  const auto key = key_of(*finder, *view_.resource.row, arguments);
  auto at = last_ids_.find(key);
  if (at == last_ids_.end() && has_all_last_ids_) return {};
  if (at == last_ids_.end()) at = set_last_id(key, last_stored(*finder, arguments));
  return at->second == 0 ? reference_row{} : reference_row{at->second, get(at->second)};
}

void view_table::write_to(const sql_table& table, const std::string& replaced) {
  std::string lines, encoded, rest;
  for (const auto id : changed_) {
    const auto& row = rows_[id].row;
    if (!row) continue;
    const bool is_archived = layout_.aggregates != nullptr && layout_.aggregates->archived && layout_.aggregates->archived(row.data());
    if (&table == &layout_.tables.front()) {
      encoded.clear();
      encode_fields(row.type(), row.data(), encoded);
      append_hex(rest = "\t\\\\x", encoded);
      table.append_lines(lines, id, row, rest += is_archived ? "\tt" : "\tf");
    } else if (!is_archived) {
      table.append_lines(lines, id, row);
    }
  }
  const auto name = schema_ + "." + sql_name(table.name);
  if (!replaced.empty()) server_.query("DELETE FROM " + name + " WHERE id = ANY($1::bigint[])", {"{" + replaced + "}"});
  server_.copy(name, lines);
}

void view_table::write() {
  std::string replaced;
  for (const auto id : changed_) {
    if (id <= highest_stored_) replaced += (replaced.empty() ? "" : ",") + std::to_string(id);
    rows_[id].is_changed = false;
  }
  for (const auto& table : layout_.tables) write_to(table, replaced);
  changed_.clear();
  old_rows_changed_ = false;
  highest_stored_ = highest_;
  constexpr std::size_t entry_bytes = 96;  // a node of the map, with its bucket
  if (row_bytes_ + rows_.size() * entry_bytes > cached_bytes_max_) {
    rows_.clear();
    row_bytes_ = 0;
  }
  if (key_bytes_ + last_ids_.size() * entry_bytes > cached_bytes_max_) {
    last_ids_.clear();
    key_bytes_ = 0;
    has_all_last_ids_ = false;
  }
}

void view_table::set_row(entry& e, value row) {
  row_bytes_ = row_bytes_ - memory_bytes_of(e.row) + memory_bytes_of(row);
  e.row = std::move(row);
}

std::unordered_map<std::string, std::uint64_t>::iterator view_table::set_last_id(std::string key, std::uint64_t id) {
  const auto [at, is_new] = last_ids_.insert_or_assign(std::move(key), id);
  if (is_new) key_bytes_ += at->first.size();
  return at;
}

// The copy is rebuilt when the row's type changes, so a stored row always has the current version.
view_table::entry& view_table::find(std::uint64_t id) {
  const auto [at, fresh] = rows_.try_emplace(id);
  if (!fresh || id > highest_stored_) return at->second;
  const auto& type = *view_.resource.row;
  const auto sql = "SELECT " + std::string(table_layout::encoded_column) + " FROM " + table_ + " WHERE id = $1";
  for (const auto& stored : server_.texts(sql, {std::to_string(id)}))
    set_row(at->second, decode_fields(type, type.version, bytea_bytes(stored)));
  return at->second;
}

std::uint64_t view_table::last_stored(const finder_declaration& finder, const std::vector<scalar>& arguments) {
  auto sql = "SELECT coalesce(max(id), 0) FROM " + table_ + " WHERE true";
  std::vector<connection::value> parameters;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const auto& f = view_.resource.row->fields[finder.fields[i]];
    const auto* const column = layout_.column_of(f);
    const bool is_json = f.has_parts() && !f.is_money, is_currency = f.is_money && std::holds_alternative<std::string_view>(arguments[i]);
    parameters.push_back(is_json ? storable_json(containing(f, finder.inner.at(i), arguments[i]))
                                 : parameter_text(finder.parameter(*view_.resource.row, i), arguments[i]));
    // The currency follows the amount. The amount keeps its decimal places, so its digits are the minor units.
    const auto name = sql_name(column[is_currency ? 1 : 0].name);
    sql.append(" AND ").append(f.is_money && !is_currency ? "replace(" + name + "::text, '.', '')::bigint" : name);
    sql.append(is_json ? " @> $" : " = $").append(std::to_string(parameters.size()));
  }
  return std::stoull(server_.texts(sql, parameters).front());
}

}  // namespace crema::postgresql
