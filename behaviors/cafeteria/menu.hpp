// The menu: what the shop sells, and at which price. While it has no product, customers name both themselves.
//
// Pure; called by the product's entity, one message at a time.
#pragma once

#include "order.hpp"

namespace crema::cafeteria {

struct price {
  std::int64_t price = 0;
  static field_list fields() {
    return {field<&price::price>("price")
                .must()
                .at_least(0)
                .at_most(amt_max)
                .means("Of one, in the currency's minor unit: won, cents.")
                .such_as("500")};
  }
};

struct sold_out {
  bool sold_out = false;
  static field_list fields() { return {field<&sold_out::sold_out>("soldOut").means("It is shown, and cannot be ordered.")}; }
};

struct off_menu {
  bool off_menu = false;
  static field_list fields() { return {field<&off_menu::off_menu>("offMenu").hide()}; }
};

/// What is left out stays as it is.
struct product_changes {
  std::optional<std::int64_t> price{};
  std::optional<bool> sold_out{};
  static field_list fields() {
    return {field<&product_changes::price>("price").at_least(0).at_most(amt_max).may_be_left_out(),
            field<&product_changes::sold_out>("soldOut").may_be_left_out()};
  }
};

using product_facts = facts<product_name, price, sold_out>;

struct product_added : event<"ProductAdded", product_facts> {};
struct product_changed : event<"ProductChanged", product_facts> {};
struct product_removed : event<"ProductRemoved", product_facts, off_menu> {};

struct product : state<"product", product_facts, off_menu> {};

inline bool archived(const product& s) { return s.off_menu; }

struct add_product : command<"add_product", product_facts> {};
struct change_product : command<"change_product", product_changes> {};
struct remove_product : command<"remove_product"> {};

result<outcome> decide(const product&, const add_product&, const given&);     // a new name → product_added
result<outcome> decide(const product&, const change_product&, const given&);  // → product_changed
result<outcome> decide(const product&, const remove_product&, const given&);  // → product_removed, and archived

/// Why the menu does not allow this order. Nothing: it does, or there is none.
std::optional<rejection> check_against_menu(const place_order&, const given&);

}  // namespace crema::cafeteria
