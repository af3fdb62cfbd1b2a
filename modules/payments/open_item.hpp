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

/// Aggregates that are numbered by a hash of the provider's id have numbers from here on. A browser still reads them exactly.
inline constexpr std::uint64_t hashed_number_min = std::uint64_t{1} << 48U;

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
  accept,   ///< the takings follow the provider
  refund,   ///< the amount is sent to the customer
  offset,   ///< what the customer has received from the dashboard or the bank counts as this refund; the rest is sent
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
    return {
        field<&open_item::kind>("kind"), field<&open_item::amount>("amount").described_as("The provider's amount less ours."),
        field<&open_item::resolutions>("resolutions").items(0, texts(item_resolution{}).size()).described_as("The usual one is first."),
        field<&open_item::explanation>("explanation").length(0, reason_length_max).described_as("In the provider's words, if it has any.")};
  }
  friend bool operator==(const open_item&, const open_item&) = default;
};

struct open_items {
  std::vector<open_item> open_items{};
  static field_list fields() { return {field<&open_items::open_items>("openItems").items(0, texts(item_kind{}).size())}; }
};

/// None: there is nothing to compare. Due and Different: the next reconciliation asks the provider.
enum class comparison_status : std::uint8_t { none, due, equal, different };
constexpr auto texts(comparison_status) { return one_of("None", "Due", "Equal", "Different"); }

struct comparison {
  comparison_status comparison{};
  static field_list fields() { return {field<&comparison::comparison>("comparison").described_as("With the provider's records.")}; }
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
        field<&r::amount>("amount").mandatory().described_as("The item's amount as last read. The request is refused if it has changed."),
        field<&r::resolution>("resolution").mandatory(), field<&r::note>("note").length(0, 200)};
  }
};

struct resolved {
  resolution_request resolved{};
  static field_list fields() { return {field<&resolved::resolved>("resolved")}; }
};

/// Returns nullopt if one of the items can be resolved as requested.
std::optional<rejection> check_resolution(const open_items& of, const resolution_request& wanted);

struct item_change {
  open_item item{};
  std::int64_t count = 0;
  static field_list fields() {
    return {field<&item_change::item>("item"), field<&item_change::count>("count").described_as("1: opened. 0: changed. -1: closed.")};
  }
};

std::vector<item_change> item_changes(const open_items& before, const open_items& after);

struct item_owner {
  std::string collection{};
  std::int64_t number = 0;
  std::string provider_id{};
  timestamp since{};
  std::int64_t row_number = 0;  ///< a finder returns a row without its number
  static field_list fields() {
    return {field<&item_owner::collection>("collection").described_as("POST /{collection}/{number}/resolve resolves the item."),
            field<&item_owner::number>("number"),
            field<&item_owner::provider_id>("providerId").described_as("The provider's id of the payment or movement."),
            field<&item_owner::since>("since"), field<&item_owner::row_number>("rowNumber").hide()};
  }
};

/// The list of all open items.
struct open_item_row : row<"openItem", open_item, item_owner, mode> {};
inline constexpr char open_item_finder[] = "findByNumberAndKind";

void list_item(rows<open_item_row>& all, const item_change& change, item_owner owner, const mode& in);

}  // namespace crema::payments
