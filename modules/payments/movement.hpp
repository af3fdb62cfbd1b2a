// A provider-neutral report about a movement of the account's balance that belongs to no payment.
// Amounts are in the currency in which the provider settles.
#pragma once

#include <cstdint>
#include <string>

#include <crema/money.hpp>
#include <crema/payments/fields.hpp>

namespace crema::payments {

/// The kinds of balance movements. Reserve is a routine hold or release of funds, such as for a minimum balance. Holds and releases cancel
/// each other out, so a manager need not review them.
enum class movement_kind : std::uint8_t { payout, fee, other, reserve, unreadable };
constexpr auto texts(movement_kind) { return one_of("Payout", "Fee", "Other", "Reserve", "Unreadable"); }

struct movement {
  movement_kind kind{};
  std::string provider_id{}, description{};
  timestamp created_at{};
  money amount{};
  bool is_itemized = false;  ///< whether this is a payout whose parts the provider can list
  bool has_failed = false;
  std::string explanation{};
  static field_list fields() {
    return {
        field<&movement::kind>("kind"),
        field<&movement::provider_id>("providerId"),
        field<&movement::description>("description").described_as("The provider's name for this type of movement."),
        field<&movement::created_at>("createdAt"),
        field<&movement::amount>("amount").described_as(
            "For a payout, the amount sent to the bank. For other movements, the change of the balance."),
        field<&movement::is_itemized>("isItemized").hide(),
        field<&movement::has_failed>("hasFailed").described_as("Whether the payout has failed, so that its amount is back in the balance."),
        field<&movement::explanation>("explanation").length(0, reason_length_max).described_as("The provider's message.")};
  }
};

struct payout_breakdown {
  std::int64_t payments = 0, refunds = 0, disputes = 0, fees = 0, other = 0;

  std::int64_t total() const noexcept { return payments - refunds - disputes - fees + other; }

  static field_list fields() {
    using b = payout_breakdown;
    return {field<&b::payments>("payments"), field<&b::refunds>("refunds"), field<&b::disputes>("disputes"), field<&b::fees>("fees"),
            field<&b::other>("other").described_as("All other movements, such as reserves and failed payouts.")};
  }
};

}  // namespace crema::payments
