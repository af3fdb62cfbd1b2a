// A system whose editions differ in their constraints.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <crema/system_builder.hpp>

namespace crema::mail_order {

struct email {
  std::string email;
  static field_list fields() { return {field<&email::email>("email").length(0, 20).is_personal().identifies_person()}; }
};
struct new_email {
  std::string new_email;
  static field_list fields() { return {field<&new_email::new_email>("newEmail").length(0, 20).is_personal()}; }
};
struct remark {
  std::string remark;
  static field_list fields() { return {field<&remark::remark>("remark").is_personal()}; }
};
struct sponsor {
  std::optional<std::int64_t> sponsor_id;
  static field_list fields() { return {field<&sponsor::sponsor_id>("sponsorId")}; }
};
struct withdrawal {
  bool is_withdrawn = false;
  static field_list fields() { return {field<&withdrawal::is_withdrawn>("withdrawn")}; }
};
struct sku {
  std::string sku;
  static field_list fields() { return {field<&sku::sku>("sku")}; }
};
struct product_id {
  std::int64_t product_id = 0;
  static field_list fields() { return {field<&product_id::product_id>("productId")}; }
};
struct lines {
  std::vector<product_id> lines;
  static field_list fields() { return {field<&lines::lines>("lines").items(0, 5)}; }
};
struct gift {
  std::optional<std::string> gift;
  static field_list fields() { return {field<&gift::gift>("gift")}; }
};

struct customer : state<"customer", email, remark, sponsor> {};
struct sign_up : command<"sign_up", email, remark, sponsor> {};
struct change_email : command<"change_email", new_email> {};
struct signed_up : event<"SignedUp", email, remark, sponsor> {};
struct email_changed : event<"EmailChanged", new_email> {};
inline void evolve(customer& s, const email_changed& e) { s.email = e.new_email; }
inline result<outcome> decide(const customer&, const sign_up& c, const given&) { return record_event<signed_up>(c); }
inline result<outcome> decide(const customer&, const change_email& c, const given&) { return record_event<email_changed>(c); }

struct product : state<"product", sku, withdrawal> {};
struct offer : command<"offer", sku, withdrawal> {};
struct offered : event<"Offered", sku, withdrawal> {};
inline result<outcome> decide(const product&, const offer& c, const given&) { return record_event<offered>(c); }
inline bool archived(const product& p) { return p.is_withdrawn; }

struct order : state<"order", lines, gift> {};
struct place : command<"place", lines, gift> {};
struct placed : event<"Placed", lines, gift> {};
inline result<outcome> decide(const order&, const place& c, const given&) { return record_event<placed>(c); }

struct edition {
  bool has_constraints = true;
  std::uint32_t customer_version = 1;
};
inline constexpr edition unconstrained{false};

inline system_declaration declare(edition e = {}) {
  system_builder s("mail");
  auto customers = s.context<customer>("customer", "customer", "customers");
  customers.handles<sign_up, change_email>()
      .records<signed_up, email_changed>()
      .on_create<sign_up>()
      .on_action<change_email>("changeEmail")
      .version(e.customer_version);
  s.context<product>("product", "product", "products")
      .handles<offer>()
      .records<offered>()
      .keyed_by<offer>([](const auto& c) { return c.sku; })
      .on_create<offer>();
  auto orders = s.context<order>("order", "order", "orders");
  orders.handles<place>().records<placed>().on_create<place>();
  if (e.has_constraints) {
    customers.unique_ignoring_case(&customer::email).references(&customer::sponsor_id, "customer");
    orders.references(&product_id::product_id, "product").references(&order::gift, "product");
  }
  return std::move(s).build();
}

}  // namespace crema::mail_order
