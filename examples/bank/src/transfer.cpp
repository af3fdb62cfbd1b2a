// The rule of a transfer. It and its postings are one transaction: if any account refuses, none changes.
#include "transfer.hpp"

namespace domain {

result<outcome> decide(const transfer&, const make_transfer& c, const given& g) {
  if (c.payer == c.payee) return rejection::invalid("payee", "Name another account than the payer's.");
  if (!g.replies.empty()) return record_event<transferred>(c);

  const transfer_id number{g.number()};
  auto out = ask<debit>(owner{c.payer}, amount{c.amount + fee_of(c)}, number);
  auto in = ask<credit>(owner{c.payee}, amount{c.amount}, number);
  if (!c.is_express) return ask_all(std::move(out), std::move(in));
  return ask_all(std::move(out), std::move(in), ask<credit>(owner{fee_account}, amount{fee_of(c)}, number));
}

}  // namespace domain
