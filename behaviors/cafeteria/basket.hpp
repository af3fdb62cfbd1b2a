// A basket: the items that a customer chose from the menu, and the total that was displayed. Pure.
#pragma once

#include <crema/decider.hpp>
#include "line.hpp"
#include "wording.hpp"

namespace crema::cafeteria {

struct basket_item {
  std::int64_t product_id = 0, qty = 0;
  std::vector<std::string> options{};
  std::optional<std::int64_t> unit_price{};
  static field_list fields() {
    return {field<&basket_item::product_id>("productId").mandatory().at_least(1).with_example("1"),
            field<&basket_item::qty>("qty").mandatory().at_least(1).at_most(999).with_example("2"),
            field<&basket_item::options>("options").items(0, options_max).length(1, 30).described_as("The names of the options."),
            amount<&basket_item::unit_price>("unitPrice")
                .at_least(0)
                .at_most(amt_max)
                .described_as("The unit price shown to the customer, including options.")};
  }
};

struct basket_items {
  std::vector<basket_item> items{};
  static field_list fields() { return {field<&basket_items::items>("lines").mandatory().items(1, lines_max)}; }
};

using basket = facts<basket_items, amt, note>;

/// The basket at the menu's prices, with tax. An item with the product and options of a line in `sold` keeps that line's name and price.
/// Invalid: an unknown product or option. Conflict: a product is sold out, or a price is not the one that the customer has seen.
result<line_list> price_basket(const basket&, const line_list& sold, const wording&, const given&);

/// An order of the original form as one line.
line_list single_line(const facts<product_name, qty, amt>&, const given&);

}  // namespace crema::cafeteria
