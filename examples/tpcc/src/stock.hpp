// STOCK: one item in one warehouse, found by its w_id and i_id.
#pragma once

#include "fields.hpp"

namespace domain {

struct s_quantity {
  std::int64_t s_quantity = 0;
  static field_list fields() { return {field<&s_quantity::s_quantity>("s_quantity")}; }
};
struct s_counts {
  std::int64_t s_ytd = 0;
  std::int64_t s_order_cnt = 0;
  std::int64_t s_remote_cnt = 0;
  static field_list fields() {
    return {field<&s_counts::s_ytd>("s_ytd"), field<&s_counts::s_order_cnt>("s_order_cnt"), field<&s_counts::s_remote_cnt>("s_remote_cnt")};
  }
};
/// One text for each district.
struct s_dist {
  std::vector<std::string> s_dist;
  static field_list fields() { return {field<&s_dist::s_dist>("s_dist").mandatory().items(10, 10).length(0, 24)}; }
};
struct s_data {
  std::string s_data;
  static field_list fields() { return {field<&s_data::s_data>("s_data").length(0, 50)}; }
};
struct dist_info {
  std::string dist_info;
  static field_list fields() { return {field<&dist_info::dist_info>("dist_info").length(0, 24)}; }
};
struct is_remote {
  bool is_remote = false;
  static field_list fields() { return {field<&is_remote::is_remote>("is_remote")}; }
};
struct is_brand {
  bool is_brand = false;
  static field_list fields() { return {field<&is_brand::is_brand>("is_brand")}; }
};
using stock_id = facts<w_id, i_id>;
using stock_row = facts<stock_id, s_quantity, s_counts, s_dist, s_data>;

struct stock_imported : event<"StockImported", stock_row> {};
struct stock_taken : event<"StockTaken", quantity, order_no, s_quantity, s_counts> {};

struct stock : state<"stock", stock_row> {};

struct import_stock : command<"import_stock", stock_row> {};
struct read_stock : command<"read_stock", stock_id> {};
struct take_stock : command<"take_stock", stock_id, d_id, quantity, is_remote, order_no> {};

struct stock_level : named<"stock_level", s_quantity> {};
struct stock_reply : named<"stock_reply", s_quantity, dist_info, is_brand> {};

result<outcome> decide(const stock&, const import_stock&, const given&);
result<outcome> decide(const stock&, const read_stock&, const given&);
result<outcome> decide(const stock&, const take_stock&, const given&);

}  // namespace domain
