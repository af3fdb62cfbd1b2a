// A small system with reference data: an order must name a listed product at its price, and a product can be renamed only until the first
// order.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include <crema/system_builder.hpp>

namespace crema::price_list {

struct customer {
  std::string customer{};
  static field_list fields() { return {field<&customer::customer>("customer").mandatory()}; }
};
struct name {
  std::string name{};
  static field_list fields() { return {field<&name::name>("name").mandatory()}; }
};
struct price {
  std::int64_t price = 0;
  static field_list fields() { return {field<&price::price>("price").mandatory()}; }
};
struct removed {
  bool removed = false;
  static field_list fields() { return {field<&removed::removed>("removed").hide()}; }
};

struct product : state<"product", name, price, removed> {};
inline bool archived(const product& s) { return s.removed; }
struct product_changed : event<"ProductChanged", name, price, removed> {};
struct add_product : command<"add_product", name, price> {};
struct change_price : command<"change_price", price> {};
struct rename_product : command<"rename_product", name> {};
struct remove_product : command<"remove_product"> {};

struct order : state<"order", customer, name, price> {};
struct ordered : event<"Ordered", customer, name, price> {};
struct place_order : command<"place_order", customer, name, price> {};

inline result<outcome> decide(const product& s, const add_product& c, const given&) { return record_event<product_changed>(s, c); }

inline result<outcome> decide(const product& s, const change_price& c, const given& g) {
  if (!g.exists) return rejection::no_such("product");
  return record_event<product_changed>(s, c);
}

inline result<outcome> decide(const product& s, const rename_product& c, const given& g) {
  if (g.any<order>()) return rejection::invalid("name", "There are orders already.");
  return record_event<product_changed>(s, c);
}

inline result<outcome> decide(const product& s, const remove_product&, const given&) {
  return record_event<product_changed>(s, removed{true});
}

inline result<outcome> decide(const order&, const place_order& c, const given& g) {
  for (const auto& listed : g.all<product>()) {
    const auto& p = *g.find<product>(listed.id);  // both lookups read the same snapshot
    if (p.name != c.name) continue;
    if (p.price != c.price) return rejection{rejection_kind::conflict, "The product has another price.", "price"};
    return record_event<ordered>(c);
  }
  return rejection::invalid("name", "The product is not listed.");
}

inline system_declaration declaration() {
  system_builder s("prices");
  s.context<order>("order", "order", "orders")
      .handles<place_order>()
      .records<ordered>()
      .placed_by<place_order>(&place_order::customer)
      .on_create<place_order>();
  s.context<product>("menu", "product", "products")
      .handles<add_product, change_price, rename_product, remove_product>()
      .records<product_changed>()
      .on_create<add_product>()
      .on_patch<change_price>()
      .is_reference_data();
  return std::move(s).build();
}

}  // namespace crema::price_list
