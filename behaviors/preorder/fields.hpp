// The pre-reservation's fields and their limits. Each is defined once, and composed into records.
//
// A payment and a receipt have the same id as their reservation.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <crema/not_blank.hpp>
#include <crema/record.hpp>

namespace crema::preorder {

inline constexpr std::int64_t price_max = 1'000'000'000'000;

/// Masks a card number: "1234-5678-9012-1234" becomes "1234-****-****-1234". Dashes and spaces in the input are optional. Returns nullopt
/// unless the input has 12 to 19 digits, and no other characters.
std::optional<std::string> masked_card(std::string_view sent);

struct reservation_id {
  std::int64_t reservation_id = 0;
  static field_list fields() {
    return {field<&reservation_id::reservation_id>("preReservationId").at_least(1).described_as("The id of the reservation.")};
  }
};

struct user_id {
  std::int64_t user_id = 0;
  static field_list fields() {
    return {field<&user_id::user_id>("userId")
                .identifies_person()
                .mandatory()
                .at_least(1)
                .described_as("The customer who made the reservation.")
                .with_example("1")};
  }
};

struct user_address {
  std::optional<std::string> user_address{};
  static field_list fields() {
    return {not_blank(field<&user_address::user_address>("userAddress"))
                .length(0, 255)
                .is_personal()
                .described_as("The delivery address.")
                .with_example("\"Seoul\"")};
  }
};

struct product {
  std::optional<std::int64_t> product_id{};
  std::optional<std::string> product_name{};
  std::optional<std::int64_t> price{};
  static field_list fields() {
    return {field<&product::product_id>("productId").at_least(1).with_example("7"),
            not_blank(field<&product::product_name>("productName")).length(0, 100).with_example("\"espresso\""),
            field<&product::price>("price").at_least(0).at_most(price_max).with_example("4500")};
  }
};

/// A card number. It is masked while the request is parsed, so no code behind the HTTP API ever sees the full number.
struct card_no {
  std::optional<std::string> card_no{};
  static field_list fields() {
    return {field<&card_no::card_no>("cardNo")
                .length(0, 32)
                .is_personal()
                .sanitized_by(&masked_card, "be a card number of 12 to 19 digits, with or without dashes", "^[0-9]{12,19}$")
                .described_as("The card number. Only its first and last four digits are stored and shown.")};
  }
};

struct created_at {
  timestamp created_at{};
  static field_list fields() { return {field<&created_at::created_at>("createdAt")}; }
};

struct modified_at {
  timestamp modified_at{};
  static field_list fields() { return {field<&modified_at::modified_at>("modifiedAt")}; }
};

}  // namespace crema::preorder
