// The rules of a customer. Clause 2.5.2.2 of the specification has those of a payment.
#include "customer.hpp"

namespace domain {

namespace {
bool has_bad_credit(const customer& s) { return s.c_credit == "BC"; }
}  // namespace

void evolve(customer& s, const customer_paid& e) {
  s.c_balance -= e.amount;
  s.c_ytd_payment += e.amount;
  s.c_payment_cnt += 1;
  if (has_bad_credit(s)) s.c_data = (e.note + s.c_data).substr(0, 500);
}

result<outcome> decide(const customer&, const import_customer& c, const given& g) {
  if (g.exists) return rejection::already("customer", "imported");
  return record_event<customer_imported>(c, c_since{g.now});
}

result<outcome> decide(const customer& s, const read_customer&, const given& g) {
  if (!g.exists) return rejection::no_such("customer");
  return nothing().answering<customer_terms>(s);
}

result<outcome> decide(const customer& s, const pay_customer& c, const given& g) {
  if (!g.exists) return rejection::no_such("customer");
  const c_data shown{has_bad_credit(s) ? (c.note + s.c_data).substr(0, 200) : ""};
  return record_event<customer_paid>(c, note{has_bad_credit(s) ? c.note : ""})
      .answering<customer_reply>(s, c_balance{s.c_balance - c.amount}, shown);
}

result<outcome> decide(const customer& s, const bill_customer& c, const given& g) {
  if (!g.exists) return rejection::no_such("customer");
  return record_event<customer_billed>(c_balance{s.c_balance + c.total}, c_delivery_cnt{s.c_delivery_cnt + 1});
}

}  // namespace domain
