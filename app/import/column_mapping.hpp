// Matches the columns of one file to the fields of a command, or to those of a list's items. Pure.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include <crema/record.hpp>
#include "app/import/csv_options.hpp"
#include "app/import/csv_table.hpp"

namespace crema::csv {

/// Where a field gets its value.
struct binding {
  const field_spec* field = nullptr;
  std::string path{};                     ///< from the command, such as "lines.price"
  std::optional<std::size_t> column{};    ///< for a list: the column with the number of its items
  std::optional<std::size_t> currency{};  ///< a column, for money
  std::optional<std::string> fallback{};  ///< from --default
  std::vector<binding> parts{};           ///< for a record that is not money
  bool has_items = false;                 ///< for a list: whether --items names a file

  bool is_record() const noexcept { return field->kind == field_kind::record && !field->is_money; }
  bool is_list() const noexcept { return field->kind == field_kind::list; }
  bool has_source() const;
};

/// The value that an option gives the field with this path.
std::optional<std::string> given_for(const by_field& option, const std::string& path);
/// Throws file_error if an option names a field that the command does not have.
void check_field_options(const record_type& command, const options& given);

class column_mapping {
 public:
  /// For a command, `list` is empty. For a list, it is the list's path, and `fields` has the one description of its items.
  column_mapping(const std::vector<field_spec>& fields, std::string list, const options& given);

  /// Whether a column of this name would be matched.
  bool knows(const std::string& name) const;
  /// Throws file_error if a column is missing or ambiguous.
  void match(const table& t);

  /// Finds a column by its name, and counts it as used. Throws file_error if several columns have this name.
  std::optional<std::size_t> use_column(const table& t, const std::string& name);
  /// Whether the file names its columns with the list's path, as an export does.
  bool has_prefixed_columns() const noexcept { return has_prefixed_columns_; }
  std::vector<std::string> unused_columns(const table& t) const;
  std::vector<std::string> fields_without_source() const;
  bool uses(std::size_t column) const { return used_.contains(column); }

  std::vector<binding> bindings;

 private:
  // A value that one column can supply. `names` has the comparable names for each step of the matching.
  struct slot {
    std::string path;
    std::vector<std::vector<std::string>> names;
    std::optional<std::size_t>* column;
  };
  std::vector<slot> slots_of(std::vector<binding>& all) const;
  void require_mandatory(const table& t, const std::vector<binding>& all) const;

  const std::string list_;
  const options& given_;
  std::set<std::string> known_names_;
  std::set<std::size_t> used_;
  bool has_prefixed_columns_ = false;
};

/// Joins names for a message: 'a', 'b'.
std::string quoted_list(const std::vector<std::string>& names);

}  // namespace crema::csv
