// The breakfast system's fields and their limits. Each is defined once, and composed into records.
//
// The spellings `foodcaltalogid`, `foodcatlogid` and `amout` are the API's: FROZEN. Delivery and pay carry their order's number.
#pragma once

#include <cstdint>
#include <string>

#include <crema/record.hpp>

namespace crema::breakfast {

inline constexpr std::int64_t qty_max = 1'000'000;
inline constexpr std::int64_t stock_max = 1'000'000'000'000;
inline constexpr std::int64_t price_max = 1'000'000'000;

struct qty {
  std::int64_t qty = 0;
  static field_list fields() { return {field<&qty::qty>("qty").must().at_least(1).at_most(qty_max).means("The quantity.").such_as("2")}; }
};

struct catalog_id {
  std::int64_t catalog_id = 0;
  static field_list fields() {
    return {field<&catalog_id::catalog_id>("foodcaltalogid")
                .must()
                .at_least(1)
                .alias("foodCatalogId")
                .means("The food's number in /foodCatalogs.")
                .such_as("1")};
  }
};

struct customer_id {
  std::int64_t customer_id = 0;
  static field_list fields() {
    return {field<&customer_id::customer_id>("customerid")
                .must()
                .at_least(1)
                .alias("customerId")
                .means("The customer's number in /customers.")
                .such_as("1")};
  }
};

/// The order that a record refers to.
struct for_order {
  std::int64_t for_order = 0;
  static field_list fields() { return {field<&for_order::for_order>("forOrder").hide()}; }
};

struct stock {
  std::int64_t stock = 0;
  static field_list fields() {
    return {field<&stock::stock>("stock").must().at_least(0).at_most(stock_max).means("The quantity in stock.").such_as("100")};
  }
};

struct price {
  decimal price{};
  static field_list fields() {
    return {field<&price::price>("price")
                .must()
                .at_least(0)
                .at_most(price_max)
                .means("The unit price, with up to six decimal places.")
                .such_as("1000")};
  }
};

struct name {
  std::string name{};
  static field_list fields() { return {field<&name::name>("name").must().length(1, 100).is_personal().such_as("\"egg\"")}; }
};

}  // namespace crema::breakfast
