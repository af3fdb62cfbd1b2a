#include "sale.hpp"

namespace crema::cafeteria {

result<outcome> decide(const sale& s, const count_sale& c, const given&) {
  if (s.sum_amt > sum_amt_max - c.amt)
    return rejection::conflict("The sales of " + c.yyyymm + " for this phone number have reached the maximum total.");
  return record_event<sale_counted>(c, sum_amt{s.sum_amt + c.amt});
}

result<outcome> decide(const sale& s, const uncount_sale& c, const given& g) {
  if (!g.exists) return nothing();
  // This cannot happen, because each uncount_sale follows its count_sale. It is rejected anyway, so that a bug causes a dead letter instead
  // of a negative total.
  if (s.sum_amt < c.amt)
    return rejection::conflict("The sales of " + c.yyyymm + " do not include the amount of order " + std::to_string(c.order_id) + ".");
  return record_event<sale_uncounted>(c, sum_amt{s.sum_amt - c.amt});
}

std::string sale_key(std::string_view phone_number, std::string_view yyyymm) {
  return std::string(phone_number).append("|").append(yyyymm);
}

}  // namespace crema::cafeteria
