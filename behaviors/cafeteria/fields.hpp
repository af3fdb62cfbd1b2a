// The cafeteria's fields and their limits. Each is defined once, and composed into records.
#pragma once

#include <cstdint>
#include <string>

#include <crema/phone_numbers.hpp>
#include <crema/record.hpp>

namespace crema::cafeteria {

inline constexpr std::int64_t qty_max = 1'000'000;
inline constexpr std::int64_t amt_max = 1'000'000'000'000;

struct order_id {
  std::int64_t order_id = 0;
  static field_list fields() {
    return {field<&order_id::order_id>("orderId").mandatory().at_least(1).described_as("The id of the order.").with_example("1")};
  }
};

struct phone_number {
  std::string phone_number{};
  static field_list fields() {
    return {field<&phone_number::phone_number>("phoneNumber")
                .mandatory()
                .length(1, 32)
                .with_format(phone_numbers::format)
                .is_personal()
                .identifies_person()
                .described_as("The customer's phone number, also used for notifications. Any common format is accepted.")
                .with_example("\"01012345678\"")};
  }
};

struct product_name {
  std::string product_name{};
  static field_list fields() {
    return {field<&product_name::product_name>("productName")
                .mandatory()
                .length(1, 100)
                .described_as("The name of the product.")
                .with_example("\"coffee\"")};
  }
};

struct qty {
  std::int64_t qty = 0;
  static field_list fields() {
    return {field<&qty::qty>("qty").mandatory().at_least(1).at_most(qty_max).described_as("The quantity.").with_example("2")};
  }
};

struct amt {
  std::int64_t amt = 0;
  static field_list fields() {
    return {field<&amt::amt>("amt").mandatory().at_least(0).at_most(amt_max).described_as("The order total.").with_example("1000")};
  }
};

struct yyyymm {
  std::string yyyymm{};
  static field_list fields() {
    return {field<&yyyymm::yyyymm>("yyyymm")
                .mandatory()
                .length(6, 6)
                .described_as("The month of payment, in local time.")
                .with_example("\"202102\"")};
  }
};

struct create_time {
  timestamp create_time{};
  static field_list fields() { return {field<&create_time::create_time>("createTime").described_as("The creation time.")}; }
};

/// Numbers the attempts to cancel an order, so that a late reply to an earlier attempt is not mistaken for a reply to the current attempt.
struct cancel_attempt {
  std::int64_t cancel_attempt = 0;
  static field_list fields() { return {field<&cancel_attempt::cancel_attempt>("cancelAttempt").hide()}; }
};

}  // namespace crema::cafeteria
