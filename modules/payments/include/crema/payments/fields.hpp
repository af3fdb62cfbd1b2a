// The fields of the commands and events in payments.hpp. A system's own records can have them as parts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <crema/money.hpp>
#include <crema/record.hpp>

namespace crema::payments {

/// Expiring: the time is up, and the provider is being asked whether the customer has paid.
enum class checkout_status : std::uint8_t { opening, open, expiring, paid, expired, canceled, failed };
constexpr auto texts(checkout_status) { return one_of("Opening", "Open", "Expiring", "Paid", "Expired", "Canceled", "Failed"); }

/// Requested: the call has no result yet. Unknown: it ended without one. Pending: the provider has accepted the refund.
enum class refund_status : std::uint8_t { requested, unknown, pending, succeeded, failed };
constexpr auto texts(refund_status) { return one_of("Requested", "Unknown", "Pending", "Succeeded", "Failed"); }

/// Cancel: cancel_checkout, or a payment that came too late. Request: refund_checkout. Provider: it was made there, or a restore lost it.
enum class refund_cause : std::uint8_t { cancel, request, provider };
constexpr auto texts(refund_cause) { return one_of("Cancel", "Request", "Provider"); }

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
    return {field<&reference::reference>("reference").described_as("The checkout's name at the provider: its number and a random token.")};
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
    return {field<&session_id::session_id>("sessionId").described_as("Stripe's Checkout Session, Toss's paymentKey.")};
  }
};
struct payment_id {
  std::string payment_id;
  static field_list fields() {
    return {field<&payment_id::payment_id>("paymentId").described_as("Stripe's PaymentIntent, Toss's paymentKey.")};
  }
};
struct reason {
  std::string reason;
  static field_list fields() { return {field<&reason::reason>("reason")}; }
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
    return {field<&refund_due::refund_due>("refundDue").described_as("The total of all refunds, due or completed.")};
  }
};
/// All refunds of a checkout, after the event that has these fields.
struct refund_balance {
  money returned{}, pending{}, failed{};
  static field_list fields() {
    return {field<&refund_balance::returned>("returned").described_as("Refunded by the provider, or repaid in another way."),
            field<&refund_balance::pending>("pending").described_as("Of the refunds that have no result yet."),
            field<&refund_balance::failed>("failed").described_as("Due until a manager retries or waives it.")};
  }
};

struct refund_entry {
  std::string key{};          ///< random; empty for a refund that was made at the provider
  std::string provider_id{};  ///< empty until the provider has named it
  std::int64_t amount = 0;    ///< in minor units of the price's currency
  refund_status status = refund_status::requested;
  refund_cause cause = refund_cause::provider;
  timestamp requested_at{};
  static field_list fields() {
    return {field<&refund_entry::key>("key"),       field<&refund_entry::provider_id>("providerId"),
            field<&refund_entry::amount>("amount"), field<&refund_entry::status>("status"),
            field<&refund_entry::cause>("cause"),   field<&refund_entry::requested_at>("requestedAt")};
  }
  friend bool operator==(const refund_entry&, const refund_entry&) = default;
};
struct refund {
  refund_entry refund;
  static field_list fields() { return {field<&refund::refund>("refund")}; }
};

}  // namespace crema::payments
