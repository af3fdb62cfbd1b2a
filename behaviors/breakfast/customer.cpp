#include "customer.hpp"

namespace crema::breakfast {

result<outcome> decide(const customer&, const join& c, const given& g) {
  if (g.exists) return rejection::conflict("This customer has joined already.");
  return record_event<customer_joined>(c, own_id{g.id});
}

result<outcome> decide(const customer&, const replace_customer& c, const given& g) {
  if (!g.exists) return rejection::no_such("customer");
  return record_event<customer_changed>(c, own_id{g.id});
}

result<outcome> decide(const customer& s, const change_customer& c, const given& g) {
  if (!g.exists) return rejection::no_such("customer");
  return record_event<customer_changed>(c, name{c.name.value_or(s.name)}, own_id{g.id});
}

result<outcome> decide(const customer& s, const leave&, const given& g) {
  if (!g.exists) return rejection::no_such("customer");
  return record_event<customer_left>(s);
}

result<outcome> decide(const customer& s, const check_customer&, const given& g) {
  if (!g.exists) return rejection::invalid("customerid", "There is no customer " + std::to_string(g.id) + "; see /customers.");
  return nothing().answering<customer_joined>(s);
}

}  // namespace crema::breakfast
