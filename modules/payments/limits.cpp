#include "modules/payments/limits.hpp"

#include <stdexcept>
#include <utility>

namespace crema::payments {

namespace {

// The limit of most cards. Other payment methods have lower limits, which Stripe applies when the customer chooses one.
constexpr std::int64_t stripe_units_max = 999'999'999'999;
constexpr std::int64_t toss_won_min = 100, toss_won_max = 999'999'999;

// Stripe's minimum amounts, in minor units. For other currencies, the minimum depends on the day's exchange rate, so it is not checked
// here: Stripe rejects the session, and the checkout fails.
constexpr std::pair<std::string_view, std::int64_t> stripe_minimums[] = {
    {"AED", 200}, {"AUD", 50},  {"BRL", 50},    {"CAD", 50},  {"CHF", 50},  {"CZK", 1500}, {"DKK", 250},  {"EUR", 50},
    {"GBP", 30},  {"HKD", 400}, {"HUF", 17500}, {"INR", 50},  {"JPY", 50},  {"KRW", 100},  {"MXN", 1000}, {"MYR", 200},
    {"NOK", 300}, {"NZD", 50},  {"PLN", 200},   {"RON", 200}, {"SEK", 300}, {"SGD", 50},   {"THB", 1000}, {"USD", 50}};

// For these currencies, Stripe uses another number of decimals than ISO 4217.
bool has_extra_decimals(std::string_view currency) { return currency == "ISK" || currency == "UGX"; }
bool lacks_decimals(std::string_view currency) { return currency == "MGA"; }

std::pair<std::int64_t, std::int64_t> stripe_range(std::string_view currency) {
  std::int64_t least = 1;
  for (const auto& [code, minimum] : stripe_minimums)
    if (code == currency) least = minimum;
  return {least, has_extra_decimals(currency) ? stripe_units_max / 100
                 : lacks_decimals(currency)   ? stripe_units_max * 100
                                              : stripe_units_max};
}

rejection not_taken(std::string_view provider_name, const money& m, const std::string& field, const std::string& rule) {
  return rejection::invalid(
      field, "Field '" + field + "' must " + rule + " to be paid with " + std::string(provider_name) + "; it is " + to_text(m) + ".");
}

}  // namespace

std::int64_t minimum_of(std::string_view provider_name, std::string_view currency) {
  if (provider_name == toss_name) return currency == "KRW" ? toss_won_min : 1;
  return stripe_range(currency).first;
}

std::optional<rejection> check_price(std::string_view provider_name, const money& m, const std::string& field) {
  const bool is_toss = provider_name == toss_name;
  if (is_toss ? m.currency != "KRW" : !is_currency_code(m.currency))
    return not_taken(provider_name, m, field, is_toss ? "be in KRW" : "have a currency");
  const auto [least, most] = is_toss ? std::pair(toss_won_min, toss_won_max) : stripe_range(m.currency);
  if (m.amount < least) return not_taken(provider_name, m, field, "be at least " + to_text({least, m.currency}));
  if (m.amount > most) return not_taken(provider_name, m, field, "be at most " + to_text({most, m.currency}));
  return check_unit(provider_name, m, field);
}

std::optional<rejection> check_unit(std::string_view provider_name, const money& m, const std::string& field) {
  const std::int64_t unit = lacks_decimals(m.currency) ? 100 : minor_digits(m.currency) == 3 ? 10 : 1;
  if (m.amount % unit == 0) return std::nullopt;
  return not_taken(provider_name, m, field, "be a multiple of " + to_text({unit, m.currency}));
}

std::int64_t to_stripe_units(const money& m) {
  return has_extra_decimals(m.currency) ? m.amount * 100 : lacks_decimals(m.currency) ? m.amount / 100 : m.amount;
}

money from_stripe_units(std::int64_t amount, std::string currency) {
  for (auto& c : currency) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  if (has_extra_decimals(currency) && amount % 100 != 0)
    throw std::runtime_error("an amount has a fraction of one " + currency + ", but this currency allows only whole units");
  return {has_extra_decimals(currency) ? amount / 100 : lacks_decimals(currency) ? amount * 100 : amount, currency};
}

}  // namespace crema::payments
