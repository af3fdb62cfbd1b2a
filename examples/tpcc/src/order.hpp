// ORDER with its ORDER-LINEs, and the coordinator of the transaction New-Order. It is found by the id of its aggregate, because its o_id is
// not known when the transaction begins.
#pragma once

#include "customer.hpp"
#include "item.hpp"
#include "stock.hpp"

namespace domain {

struct supply_w_id {
  std::int64_t supply_w_id = 0;
  static field_list fields() { return {field<&supply_w_id::supply_w_id>("supply_w_id").mandatory().at_least(1)}; }
};
using wanted_line = facts<i_id, supply_w_id, quantity>;
struct wanted {
  std::vector<wanted_line> wanted;
  static field_list fields() { return {field<&wanted::wanted>("wanted").mandatory().items(1, 15)}; }
};
using order_line = facts<wanted_line, amount, dist_info>;
struct lines {
  std::vector<order_line> lines;
  static field_list fields() { return {field<&lines::lines>("lines").mandatory().items(1, 15)}; }
};
struct o_summary {
  timestamp entry_d;
  std::int64_t ol_cnt = 0;
  bool all_local;
  static field_list fields() {
    return {field<&o_summary::entry_d>("entry_d"), field<&o_summary::ol_cnt>("ol_cnt"), field<&o_summary::all_local>("all_local")};
  }
};
struct delivery_d {
  std::optional<timestamp> delivery_d;
  static field_list fields() { return {field<&delivery_d::delivery_d>("delivery_d")}; }
};
using order_row = facts<order_id, c_id, o_summary, lines>;
using delivery_facts = facts<carrier_id, delivery_d>;

struct order_placed : event<"OrderPlaced", order_row> {};
struct order_imported : event<"OrderImported", order_row, delivery_facts> {};
struct order_delivered : event<"OrderDelivered", delivery_facts> {};

struct order : state<"order", order_row, delivery_facts> {};

struct place_order : command<"place_order", customer_id, wanted> {};
/// An order without a carrier waits for its delivery.
struct import_order : command<"import_order", order_id, c_id, carrier_id, lines> {};
struct read_order : command<"read_order"> {};
struct deliver_order : command<"deliver_order", carrier_id> {};

using screen_line = facts<wanted_line, amount, i_offer, s_quantity, is_brand>;
struct screen_lines {
  std::vector<screen_line> screen_lines;
  static field_list fields() { return {field<&screen_lines::screen_lines>("screen_lines").items(1, 15)}; }
};
struct taxes {
  std::int64_t w_tax = 0;
  std::int64_t d_tax = 0;
  static field_list fields() { return {field<&taxes::w_tax>("w_tax"), field<&taxes::d_tax>("d_tax")}; }
};
/// What the terminal shows after New-Order.
struct order_screen : named<"order_screen", order_id, c_id, c_last, c_terms, taxes, o_summary, screen_lines, total> {};
struct i_ids {
  std::vector<std::int64_t> i_ids;
  static field_list fields() { return {field<&i_ids::i_ids>("i_ids").items(0, 15)}; }
};
struct order_items : named<"order_items", i_ids> {};
struct order_bill : named<"order_bill", order_id, c_id, total> {};

result<outcome> decide(const order&, const place_order&, const given&);
result<outcome> decide(const order&, const import_order&, const given&);
result<outcome> decide(const order&, const read_order&, const given&);
result<outcome> decide(const order&, const deliver_order&, const given&);

}  // namespace domain
