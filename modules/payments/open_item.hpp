// An open item: a difference between the provider's records and ours, which a manager resolves with one action.
// An aggregate derives its items from its state, and has at most one of each kind. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/payments/fields.hpp>

namespace crema::payments {

/// Account movements and payments without an order get their aggregate id from a hash of the provider's id. This constant is the lower
/// bound of such ids. All these ids are below 2^53, so JavaScript represents them exactly.
inline constexpr std::uint64_t hashed_id_min = std::uint64_t{1} << 48U;

enum class item_kind : std::uint8_t {
  unmatched_payment,
  missing_payment,
  provider_refund,
  excess_refund,
  dispute,
  refund_due,
  refund_held,
  payout_difference,
  other_movement,
  refund_stalled,
  failed_payout,
  unreadable_movement
};
constexpr auto texts(item_kind) {
  return one_of("UnmatchedPayment", "MissingPayment", "ProviderRefund", "ExcessRefund", "Dispute", "RefundDue", "RefundHeld",
                "PayoutDifference", "OtherMovement", "RefundStalled", "FailedPayout", "UnreadableMovement");
}

enum class item_resolution : std::uint8_t {
  accept,   ///< the money counted as received is adjusted to match the provider's records
  refund,   ///< the amount is sent to the customer
  offset,   ///< money that the customer already got by a dashboard refund or a chargeback is deducted; the rest is refunded
  waive,    ///< the merchant has repaid the amount in another way
  exclude,  ///< the payment belongs to another business of the same account
};
constexpr auto texts(item_resolution) { return one_of("Accept", "Refund", "Offset", "Waive", "Exclude"); }

struct open_item {
  item_kind kind{};
  money amount{};
  std::vector<item_resolution> resolutions{};
  std::string explanation{};
  static field_list fields() {
    return {field<&open_item::kind>("kind"), field<&open_item::amount>("amount").described_as("The provider's amount minus Crema's."),
            field<&open_item::resolutions>("resolutions")
                .items(0, texts(item_resolution{}).size())
                .described_as("The possible resolutions, with the usual one first."),
            field<&open_item::explanation>("explanation")
                .length(0, reason_length_max)
                .described_as("The provider's message, if there is one.")};
  }
  friend bool operator==(const open_item&, const open_item&) = default;
};

struct open_items {
  std::vector<open_item> open_items{};
  static field_list fields() { return {field<&open_items::open_items>("openItems").items(0, texts(item_kind{}).size())}; }
};

/// The result of comparing an aggregate with the provider's records. None means that there is nothing to compare. If the status is Due or
/// Different, the next reconciliation asks the provider again.
enum class comparison_status : std::uint8_t { none, due, equal, different };
constexpr auto texts(comparison_status) { return one_of("None", "Due", "Equal", "Different"); }

struct comparison {
  comparison_status comparison{};
  static field_list fields() {
    return {field<&comparison::comparison>("comparison").described_as("The result of the comparison with the provider's records.")};
  }
};

struct resolution_request {
  item_kind kind{};
  money amount{};
  item_resolution resolution{};
  std::string note{};
  static field_list fields() {
    using r = resolution_request;
    return {
        field<&r::kind>("kind").mandatory(),
        field<&r::amount>("amount").mandatory().described_as("The item's amount as last read. The request is rejected if it has changed."),
        field<&r::resolution>("resolution").mandatory(), field<&r::note>("note").length(0, 200)};
  }
};

struct resolved {
  resolution_request resolved{};
  static field_list fields() { return {field<&resolved::resolved>("resolved")}; }
};

/// Checks a manager's request to resolve an open item. Returns nullopt if one of the items can be resolved as requested, and otherwise the
/// rejection.
std::optional<rejection> check_resolution(const open_items& of, const resolution_request& wanted);

struct item_change {
  open_item item{};
  std::int64_t count = 0;
  static field_list fields() {
    return {field<&item_change::item>("item"),
            field<&item_change::count>("count").described_as("1 if the item was opened, 0 if it changed, and -1 if it was closed.")};
  }
};

std::vector<item_change> item_changes(const open_items& before, const open_items& after);

struct item_owner {
  std::string collection{};
  std::int64_t aggregate_id = 0;
  std::string provider_id{};
  timestamp since{};
  std::int64_t row_id = 0;  ///< the row's own id, which a query's result would not otherwise include
  static field_list fields() {
    return {field<&item_owner::collection>("collection").described_as("POST /{collection}/{aggregateId}/resolve resolves the item."),
            field<&item_owner::aggregate_id>("aggregateId"),
            field<&item_owner::provider_id>("providerId").described_as("The provider's id of the payment or movement."),
            field<&item_owner::since>("since"), field<&item_owner::row_id>("rowId").hide()};
  }
};

/// A row of the view /openItems, which lists the open items of all checkouts and account movements.
struct open_item_row : row<"openItem", open_item, item_owner, mode> {};
inline constexpr char open_item_finder[] = "findByAggregateIdAndKind";

void list_item(rows<open_item_row>& all, const item_change& change, item_owner owner, const mode& in);

}  // namespace crema::payments
