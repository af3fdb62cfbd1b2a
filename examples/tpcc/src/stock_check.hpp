// The coordinator of the transaction Stock-Level. It only reads, so it has no event, and its collection stays empty.
#pragma once

#include "fields.hpp"

namespace domain {

struct threshold {
  std::int64_t threshold = 0;
  static field_list fields() { return {field<&threshold::threshold>("threshold").mandatory()}; }
};
struct low_stock {
  std::int64_t low_stock = 0;
  static field_list fields() { return {field<&low_stock::low_stock>("low_stock")}; }
};

struct stock_check : state<"stock_check", district_id> {};

struct check_stock : command<"check_stock", district_id, threshold> {};

/// What the terminal shows after Stock-Level.
struct stock_screen : named<"stock_screen", district_id, threshold, low_stock> {};

result<outcome> decide(const stock_check&, const check_stock&, const given&);

}  // namespace domain
