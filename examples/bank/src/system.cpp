// The declaration: which contexts there are, what they accept over HTTP, and whom they ask.
#include "system.hpp"

#include <crema/system_builder.hpp>

#include "transfer.hpp"

namespace domain {

system_declaration declare() {
  system_builder s("bank");

  s.context<account>("account", "account", "accounts")
      .handles<open_account, debit, credit>()
      .records<opened, debited, credited>()
      .keyed_by<open_account, debit, credit>(&owner::owner)
      .overlaps<credit>()
      .on_create<open_account>();

  s.context<transfer>("transfer", "transfer", "transfers")
      .handles<make_transfer>()
      .records<transferred>()
      .asks<debit, credit>()
      .on_create<make_transfer>();

  const auto total = [](const transferred& e) { return e.amount + fee_of(e); };
  s.invariant("debits", "The payer of a transfer pays its amount and its fee.")
      .left("transfers", adds<transferred>(total))
      .right("debits", matched_by(&transfer_id::transfer_id), adds<debited>(&amount::amount));
  s.invariant("credits", "The payee and the bank receive what the payer pays.")
      .left("transfers", adds<transferred>(total))
      .right("credits", matched_by(&transfer_id::transfer_id), adds<credited>(&amount::amount));

  return std::move(s).build();
}

}  // namespace domain
