#include "modules/postgresql/table_layout.hpp"

#include <algorithm>
#include <cstdio>
#include <stdexcept>

#include <crema/money.hpp>
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "core/values/nested.hpp"

namespace crema::postgresql {

namespace {

using role = flat_table::role;

// PostgreSQL has no year 0.
constexpr timestamp first_time{-62135596800000};
constexpr std::int64_t first_date = 10101;
// PostgreSQL cuts a name after 63 bytes. The rest is for a number, or for the suffix of a schema's name.
constexpr std::size_t name_bytes_max = 59, system_name_bytes_max = 43;
// A row must fit into a page, in which each long value takes 18 bytes.
constexpr std::size_t columns_max = 400;

const char* column_type(const flat_table::column& c) noexcept {
  if (c.is != role::plain) return c.is == role::amount ? "numeric" : c.is == role::currency ? "text" : "bigint";
  switch (c.path.back()->kind) {
    case field_kind::integer: return "bigint";
    case field_kind::decimal: return "numeric";
    case field_kind::boolean: return "boolean";
    case field_kind::time: return "timestamptz";
    case field_kind::date: return "date";
    case field_kind::record:
    case field_kind::list: return "jsonb";
    case field_kind::text:
    case field_kind::literal: break;
  }
  return "text";
}

std::optional<std::string> text_of_number(const field_spec& f, std::int64_t n) {
  switch (f.kind) {
    case field_kind::time: return to_iso_text(std::max(timestamp{n}, first_time));
    case field_kind::date: {
      if (n == 0) return std::nullopt;  // 0 means that the date is not set
      char text[24];
      (void)std::snprintf(text, sizeof(text), "%08lld", static_cast<long long>(std::max(n, first_date)));
      return text;
    }
    case field_kind::literal: {
      const auto at = static_cast<std::size_t>(n);
      return at < f.literals.size() ? std::optional<std::string>(f.literals[at]) : std::nullopt;
    }
    default: return std::to_string(n);
  }
}

std::string free_name(const std::string& wanted, std::set<std::string>& taken) {
  std::size_t end = 0;
  for (std::size_t next = 0; next <= name_bytes_max; take_character(wanted, next))
    if ((end = next) == wanted.size()) break;
  return distinct_name(wanted.substr(0, end), taken);
}

// The columns that a view has for each of its fields. Only money is split.
std::vector<flat_table::column> whole_fields(const record_type& row) {
  std::vector<flat_table::column> columns{{.name = "id"}};
  for (const auto& f : row.fields) {
    const std::string name(f.name);
    if (!f.is_money) columns.push_back({role::plain, 0, {}, name, {&f}});
    if (f.is_money)
      columns.insert(columns.end(), {{role::amount, 0, {}, name + ".amount", {&f}}, {role::currency, 0, {}, name + ".currency", {&f}}});
  }
  return columns;
}

sql_table table_of(std::string name, flat_table source, std::vector<flat_table::column> columns) {
  for (const auto& c : source.columns)
    if ((c.is_key() || !source.repeats(c)) && std::ranges::none_of(columns, [&](const auto& first) {
          return first.is == c.is && first.depth == c.depth && first.path == c.path;
        }))
      columns.push_back(c);
  if (columns.size() > columns_max)
    throw std::invalid_argument("postgresql.url: the table " + name + " would have more than " + std::to_string(columns_max) + " columns");
  sql_table table{std::move(name), std::move(source)};
  std::set<std::string> taken{"tableoid",
                              "xmin",
                              "cmin",
                              "xmax",
                              "cmax",
                              "ctid",
                              std::string(table_layout::encoded_column),
                              std::string(table_layout::archived_column)};
  for (const auto& c : columns) table.columns.push_back({free_name(c.sql_name(), taken), column_type(c), c});
  return table;
}

// A B-tree rejects a row whose entry exceeds about 2,700 bytes. A hash index takes a text of any length.
std::string indexes_of(const finder_declaration& finder, const table_layout& layout, const std::string& table) {
  std::string sql, columns;
  std::size_t bytes_left = 2600;
  std::set<const sql_column*> used{nullptr};
  for (const auto position : finder.fields) {
    const auto& f = layout.view->resource.row->fields[position];
    const auto* const column = layout.column_of(f);
    if (!used.insert(column).second || column->source.path.size() > 1 || column->source.is == role::count) continue;
    const auto name = sql_name(column->name);
    const auto bytes_max = 16 + (f.kind == field_kind::text ? 4 * std::min(f.max_length, bytes_left) : 0);
    if (f.has_parts() && !f.is_money) {
      sql.append("CREATE INDEX ON ").append(table).append(" USING gin (").append(name).append(" jsonb_path_ops);\n");
    } else if (bytes_max > bytes_left) {
      sql.append("CREATE INDEX ON ").append(table).append(" USING hash (").append(name).append(");\n");
    } else {
      columns.append(name).append(",");
      bytes_left -= bytes_max;
    }
  }
  return columns.empty() ? sql : sql + "CREATE INDEX ON " + table + " (" + columns + "id);\n";
}

}  // namespace

std::string sql_name(std::string_view name) { return enclosed(snake_case(name), '"'); }

void append_copy_text(std::string& line, std::string_view text) {
  for (const char c : text) {
    switch (c) {
      case '\\': line += "\\\\"; break;
      case '\t': line += "\\t"; break;
      case '\n': line += "\\n"; break;
      case '\r': line += "\\r"; break;
      default: line += c;
    }
  }
}

std::string storable_json(std::string json) {
  for (auto at = json.find('\\'); at != std::string::npos; at = json.find('\\', at + 2))
    if (json.compare(at, 6, "\\u0000") == 0) json.replace(at, 6, "\\ufffd");
  return json;
}

std::optional<std::string> parameter_text(const field_spec& f, const scalar& s) {
  if (const auto* n = std::get_if<std::int64_t>(&s)) return text_of_number(f, *n);
  if (const auto* b = std::get_if<bool>(&s)) return *b ? "t" : "f";
  if (const auto* parts = std::get_if<nested>(&s)) return storable_json(to_stored_json(*parts));
  std::string text;
  if (const auto* t = std::get_if<std::string_view>(&s)) {
    text = *t;
    for (auto at = text.find('\0'); at != std::string::npos; at = text.find('\0', at)) text.replace(at, 1, "\uFFFD");
  } else if (const auto* d = std::get_if<decimal>(&s)) {
    append_text(text, *d);
  } else {
    return std::nullopt;
  }
  return text;
}

void sql_table::append_lines(std::string& lines, std::uint64_t id, const value& row, std::string_view rest) const {
  source.for_each_line(id, row, [&](const flat_table::line& line) {
    for (const auto& column : columns) {
      const auto& c = column.source;
      const auto text = c.is == role::plain ? parameter_text(*c.path.back(), line.get(c)) : line.text(c);
      if (&column != &columns.front()) lines += '\t';
      text ? append_copy_text(lines, *text) : void(lines += "\\N");
    }
    lines.append(rest) += '\n';
  });
}

const sql_column* table_layout::column_of(const field_spec& f) const {
  const auto& columns = tables.front().columns;
  const auto found = std::ranges::find_if(columns, [&](const sql_column& c) { return c.is_of(f); });
  return found == columns.end() ? nullptr : &*found;
}

std::string table_layout::definition(const std::string& schema) const {
  std::string sql;
  for (const auto& table : tables) {
    std::string key;
    sql.append("CREATE TABLE ").append(schema).append(".").append(sql_name(table.name)).append(" (");
    for (const auto& c : table.columns) {
      sql.append(sql_name(c.name)).append(" ").append(c.type).append(",");
      if (c.source.is_key()) key.append(key.empty() ? "" : ",").append(sql_name(c.name));
    }
    if (&table == &tables.front()) sql.append(encoded_column).append(" bytea,").append(archived_column).append(" boolean,");
    sql.append("PRIMARY KEY (").append(key).append("));\n");
  }
  for (const auto& finder : view->resource.finders)
    if (!finder.sum_of) sql += indexes_of(finder, *this, schema + "." + sql_name(tables.front().name));
  return sql;
}

std::vector<table_layout> layouts_of(const system_declaration& system, const std::vector<view_declaration>& aggregates) {
  if (const auto schema = snake_case(system.name); schema.size() > system_name_bytes_max || (schema + "_").starts_with("pg_"))
    throw std::invalid_argument("postgresql.url: the system's name cannot name a schema. In snake case, it may have " +
                                std::to_string(system_name_bytes_max) + " bytes, and must not begin with pg_");
  std::vector<table_layout> all;
  std::set<std::string> taken{"events", "copies"};
  const auto add = [&](const view_declaration& v, const context_declaration* of) {
    const auto& row = *v.resource.row;
    const auto name = free_name(snake_case(v.resource.collection), taken);
    all.push_back(
        {&v, of, {table_of(name, flat_tables_of(row).front(), of != nullptr ? std::vector<flat_table::column>() : whole_fields(row))}});
  };
  for (const auto& v : system.views) add(v, nullptr);
  for (const auto& v : aggregates) add(v, &system.contexts[v.context]);
  // The collections have chosen their names first. Each shard has a part of a row that adds up, so its list would appear several times.
  for (auto& layout : all)
    for (auto& items : flat_tables_of(*layout.view->resource.row))
      if (!items.list.empty() && !layout.view->adds_up()) {
        auto name = free_name(snake_case(layout.view->resource.collection + "." + items.list), taken);
        layout.tables.push_back(table_of(std::move(name), std::move(items), {}));
      }
  return all;
}

}  // namespace crema::postgresql
