// The calls that each provider declares, and their result commands.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <type_traits>
#include <vector>

#include "modules/payments/statement.hpp"

namespace crema::payments {

/// Sent to a checkout for a call's result, a webhook, or an entry of the provider's list.
struct note_statement : command<"note_payment_statement", statement> {};
/// To an unmatched payment.
struct note_unmatched : command<"note_unmatched_payment", statement> {};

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

/// `session_id` is that of the session before, if there was one.
struct create_session : call<"create_payment_session", subject, description, expires_at> {};
struct fetch_session : call<"fetch_payment_session", subject> {};
struct confirm_session : call<"confirm_payment_session", subject> {};
/// Ends the session if it is still open, and reports its outcome.
struct close_session : call<"close_payment_session", subject, is_confirmed> {};
struct create_refund : call<"create_refund", subject, refund> {};
struct fetch_refunds : call<"fetch_refunds", subject> {};
struct create_unmatched_refund : call<"create_unmatched_refund", subject, refund> {};
struct fetch_unmatched_refunds : call<"fetch_unmatched_refunds", subject> {};

/// The result command of a call.
template <class Call>
using result_of = std::conditional_t<std::same_as<Call, create_unmatched_refund> || std::same_as<Call, fetch_unmatched_refunds>,
                                     note_unmatched, note_statement>;

inline constexpr std::size_t page_size = 100;  ///< the most that Stripe allows

struct run {
  std::int64_t run = 0;
  static field_list fields() { return {field<&run::run>("run").described_as("Counts the reconciliations.")}; }
};
struct period {
  timestamp since{}, began_at{};
  static field_list fields() {
    return {field<&period::since>("since").described_as("Payments from this time on are listed."), field<&period::began_at>("beganAt")};
  }
};
/// Only the provider's functions read it. Empty: in a call, the first page; in a result, there is no further page.
struct cursor {
  std::string cursor;
  static field_list fields() { return {field<&cursor::cursor>("cursor")}; }
};
/// The entries whose reference has Crema's format.
struct entries {
  std::vector<provider_statement> entries;
  static field_list fields() { return {field<&entries::entries>("entries").items(0, page_size)}; }
};

struct list_payments : call<"list_payments", run, period, cursor> {};
struct note_page : command<"note_payments_page", run, entries, cursor> {};
struct note_list_failed : command<"note_payments_list_failed", run, reason> {};

}  // namespace crema::payments
