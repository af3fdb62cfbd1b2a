// An amount of money: an integer number of minor units, such as cents, and a currency. As a field, it appears in JSON as
// {"amount":1250,"currency":"EUR"}.
//
//   struct price {
//     money price;
//     static field_list fields() { return {field<&price::price>("price").mandatory().at_least(0)}; }  // the limit applies to the amount
//   };
//
// Arithmetic never mixes currencies and never overflows silently. For values from a client, use add(), subtract() and multiply(), which
// return a rejection. The operators throw instead, so use them only where a mismatch would be a bug. Pure and thread-safe.
#pragma once

#include <compare>
#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

#include <crema/decimal.hpp>
#include <crema/record.hpp>
#include <crema/result.hpp>

namespace crema {

/// The ISO 4217 code for "no currency". A request that contains this code is rejected.
inline constexpr std::string_view no_currency = "XXX";

/// An amount in one currency. The default, money{}, is zero without a currency. It can be added to and compared with money in any currency,
/// so it can be the initial value of a sum.
struct money {
  std::int64_t amount = 0;            ///< in minor units: 1250 is 12.50 EUR, 1250 KRW or 1.250 KWD
  std::string currency{no_currency};  ///< the ISO 4217 code, in upper case

  static field_list fields();
  friend bool operator==(const money&, const money&) = default;
};

/// Whether `code` is the upper-case ISO 4217 code of a currency that is in use. The codes of funds and metals, and "XXX", return false.
bool is_currency_code(std::string_view code) noexcept;
/// Returns the number of decimal places of the currency: 2 for EUR, 0 for KRW, 3 for KWD.
int minor_digits(std::string_view currency) noexcept;
/// Formats the amount in major units, followed by the currency: "12.50 EUR", "-1250 KRW".
std::string to_text(const money& m);

/// These functions return an `invalid` rejection if the currencies differ, or if the result does not fit in 64 bits.
result<money> add(const money& a, const money& b);
result<money> subtract(const money& a, const money& b);
result<money> multiply(const money& a, std::int64_t times);
/// Rounds the exact product once, to a whole number of minor units. There is no operator for this, because it could not name the mode.
result<money> multiply(const money& a, decimal factor, rounding mode);

/// The operators throw std::domain_error if the currencies differ, or if the result does not fit in 64 bits.
money operator+(const money& a, const money& b);
money operator-(const money& a, const money& b);
money operator-(const money& a);
money operator*(const money& a, std::int64_t times);
inline money& operator+=(money& a, const money& b) { return a = a + b; }
inline money& operator-=(money& a, const money& b) { return a = a - b; }
/// Throws std::domain_error if the currencies differ.
std::weak_ordering operator<=>(const money& a, const money& b);

/// A factor such as 0.9 would be converted to the integer 0. Write multiply(a, 0.9_dec, mode) instead.
result<money> multiply(const money&, std::floating_point auto) = delete;
money operator*(const money&, std::floating_point auto) = delete;

}  // namespace crema
