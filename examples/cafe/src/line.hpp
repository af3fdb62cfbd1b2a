// A line of an order, with name, price and tax as they were when it was sold. Prices include tax. An order's lines have one currency.
//
// Tax is rounded once for each rate, half up, and then shared among lines and units by running totals. The taxes of the lines therefore add
// up to the tax of their rate, and partial refunds add up to exactly the tax of their line. Pure.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "fields.hpp"

namespace cafe {

inline constexpr std::size_t lines_max = 30, options_max = 20, tax_rates_max = 1000;

struct option {
  std::string name{};
  money price{};
  std::optional<std::string> group{};
  static field_list fields() {
    return {
        not_blank(field<&option::name>("name")).mandatory().length(1, 30).with_example("\"iced\""),
        money_field<&option::price>("price").mandatory().described_as("The surcharge per unit."),
        not_blank(field<&option::group>("group")).length(1, 30).omitted_if_null().described_as("Options of one group exclude each other.")};
  }
  friend bool operator==(const option&, const option&) = default;
};

/// On the receipt of a refund, qty, amt and tax are negative.
struct line {
  std::int64_t product_id = 0;
  std::string product_name{};
  std::vector<option> options{};
  std::int64_t qty = 0;
  money unit_price{}, amt{};
  decimal tax_rate{};
  money tax{};
  std::int64_t refunded_qty = 0;
  bool is_ready_made = false;
  static field_list fields() {
    return {field<&line::product_id>("productId"),
            field<&line::product_name>("productName"),
            field<&line::options>("options").items(0, options_max),
            field<&line::qty>("qty"),
            field<&line::unit_price>("unitPrice").described_as("Including options."),
            field<&line::amt>("amt"),
            field<&line::tax_rate>("taxRate").described_as("In percent."),
            field<&line::tax>("tax").described_as("Included in amt."),
            field<&line::refunded_qty>("refundedQty"),
            field<&line::is_ready_made>("readyMade").described_as("The product needs no preparation by the barista.")};
  }
};
using line_list = std::vector<line>;

/// The total of one tax rate.
struct tax_total {
  decimal tax_rate{};
  money amt{}, tax{};
  static field_list fields() {
    return {field<&tax_total::tax_rate>("taxRate"), field<&tax_total::amt>("amt"), field<&tax_total::tax>("tax")};
  }
};

struct lines {
  line_list lines{};
  static field_list fields() { return {field<&lines::lines>("lines").items(0, lines_max)}; }
};

/// What the barista and the customer see of an order.
using ticket = facts<lines, dining, note, pickup, shop_name>;

template <class T>
T total_of(const line_list& all, T line::*member) {
  T sum{};
  for (const auto& l : all) sum += l.*member;
  return sum;
}
inline money total_of(const line_list& all) { return total_of(all, &line::amt); }
/// Whether any line still has units that are not refunded.
inline bool has_units_left(const line_list& all) { return total_of(all, &line::refunded_qty) < total_of(all, &line::qty); }
inline bool needs_making(const line_list& all) { return !std::ranges::all_of(all, &line::is_ready_made); }

/// The price, in minor units, of the lines whose tax rate is 0. `units` selects the quantity to count, such as qty or refunded_qty.
std::int64_t tax_free_part(const line_list&, std::int64_t line::*units);

/// Summarizes the lines for lists of orders. For example, the product name "Latte +2" stands for three lines.
facts<product_name, qty, amt> summary_of(const line_list&);
/// "Latte (iced, large) × 2".
std::string to_text(const line&);

/// Sets each line's tax from its amt and rate.
line_list with_tax(line_list);
/// Adds the amounts and taxes of the lines to `totals`, which stays sorted by tax rate.
void add_taxes(std::vector<tax_total>& totals, const line_list&);

/// Shares a positive or negative amount among the lines in proportion to their amounts, whose total must be positive. The resulting lines
/// include tax, and have the quantity 0.
line_list spread_over(const line_list& sold, const money& amount);

/// Marks `units` more units of the line as refunded, and returns them as a negative line. The line must have that many unrefunded units.
line take_back(line& sold, std::int64_t units);
/// Refunds all remaining units of all lines. Returns an empty list if none remain.
line_list take_back_rest(line_list& sold);

}  // namespace cafe
