// The fields that several aggregates share, named as the columns of the specification. Money is in cents, and rates are in hundredths of a
// percent.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <crema/decider.hpp>

namespace domain {

using namespace crema;

struct w_id {
  std::int64_t w_id = 0;
  static field_list fields() { return {field<&w_id::w_id>("w_id").mandatory().at_least(1)}; }
};
struct d_id {
  std::int64_t d_id = 0;
  static field_list fields() { return {field<&d_id::d_id>("d_id").mandatory().at_least(1).at_most(10)}; }
};
/// The customer's id. It is 0 in a payment that selects the customer by last name.
struct c_id {
  std::int64_t c_id = 0;
  static field_list fields() { return {field<&c_id::c_id>("c_id").at_least(0)}; }
};
struct i_id {
  std::int64_t i_id = 0;
  static field_list fields() { return {field<&i_id::i_id>("i_id").mandatory().at_least(1)}; }
};
struct o_id {
  std::int64_t o_id = 0;
  static field_list fields() { return {field<&o_id::o_id>("o_id").mandatory().at_least(1)}; }
};
using district_id = facts<w_id, d_id>;
using customer_id = facts<district_id, c_id>;
using order_id = facts<district_id, o_id>;

/// The id of an order's aggregate. It differs from the o_id, which is unique only within a district.
struct order_no {
  std::int64_t order_no = 0;
  static field_list fields() { return {field<&order_no::order_no>("order_no")}; }
};
/// The id of a payment's aggregate.
struct payment_no {
  std::int64_t payment_no = 0;
  static field_list fields() { return {field<&payment_no::payment_no>("payment_no")}; }
};

struct amount {
  std::int64_t amount = 0;
  static field_list fields() { return {field<&amount::amount>("amount").at_least(0).at_most(999'999)}; }
};
struct total {
  std::int64_t total = 0;
  static field_list fields() { return {field<&total::total>("total")}; }
};
struct quantity {
  std::int64_t quantity = 0;
  static field_list fields() { return {field<&quantity::quantity>("quantity").mandatory().at_least(1).at_most(10)}; }
};
struct carrier_id {
  std::optional<std::int64_t> carrier_id;
  static field_list fields() { return {field<&carrier_id::carrier_id>("carrier_id").at_least(1).at_most(10)}; }
};

struct address {
  std::string street_1;
  std::string street_2;
  std::string city;
  std::string region;
  std::string zip;
  static field_list fields() {
    return {field<&address::street_1>("street_1").length(0, 20), field<&address::street_2>("street_2").length(0, 20),
            field<&address::city>("city").length(0, 20), field<&address::region>("region").length(0, 2),
            field<&address::zip>("zip").length(0, 9)};
  }
};
struct name {
  std::string name;
  static field_list fields() { return {field<&name::name>("name").length(0, 10)}; }
};
using place = facts<name, address>;
struct tax {
  std::int64_t tax = 0;
  static field_list fields() { return {field<&tax::tax>("tax").at_least(0).at_most(2000)}; }
};
/// The payments of the year to date.
struct ytd {
  std::int64_t ytd = 0;
  static field_list fields() { return {field<&ytd::ytd>("ytd").at_least(0)}; }
};

struct c_first {
  std::string c_first;
  static field_list fields() { return {field<&c_first::c_first>("c_first").length(0, 16)}; }
};
struct c_last {
  std::string c_last;
  static field_list fields() { return {field<&c_last::c_last>("c_last").length(0, 16)}; }
};

}  // namespace domain
