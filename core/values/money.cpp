#include <crema/money.hpp>

#include <algorithm>
#include <stdexcept>

#include "core/values/currency_codes.hpp"
#include "core/values/rounding.hpp"

namespace crema {

namespace {

bool has_code(std::string_view code, std::string_view codes) noexcept { return code.size() == 3 && codes.find(code) % 4 == 0; }

// The currency of both amounts, or null if their currencies differ. A default-constructed zero matches any currency.
const std::string* common_currency(const money& a, const money& b) {
  if (a.currency == b.currency || b == money{}) return &a.currency;
  return a == money{} ? &b.currency : nullptr;
}

rejection other_currency(const money& a, const money& b) {
  return rejection::invalid({}, "Amounts in " + a.currency + " and in " + b.currency + " cannot be combined; use one currency.");
}

rejection amount_overflow() { return rejection::invalid({}, "An amount of money does not fit in 64 bits; use a smaller amount."); }

template <class T>
T or_domain_error(result<T> r) {
  if (!r) throw std::domain_error(r.why().detail);
  return std::move(*r);
}

}  // namespace

field_list money::fields() {
  static const auto pattern = [] {
    auto codes = "^(" + std::string(currency_codes) + " " + std::string(withdrawn_currency_codes) + ")$";
    std::ranges::replace(codes, ' ', '|');
    return codes;
  }();
  const auto known = [](std::string_view code) {
    return is_currency_code(code) || has_code(code, withdrawn_currency_codes) ? std::optional(std::string(code)) : std::nullopt;
  };
  return {
      field<&money::amount>("amount").mandatory().described_as("In minor units of the currency: 1250 is 12.50 EUR.").with_example("1250"),
      field<&money::currency>("currency")
          .mandatory()
          .length(3, 3)
          .with_format(text_format::currency)
          .sanitized_by(known, "be a code of ISO 4217 in capitals, such as \"EUR\"", pattern)
          .with_example("\"EUR\"")};
}

bool is_currency_code(std::string_view code) noexcept { return has_code(code, currency_codes); }

int minor_digits(std::string_view currency) noexcept {
  if (has_code(currency, currencies_with_0_digits)) return 0;
  return has_code(currency, currencies_with_3_digits) ? 3 : 2;
}

std::string to_text(const money& m) {
  auto text = std::to_string(m.amount);
  const std::size_t sign = m.amount < 0 ? 1 : 0;
  if (const auto digits = static_cast<std::size_t>(minor_digits(m.currency)); digits > 0) {
    if (text.size() - sign <= digits) text.insert(sign, digits + 1 + sign - text.size(), '0');
    text.insert(text.size() - digits, 1, '.');
  }
  return text + " " + m.currency;
}

result<money> add(const money& a, const money& b) {
  const auto* const currency = common_currency(a, b);
  if (currency == nullptr) return other_currency(a, b);
  money sum{0, *currency};
  if (__builtin_add_overflow(a.amount, b.amount, &sum.amount)) return amount_overflow();
  return sum;
}

result<money> subtract(const money& a, const money& b) {
  const auto* const currency = common_currency(a, b);
  if (currency == nullptr) return other_currency(a, b);
  money difference{0, *currency};
  if (__builtin_sub_overflow(a.amount, b.amount, &difference.amount)) return amount_overflow();
  return difference;
}

result<money> multiply(const money& a, std::int64_t times) {
  money product{0, a.currency};
  if (__builtin_mul_overflow(a.amount, times, &product.amount)) return amount_overflow();
  return product;
}

result<money> multiply(const money& a, decimal factor, rounding mode) {
  // An integer times a decimal has at most six decimal places, so it is exact. It may exceed a decimal's range and still round into range.
  const auto by_fraction = static_cast<int128>(a.amount) * factor.millionths;
  const auto rest = (by_fraction % millionths_end + millionths_end) % millionths_end;
  const auto below = static_cast<int128>(a.amount) * factor.whole + (by_fraction - rest) / millionths_end;
  const auto amount = rounded(below, static_cast<std::uint32_t>(rest), mode);
  money product{static_cast<std::int64_t>(amount), a.currency};
  if (product.amount != amount) return amount_overflow();
  return product;
}

money operator+(const money& a, const money& b) { return or_domain_error(add(a, b)); }
money operator-(const money& a, const money& b) { return or_domain_error(subtract(a, b)); }
money operator-(const money& a) { return a * -1; }
money operator*(const money& a, std::int64_t times) { return or_domain_error(multiply(a, times)); }

std::weak_ordering operator<=>(const money& a, const money& b) {
  if (common_currency(a, b) == nullptr) throw std::domain_error(other_currency(a, b).detail);
  return a.amount <=> b.amount;
}

}  // namespace crema
