#include "app/outbound/postgresql/view_table.hpp"

#include <algorithm>
#include <stdexcept>

#include "app/outbound/postgresql/columns.hpp"

namespace crema::outbound {

namespace {

std::string key_of(const finder_declaration& finder, const record_type& type, const std::vector<scalar>& arguments) {
  std::string key = finder.name;
  for (std::size_t i = 0; i < arguments.size(); ++i)
    key += '\0' + parameter_text(type.fields[finder.fields[i]], arguments[i]).value_or(std::string(1, '\1'));
  return key;
}

std::string key_of(const finder_declaration& finder, const value& row) {
  std::vector<scalar> values;
  for (const auto field : finder.fields) values.push_back(row.type().fields[field].get(row.data()));
  return key_of(finder, row.type(), values);
}

}  // namespace

std::string view_table::definition(const view_declaration& view, const std::string& schema) {
  const auto& type = *view.resource.row;
  const auto table = schema + "." + sql_name(view.resource.collection);
  auto sql = "CREATE TABLE " + table + " (id bigint PRIMARY KEY" + column_definitions(type) + ");\n";
  for (const auto& f : view.resource.finders) {
    if (f.sum_of) continue;
    std::string columns;
    for (const auto field : f.fields) columns.append(sql_name(type.fields[field].name)).append(",");
    sql.append("CREATE INDEX ON ").append(table).append(" (").append(columns).append("id);\n");
  }
  return sql;
}

view_table::view_table(connection& server, const view_declaration& view, const std::string& schema, shard_place in,
                       std::uint64_t last_number, std::size_t remembered_max)
    : server_(server),
      view_(view),
      table_(schema + "." + sql_name(view.resource.collection)),
      remembered_max_(remembered_max),
      in_(in),
      last_number_(last_number) {
  highest_ = highest_stored_ = std::stoull(*server_.query("SELECT coalesce(max(id), 0) FROM " + table_).front().front());
  has_all_last_ids_ = highest_ == 0;
}

view_table::entry& view_table::find(std::uint64_t id) {
  const auto [at, fresh] = rows_.try_emplace(id);
  if (fresh && id <= highest_stored_) {
    const auto& type = *view_.resource.row;
    const auto found = server_.query("SELECT id" + column_readings(type) + " FROM " + table_ + " WHERE id = $1", {std::to_string(id)});
    if (!found.empty()) at->second.row = value_from_columns(type, found.front(), 1);
  }
  return at->second;
}

void view_table::put(std::uint64_t id, value row) {
  const bool is_new = id > highest_;
  const bool changes_old_row = !is_new && !asked_for_.empty();
  auto& e = changes_old_row ? find(id) : rows_[id];
  const auto stays = [&](const finder_declaration* f) { return e.row && row && key_of(*f, e.row) == key_of(*f, row); };
  if (changes_old_row && !std::all_of(asked_for_.begin(), asked_for_.end(), stays)) {
    old_rows_changed_ = true;
    has_all_last_ids_ = false;
    for (const auto* const f : asked_for_)
      for (const auto* const r : {&e.row, &row})
        if (*r) last_ids_.erase(key_of(*f, *r));
  } else if (is_new && row) {
    for (const auto* const f : asked_for_) last_ids_[key_of(*f, row)] = id;
  }
  e.row = std::move(row);
  if (!e.is_changed) changed_.push_back(id);
  e.is_changed = true;
  highest_ = std::max(highest_, id);
}

value view_table::last(std::string_view name, const std::vector<scalar>& arguments) {
  const auto& finders = view_.resource.finders;
  const auto finder = std::find_if(finders.begin(), finders.end(), [&](const auto& f) { return f.name == name; });
  if (finder == finders.end()) throw std::logic_error("view '" + view_.name + "' has no finder '" + std::string(name) + "'");
  const bool is_first = asked_for_.insert(&*finder).second;
  if (is_first && highest_ > 0) has_all_last_ids_ = false;
  if (is_first || old_rows_changed_) write();
  const auto key = key_of(*finder, *view_.resource.row, arguments);
  auto at = last_ids_.find(key);
  if (at == last_ids_.end() && has_all_last_ids_) return {};
  if (at == last_ids_.end()) at = last_ids_.emplace(key, last_stored(*finder, arguments)).first;
  return at->second == 0 ? value{} : get(at->second);
}

std::uint64_t view_table::last_stored(const finder_declaration& finder, const std::vector<scalar>& arguments) {
  auto sql = "SELECT coalesce(max(id), 0) FROM " + table_ + " WHERE true";
  std::vector<connection::value> parameters;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const auto& f = view_.resource.row->fields[finder.fields[i]];
    parameters.push_back(parameter_text(f, arguments[i]));
    sql.append(" AND ").append(sql_name(f.name)).append(" = $").append(std::to_string(parameters.size()));
  }
  return std::stoull(*server_.query(sql, parameters).front().front());
}

void view_table::write() {
  std::string replaced, lines;
  for (const auto id : changed_) {
    auto& e = rows_[id];
    if (id <= highest_stored_) replaced += (replaced.empty() ? "" : ",") + std::to_string(id);
    if (e.row) {
      lines += std::to_string(id);
      append_columns(lines, e.row);
      lines += '\n';
    }
    e.is_changed = false;
  }
  if (!replaced.empty()) server_.query("DELETE FROM " + table_ + " WHERE id = ANY($1::bigint[])", {"{" + replaced + "}"});
  server_.copy(table_, lines);
  changed_.clear();
  old_rows_changed_ = false;
  highest_stored_ = highest_;
  if (rows_.size() > remembered_max_) rows_.clear();
  if (last_ids_.size() > remembered_max_) {
    last_ids_.clear();
    has_all_last_ids_ = false;
  }
}

}  // namespace crema::outbound
