// HISTORY, and the coordinator of the transaction Payment.
#pragma once

#include "customer.hpp"

namespace domain {

/// The customer's district, which need not be the district that takes the payment.
struct c_home {
  std::int64_t c_w_id = 0;
  std::int64_t c_d_id = 0;
  static field_list fields() {
    return {field<&c_home::c_w_id>("c_w_id").mandatory().at_least(1), field<&c_home::c_d_id>("c_d_id").mandatory().at_least(1).at_most(10)};
  }
};
struct h_date {
  timestamp h_date;
  static field_list fields() { return {field<&h_date::h_date>("h_date")}; }
};
struct h_data {
  std::string h_data;
  static field_list fields() { return {field<&h_data::h_data>("h_data").length(0, 24)}; }
};
using payment_facts = facts<district_id, c_home, c_id, amount>;
using history_row = facts<payment_facts, h_date, h_data>;

struct payment_made : event<"PaymentMade", history_row> {};
struct payment_imported : event<"PaymentImported", history_row> {};

struct payment : state<"payment", history_row> {};

/// It names the customer by c_id or by c_last.
struct make_payment : command<"make_payment", payment_facts, c_last> {};
struct import_payment : command<"import_payment", payment_facts, h_data> {};

struct places {
  place w_place;
  place d_place;
  static field_list fields() { return {field<&places::w_place>("w_place"), field<&places::d_place>("d_place")}; }
};
/// What the terminal shows after Payment.
struct payment_screen : named<"payment_screen", district_id, places, c_home, customer_screen, amount, h_date> {};

result<outcome> decide(const payment&, const make_payment&, const given&);
result<outcome> decide(const payment&, const import_payment&, const given&);

}  // namespace domain
