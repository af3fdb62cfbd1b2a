// A basket: the items that a customer chose from the menu, and the total that was displayed. Pure.
#pragma once

#include <crema/decider.hpp>
#include "line.hpp"
#include "wording.hpp"

namespace cafe {

struct basket_item {
  std::int64_t product_id = 0, qty = 0;
  std::vector<std::string> options{};
  std::optional<money> unit_price{};
  static field_list fields() {
    return {field<&basket_item::product_id>("productId").mandatory().at_least(1).with_example("1"),
            field<&basket_item::qty>("qty").mandatory().at_least(1).at_most(999).with_example("1"),
            field<&basket_item::options>("options").items(0, options_max).length(1, 30).described_as("The names of the options."),
            money_field<&basket_item::unit_price>("unitPrice").described_as("The unit price shown to the customer, including options.")};
  }
};

struct basket_items {
  std::vector<basket_item> items{};
  static field_list fields() { return {field<&basket_items::items>("lines").mandatory().items(1, lines_max)}; }
};

using basket = facts<basket_items, amt, dining, note>;

/// Prices the basket from the menu, with tax. An item with the product and options of a line in `sold` keeps that line's name and price.
/// Rejects the basket as invalid for an unknown product or option, or a missing choice. Rejects it as a conflict if a product is sold out
/// or priced in another currency, or if a price differs from the price that the customer has seen.
result<line_list> price_basket(const basket&, const std::string& currency, const line_list& sold, const wording&, const given&);

/// The name of the first product in these lines that is sold out, or no longer on the menu.
std::optional<std::string> first_unavailable(const line_list&, const given&);

}  // namespace cafe
