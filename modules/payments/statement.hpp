// A provider-neutral report about one payment. Results of calls, webhooks and the entries of a provider's list all become a statement, so a
// decider needs one rule for all of them, in any order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <crema/payments/fields.hpp>
#include "modules/payments/dispute.hpp"

namespace crema::payments {

inline constexpr std::size_t refunds_max = 100;  ///< the most refunds that are stored for one payment

enum class session_state : std::uint8_t {
  unstated,    ///< the statement is about refunds, or the call has failed
  open,        ///< the customer can pay
  authorized,  ///< the customer has agreed; no money moves until the payment is confirmed
  processing,  ///< the customer has finished, and the money may still come
  paid,        ///< the customer has paid, even if the payment was refunded later
  declined,    ///< this session cannot be paid any more, but another one could
  expired,
  missing,  ///< the provider does not know the session
};
constexpr auto texts(session_state) {
  return one_of("Unstated", "Open", "Authorized", "Processing", "Paid", "Declined", "Expired", "Missing");
}

/// Where a statement (a report about one payment) comes from: a webhook, the provider's list, or a call to the provider. `audit` is a fetch
/// that verifies the checkout during a reconciliation. `check` is the fetch that precedes a refund.
enum class statement_source : std::uint8_t { webhook, list, create, fetch, audit, confirm, close, refund, check };
constexpr auto texts(statement_source) {
  return one_of("Webhook", "List", "Create", "Fetch", "Audit", "Confirm", "Close", "Refund", "Check");
}

/// Which of the payment's refunds a statement contains: some of them, or all. Unlisted means that refunds exist, but must be fetched
/// separately.
enum class refund_coverage : std::uint8_t { some, all, unlisted };
constexpr auto texts(refund_coverage) { return one_of("Some", "All", "Unlisted"); }

struct provider_statement {
  statement_source source = statement_source::webhook;
  std::string provider{}, reference{}, session_id{}, payment_id{};
  session_state state = session_state::unstated;
  money price{};  ///< the price according to the provider
  std::string page_url{};
  std::vector<refund_entry> refunds{};
  refund_coverage coverage = refund_coverage::some;
  std::string reason{};     ///< the provider's message about a failure
  bool is_unknown = false;  ///< the call has ended without a result
  std::optional<payment_failure> failure{};
  std::vector<dispute_entry> disputes{};
  std::string refund_id{};  ///< with coverage Unlisted: the id of the refund that the statement is about, if known
  /// When the provider's response to the call arrived. It is null if the statement is not from such a response.
  std::optional<timestamp> responded_at{};

  bool mentions_refunds() const noexcept { return !refunds.empty() || coverage == refund_coverage::unlisted; }

  static field_list fields() {
    using s = provider_statement;
    return {field<&s::source>("source"),
            field<&s::provider>("provider"),
            field<&s::reference>("reference"),
            field<&s::session_id>("sessionId"),
            field<&s::payment_id>("paymentId"),
            field<&s::state>("state"),
            field<&s::price>("price"),
            field<&s::page_url>("pageUrl").length(0, 4096),
            field<&s::refunds>("refunds").items(0, refunds_max),
            field<&s::coverage>("coverage"),
            field<&s::reason>("reason").length(0, reason_length_max),
            field<&s::is_unknown>("isUnknown"),
            field<&s::failure>("failure"),
            field<&s::disputes>("disputes").items(0, disputes_max),
            field<&s::refund_id>("refundId"),
            field<&s::responded_at>("respondedAt")};
  }
};

struct statement {
  provider_statement statement;
  static field_list fields() { return {field<&statement::statement>("statement")}; }
};

}  // namespace crema::payments
