// A customer, found by a code such as ALFKI: its fields, events, state and commands.
#pragma once

#include <crema/decider.hpp>
#include <crema/money.hpp>

namespace domain {

using namespace crema;

struct customer_id {
  std::string customer_id;
  static field_list fields() { return {field<&customer_id::customer_id>("customerId").mandatory().length(1, 16)}; }
};
struct company {
  std::string company_name, country;
  static field_list fields() {
    return {field<&company::company_name>("companyName").mandatory().length(1, 80), field<&company::country>("country").mandatory()};
  }
};
struct billing {
  std::optional<std::string> email;
  std::optional<money> credit_limit;  // the most that unpaid orders may cost; null means no limit
  static field_list fields() {
    return {field<&billing::email>("email").length(3, 254).is_personal(), field<&billing::credit_limit>("creditLimit").at_least(0)};
  }
};
struct amount {
  money amount;
  static field_list fields() { return {field<&amount::amount>("amount")}; }
};

struct customer_added : event<"CustomerAdded", customer_id, company, billing> {};
struct customer_imported : event<"CustomerImported", customer_id, company, billing> {};
struct billing_changed : event<"BillingChanged", billing> {};

struct customer : state<"customer", customer_id, company, billing> {};

struct add_customer : command<"add_customer", customer_id, company, billing> {};
struct import_customer : command<"import_customer", customer_id, company, billing> {};
struct change_billing : command<"change_billing", billing> {};
struct check_credit : command<"check_credit", customer_id, amount> {};
struct credit_approved : named<"CreditApproved", amount> {};  // the answer to check_credit

result<outcome> decide(const customer&, const add_customer&, const given&);
result<outcome> decide(const customer&, const import_customer&, const given&);
result<outcome> decide(const customer&, const change_billing&, const given&);
result<outcome> decide(const customer&, const check_credit&, const given&);

}  // namespace domain
