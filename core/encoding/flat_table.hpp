// Flattens rows into tables of plain values, for CSV files and SQL. A record gets one column for each field. A list gets a column with its
// length, and also a separate table with one line for each item. Hidden fields are omitted. Pure and thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <crema/record.hpp>

namespace crema {

struct flat_table {
  /// The fields that lead from a row or a list item to one of its values. The path passes only through records, never through lists.
  using field_path = std::vector<const field_spec*>;

  enum class role : std::uint8_t {
    id,     ///< the row's id
    index,  ///< an item's position in its list, starting at 0
    count,  ///< the number of items in a list
    plain,
    amount,  ///< the amount of a money value, in major units
    currency,
  };

  struct column {
    role is = role::id;
    /// 0 for a column of the row, 1 for a column of an item of the outermost list, and so on.
    std::size_t depth = 0;
    std::string prefix{};  ///< the path of the list that the column belongs to, such as "lines."
    std::string name{};    ///< such as "price.amount", or "value" for an item that is not a record
    field_path path{};     ///< empty for a key column (an id or an index)

    bool is_key() const noexcept { return path.empty(); }
    /// The name in SQL. A key column has the same name in every table, so that tables can be joined with JOIN … USING.
    std::string sql_name() const;
    bool holds(field_kind kind) const noexcept { return is == role::plain && path.back()->kind == kind; }
  };

  /// One line of the table. It points to a row, and to one list item at each depth.
  struct line {
    struct level {
      const void* object = nullptr;
      std::uint64_t key = 0;  ///< the row's id, or the item's index
    };
    std::vector<level> levels;

    /// The value of the column's field. The value is also null if an enclosing record is null. Must not be called for a key column.
    scalar get(const column& c) const;
    /// The column's value as text, without loss of precision. Times are formatted as in RFC 3339. Returns nullopt for null.
    std::optional<std::string> text(const column& c) const;
  };

  std::string list;                 ///< the list's path, such as "lines.options"; empty for the main table
  std::vector<field_path> nesting;  ///< the list at each depth, outermost first
  std::vector<column> columns;      ///< the columns of all depths, outermost first

  /// Whether the column belongs to the row or to an outer list, so that its value is repeated in the line of each item.
  bool repeats(const column& c) const noexcept { return c.depth < nesting.size(); }
  void for_each_line(std::uint64_t id, const value& row, const std::function<void(const line&)>& visit) const;
};

/// Returns the main table, followed by one table for each list at any depth. The tables keep pointers into `row`.
std::vector<flat_table> flat_tables_of(const record_type& row);

/// Formats the amount without its currency, such as "12.50".
std::string in_major_units(const money& m);

/// Returns the first of `name`, "name_2", "name_3" … that is not in `taken`, and adds it to `taken`.
std::string distinct_name(const std::string& name, std::set<std::string>& taken);

/// Encloses the text in `quote` characters, and doubles each `quote` inside the text, as CSV and SQL do.
std::string enclosed(std::string_view text, char quote);

}  // namespace crema
