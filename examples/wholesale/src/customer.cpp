// The rules of a customer. No order is accepted that takes the customer's unpaid orders above the credit limit.
#include "customer.hpp"

#include "order.hpp"

namespace domain {

result<outcome> decide(const customer&, const add_customer& c, const given& g) {
  if (g.exists) return rejection::already("customer", "added");
  return record_event<customer_added>(c);
}

result<outcome> decide(const customer&, const import_customer& c, const given& g) {
  if (g.exists) return rejection::already("customer", "imported");
  return record_event<customer_imported>(c);
}

result<outcome> decide(const customer&, const change_billing& c, const given& g) {
  if (!g.exists) return rejection::no_such("customer");
  return record_event<billing_changed>(c);
}

// The customer stores no balance. The search stays true until the new order commits, so two orders cannot use the same credit.
result<outcome> decide(const customer& s, const check_credit& c, const given& g) {
  if (!g.exists) return rejection::invalid("customerId", "There is no such customer.");
  if (!s.credit_limit) return nothing().answering<credit_approved>(c);

  auto left = subtract(*s.credit_limit, c.amount);
  for (const auto& unpaid : g.search<order>().where(&order::customer_id, s.customer_id).where(&order::is_paid, false).for_update().rows())
    for (const auto& l : unpaid.state.lines)
      if (left) left = subtract(*left, l.amount);
  if (!left) return left.why();
  if (left->amount < 0) return rejection::conflict("The order exceeds the credit limit by " + to_text(-*left) + ".");
  return nothing().answering<credit_approved>(c);
}

}  // namespace domain
