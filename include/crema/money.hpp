// Money: a whole number of minor units and their currency. As a field it is a record, in JSON {"amount":1250,"currency":"EUR"}.
//
//   struct price {
//     money price;
//     static field_list fields() { return {field<&price::price>("price").mandatory().at_least(0)}; }  // the limit applies to the amount
//   };
//
// Arithmetic never mixes currencies and never overflows. Use add() and multiply() on client input: they return a rejection. The operators
// throw, which is right only where a mismatch is a bug. Pure and thread-safe.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include <crema/record.hpp>
#include <crema/result.hpp>

namespace crema {

/// ISO 4217's code for "no currency". Callers cannot send it.
inline constexpr std::string_view no_currency = "XXX";

/// money{} is zero in no currency. It can be added to and compared with any money, so a sum can start from it.
struct money {
  std::int64_t amount = 0;            ///< in minor units: 1250 is 12.50 EUR, 1250 KRW or 1.250 KWD
  std::string currency{no_currency};  ///< ISO 4217, in capitals

  static field_list fields();
  friend bool operator==(const money&, const money&) = default;
};

/// Whether it is the ISO 4217 code of a current currency, in capitals. Funds, metals and "XXX" are not.
bool is_currency_code(std::string_view code) noexcept;
/// The number of decimal places: 2 for EUR, 0 for KRW, 3 for KWD.
int minor_digits(std::string_view currency) noexcept;
/// "12.50 EUR", "-1250 KRW".
std::string to_text(const money& m);

/// Rejected as invalid if the currencies differ, or if the result does not fit in 64 bits.
result<money> add(const money& a, const money& b);
result<money> subtract(const money& a, const money& b);
result<money> multiply(const money& a, std::int64_t times);

/// The operators throw std::domain_error instead of returning a rejection.
money operator+(const money& a, const money& b);
money operator-(const money& a, const money& b);
money operator-(const money& a);
money operator*(const money& a, std::int64_t times);
inline money& operator+=(money& a, const money& b) { return a = a + b; }
inline money& operator-=(money& a, const money& b) { return a = a - b; }
/// Throws std::domain_error if the currencies differ.
std::weak_ordering operator<=>(const money& a, const money& b);

}  // namespace crema
