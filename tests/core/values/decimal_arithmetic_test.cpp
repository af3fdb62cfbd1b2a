// The arithmetic of decimals and of money, compared with integers of unlimited size.
#include <array>
#include <boost/multiprecision/cpp_int.hpp>
#include <catch2/catch.hpp>
#include <limits>
#include <optional>
#include <stdexcept>
#include <vector>

#include <crema/decimal.hpp>
#include <crema/money.hpp>
#include "testkit/rng.hpp"

namespace crema::decimal_arithmetic_test {

using big = boost::multiprecision::number<boost::multiprecision::cpp_int_backend<>, boost::multiprecision::et_off>;

constexpr auto lowest = std::numeric_limits<std::int64_t>::min(), highest = std::numeric_limits<std::int64_t>::max();
constexpr std::int64_t million = 1'000'000;
constexpr decimal smallest(lowest), largest(highest, 999'999), one_millionth(0, 1);
constexpr std::array modes{rounding::half_even, rounding::half_up, rounding::half_down, rounding::up,
                           rounding::down,      rounding::ceiling, rounding::floor};

money eur(std::int64_t amount) { return {amount, "EUR"}; }
big scaled(decimal d) { return big(d.whole) * million + d.millionths; }

// Divides by a million. It works on the sign and the magnitude, whereas the code under test works on the floor.
big divided(const big& n, rounding mode) {
  const big size = abs(n), quotient = size / million, twice_rest = size % million * 2;
  const bool is_tie = twice_rest == million, is_above_half = twice_rest > million, is_inexact = twice_rest != 0;
  bool grows = false;
  switch (mode) {
    case rounding::half_even: grows = is_above_half || (is_tie && quotient % 2 == 1); break;
    case rounding::half_up: grows = is_above_half || is_tie; break;
    case rounding::half_down: grows = is_above_half; break;
    case rounding::up: grows = is_inexact; break;
    case rounding::down: break;
    case rounding::ceiling: grows = is_inexact && n > 0; break;
    case rounding::floor: grows = is_inexact && n < 0; break;
  }
  return (quotient + (grows ? 1 : 0)) * n.sign();
}

bool agrees(const result<decimal>& got, const big& millionths) {
  if (millionths < scaled(smallest) || millionths > scaled(largest)) return !got && got.why().kind == rejection_kind::invalid;
  return got && got->millionths < millionths_end && scaled(*got) == millionths;
}

bool agrees(const result<money>& got, const big& amount) {
  if (amount < lowest || amount > highest) return !got && got.why().kind == rejection_kind::invalid;
  return got && got->currency == "EUR" && got->amount == amount;
}

void check_all_operations(decimal a, decimal b) {
  CAPTURE(a.whole, a.millionths, b.whole, b.millionths);
  const big product = scaled(a) * scaled(b);
  REQUIRE(agrees(add(a, b), scaled(a) + scaled(b)));
  REQUIRE(agrees(subtract(a, b), scaled(a) - scaled(b)));
  REQUIRE(agrees(multiply(a, b.whole), scaled(a) * b.whole));
  REQUIRE((product % million == 0 ? agrees(multiply(a, b), product / million) : !multiply(a, b)));
  for (const auto mode : modes) {
    CAPTURE(mode);
    REQUIRE(agrees(multiply(a, b, mode), divided(product, mode)));
    REQUIRE(agrees(multiply(eur(a.whole), b, mode), divided(scaled(b) * a.whole, mode)));
  }
}

// Every magnitude is equally likely. Many fractions have few digits, so that exact products and ties are common.
decimal random_decimal(testing::rng& random) {
  const auto size = random.between(0, highest >> random.below(64));
  constexpr std::array<std::uint64_t, 4> steps{1, 1'000, 100'000, 500'000};
  const auto step = steps.at(random.below(steps.size()));
  return decimal(random.one_in(2) ? size : -size - 1, static_cast<std::uint32_t>(random.below(millionths_end) / step * step));
}

TEST_CASE("decimal arithmetic: random operands give the same results as integers of unlimited size") {
  const auto seed = GENERATE(1U, 2U, 3U);
  CAPTURE(seed);
  testing::rng random(seed);
  for (int i = 0; i < 3'000; ++i) {
    const auto a = random_decimal(random);
    check_all_operations(a, random_decimal(random));
  }
}

TEST_CASE("decimal arithmetic: operands at the limits give the same results as integers of unlimited size") {
  constexpr std::int64_t root = 3'037'000'499;  // the largest integer whose square fits in 64 bits
  std::vector<decimal> edges;
  for (const auto whole : std::vector<std::int64_t>{lowest, lowest + 1, lowest / 2, -root - 1, -2, -1, 0, 1, 2, root, highest / 2, highest})
    for (const auto millionths : {0U, 1U, 499'999U, 500'000U, 999'999U}) edges.emplace_back(whole, millionths);
  for (const auto a : edges)
    for (const auto b : edges) check_all_operations(a, b);
}

TEST_CASE("decimal arithmetic: each rounding mode rounds as its name says") {
  const auto [factor, expected] =
      GENERATE(table<decimal, std::array<std::int64_t, modes.size()>>({{2.4_dec, {2, 2, 2, 3, 2, 3, 2}},
                                                                       {2.5_dec, {2, 3, 2, 3, 2, 3, 2}},
                                                                       {3.5_dec, {4, 4, 3, 4, 3, 4, 3}},
                                                                       {-0.5_dec, {0, -1, 0, -1, 0, 0, -1}},
                                                                       {-2.5_dec, {-2, -3, -2, -3, -2, -2, -3}},
                                                                       {-2.6_dec, {-3, -3, -3, -3, -2, -2, -3}}}));
  for (std::size_t i = 0; i < modes.size(); ++i) {
    CAPTURE(to_double(factor), i);
    CHECK(multiply(eur(1), factor, modes.at(i))->amount == expected.at(i));
    CHECK(*multiply(one_millionth, factor, modes.at(i)) == one_millionth * expected.at(i));
  }
}

TEST_CASE("decimal arithmetic: the operators are exact, or throw") {
  auto total = 0.1_dec + 0.2_dec;
  CHECK(total == 0.3_dec);
  CHECK((total -= 1.5_dec) == -1.2_dec);
  CHECK((total *= -0.25_dec) == 0.3_dec);
  CHECK((total *= 3) == 0.9_dec);
  CHECK((total += 2 * 0.05_dec) == 1_dec);
  CHECK(-decimal(lowest, 500'000) == decimal(highest, 500'000));

  CHECK_THROWS_AS(0.001_dec * 0.0001_dec, std::domain_error);
  CHECK_THROWS_AS(largest + one_millionth, std::overflow_error);
  CHECK_THROWS_AS(smallest - one_millionth, std::overflow_error);
  CHECK_THROWS_AS(largest * 1.5_dec, std::overflow_error);
  CHECK_THROWS_AS(largest * largest, std::overflow_error);
  CHECK_THROWS_AS(-smallest, std::overflow_error);
}

TEST_CASE("decimal arithmetic: a discounted price is rounded once, and keeps its currency") {
  CHECK(*multiply(eur(1999), 1_dec - 0.125_dec, rounding::half_up) == eur(1749));
  CHECK(*multiply(money{}, 0.5_dec, rounding::up) == money{});
  CHECK(*multiply(eur(5), 3) == eur(15));
}

template <class Left, class Right>
constexpr bool has_product = requires(Left a, Right b) {
  a* b;
}
|| requires(Left a, Right b) { multiply(a, b); };
static_assert(has_product<money, int> && has_product<decimal, int> && has_product<decimal, decimal>);
static_assert(!has_product<money, decimal>, "money is rounded only with a named mode");
static_assert(!has_product<money, double> && !has_product<decimal, double> && !has_product<double, decimal>);

}  // namespace crema::decimal_arithmetic_test
