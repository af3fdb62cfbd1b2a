#include "app/testkit/payments/payment_canaries.hpp"

#include <algorithm>
#include <utility>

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

void break_payment_rules(system_declaration& system, canary c) {
  switch (c) {
    case canary::drop_late_success: return install<&never_recording<payments::checkout_paid_late>>(system);
    case canary::ignore_dispute: return install<&never_recording<payments::dispute_changed>>(system);
    case canary::absorb_dashboard_refund: return install<&absorbing<item_kind::provider_refund>>(system);
    case canary::send_held_refund: return install<&never_holding>(system);
    case canary::absorb_excess_refund: return install<&absorbing<item_kind::excess_refund>>(system);
    case canary::ignore_lost_payment: return install<&never_recording<payments::payment_unmatched>>(system);
    case canary::refund_lost_order: return install<&refunding_lost_order>(system);
    case canary::ignore_fees: return install<&without_fees, payments::account_movement, payments::note_payout_page>(system);
    default: return;
  }
}

}  // namespace crema::sim
