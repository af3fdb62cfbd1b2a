// The fields of the commands and events in payments.hpp. A system's own records can have them as parts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <crema/money.hpp>
#include <crema/record.hpp>

namespace crema::payments {

/// The status of a checkout. Expiring means that the time is up, and the provider is being asked whether the customer has paid. Unmatched
/// marks a payment without an order.
enum class checkout_status : std::uint8_t { opening, open, expiring, paid, expired, canceled, failed, unmatched };
constexpr auto texts(checkout_status) {
  return one_of("Opening", "Open", "Expiring", "Paid", "Expired", "Canceled", "Failed", "Unmatched");
}
inline bool has_order(const status<checkout_status>& of) { return of.status != checkout_status::unmatched; }

/// The status of one refund:
/// - Requested: the call to the provider has no result yet.
/// - Unknown: the call ended without a result.
/// - Pending: the provider has accepted the refund, and has not completed it yet.
enum class refund_status : std::uint8_t { requested, unknown, pending, succeeded, failed };
constexpr auto texts(refund_status) { return one_of("Requested", "Unknown", "Pending", "Succeeded", "Failed"); }

/// Why a refund was made:
/// - Cancel: by cancel_checkout, or because the payment arrived too late.
/// - Request: by refund_checkout or refund_checkout_up_to.
/// - Provider: the refund was made directly at the provider, or a restore has lost its request.
enum class refund_cause : std::uint8_t { cancel, request, provider };
constexpr auto texts(refund_cause) { return one_of("Cancel", "Request", "Provider"); }

/// Whether the provider's test keys or live keys are used. In test mode, no real money moves.
enum class payment_mode : std::uint8_t { test, live };
constexpr auto texts(payment_mode) { return one_of("Test", "Live"); }

/// Why a customer could not pay. Unavailable: the provider has rejected the merchant's request, or has opened no page.
enum class payment_failure : std::uint8_t { declined, amount_too_small, unavailable };
constexpr auto texts(payment_failure) { return one_of("Declined", "AmountTooSmall", "Unavailable"); }

inline constexpr std::size_t reason_length_max = 500;

struct mode {
  payment_mode mode{};
  static field_list fields() { return {field<&mode::mode>("mode").described_as("In Test mode, no real money moves.")}; }
};
struct failure {
  std::optional<payment_failure> failure{};
  static field_list fields() {
    return {field<&failure::failure>("paymentFailure").omitted_if_null().described_as("Why the customer could not pay online.")};
  }
};
struct tax_free {
  std::int64_t tax_free = 0;
  static field_list fields() {
    return {field<&tax_free::tax_free>("taxFree").described_as("The part of the price that is exempt from tax.")};
  }
};
struct tax_free_due {
  std::int64_t tax_free_due = 0;
  static field_list fields() {
    return {field<&tax_free_due::tax_free_due>("taxFreeDue").described_as("The part of refundDue that is exempt from tax.")};
  }
};
struct price {
  money price;
  static field_list fields() { return {field<&price::price>("price")}; }
};
struct description {
  std::string description;
  static field_list fields() {
    return {field<&description::description>("description").described_as("The text shown on the provider's page.")};
  }
};
struct provider {
  std::string provider;
  static field_list fields() { return {field<&provider::provider>("provider").described_as("stripe or toss.")}; }
};
struct reference {
  std::string reference;
  static field_list fields() {
    return {field<&reference::reference>("reference").described_as("The checkout's name at the provider: its id and a random token.")};
  }
};
struct expires_at {
  timestamp expires_at;
  static field_list fields() { return {field<&expires_at::expires_at>("expiresAt")}; }
};
struct page_url {
  std::string page_url;
  static field_list fields() {
    return {field<&page_url::page_url>("pageUrl").length(0, 4096).described_as("The provider's payment page.")};
  }
};
struct session_id {
  std::string session_id;
  static field_list fields() {
    return {field<&session_id::session_id>("sessionId").described_as("The id of Stripe's Checkout Session, or Toss's paymentKey.")};
  }
};
struct payment_id {
  std::string payment_id;
  static field_list fields() {
    return {field<&payment_id::payment_id>("paymentId").described_as("The id of Stripe's PaymentIntent, or Toss's paymentKey.")};
  }
};
struct reason {
  std::string reason;
  static field_list fields() { return {field<&reason::reason>("reason").length(0, reason_length_max)}; }
};
struct refund_amount {
  std::optional<std::int64_t> amount;
  static field_list fields() {
    return {field<&refund_amount::amount>("amount").at_least(1).described_as(
        "In minor units of the price's currency. Default: the remaining amount.")};
  }
};
struct refund_due {
  std::int64_t refund_due = 0;
  static field_list fields() {
    return {field<&refund_due::refund_due>("refundDue").described_as("The total that the merchant has decided to refund.")};
  }
};
/// All refunds of a checkout, as its customer should see them.
struct refund_balance {
  money returned{}, pending{}, failed{};
  static field_list fields() {
    return {field<&refund_balance::returned>("returned").described_as("Refunded by the provider, or repaid in another way."),
            field<&refund_balance::pending>("pending").described_as("The sum of the refunds that have no result yet, or are held."),
            field<&refund_balance::failed>("failed").described_as(
                "The sum of the failed refunds. It stays due until a manager sends it again or waives it.")};
  }
  friend bool operator==(const refund_balance&, const refund_balance&) = default;
};

/// Two amounts of one payment that the invariant "provider-net" requires to be equal: what the system counts as received, and what the
/// provider has collected. Both are in minor units of the price's currency.
struct payment_balance {
  std::int64_t takings = 0, provider_net = 0;
  static field_list fields() {
    return {field<&payment_balance::takings>("takings").described_as("What the system counts as received through the provider."),
            field<&payment_balance::provider_net>("providerNet").described_as("Charged, less refunds and disputes, before fees.")};
  }
  friend bool operator==(const payment_balance&, const payment_balance&) = default;
};

/// Why the takings (the money counted as received) were adjusted. Sale means that a manager accepted a payment without an order. Waiver
/// means that the customer was repaid in another way, so the amount stays at the provider.
enum class adjustment_cause : std::uint8_t { sale, refund, dispute, missing_payment, waiver };
constexpr auto texts(adjustment_cause) { return one_of("Sale", "Refund", "Dispute", "MissingPayment", "Waiver"); }

struct adjustment {
  money adjustment{};
  adjustment_cause cause{};
  std::int64_t loss = 0;
  static field_list fields() {
    return {field<&adjustment::adjustment>("adjustment")
                .described_as("The amount to add to the takings. It may reverse an earlier adjustment."),
            field<&adjustment::cause>("cause"),
            field<&adjustment::loss>("loss").described_as(
                "The part of the adjustment that reverses no sale, because the customer has received more than the price.")};
  }
};

struct refund_entry {
  std::string key{};          ///< a random idempotency key; empty for a refund made at the provider
  std::string provider_id{};  ///< the provider's id of the refund; empty until the provider reports it
  std::int64_t amount = 0;    ///< in minor units of the price's currency
  refund_status status = refund_status::requested;
  refund_cause cause = refund_cause::provider;
  timestamp requested_at{};
  std::int64_t tax_free = 0;  ///< the part of the amount that is exempt from tax
  /// Whether the refund is not sent yet, because the checkout first reads the provider's list of refunds.
  bool is_unsent = false;
  std::string stall_reason{};  ///< the provider's code for why a pending refund is stuck until a person acts
  static field_list fields() {
    return {field<&refund_entry::key>("key"),
            field<&refund_entry::provider_id>("providerId"),
            field<&refund_entry::amount>("amount"),
            field<&refund_entry::status>("status"),
            field<&refund_entry::cause>("cause"),
            field<&refund_entry::requested_at>("requestedAt"),
            field<&refund_entry::tax_free>("taxFree"),
            field<&refund_entry::is_unsent>("isUnsent").hide(),
            field<&refund_entry::stall_reason>("stallReason")};
  }
  friend bool operator==(const refund_entry&, const refund_entry&) = default;
};
struct refund {
  refund_entry refund;
  static field_list fields() { return {field<&refund::refund>("refund")}; }
};

}  // namespace crema::payments
