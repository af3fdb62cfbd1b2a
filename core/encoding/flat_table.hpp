// Rows as tables of plain values, for CSV files and SQL. A record has a column for each field. A list has a column with its length, and a
// table of its own with one line for each item. Hidden fields are left out. Pure and thread-safe.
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
  /// Leads from a row or an item to one of its fields, through records only.
  using field_path = std::vector<const field_spec*>;

  enum class role : std::uint8_t {
    id,     ///< the row's number
    index,  ///< of an item in its list, from 0
    count,  ///< of a list's items
    plain,
    amount,  ///< of money, in major units
    currency,
  };

  struct column {
    role is = role::id;
    std::size_t depth = 0;  ///< 0: it belongs to the row; 1: to an item of the outermost list; and so on
    std::string prefix{};   ///< the path of that list: "lines."
    std::string name{};     ///< "price.amount"; "value" for an item that is no record
    field_path path{};      ///< empty for a key

    bool is_key() const noexcept { return path.empty(); }
    bool holds(field_kind kind) const noexcept { return is == role::plain && path.back()->kind == kind; }
  };

  /// A view of a row, and of one item at each depth.
  struct line {
    struct level {
      const void* object = nullptr;
      std::uint64_t key = 0;  ///< the id or the index
    };
    std::vector<level> levels;

    /// The value of the column's field. Null also inside a record that is null. Not for a key.
    scalar get(const column& c) const;
    /// The exact text, with times as in RFC 3339; nullopt for null.
    std::optional<std::string> text(const column& c) const;
  };

  std::string list;                 ///< "lines.options"; empty in the table of the rows themselves
  std::vector<field_path> nesting;  ///< the list at each depth, outermost first
  std::vector<column> columns;      ///< of all depths, outermost first

  /// Whether the column belongs to something around the items, so that its value is repeated for each.
  bool repeats(const column& c) const noexcept { return c.depth < nesting.size(); }
  void for_each_line(std::uint64_t id, const value& row, const std::function<void(const line&)>& visit) const;
};

/// The table of the rows, then one for each list at any depth. They refer to `row`.
std::vector<flat_table> flat_tables_of(const record_type& row);

/// Returns `name`, or "name_2", "name_3" … if it is in `taken`, and adds the result there.
std::string distinct_name(const std::string& name, std::set<std::string>& taken);

/// Encloses the text in `quote`, and doubles each one inside, as CSV and SQL do.
std::string enclosed(std::string_view text, char quote);

}  // namespace crema
