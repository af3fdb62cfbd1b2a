// The cafeteria's fields with their limits: each is written here, and named by whatever carries it.
#pragma once

#include <cstdint>
#include <string>

#include <crema/record.hpp>
#include <crema/text.hpp>

namespace crema::cafeteria {

inline constexpr std::int64_t qty_max = 1'000'000;
inline constexpr std::int64_t amt_max = 1'000'000'000'000;

struct order_id {
  std::int64_t order_id = 0;
  static field_list fields() {
    return {field<&order_id::order_id>("orderId").must().at_least(1).means("The number of the order.").such_as("1")};
  }
};

struct phone_number {
  std::string phone_number{};
  static field_list fields() {
    return {field<&phone_number::phone_number>("phoneNumber")
                .must()
                .length(1, 32)
                .is_a(text_format::phone_number)
                .is_personal()
                .means("Whose order it is, and whom to tell about it. Any usual spelling is taken.")
                .such_as("\"01012345678\"")};
  }
};

struct product_name {
  std::string product_name{};
  static field_list fields() {
    return {field<&product_name::product_name>("productName").must().length(1, 100).means("What to drink.").such_as("\"coffee\"")};
  }
};

struct qty {
  std::int64_t qty = 0;
  static field_list fields() { return {field<&qty::qty>("qty").must().at_least(1).at_most(qty_max).means("How many.").such_as("2")}; }
};

struct amt {
  std::int64_t amt = 0;
  static field_list fields() {
    return {field<&amt::amt>("amt").must().at_least(0).at_most(amt_max).means("What the whole order costs.").such_as("1000")};
  }
};

struct yyyymm {
  std::string yyyymm{};
  static field_list fields() {
    return {field<&yyyymm::yyyymm>("yyyymm")
                .must()
                .length(6, 6)
                .means("The month in which it was paid, where the shop is.")
                .such_as("\"202102\"")};
  }
};

/// Where the shop is. 0: it was paid before days were counted.
struct day_of_month {
  std::int32_t day_of_month = 0;
  static field_list fields() { return {field<&day_of_month::day_of_month>("dayOfMonth").hide()}; }
};

enum class spoken : std::uint8_t { en, ko };
constexpr auto texts(spoken) { return one_of("en", "ko"); }

/// How the customer wants to be told about this order.
struct contact {
  spoken language{};
  std::string email{};
  static field_list fields() {
    const auto address = [](std::string_view sent) { return is_email_address(sent) ? std::optional<std::string>(sent) : std::nullopt; };
    return {field<&contact::language>("language").means("Of the notifications. English where it is left out."),
            field<&contact::email>("email")
                .length(0, 254)
                .is_personal()
                .kept_as(address, "be an address such as \"kim@example.com\"",
                         R"(^[A-Za-z0-9_+'=-]+(\.[A-Za-z0-9_+'=-]+)*@[A-Za-z0-9-]+(\.[A-Za-z0-9-]+)*$)")
                .means("Where notifications go, if the shop sends e-mails. Never answered.")};
  }
};

struct create_time {
  timestamp create_time{};
  static field_list fields() { return {field<&create_time::create_time>("createTime").means("When it came to be.")}; }
};

/// How often the cancel of an order was begun: tells a late answer to an earlier attempt from the present one.
struct cancel_attempt {
  std::int64_t cancel_attempt = 0;
  static field_list fields() { return {field<&cancel_attempt::cancel_attempt>("cancelAttempt").hide()}; }
};

}  // namespace crema::cafeteria
