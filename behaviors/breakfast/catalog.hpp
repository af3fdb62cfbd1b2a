// A food in the catalogue, with its price and stock. An order takes stock within its transaction, and a cancellation returns the stock
// asynchronously.
//
// Pure; called by the catalogue's entity, one message at a time.
#pragma once

#include <optional>

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::breakfast {

struct stock_change {
  std::int64_t stock_change = 0;
  static field_list fields() { return {field<&stock_change::stock_change>("stockChange")}; }
};

using catalog_facts = facts<food_name, stock, price, stock_change>;

struct catalog_registered : event<"CatalogRegistered", catalog_facts> {};
struct catalog_changed : event<"CatalogChanged", catalog_facts> {};
struct catalog_removed : event<"CatalogRemoved", catalog_facts> {};
struct stock_changed : event<"StockChanged", catalog_facts, for_order> {};

struct removed {
  bool removed = false;
  static field_list fields() { return {field<&removed::removed>("removed").hide()}; }
};

struct catalog : state<"foodCatalog", food_name, stock, price, removed> {};

inline void evolve(catalog& s, const catalog_removed& e) { s = compose<catalog>(e, removed{true}); }

inline bool archived(const catalog& s) { return s.removed; }

struct register_catalog : command<"register_catalog", food_name, stock, price> {};
struct replace_catalog : command<"replace_catalog", food_name, stock, price> {};

/// The fields of a partial update (PATCH). A field that the request omits stays unchanged.
struct new_offer {
  std::optional<std::string> name{};
  std::optional<std::int64_t> stock{};
  std::optional<decimal> price{};

  static field_list fields() {
    return {not_blank(field<&new_offer::name>("name").length(1, 100).allow_omitted()),
            field<&new_offer::stock>("stock").at_least(0).at_most(stock_max).allow_omitted(),
            field<&new_offer::price>("price").at_least(0).at_most(price_max).allow_omitted()};
  }
};
struct change_catalog : command<"change_catalog", new_offer> {};

struct remove_catalog : command<"remove_catalog"> {};
struct take_stock : command<"take_stock", qty, for_order> {};
struct give_back_stock : command<"give_back_stock", qty, for_order> {};

// Records catalog_registered for a new food.
result<outcome> decide(const catalog&, const register_catalog&, const given&);
// Replaces all fields, and records catalog_changed.
result<outcome> decide(const catalog&, const replace_catalog&, const given&);
// Changes the fields that the command has, and records catalog_changed.
result<outcome> decide(const catalog&, const change_catalog&, const given&);
// Records catalog_removed, which archives the food.
result<outcome> decide(const catalog&, const remove_catalog&, const given&);
// Records stock_changed, or rejects the command if there is not enough stock.
result<outcome> decide(const catalog&, const take_stock&, const given&);
// Records stock_changed, even if the food has been removed meanwhile.
result<outcome> decide(const catalog&, const give_back_stock&, const given&);

}  // namespace crema::breakfast
