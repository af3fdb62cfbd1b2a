// The calls that Crema makes to a payment provider, and the commands that carry their results. They are independent of the provider:
// stripe.cpp and toss.cpp turn them into HTTP requests.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "modules/payments/movement.hpp"
#include "modules/payments/statement.hpp"

namespace crema::payments {

/// Delivers a statement (the provider's report about one payment) to a checkout. The statement comes from a call's result, a webhook, or
/// the provider's list of balance movements.
struct note_statement : command<"note_payment_statement", statement> {};

struct source {
  statement_source source = statement_source::fetch;
  static field_list fields() { return {field<&source::source>("source")}; }
};
/// The fields that all calls about a payment share. They identify the payment. `source` names the kind of call, and is copied into the
/// report of the call's result.
using subject = facts<source, provider, reference, session_id, payment_id, price>;

/// Whether the checkout has asked the provider to confirm the current payment session, and so to charge the customer. It is true even if
/// the result is not known yet.
struct is_confirmed {
  bool is_confirmed = false;
  static field_list fields() { return {field<&is_confirmed::is_confirmed>("isConfirmed").hide()}; }
};

/// Counts the sessions that a checkout has requested.
struct attempt {
  std::int64_t attempt = 1;
  static field_list fields() { return {field<&attempt::attempt>("attempt").hide()}; }
};

using session_request = facts<subject, description, expires_at, or_default<tax_free>, or_default<attempt>>;
/// Creates a payment session at the provider. If the response is lost, the session need not be looked up: its page is never shown and
/// cannot be paid, so the checkout just requests another session.
struct create_session : call<"create_payment_session", session_request> {};
struct fetch_session : call<"fetch_payment_session", subject> {};
struct confirm_session : call<"confirm_payment_session", subject> {};
/// Ends the session if it is still open, and reports its outcome.
struct close_session : call<"close_payment_session", subject, is_confirmed> {};
/// Asks the provider to make a refund. The idempotency key is the key that is stored with the refund, not the key of this call. A restore
/// from a backup can cause a second call for the same refund, and the provider must recognize that call as a duplicate.
struct create_refund : call<"create_refund", subject, refund> {};
struct fetch_refunds : call<"fetch_refunds", subject> {};
struct fetch_disputes : call<"fetch_disputes", subject> {};
/// Finds out whether a payment in the provider's list of balance movements was made in this checkout's session. The result is the given
/// `statement`, with the session's id added if the payment belongs to the session.
struct identify_payment : call<"identify_payment", subject, statement> {};

inline constexpr std::size_t page_size = 100;  ///< entries per page of a list; Stripe allows no more

struct run {
  std::int64_t run = 0;
  static field_list fields() { return {field<&run::run>("run").described_as("The sequence number of the reconciliation run.")}; }
};
struct period {
  timestamp since{}, began_at{};
  static field_list fields() {
    return {field<&period::since>("since").described_as("Movements from this time on are listed."), field<&period::began_at>("beganAt")};
  }
};
/// A position in one of the provider's lists, in a format that only stripe.cpp or toss.cpp knows. In a call, an empty cursor requests the
/// first page. In a result, it means that there is no further page.
struct cursor {
  std::string cursor;
  static field_list fields() { return {field<&cursor::cursor>("cursor")}; }
};
/// One page of the provider's balance movements. `entries` belong to a payment, and `others` do not, such as payouts.
struct entries {
  std::vector<provider_statement> entries{};
  std::vector<movement> others{};
  static field_list fields() {
    return {field<&entries::entries>("entries").items(0, page_size), field<&entries::others>("others").items(0, 2 * page_size)};
  }
};

struct list_movements : call<"list_movements", run, period, cursor> {};
struct note_page : command<"note_movements_page", run, entries, cursor> {};
struct note_list_failed : command<"note_movements_list_failed", run, reason> {};

struct breakdown {
  std::optional<payout_breakdown> breakdown{};
  static field_list fields() {
    return {
        field<&breakdown::breakdown>("breakdown").described_as("The sums of a payout's parts, once the provider has listed the parts.")};
  }
};

/// Lists one page of the parts of a payout, such as its payments and fees. `breakdown` has the sums of the earlier pages, and the call's
/// result has those sums with this page added. If the result for the last page has no `breakdown`, the payout does not exist.
struct list_payout : call<"list_payout", movement, breakdown, cursor> {};
struct note_payout_page : command<"note_payout_page", movement, breakdown, cursor> {};
/// The parts of a payout could not be listed. An empty reason means that the provider has not itemized the payout yet.
struct note_payout_unlisted : command<"note_payout_unlisted", reason> {};

}  // namespace crema::payments
