// The breakfast system's fields and their limits. Each is defined once, and composed into records.
//
// FROZEN: the misspelled names `foodcaltalogid`, `foodcatlogid` and `amout` are those of the original system's API, and must stay. A
// delivery and a payment have the same id as their order.
#pragma once

#include <cstdint>
#include <string>

#include <crema/not_blank.hpp>
#include <crema/record.hpp>

namespace crema::breakfast {

inline constexpr std::int64_t qty_max = 1'000'000;
inline constexpr std::int64_t stock_max = 1'000'000'000'000;
inline constexpr std::int64_t price_max = 1'000'000'000;

struct qty {
  std::int64_t qty = 0;
  static field_list fields() {
    return {field<&qty::qty>("qty").mandatory().at_least(1).at_most(qty_max).described_as("The quantity.").with_example("2")};
  }
};

struct catalog_id {
  std::int64_t catalog_id = 0;
  static field_list fields() {
    return {field<&catalog_id::catalog_id>("foodcaltalogid")
                .mandatory()
                .at_least(1)
                .alias("foodCatalogId")
                .described_as("The food's id in /foodCatalogs.")
                .with_example("1")};
  }
};

struct customer_id {
  std::int64_t customer_id = 0;
  static field_list fields() {
    return {field<&customer_id::customer_id>("customerid")
                .mandatory()
                .at_least(1)
                .alias("customerId")
                .identifies_person()
                .described_as("The customer's id in /customers.")
                .with_example("1")};
  }
};

/// The id of the order for which stock is taken or returned.
struct for_order {
  std::int64_t for_order = 0;
  static field_list fields() { return {field<&for_order::for_order>("forOrder").hide()}; }
};

struct stock {
  std::int64_t stock = 0;
  static field_list fields() {
    return {field<&stock::stock>("stock")
                .mandatory()
                .at_least(0)
                .at_most(stock_max)
                .described_as("The quantity in stock.")
                .with_example("100")};
  }
};

struct price {
  decimal price{};
  static field_list fields() {
    return {field<&price::price>("price")
                .mandatory()
                .at_least(0)
                .at_most(price_max)
                .described_as("The unit price, with up to six decimal places.")
                .with_example("1000")};
  }
};

struct name {
  std::string name{};
  static field_list fields() {
    return {not_blank(field<&name::name>("name").mandatory().length(1, 100).is_personal().with_example("\"Ann\""))};
  }
};

struct food_name {
  std::string name{};
  static field_list fields() { return {not_blank(field<&food_name::name>("name").mandatory().length(1, 100).with_example("\"egg\""))}; }
};

}  // namespace crema::breakfast
