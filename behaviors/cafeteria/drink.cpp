#include "drink.hpp"

namespace crema::cafeteria {

namespace {

rejection not_allowed(const drink& s, const std::string& wanted, const std::string& advice) {
  return rejection::conflict("This drink is " + std::string(literal_of(s.status)) + " and cannot become " + wanted + ". " + advice);
}

}  // namespace

result<outcome> decide(const drink&, const make_drink& c, const given& g) {
  if (g.exists) return nothing();
  return record_event<drink_ordered>(c, create_time{g.now}, status{drink_status::payment_approved});
}

result<outcome> decide(const drink& s, const receipt_drink&, const given& g) {
  if (!g.exists) return rejection::no_such("drink");
  switch (s.status) {
    case drink_status::payment_approved: return record_event<receipted>(s, status{drink_status::receipted});
    case drink_status::receipted: return nothing();
    case drink_status::made: return not_allowed(s, "Receipted", "It is ready to be taken.");
    case drink_status::drink_canceled: break;
  }
  return not_allowed(s, "Receipted", "Do not make it.");
}

result<outcome> decide(const drink& s, const finish_drink&, const given& g) {
  if (!g.exists) return rejection::no_such("drink");
  switch (s.status) {
    case drink_status::receipted: return record_event<made>(s, status{drink_status::made});
    case drink_status::made: return nothing();
    case drink_status::payment_approved: return not_allowed(s, "Made", "Set it to Receipted first.");
    case drink_status::drink_canceled: break;
  }
  return not_allowed(s, "Made", "Do not make it.");
}

result<outcome> decide(const drink& s, const cancel_drink& c, const given& g) {
  // The order's cancel_drink and the payment's make_drink have different senders, so they can arrive in either order. If cancel_drink
  // arrives first, it creates the drink as canceled, and the later make_drink does nothing. Ignoring the early cancellation would leave the
  // customer with a bill and a drink. Recording cancel_failed would wrongly report that the drink was started.
  const status canceled{drink_status::drink_canceled};
  if (!g.exists) return record_event<drink_canceled>(c, create_time{g.now}, canceled, was_known{false});
  if (c.cancel_attempt <= s.cancel_attempt) return nothing();  // this attempt has already failed
  switch (s.status) {
    case drink_status::payment_approved: return record_event<drink_canceled>(s, canceled, was_known{true});
    case drink_status::receipted:
    case drink_status::made: return record_event<cancel_failed>(s, cancel_attempt{c.cancel_attempt});
    case drink_status::drink_canceled: break;
  }
  return nothing();
}

}  // namespace crema::cafeteria
