// The SQL tables of one collection, and the text of their rows. The tables and columns are those of `crema export` (flat_table.hpp). The
// table of a view also has its hidden fields, and each record and list as JSON. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include "core/encoding/flat_table.hpp"

namespace crema::postgresql {

/// "phoneNumber" → "\"phone_number\"": an identifier in SQL.
std::string sql_name(std::string_view name);
/// Appends a value in the text format of COPY.
void append_copy_text(std::string& line, std::string_view text);
/// Replaces the escape of U+0000, which the type jsonb cannot store.
std::string storable_json(std::string json);
/// Formats a field's value as a parameter of a statement. Returns nullopt for NULL.
std::optional<std::string> parameter_text(const field_spec& f, const scalar& s);

struct sql_column {
  std::string name;  ///< in snake case, without quotes
  const char* type = "";
  flat_table::column source;

  /// Whether the column has all or part of this field of the row.
  bool is_of(const field_spec& f) const { return !source.path.empty() && source.path.front() == &f; }
};

struct sql_table {
  std::string name;  ///< in snake case, without quotes
  flat_table source;
  std::vector<sql_column> columns{};

  /// Appends a line of COPY for the row, or for each item of the table's list. `rest` has further columns, each after a tab.
  void append_lines(std::string& lines, std::uint64_t id, const value& row, std::string_view rest = {}) const;
};

struct table_layout {
  /// The main table has two more columns, which the SQL views omit: the row as the node encodes it, and whether it is archived.
  static constexpr std::string_view encoded_column = "crema_row", archived_column = "crema_archived";

  const view_declaration* view = nullptr;
  const context_declaration* aggregates = nullptr;  ///< set if the rows are this context's aggregates
  std::vector<sql_table> tables{};                  ///< the main table, and then one for each list

  /// The statements that create the tables and their indexes. `schema` is quoted.
  std::string definition(const std::string& schema) const;
  /// Returns the first column of the main table that has this field, or null if the table omits the field.
  const sql_column* column_of(const field_spec& f) const;
};

/// Returns the layouts of the system's views, followed by those of `aggregates` as views. A name that PostgreSQL would
/// cut, or that is taken, is shortened or numbered. Throws std::invalid_argument if the system cannot be copied.
std::vector<table_layout> layouts_of(const system_declaration& system, const std::vector<view_declaration>& aggregates);

}  // namespace crema::postgresql
