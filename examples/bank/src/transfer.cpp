// The rule of a transfer. The transfer and its postings are one transaction: if any account rejects its posting, no account changes.
#include "transfer.hpp"

namespace domain {

result<outcome> decide(const transfer&, const make_transfer& c, const given& g) {
  if (c.payer == c.payee) return rejection::invalid("payee", "Name another account than the payer's.");
  if (!g.replies.empty()) return record_event<transferred>(c);

  const transfer_id id{g.id};
  auto out = ask<debit>(owner{c.payer}, amount{c.amount + fee_of(c)}, id);
  auto in = ask<credit>(owner{c.payee}, amount{c.amount}, id);
  if (!c.is_express) return ask_all(std::move(out), std::move(in));
  return ask_all(std::move(out), std::move(in), ask<credit>(owner{fee_account}, amount{fee_of(c)}, id));
}

}  // namespace domain
