// The shards of the system in mail_order.hpp, in virtual time.
#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "core/reports/health_report.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "tests/actors/stepped_shards.hpp"
#include "tests/constraints/mail_order.hpp"

namespace crema::mail_order {

using namespace std::chrono_literals;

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
    REQUIRE(reported(condition_type::constraints_unchecked).empty());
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
