#include "modules/payments/account_movement.hpp"

#include <string>
#include <utility>

#include <crema/placement.hpp>
#include "modules/payments/settings.hpp"
#include "modules/payments/step.hpp"

namespace crema::payments {

namespace {

using movement_step = step<account_movement>;

constexpr std::int64_t itemized_within_ms = 7L * 24 * 3'600'000;

bool lacks_parts(const account_movement& s) { return s.is_itemized && !s.breakdown; }

void summarize(account_movement& s) {
  s.comparison = !s.open_items.empty() ? comparison_status::different : lacks_parts(s) ? comparison_status::due : comparison_status::equal;
}

void close_item(account_movement& s, item_kind kind) {
  std::erase_if(s.open_items, [&](const open_item& item) { return item.kind == kind; });
  summarize(s);
}

void put_item(account_movement& s, item_kind kind, std::int64_t amount, const std::string& explanation) {
  close_item(s, kind);
  s.open_items.push_back({kind, {amount, s.amount.currency}, {item_resolution::accept}, explanation});
  summarize(s);
}

void list_parts_if_due(movement_step& d) {
  if (!lacks_parts(d.s) || d.s.is_listing || d.s.mode != mode_in(*d.g.settings)) return;
  d.record<payout_listing_began>();
  d.call<list_payout>(statement_source::list, cursor{});
}

outcome with_invariant_entries(const account_movement& before, movement_step&& d) {
  for (const auto& change : item_changes(before, d.s)) d.record<account_item_changed>(change);
  return std::move(d.decided);
}

}  // namespace

void evolve(account_movement& s, const movement_found& e) {
  s = compose<account_movement>(s, e);
  if (s.kind == movement_kind::other) put_item(s, item_kind::other_movement, s.amount.amount, s.explanation);
  if (s.kind == movement_kind::unreadable) put_item(s, item_kind::unreadable_movement, s.amount.amount, s.explanation);
  if (s.has_failed) evolve(s, compose<payout_failed>(reason{s.explanation}));
  if (s.is_itemized) summarize(s);
}

void evolve(account_movement& s, const payout_listing_began&) { s.is_listing = true; }

void evolve(account_movement& s, const payout_listing_failed& e) {
  s.is_listing = false;
  if (!e.reason.empty()) put_item(s, item_kind::unreadable_movement, s.amount.amount, e.reason);
}

// The payments and fees in a failed payout move to a later payout, so the failed payout is no longer compared with their sum.
void evolve(account_movement& s, const payout_failed& e) {
  s.has_failed = true;
  s.explanation = e.reason;
  s.is_itemized = s.is_listing = false;
  close_item(s, item_kind::unreadable_movement);
  put_item(s, item_kind::failed_payout, s.amount.amount, s.explanation);
}

void evolve(account_movement& s, const movement_excluded&) {
  s = compose<account_movement>(s, open_items{}, comparison{}, is_listing{false});
  s.is_itemized = false;
}

void evolve(account_movement& s, const account_item_resolved& e) {
  if (e.resolved.kind == item_kind::unreadable_movement) s.is_itemized = s.is_listing = false;
  close_item(s, e.resolved.kind);
}

void evolve(account_movement& s, const payout_summed& e) {
  s = compose<account_movement>(s, e, is_listing{false});
  close_item(s, item_kind::unreadable_movement);
  if (const auto left = s.amount.amount - s.breakdown.value_or(payout_breakdown{}).total(); left != 0)
    put_item(s, item_kind::payout_difference, left, {});
}

std::uint64_t movement_id(const note_movement& c) {
  return 2 * hashed_id_min + placement_hash(c.provider + ":" + std::string(literal_of(c.mode)) + ":" + c.provider_id) % hashed_id_min;
}

result<outcome> decide(const account_movement& s, const note_movement& c, const given& g) {
  if (g.exists && c.provider_id != s.provider_id)
    return rejection::conflict("The movement " + c.provider_id + " cannot be recorded: its id hashes to that of " + s.provider_id +
                               "; check it at the provider.");
  movement_step d(s, g);
  if (!g.exists) {
    d.record<movement_found>(c);
    list_parts_if_due(d);
  } else if (c.has_failed && !s.has_failed) {
    d.record<payout_failed>(reason{c.explanation});
  }
  return with_invariant_entries(s, std::move(d));
}

result<outcome> decide(const account_movement& s, const audit_movement&, const given& g) {
  movement_step d(s, g);
  if (g.exists && is_left_from_testing(s, g)) d.record<movement_excluded>();
  list_parts_if_due(d);
  return with_invariant_entries(s, std::move(d));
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
  return with_invariant_entries(s, std::move(d));
}

result<outcome> decide(const account_movement& s, const note_payout_unlisted& c, const given& g) {
  movement_step d(s, g);
  const bool is_stuck = c.reason.empty() && g.now.ms - s.created_at.ms > itemized_within_ms;
  if (s.is_listing)
    d.record<payout_listing_failed>(is_stuck ? reason{"The provider has not itemized this payout for a week."} : reason{c.reason});
  return with_invariant_entries(s, std::move(d));
}

result<outcome> decide(const account_movement& s, const resolve_account_item& c, const given& g) {
  if (!g.exists) return rejection::no_such("accountMovement");
  if (auto why = check_resolution(s, c)) return std::move(*why);
  movement_step d(s, g);
  d.record<account_item_resolved>(resolved{c});
  return with_invariant_entries(s, std::move(d));
}

}  // namespace crema::payments
