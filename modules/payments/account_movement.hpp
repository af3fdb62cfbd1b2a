// The aggregate for a change (movement) of the merchant's balance at the payment provider that belongs to no payment, such as a payout or a
// fee. A payout is compared with the sum of its parts, such as the payments and fees that it covers. A difference, a failed payout or an
// unexpected movement becomes an open item: an inconsistency that a person must resolve.
//
// Pure; called by its entity, one message at a time.
#pragma once

#include <cstdint>

#include <crema/decider.hpp>
#include "modules/payments/calls.hpp"
#include "modules/payments/open_item.hpp"

namespace crema::payments {

struct movement_found : event<"AccountMovementFound", provider, mode, movement> {};
struct payout_listing_began : event<"PayoutListingBegan"> {};
struct payout_listing_failed : event<"PayoutListingFailed", reason> {};
struct payout_summed : event<"PayoutSummed", movement, breakdown> {};
/// The expected payout does not exist. Toss has no payout objects, so Crema assumes one payout for each day, and drops it if Toss paid
/// nothing on that day.
struct payout_dropped : event<"PayoutDropped"> {};
struct payout_failed : event<"PayoutFailed", reason> {};
/// The movement is no longer compared with the provider's records, because it was made in test mode and the system is now in live mode.
struct movement_excluded : event<"AccountMovementExcluded"> {};
struct account_item_changed : event<"AccountItemChanged", item_change, mode, movement> {};
struct account_item_resolved : event<"AccountItemResolved", resolved> {};

struct is_listing {
  bool is_listing = false;
  static field_list fields() { return {field<&is_listing::is_listing>("isListing").hide()}; }
};

struct account_movement : state<"accountMovement", provider, mode, movement, breakdown, comparison, open_items, is_listing> {};

inline bool archived(const account_movement& s) { return s.provider_id.empty(); }

inline void evolve(account_movement& s, const payout_dropped&) { s = {}; }
void evolve(account_movement&, const movement_found&);
void evolve(account_movement&, const payout_listing_began&);
void evolve(account_movement&, const payout_listing_failed&);
void evolve(account_movement&, const payout_failed&);
void evolve(account_movement&, const payout_summed&);
void evolve(account_movement&, const movement_excluded&);
void evolve(account_movement&, const account_item_resolved&);

struct note_movement : command<"note_account_movement", provider, mode, movement> {};
/// Sent after a reconciliation (a comparison with the provider's list of balance movements). The command requests the parts of a payout
/// again, if the provider could not list them before.
struct audit_movement : command<"audit_account_movement"> {};
struct resolve_account_item : command<"resolve_account_item", resolution_request> {};

/// Returns the aggregate's id, a hash of the id that the provider gave the movement. The hashes lie in a range that no checkout's id uses,
/// so the list of open items and the invariants cannot confuse a movement with a checkout. FROZEN: the ids are stored.
std::uint64_t movement_id(const note_movement&);

result<outcome> decide(const account_movement&, const note_movement&, const given&);
result<outcome> decide(const account_movement&, const audit_movement&, const given&);
result<outcome> decide(const account_movement&, const note_payout_page&, const given&);
result<outcome> decide(const account_movement&, const note_payout_unlisted&, const given&);
result<outcome> decide(const account_movement&, const resolve_account_item&, const given&);

}  // namespace crema::payments
