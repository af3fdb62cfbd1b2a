// Names the values that a query filters, sorts or groups by: a field, a member of a nested record, or the row's id. Pure and thread-safe.
#pragma once

#include <cstddef>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <crema/member_path.hpp>
#include <crema/record.hpp>

namespace crema {

/// Stands for the row's id where the position of a field is expected.
inline constexpr std::size_t id_field = std::numeric_limits<std::size_t>::max();
/// The positions of the members of `money` in its field list.
inline constexpr std::size_t money_amount = 0, money_currency = 1;

struct field_ref {
  std::size_t field = 0;  ///< the position in the row's field list, or id_field
  field_path inner{};     ///< the position at each further level of nesting. A list adds no position

  field_ref member(std::size_t position) const;
  friend bool operator==(const field_ref&, const field_ref&) = default;
};

struct finder_declaration;
/// The value with which a finder or an index compares its argument `i`.
field_ref field_of(const finder_declaration& finder, std::size_t i);

/// The descriptions on the way from the row to the value, outermost first. A list is followed by the description of its items.
std::vector<const field_spec*> steps_to(const record_type& row, const field_ref& to);
/// The description of the value; for a list, that of its items.
const field_spec& spec_at(const record_type& row, const field_ref& at);
/// The value's name in a query, such as "address.country".
std::string name_at(const record_type& row, const field_ref& at);
/// Whether the value can be null: it is optional or a date, or a record that contains it is optional.
bool may_be_null(const record_type& row, const field_ref& at);
/// Whether a row can have several such values, because a list is on the way.
bool is_repeated(const record_type& row, const field_ref& at);
/// If `at` is money, or the amount or currency of money, returns the money.
std::optional<field_ref> money_around(const record_type& row, const field_ref& at);
/// Whether `at` is the member of money that has this position.
bool is_money_member(const record_type& row, const field_ref& at, std::size_t position);
/// The single values that give `at` its order. An amount means nothing without its currency, so money is ordered by currency and then by
/// amount. Any other value is returned alone.
std::vector<field_ref> ordering_fields(const record_type& row, const field_ref& at);

/// Finds a visible value by its name in a query, including "id".
std::optional<field_ref> find_query_field(const record_type& row, std::string_view name);
/// The id, and all visible values at any depth. A record precedes its members.
std::vector<field_ref> query_fields(const record_type& row);

/// Reads a value that is not in a list. It is null if a record on the way is null.
scalar scalar_at(const value& row, std::size_t field, std::span<const std::size_t> inner);
/// Whether a client sees this value as null. A date that is not set is stored as 0.
bool is_shown_as_null(const field_spec& f, const scalar& s) noexcept;
/// The value by which a member of a record is sorted and indexed. It differs from `s` only for the currency of money{}, which must precede
/// all currencies. Otherwise an amount that was never set would be the highest. FROZEN: the result is a part of index keys.
scalar in_sort_order(const field_spec& member, const scalar& s) noexcept;

}  // namespace crema
