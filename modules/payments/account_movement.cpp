#include "modules/payments/account_movement.hpp"

#include <string>
#include <utility>

#include <crema/placement.hpp>
#include "modules/payments/settings.hpp"
#include "modules/payments/step.hpp"

namespace crema::payments {

namespace {

using movement_step = step<account_movement>;

void set_difference(account_movement& s, item_kind kind, std::int64_t amount) {
  s.open_items.clear();
  if (amount != 0) s.open_items.push_back({kind, {amount, s.amount.currency}, {item_resolution::accept}});
  s.comparison = amount == 0 ? comparison_status::equal : comparison_status::different;
}

void list_parts_if_due(movement_step& d) {
  if (d.s.comparison != comparison_status::due || d.s.is_listing || d.s.mode != mode_in(*d.g.settings)) return;
  d.record<payout_listing_began>();
  d.call<list_payout>(statement_source::list, cursor{});
}

outcome with_book_entries(const account_movement& before, movement_step&& d) {
  if (before.reason.empty() && !d.s.reason.empty()) d.record<payout_error_began>();
  if (!before.reason.empty() && d.s.reason.empty()) d.record<payout_error_ended>();
  for (const auto& change : item_changes(before, d.s)) d.record<account_item_changed>(change);
  return std::move(d.decided);
}

}  // namespace

void evolve(account_movement& s, const movement_found& e) {
  s = compose<account_movement>(s, e);
  if (s.kind == movement_kind::other) set_difference(s, item_kind::other_movement, s.amount.amount);
  if (s.is_itemized) s.comparison = comparison_status::due;
}

void evolve(account_movement& s, const payout_listing_began&) { s.is_listing = true; }
void evolve(account_movement& s, const payout_listing_failed& e) { s = compose<account_movement>(s, e, is_listing{false}); }
void evolve(account_movement& s, const movement_excluded&) {
  s = compose<account_movement>(s, open_items{}, comparison{}, reason{}, is_listing{false});
}
void evolve(account_movement& s, const account_item_resolved& e) { set_difference(s, e.resolved.kind, 0); }

void evolve(account_movement& s, const payout_summed& e) {
  s = compose<account_movement>(s, e, reason{}, is_listing{false});
  set_difference(s, item_kind::payout_difference, s.amount.amount - s.breakdown.value_or(payout_breakdown{}).total());
}

std::uint64_t movement_number(const note_movement& c) {
  return 2 * hashed_number_min +
         placement_hash(c.provider + ":" + std::string(literal_of(c.mode)) + ":" + c.provider_id) % hashed_number_min;
}

result<outcome> decide(const account_movement& s, const note_movement& c, const given& g) {
  if (g.exists && c.provider_id != s.provider_id)
    return rejection::conflict("The movement " + c.provider_id + " has the same number as " + s.provider_id +
                               "; check it at the provider.");
  if (g.exists) return nothing();
  movement_step d(s, g);
  d.record<movement_found>(c);
  list_parts_if_due(d);
  return with_book_entries(s, std::move(d));
}

result<outcome> decide(const account_movement& s, const audit_movement&, const given& g) {
  movement_step d(s, g);
  if (g.exists && is_left_from_testing(s, g)) d.record<movement_excluded>();
  list_parts_if_due(d);
  return with_book_entries(s, std::move(d));
}

result<outcome> decide(const account_movement& s, const note_payout_page& c, const given& g) {
  if (!s.is_listing) return nothing();
  movement_step d(s, g);
  if (c.cursor.empty() && !c.breakdown)
    d.record<payout_dropped>();
  else if (c.cursor.empty())
    d.record<payout_summed>(c);
  else
    d.call<list_payout>(statement_source::list, c);
  return with_book_entries(s, std::move(d));
}

result<outcome> decide(const account_movement& s, const note_payout_unlisted& c, const given& g) {
  movement_step d(s, g);
  if (s.is_listing) d.record<payout_listing_failed>(c);
  return with_book_entries(s, std::move(d));
}

result<outcome> decide(const account_movement& s, const resolve_account_item& c, const given& g) {
  if (!g.exists) return rejection::no_such("accountMovement");
  if (auto why = check_resolution(s, c)) return std::move(*why);
  movement_step d(s, g);
  d.record<account_item_resolved>(resolved{c});
  return with_book_entries(s, std::move(d));
}

}  // namespace crema::payments
