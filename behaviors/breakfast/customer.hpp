// A customer can join, change details and leave. A customer who has left cannot order.
//
// Pure; called by the customer's entity, one message at a time.
#pragma once

#include <optional>

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::breakfast {

inline constexpr std::int64_t age_max = 150;

struct contact {
  std::optional<std::string> phone{};
  std::optional<std::string> address{};
  std::optional<std::int64_t> age{};

  static field_list fields() {
    return {field<&contact::phone>("phone").length(0, 32).is_personal().identifies_person(),
            not_blank(field<&contact::address>("address").length(0, 255).is_personal()),
            field<&contact::age>("age").at_least(0).at_most(age_max).is_personal()};
  }
};

/// A copy of the customer's aggregate id in a field, so that orders, tokens and grants can refer to the customer by a field.
struct own_id {
  std::optional<std::int64_t> own_id{};
  static field_list fields() { return {field<&own_id::own_id>("customerid").hide().identifies_person()}; }
};

using customer_facts = facts<name, contact>;

struct customer_joined : event<"CustomerJoined", customer_facts, own_id> {};
struct customer_changed : event<"CustomerChanged", customer_facts, own_id> {};
struct customer_left : event<"CustomerLeft", customer_facts, own_id> {};

struct left {
  bool left = false;
  static field_list fields() { return {field<&left::left>("left").hide()}; }
};

struct customer : state<"customer", customer_facts, left, own_id> {};

inline void evolve(customer& s, const customer_left& e) { s = compose<customer>(e, left{true}); }

inline bool archived(const customer& s) { return s.left; }

struct join : command<"join", customer_facts> {};
struct replace_customer : command<"replace_customer", customer_facts> {};

/// A name that a partial update (PATCH) may omit, but cannot clear.
struct new_name {
  std::optional<std::string> name{};
  static field_list fields() { return {not_blank(field<&new_name::name>("name").length(1, 100).is_personal().allow_omitted())}; }
};
/// `contact` has the details as they should be afterwards: the node fills in those that a PATCH omits.
struct change_customer : command<"change_customer", new_name, contact> {};

struct leave : command<"leave"> {};
/// An order sends this ask to check that its customer exists. It changes nothing.
struct check_customer : command<"check_customer"> {};

// Records customer_joined for a new customer.
result<outcome> decide(const customer&, const join&, const given&);
// Replaces all details, and records customer_changed.
result<outcome> decide(const customer&, const replace_customer&, const given&);
// Records customer_changed.
result<outcome> decide(const customer&, const change_customer&, const given&);
// Records customer_left, which archives the customer.
result<outcome> decide(const customer&, const leave&, const given&);
// Replies with the customer's details as a customer_joined, without recording it. Rejects the ask if the customer does not exist.
result<outcome> decide(const customer&, const check_customer&, const given&);

}  // namespace crema::breakfast
