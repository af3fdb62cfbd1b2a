// What a customer can subscribe to. A subscription keeps the price that its plan had at the start.
#pragma once

#include <crema/decider.hpp>
#include <crema/money.hpp>

namespace domain {

using namespace crema;

struct plan_name {
  std::string name;
  static field_list fields() { return {field<&plan_name::name>("name").mandatory().length(1, 40)}; }
};
struct price {
  money price;
  static field_list fields() { return {field<&price::price>("price").mandatory().at_least(1).at_most(1'000'000)}; }
};

struct plan_added : event<"PlanAdded", plan_name, price> {};
struct plan : state<"plan", plan_name, price> {};
struct add_plan : command<"add_plan", plan_name, price> {};

inline result<outcome> decide(const plan&, const add_plan& c, const given&) {
  if (c.price.currency != "EUR") return rejection::invalid("price.currency", "Give the price in EUR, the currency of the revenue report.");
  return record_event<plan_added>(c);
}

}  // namespace domain
