// A system whose editions differ in their constraints, and its shards in virtual time.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include <crema/system_builder.hpp>
#include "core/queries/health_report.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::mail_order {

using namespace std::chrono_literals;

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

inline const storage::progress_handler quiet = [](const std::string&, std::uint64_t) {};
inline std::string name_of(const std::string& context, std::uint64_t id) { return context + "/" + std::to_string(id); }

class shop : public testing::stepped_shards {
 public:
  shop(system_declaration system, testing::layout in) : stepped_shards(std::move(system), with_small_steps(), in) {}
  shop(edition e, testing::layout in) : shop(declare(e), in) {}

  /// Sends a command to a shard, and waits for the response.
  template <record Command>
  command_response run(testing::stepped_node& shard, std::string_view context, std::optional<std::uint64_t> id, Command c) {
    const auto sent = shard.send(context, id, std::move(c));
    run_until_idle();
    for (int i = 0; i < 100 && !sent->done(); ++i) wait(100ms);
    REQUIRE(sent->done());
    return *sent->answer;
  }
  static std::uint64_t id_of(const command_response& r) {
    INFO((r.rejected ? r.rejected->detail : ""));
    REQUIRE_FALSE(r.rejected);
    return r.resource.id;
  }

  /// New customers and orders go to the shards in turn.
  command_response try_sign_up(const std::string& address, const std::string& note = {}) {
    return run(shard_of("customer", ++turn_), "customer", {}, compose<sign_up>(email{address}, remark{note}, sponsor{}));
  }
  std::uint64_t add_customer(const std::string& address, const std::string& note = {}) { return id_of(try_sign_up(address, note)); }
  void change(std::uint64_t id, const std::string& address) {
    id_of(run(owning_shard("customer", id), "customer", id, compose<change_email>(new_email{address})));
  }
  testing::stepped_node& shard_of_product(const std::string& code) {
    const auto& products = (*this)[0].system().context_named("product");
    return (*this)[*products.shard_for(0, value::of(compose<offer>(sku{code}, withdrawal{})), size())];
  }
  command_response try_offer(const std::string& code, bool is_withdrawn) {
    return run(shard_of_product(code), "product", {}, compose<offer>(sku{code}, withdrawal{is_withdrawn}));
  }
  std::uint64_t add_product(const std::string& code, bool is_withdrawn = false) { return id_of(try_offer(code, is_withdrawn)); }
  command_response try_order(std::uint64_t item, std::optional<std::string> present = {}) {
    return run(shard_of("order", ++turn_), "order", {},
               compose<place>(lines{{{static_cast<std::int64_t>(item)}}}, gift{std::move(present)}));
  }
  std::uint64_t add_order(std::uint64_t item, std::optional<std::string> present = {}) {
    return id_of(try_order(item, std::move(present)));
  }

  /// The details of all shards' conditions of this type, merged as `crema health` merges them.
  std::string reported(condition_type type) {
    std::vector<condition> all;
    for (shard_id s = 0; s < size(); ++s)
      if ((*this)[s].up()) std::ranges::copy((*this)[s].node().health().conditions, std::back_inserter(all));
    std::string text;
    for (const auto& c : merge_conditions(std::move(all)))
      if (c.type == type) text += c.summary() + ". " + c.detail + "\n";
    return text;
  }
  /// The names of the rows that the health components of all shards list.
  std::set<std::string> violators() {
    std::set<std::string> names;
    for (shard_id s = 0; s < size(); ++s) {
      const auto details = (*this)[s].node().health().details;
      for (const auto& v : details.value("/constraints/violations"_json_pointer, nlohmann::json::array()))
        for (const auto& id : v.at("ids")) names.insert(name_of(v.at("context"), id));
    }
    return names;
  }
  bool is_checked() { return reported(condition_type::constraints_unchecked).empty(); }
  void finish_check() {
    run_until_idle();
    for (int i = 0; i < 300 && !is_checked(); ++i) wait(100ms);
    REQUIRE(reported(condition_type::constraints_unchecked) == "");
  }
  void upgrade(edition e = {}) {
    restart_with(declare(e));
    finish_check();
  }

  std::vector<const storage::store*> disks() {
    std::vector<const storage::store*> all;
    for (shard_id s = 0; s < size(); ++s) all.push_back((*this)[s].disk().get());
    return all;
  }

 private:
  static actors::runtime_settings with_small_steps() {
    actors::runtime_settings s;
    s.build_step_size = 8;
    return s;
  }

  std::uint64_t turn_ = 0;
};

}  // namespace crema::mail_order
