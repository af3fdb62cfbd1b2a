// The menu: the shop's products and prices. A product's price and surcharges have one currency.
//
// Pure; called by the product's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "line.hpp"

namespace cafe {

struct price {
  money price{};
  static field_list fields() {
    return {money_field<&price::price>("price").mandatory().described_as("The unit price, in the shop's currency.")};
  }
};

struct sold_out {
  bool sold_out = false;
  static field_list fields() {
    return {field<&sold_out::sold_out>("soldOut").described_as("A sold-out product is shown, but cannot be ordered.")};
  }
};

struct off_menu {
  bool off_menu = false;
  static field_list fields() { return {field<&off_menu::off_menu>("offMenu").hide()}; }
};

struct product_details {
  std::optional<std::string> category{};
  std::optional<std::int64_t> position{}, picture_id{};
  std::optional<decimal> tax_rate{}, take_away_tax_rate{};
  std::optional<std::vector<option>> options{};
  std::optional<std::vector<std::string>> required_groups{};
  std::optional<bool> is_ready_made{};
  static field_list fields() {
    using d = product_details;
    return {not_blank(field<&d::category>("category"))
                .length(0, 50)
                .omitted_if_null()
                .described_as("The category in the menu. An empty text means no category."),
            field<&d::position>("position")
                .at_least(-1'000'000)
                .at_most(1'000'000)
                .omitted_if_null()
                .described_as("The sort position in the menu, lowest first."),
            field<&d::picture_id>("pictureId")
                .at_least(0)
                .omitted_if_null()
                .described_as("The id of a picture in /pictures, or 0 for no picture."),
            tax_rate_field<&d::tax_rate>("taxRate").described_as("In percent, included in the price. The default is the shop's."),
            tax_rate_field<&d::take_away_tax_rate>("takeAwayTaxRate").described_as("It replaces taxRate in orders to take away."),
            field<&d::options>("options").items(0, options_max).omitted_if_null(),
            field<&d::required_groups>("requiredGroups")
                .items(0, options_max)
                .length(1, 30)
                .omitted_if_null()
                .described_as("The groups of options of which a customer must choose one."),
            field<&d::is_ready_made>("readyMade")
                .omitted_if_null()
                .described_as("The product needs no preparation, so the barista's board skips it.")};
  }
  friend bool operator==(const product_details&, const product_details&) = default;
};

struct product_changes {
  std::optional<money> price{};
  std::optional<bool> sold_out{};
  std::optional<std::string> product_name{};
  static field_list fields() {
    return {money_field<&product_changes::price>("price").allow_omitted(), field<&product_changes::sold_out>("soldOut").allow_omitted(),
            not_blank(field<&product_changes::product_name>("productName")).length(1, name_length_max).allow_omitted()};
  }
};

using product_facts = facts<product_name, price, sold_out>;

struct product_added : event<"ProductAdded", product_facts, product_details> {};
struct product_changed : event<"ProductChanged", product_facts, product_details> {};
struct product_removed : event<"ProductRemoved", product_facts, off_menu> {};

struct product : state<"product", product_facts, off_menu, product_details> {};

inline bool archived(const product& s) { return s.off_menu; }

struct add_product : command<"add_product", product_facts, product_details> {};
/// `product_details` has the details as they should be afterwards: the node fills in those that a PATCH omits.
struct change_product : command<"change_product", product_changes, product_details> {};
struct set_availability : command<"set_availability", sold_out> {
  static field_list fields() { return {std::move(parts::fields().front()).mandatory().with_example("true")}; }
};
struct remove_product : command<"remove_product"> {};

result<outcome> decide(const product&, const add_product&, const given&);       // a new name → product_added
result<outcome> decide(const product&, const change_product&, const given&);    // → product_changed
result<outcome> decide(const product&, const set_availability&, const given&);  // → product_changed
result<outcome> decide(const product&, const remove_product&, const given&);    // → product_removed, and archived

}  // namespace cafe
