// The rules of an account. Its balance is never negative.
#include "account.hpp"

namespace domain {

result<outcome> decide(const account&, const open_account& c, const given& g) {
  if (g.exists) return rejection::already("account", "opened");
  if (c.balance > 1'000'000'000) return rejection::invalid("balance", "Open the account with at most 1,000,000,000.");
  return record_event<opened>(c);
}

result<outcome> decide(const account& s, const debit& c, const given& g) {
  if (!g.exists) return rejection::conflict(c.owner + " has no account.");
  if (s.balance < c.amount) return rejection::conflict(c.owner + " has only " + std::to_string(s.balance) + ".");
  return record_event<debited>(c, balance{s.balance - c.amount});
}

// A credit cannot fail because of another credit, so credits of different transactions may overlap.
result<outcome> decide(const account& s, const credit& c, const given& g) {
  if (!g.exists) return rejection::conflict(c.owner + " has no account.");
  return record_event<credited>(c, balance{s.balance + c.amount});
}

}  // namespace domain
