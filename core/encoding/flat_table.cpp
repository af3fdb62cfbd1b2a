#include "core/encoding/flat_table.hpp"

#include <crema/money.hpp>
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"

namespace crema {

namespace {

// Returns the record that contains the last field of the path, or nullptr if a record on the path is null.
const void* holder_of(const flat_table::field_path& path, const void* object) {
  for (std::size_t i = 0; i + 1 < path.size(); ++i) {
    const auto part = path[i]->get(object);
    if (!std::holds_alternative<nested>(part)) return nullptr;
    object = std::get<nested>(part).object;
  }
  return object;
}

scalar value_at(const flat_table::field_path& path, const void* object) {
  const void* const holder = holder_of(path, object);
  return holder == nullptr ? scalar() : path.back()->get(holder);
}

std::string dotted(const std::string& outer, std::string_view inner) { return outer + (outer.empty() ? "" : ".") + std::string(inner); }

// Adds the table's columns for the field `f`. `name` is the column name or its prefix, and is empty for a list item that is a record.
void add_columns(flat_table& table, const field_spec& f, const std::string& name, flat_table::field_path path) {
  if (f.hidden) return;
  path.push_back(&f);
  const auto add = [&](flat_table::role is, std::string column_name) {
    table.columns.push_back({is, table.nesting.size(), dotted(table.list, ""), std::move(column_name), path});
  };
  if (f.is_money) {
    add(flat_table::role::amount, dotted(name, "amount"));
    add(flat_table::role::currency, dotted(name, "currency"));
  } else if (f.kind == field_kind::record) {
    for (const auto& part : f.parts) add_columns(table, part, dotted(name, part.name), path);
  } else if (f.kind == field_kind::list) {
    add(flat_table::role::count, dotted(name, "count"));
  } else {
    add(flat_table::role::plain, name);
  }
}

void add_with_lists(const flat_table& table, std::vector<flat_table>& all) {
  all.push_back(table);
  for (const auto& c : table.columns) {
    if (c.is != flat_table::role::count || table.repeats(c)) continue;
    auto items = table;
    items.list = c.prefix + c.name.substr(0, c.name.rfind('.'));
    items.nesting.push_back(c.path);
    items.columns.push_back({flat_table::role::index, items.nesting.size(), items.list + ".", "index"});
    const auto& item = c.path.back()->parts.front();
    add_columns(items, item, item.kind == field_kind::record ? "" : "value", {});
    add_with_lists(items, all);
  }
}

void visit_lines(const flat_table& table, flat_table::line& at, const std::function<void(const flat_table::line&)>& visit) {
  const auto depth = at.levels.size() - 1;
  if (depth == table.nesting.size()) return visit(at);
  const auto list = value_at(table.nesting[depth], at.levels.back().object);
  const auto* const items = std::get_if<nested>(&list);
  for (std::size_t i = 0; items != nullptr && i < items->size(); ++i) {
    at.levels.push_back({items->holder_at(i), i});
    visit_lines(table, at, visit);
    at.levels.pop_back();
  }
}

}  // namespace

std::string flat_table::column::sql_name() const {
  if (is_key()) return snake_case(prefix + name);
  return snake_case(is == role::amount ? name.substr(0, name.rfind('.')) : name);
}

scalar flat_table::line::get(const column& c) const { return value_at(c.path, levels[c.depth].object); }

std::optional<std::string> flat_table::line::text(const column& c) const {
  if (c.is_key()) return std::to_string(levels[c.depth].key);
  const auto s = get(c);
  if (std::holds_alternative<std::monostate>(s)) return std::nullopt;
  if (c.is == role::count) return std::to_string(std::get<nested>(s).size());
  if (c.is != role::plain) {
    const auto& m = *static_cast<const money*>(std::get<nested>(s).object);
    return c.is == role::amount ? in_major_units(m) : m.currency;
  }
  auto plain = to_text(*c.path.back(), holder_of(c.path, levels[c.depth].object));
  if (plain.empty() && c.holds(field_kind::date)) return std::nullopt;  // a date that is not set
  return plain;
}

void flat_table::for_each_line(std::uint64_t id, const value& row, const std::function<void(const line&)>& visit) const {
  line at;
  at.levels.push_back({row.data(), id});
  visit_lines(*this, at, visit);
}

std::vector<flat_table> flat_tables_of(const record_type& row) {
  flat_table outermost;
  outermost.columns.push_back({.name = "id"});
  for (const auto& f : row.fields) add_columns(outermost, f, std::string(f.name), {});
  std::vector<flat_table> all;
  add_with_lists(outermost, all);
  return all;
}

std::string in_major_units(const money& m) {
  if (m.currency == no_currency) return std::to_string(m.amount);
  const auto text = to_text(m);
  return text.substr(0, text.find(' '));
}

std::string distinct_name(const std::string& name, std::set<std::string>& taken) {
  auto chosen = name;
  for (int n = 2; !taken.insert(chosen).second; ++n) chosen = name + "_" + std::to_string(n);
  return chosen;
}

std::string enclosed(std::string_view text, char quote) {
  std::string out(1, quote);
  for (const char c : text) out.append(c == quote ? 2 : 1, c);
  out += quote;
  return out;
}

}  // namespace crema
