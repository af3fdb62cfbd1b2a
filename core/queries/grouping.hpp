// What a request for totals asks each shard to compute, and the partial results that the shards return. group_table.hpp computes and merges
// them, and totals.hpp turns them into the final result.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/queries/query_field.hpp"
#include "core/values/owned_scalar.hpp"
#include "core/values/rounding.hpp"

namespace crema {

enum class time_unit : std::uint8_t { exact, day, month, year };         // FROZEN: sent between nodes
enum class total_function : std::uint8_t { count, sum, min, max, avg };  // FROZEN: sent between nodes
/// The names in a query, in the order of the enums.
inline constexpr std::array<std::string_view, 4> time_unit_names{"", "day", "month", "year"};
inline constexpr std::array<std::string_view, 5> total_function_names{"count", "sum", "min", "max", "avg"};

struct group_key {
  field_ref of;
  time_unit unit = time_unit::exact;  ///< any other unit needs a time or a date
  friend bool operator==(const group_key&, const group_key&) = default;
};

struct total_spec {
  total_function is = total_function::count;
  std::optional<field_ref> of{};  ///< absent to count all rows. Null values are left out of a total
  friend bool operator==(const total_spec&, const total_spec&) = default;
};

/// If a key or a total is inside a list, the items of that list are grouped instead of the rows. Each total of money also groups by its
/// currency.
struct grouping {
  std::vector<group_key> keys{};
  std::vector<total_spec> totals{};
  std::string time_zone = "UTC";  ///< decides to which day a time belongs
};

struct partial_total {
  int128 sum = 0;                  ///< for a decimal, in millionths. 128 bits cannot overflow, whatever the order of the rows
  std::uint64_t count = 0;         ///< the number of values that are not null
  owned_scalar extreme{scalar()};  ///< the minimum or maximum
};

struct partial_group {
  /// The encoded value of each key, followed by the currency of each total of money. A value of an enumeration is encoded by its stored id,
  /// so the bytes are the same on every node.
  std::string key;
  std::vector<partial_total> totals;
};

}  // namespace crema
