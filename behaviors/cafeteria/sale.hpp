// A sale is the total of one phone number's payments in one month, without the canceled payments. Commands find it by phone number and
// month, not by an id.
//
// A sale needs no list of orders to detect duplicates, because the runtime applies each message exactly once. Pure; called by the sale's
// entity, one message at a time.
#pragma once

#include <limits>
#include <string_view>

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::cafeteria {

/// The maximum total of one phone number in one month, which is enough for nine million orders of the highest amount. An order that would
/// exceed it is rejected, so the total never overflows.
inline constexpr std::int64_t sum_amt_max = std::numeric_limits<std::int64_t>::max();

struct sum_amt {
  std::int64_t sum_amt = 0;
  static field_list fields() { return {field<&sum_amt::sum_amt>("sumAmt").at_least(0)}; }
};

using sale_facts = facts<order_id, phone_number, product_name, amt, yyyymm, sum_amt>;

struct sale_counted : event<"SaleCounted", sale_facts> {};
struct sale_uncounted : event<"SaleUncounted", sale_facts> {};

struct sale : state<"sale", phone_number, yyyymm, sum_amt> {};

/// Returns the key of a sale: the phone number, followed by the month. The month has a fixed width, so keys are unambiguous.
std::string sale_key(std::string_view phone_number, std::string_view yyyymm);

struct count_sale : command<"count_sale", order_id, phone_number, product_name, yyyymm, amt> {};
struct uncount_sale : command<"uncount_sale", order_id, phone_number, product_name, yyyymm, amt> {};

// Adds the amount to the total, and records sale_counted.
result<outcome> decide(const sale&, const count_sale&, const given&);
// Subtracts the amount from the total, and records sale_uncounted.
result<outcome> decide(const sale&, const uncount_sale&, const given&);

}  // namespace crema::cafeteria
