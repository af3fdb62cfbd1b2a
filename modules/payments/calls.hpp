// The calls that each provider declares, and their result commands.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "modules/payments/movement.hpp"
#include "modules/payments/statement.hpp"

namespace crema::payments {

/// Sent to a checkout for a call's result, a webhook, or an entry of the provider's list.
struct note_statement : command<"note_payment_statement", statement> {};

struct source {
  statement_source source = statement_source::fetch;
  static field_list fields() { return {field<&source::source>("source")}; }
};
/// Which payment a call is about, and the source of the statement that answers it.
using subject = facts<source, provider, reference, session_id, payment_id, price>;

/// Whether the present session has been confirmed, with or without a result.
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
/// It needs no lookup: nobody can pay a session whose page was never shown, so the checkout requests another.
struct create_session : call<"create_payment_session", session_request> {};
struct fetch_session : call<"fetch_payment_session", subject> {};
struct confirm_session : call<"confirm_payment_session", subject> {};
/// Ends the session if it is still open, and reports its outcome.
struct close_session : call<"close_payment_session", subject, is_confirmed> {};
/// Uses the refund's key as its idempotency key, because a restore can cause a second call for the same refund.
struct create_refund : call<"create_refund", subject, refund> {};
struct fetch_refunds : call<"fetch_refunds", subject> {};
struct fetch_disputes : call<"fetch_disputes", subject> {};
/// Its result is the same statement, with the call's session if the payment came from that.
struct identify_payment : call<"identify_payment", subject, statement> {};

inline constexpr std::size_t page_size = 100;  ///< the most that Stripe allows

struct run {
  std::int64_t run = 0;
  static field_list fields() { return {field<&run::run>("run").described_as("Counts the reconciliations.")}; }
};
struct period {
  timestamp since{}, began_at{};
  static field_list fields() {
    return {field<&period::since>("since").described_as("Movements from this time on are listed."), field<&period::began_at>("beganAt")};
  }
};
/// Only the provider's functions read it. Empty: in a call, the first page; in a result, there is no further page.
struct cursor {
  std::string cursor;
  static field_list fields() { return {field<&cursor::cursor>("cursor")}; }
};
/// A page of the provider's movements: those that belong to a payment, and the others.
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
    return {field<&breakdown::breakdown>("breakdown").described_as("Of a payout whose parts the provider has listed.")};
  }
};

/// The call has the sums so far, and its result adds one page to them. If the last has no breakdown, there was no payout.
struct list_payout : call<"list_payout", movement, breakdown, cursor> {};
struct note_payout_page : command<"note_payout_page", movement, breakdown, cursor> {};
/// Without a reason: the provider has not itemized it yet.
struct note_payout_unlisted : command<"note_payout_unlisted", reason> {};

}  // namespace crema::payments
