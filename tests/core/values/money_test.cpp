#include <crema/money.hpp>

#include <catch2/catch.hpp>

namespace crema::money_test {

constexpr auto most = std::numeric_limits<std::int64_t>::max(), least = std::numeric_limits<std::int64_t>::min();

money eur(std::int64_t amount) { return {amount, "EUR"}; }

TEST_CASE("money: amounts of one currency are added, and a sum can start from no currency") {
  CHECK(eur(5) + eur(7) - eur(2) * 3 == eur(6));
  CHECK(money{} + eur(5) == eur(5));
  CHECK(money{} - eur(5) == -eur(5));
  CHECK(eur(5) > money{});
  CHECK(eur(5) < eur(6));
}

TEST_CASE("money: two currencies are never combined") {
  const money won{0, "KRW"};
  CHECK(add(eur(1), won).why().detail == "Amounts in EUR and in KRW cannot be combined; use one currency.");
  CHECK_FALSE(subtract(won, eur(1)).ok());
  CHECK_FALSE(add(money{1}, eur(1)).ok());
  CHECK_THROWS_AS(eur(1) + won, std::domain_error);
  CHECK_THROWS_AS(eur(1) < won, std::domain_error);
  CHECK(eur(0) != won);
}

TEST_CASE("money: a result beyond 64 bits is rejected") {
  CHECK(eur(most - 1) + eur(1) == eur(most));
  CHECK_FALSE(add(eur(most), eur(1)).ok());
  CHECK_FALSE(subtract(eur(least), eur(1)).ok());
  CHECK_FALSE(multiply(eur(most / 2 + 1), 2).ok());
  CHECK_THROWS_AS(-eur(least), std::domain_error);
}

TEST_CASE("money: its text has the digits of its currency") {
  CHECK(to_text(eur(1250)) == "12.50 EUR");
  CHECK(to_text(eur(-5)) == "-0.05 EUR");
  CHECK(to_text(eur(least)) == "-92233720368547758.08 EUR");
  CHECK(to_text(money{1250, "KRW"}) == "1250 KRW");
  CHECK(to_text(money{250, "KWD"}) == "0.250 KWD");
  for (const auto* code : {"", "eur", "XXX", "ED ", "EURO"}) CHECK_FALSE(is_currency_code(code));
}

}  // namespace crema::money_test
