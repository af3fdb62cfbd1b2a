// A provider-neutral report about one payment. Results of calls, webhooks and the entries of a provider's list all become a statement, so a
// decider needs one rule for all of them, in any order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <crema/payments/fields.hpp>

namespace crema::payments {

inline constexpr std::size_t refunds_max = 100;  ///< of one payment

enum class session_state : std::uint8_t {
  unstated,    ///< the statement is about refunds, or the call has failed
  open,        ///< the customer can pay
  authorized,  ///< the customer has agreed; no money moves until the payment is confirmed
  processing,  ///< the customer has finished, and the money may still come
  paid,        ///< also if it was refunded since
  declined,    ///< this session cannot be paid any more, but another one could
  expired,
  missing,  ///< the provider does not know it
};
constexpr auto texts(session_state) {
  return one_of("Unstated", "Open", "Authorized", "Processing", "Paid", "Declined", "Expired", "Missing");
}

/// Audit: a fetch whose answer is entered in the books.
enum class statement_source : std::uint8_t { webhook, list, create, fetch, audit, confirm, close, refund };
constexpr auto texts(statement_source) { return one_of("Webhook", "List", "Create", "Fetch", "Audit", "Confirm", "Close", "Refund"); }

/// Some: those in the statement. Unlisted: there are refunds, and they have to be fetched.
enum class refund_coverage : std::uint8_t { some, all, unlisted };
constexpr auto texts(refund_coverage) { return one_of("Some", "All", "Unlisted"); }

struct provider_statement {
  statement_source source = statement_source::webhook;
  std::string provider{}, reference{}, session_id{}, payment_id{};
  session_state state = session_state::unstated;
  money price{};  ///< as the provider has it
  std::string page_url{};
  std::vector<refund_entry> refunds{};
  refund_coverage coverage = refund_coverage::some;
  std::string reason{};     ///< the provider's code for a failure
  bool is_unknown = false;  ///< the call has ended without a result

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
            field<&s::reason>("reason"),
            field<&s::is_unknown>("isUnknown")};
  }
};

struct statement {
  provider_statement statement;
  static field_list fields() { return {field<&statement::statement>("statement")}; }
};

}  // namespace crema::payments
