// CUSTOMER, found by its w_id, d_id and c_id.
#pragma once

#include "fields.hpp"

namespace domain {

struct c_details {
  std::string c_middle;
  std::string c_phone;
  std::int64_t c_credit_lim = 0;
  static field_list fields() {
    return {field<&c_details::c_middle>("c_middle").length(0, 2), field<&c_details::c_phone>("c_phone").length(0, 16),
            field<&c_details::c_credit_lim>("c_credit_lim")};
  }
};
struct c_since {
  timestamp c_since;
  static field_list fields() { return {field<&c_since::c_since>("c_since")}; }
};
/// "GC" is good credit, and "BC" is bad credit.
struct c_terms {
  std::string c_credit;
  std::int64_t c_discount = 0;
  static field_list fields() {
    return {field<&c_terms::c_credit>("c_credit").length(0, 2), field<&c_terms::c_discount>("c_discount").at_least(0).at_most(5000)};
  }
};
struct c_balance {
  std::int64_t c_balance = 0;
  static field_list fields() { return {field<&c_balance::c_balance>("c_balance")}; }
};
struct c_payments {
  std::int64_t c_ytd_payment = 0;
  std::int64_t c_payment_cnt = 0;
  static field_list fields() {
    return {field<&c_payments::c_ytd_payment>("c_ytd_payment"), field<&c_payments::c_payment_cnt>("c_payment_cnt")};
  }
};
struct c_delivery_cnt {
  std::int64_t c_delivery_cnt = 0;
  static field_list fields() { return {field<&c_delivery_cnt::c_delivery_cnt>("c_delivery_cnt")}; }
};
struct c_data {
  std::string c_data;
  static field_list fields() { return {field<&c_data::c_data>("c_data").length(0, 500)}; }
};
/// What a payment adds to the c_data of a customer with bad credit.
struct note {
  std::string note;
  static field_list fields() { return {field<&note::note>("note")}; }
};
using person = facts<c_first, c_last, address, c_details, c_terms>;
using customer_row = facts<customer_id, person, c_balance, c_payments, c_delivery_cnt, c_data>;

struct customer_imported : event<"CustomerImported", customer_row, c_since> {};
struct customer_paid : event<"CustomerPaid", amount, note> {};
struct customer_billed : event<"CustomerBilled", c_balance, c_delivery_cnt> {};

struct customer : state<"customer", customer_row, c_since> {};

struct import_customer : command<"import_customer", customer_row> {};
struct read_customer : command<"read_customer", customer_id> {};
struct pay_customer : command<"pay_customer", customer_id, amount, note> {};
struct bill_customer : command<"bill_customer", customer_id, total> {};

struct customer_terms : named<"customer_terms", c_last, c_terms> {};
using customer_screen = facts<c_id, person, c_since, c_balance, c_data>;
struct customer_reply : named<"customer_reply", customer_screen> {};

void evolve(customer&, const customer_paid&);

result<outcome> decide(const customer&, const import_customer&, const given&);
result<outcome> decide(const customer&, const read_customer&, const given&);
result<outcome> decide(const customer&, const pay_customer&, const given&);
result<outcome> decide(const customer&, const bill_customer&, const given&);

}  // namespace domain
