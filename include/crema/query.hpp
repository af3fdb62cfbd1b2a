// The queries that system_client::list() and system_client::totals() take, and the result of totals.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <crema/decimal.hpp>
#include <crema/money.hpp>
#include <crema/time.hpp>

namespace crema {

/// A parameter of a query, with the name and the value that it has in a URL (docs/reference/queries.md), but without percent-encoding:
/// {"address.country[in]", "Germany,France"}, {"size", 10}.
struct query_parameter {
  query_parameter(std::string its_name, std::string its_text) : name(std::move(its_name)), text(std::move(its_text)) {}
  query_parameter(std::string its_name, std::integral auto number) : name(std::move(its_name)), text(text_of(number)) {}

  std::string name;
  std::string text;

 private:
  static std::string text_of(bool yes) { return yes ? "true" : "false"; }
  static std::string text_of(std::integral auto number) { return std::to_string(number); }
};

/// A key or a total of one group. std::monostate is null. A value of an enumeration is its text, and a month is a text like "1997-03".
using total_value = std::variant<std::monostate, std::int64_t, decimal, bool, std::string, timestamp, calendar_date, money>;
/// One group, by the names of its columns: std::get<money>(group.at("sum(lines.amount)")).
using totals_row = std::map<std::string, total_value, std::less<>>;

}  // namespace crema
