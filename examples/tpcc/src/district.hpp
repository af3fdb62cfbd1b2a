// DISTRICT, found by its w_id and d_id. It numbers the orders.
#pragma once

#include "fields.hpp"

namespace domain {

struct next_o_id {
  std::int64_t next_o_id = 0;
  static field_list fields() { return {field<&next_o_id::next_o_id>("next_o_id").mandatory().at_least(1)}; }
};
using district_row = facts<district_id, place, tax, ytd, next_o_id>;

struct district_imported : event<"DistrictImported", district_row> {};
struct number_taken : event<"NumberTaken", order_no, next_o_id> {};
struct district_paid : event<"DistrictPaid", amount, payment_no, ytd> {};

struct district : state<"district", district_row> {};

struct import_district : command<"import_district", district_row> {};
struct read_district : command<"read_district", district_id> {};
struct take_number : command<"take_number", district_id, order_no> {};
struct pay_district : command<"pay_district", district_id, amount, payment_no> {};

/// The district before the command.
struct district_reply : named<"district_reply", place, tax, next_o_id> {};

result<outcome> decide(const district&, const import_district&, const given&);
result<outcome> decide(const district&, const read_district&, const given&);
result<outcome> decide(const district&, const take_number&, const given&);
result<outcome> decide(const district&, const pay_district&, const given&);

}  // namespace domain
