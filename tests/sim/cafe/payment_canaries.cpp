#include "tests/sim/cafe/payment_canaries.hpp"

#include <algorithm>

#include "modules/payments/account_movement.hpp"
#include "modules/payments/checkout.hpp"

namespace crema::sim {

namespace {

using payments::checkout;
using payments::item_kind;
using payments::note_statement;

template <class Event>
result<outcome> never_recording(checkout s, note_statement c, const given& g) {
  auto decided = payments::decide(s, c, g);
  if (decided.ok() && std::ranges::any_of(decided->events, [](const value& e) { return e.as<Event>() != nullptr; })) return nothing();
  return decided;
}

// Accepts the item instead of opening it.
template <item_kind Kind>
result<outcome> absorbing(checkout s, note_statement c, const given& g) {
  auto decided = payments::decide(s, c, g);
  if (!decided.ok()) return decided;
  auto changed = *decided;
  for (auto& event : changed.events)
    if (const auto* const e = event.as<payments::item_changed>(); e != nullptr && e->item.kind == Kind)
      event = value::of(
          compose<payments::item_resolved>(payments::resolution_request{Kind, e->item.amount, payments::item_resolution::accept}));
  return changed;
}

result<outcome> never_holding(checkout s, note_statement c, const given& g) {
  if (c.statement.source == payments::statement_source::check) c.statement.refunds.clear();
  return payments::decide(s, c, g);
}

// Takes the payment of a page that the checkout has never shown for a late one.
result<outcome> refunding_lost_order(checkout s, note_statement c, const given& g) {
  auto& told = c.statement;
  if (!payments::is_paid(s) && !s.is_page_shown && told.reference == s.reference && told.state == payments::session_state::paid) {
    s.status = payments::checkout_status::expired;
    s.is_page_shown = true;
    s.session_id = told.session_id;
    told.source = payments::statement_source::audit;
  }
  return payments::decide(s, c, g);
}

result<outcome> without_fees(payments::account_movement s, payments::note_payout_page c, const given& g) {
  if (c.breakdown) c.breakdown->fees = 0;
  return payments::decide(s, c, g);
}

template <auto Rule, class State = checkout, class Command = note_statement>
void install(system_declaration& system) {
  for (auto& context : system.contexts)
    for (auto& handler : context.commands)
      if (handler.type == &type_of<Command>())
        handler.decide = [](const void* s, const void* c, const given& g) {
          return Rule(*static_cast<const State*>(s), *static_cast<const Command*>(c), g);
        };
}

}  // namespace

rule_canaries payment_canaries() {
  return {
      // A payment that arrives after its checkout has closed is ignored.
      {"drop-late-success", &install<&never_recording<payments::checkout_paid_late>>},
      // A dispute is not recorded.
      {"ignore-dispute", &install<&never_recording<payments::dispute_changed>>},
      // A refund in the dashboard opens no item.
      {"absorb-dashboard-refund", &install<&absorbing<item_kind::provider_refund>>},
      // A refund that has waited is sent, though it was made in the dashboard meanwhile.
      {"send-held-refund", &install<&never_holding>},
      // A refund in the dashboard after one in cash opens no item.
      {"absorb-excess-refund", &install<&absorbing<item_kind::excess_refund>>},
      // The payment of an order that a restore has lost is not recorded.
      {"ignore-lost-payment", &install<&never_recording<payments::payment_unmatched>>},
      // A payment whose page a restore has lost is refunded as late.
      {"refund-lost-order", &install<&refunding_lost_order>},
      // A payout is summed without its fees.
      {"ignore-fees", &install<&without_fees, payments::account_movement, payments::note_payout_page>},
  };
}

}  // namespace crema::sim
