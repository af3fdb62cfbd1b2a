// The operators of filters. Parsing, error messages, OpenAPI and the console all follow from the table `filter_operators`. The code that
// evaluates an operator, or turns it into an index range, uses a switch without a default, so the compiler finds each place that a new
// operator needs. Pure and thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include <crema/record.hpp>
#include <crema/search.hpp>

namespace crema {

using detail::comparison;

/// The values to which an operator applies.
enum class operator_domain : std::uint8_t {
  any_value,  ///< any single value
  ordered,    ///< numbers, times, dates and indexed texts
  text,
  nullable,  ///< any value or record that can be null
};

/// What a client writes after the equals sign.
enum class operand_kind : std::uint8_t {
  value,     ///< a value of the field
  values,    ///< values of the field, separated by commas
  boolean,   ///< true or false
  fragment,  ///< a part of a text. The filter stores it case-folded
};

struct filter_operator {
  comparison is;
  std::string_view name;  ///< as in `amt[gte]=5`
  operator_domain domain;
  operand_kind operand;
  std::string_view sign;     ///< the label in the console
  std::string_view meaning;  ///< the description in OpenAPI
};

/// In the order of the enum `comparison`.
inline constexpr auto filter_operators = std::to_array<filter_operator>({
    {comparison::equal, "eq", operator_domain::any_value, operand_kind::value, "=", "Equal to this value."},
    {comparison::greater, "gt", operator_domain::ordered, operand_kind::value, ">", "Greater than this value."},
    {comparison::at_least, "gte", operator_domain::ordered, operand_kind::value, "≥", "Greater than or equal to this value."},
    {comparison::less, "lt", operator_domain::ordered, operand_kind::value, "<", "Less than this value."},
    {comparison::at_most, "lte", operator_domain::ordered, operand_kind::value, "≤", "Less than or equal to this value."},
    {comparison::not_equal, "ne", operator_domain::any_value, operand_kind::value, "≠", "Neither equal to this value nor null."},
    {comparison::one_of, "in", operator_domain::any_value, operand_kind::values, "∈",
     "Equal to one of these values, which are separated by commas."},
    {comparison::is_null, "null", operator_domain::nullable, operand_kind::boolean, "is null", "Null if true, and not null if false."},
    {comparison::starts_with, "startsWith", operator_domain::text, operand_kind::fragment, "starts with",
     "Starts with this text, ignoring case."},
    {comparison::contains, "contains", operator_domain::text, operand_kind::fragment, "contains", "Contains this text, ignoring case."},
});

constexpr const filter_operator& operator_of(comparison is) { return filter_operators.at(static_cast<std::size_t>(is)); }
constexpr bool is_range(comparison is) { return operator_of(is).domain == operator_domain::ordered; }

/// The most values that one filter `in` may list.
inline constexpr std::size_t filter_choices_max = 100;

/// Whether `own` compares with `operand` in this way. For one_of, `operand` is one of the listed values. A null value passes only is_null,
/// and equality with null.
bool compares(const scalar& own, comparison is, const scalar& operand);

}  // namespace crema
