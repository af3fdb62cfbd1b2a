// A dispute: the customer asks the bank to take a payment back.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include <crema/record.hpp>

namespace crema::payments {

inline constexpr std::size_t disputes_max = 100;  ///< the most disputes that are stored for one payment

/// The statuses, from the least to the most urgent. Won includes an inquiry that ended without a chargeback.
enum class dispute_status : std::uint8_t { none, won, lost, under_review, needs_response };
constexpr auto texts(dispute_status) { return one_of("None", "Won", "Lost", "UnderReview", "NeedsResponse"); }
inline bool is_undecided(dispute_status s) { return s >= dispute_status::under_review; }

struct dispute_entry {
  std::string provider_id{};
  std::int64_t amount = 0, withdrawn = 0;  ///< in minor units of the price's currency
  dispute_status status{};
  std::int64_t movements = 0;  ///< how often the bank has withdrawn or returned money for this dispute
  std::string reason{};
  std::optional<timestamp> respond_by{};
  static field_list fields() {
    using d = dispute_entry;
    return {
        field<&d::provider_id>("providerId"),
        field<&d::amount>("amount"),
        field<&d::withdrawn>("withdrawn").described_as("The amount that the bank has withdrawn and not returned. It is 0 for an inquiry."),
        field<&d::status>("status"),
        field<&d::movements>("movements").hide(),
        field<&d::reason>("reason"),
        field<&d::respond_by>("respondBy").described_as("The deadline for evidence, which is submitted in the provider's dashboard.")};
  }
  friend bool operator==(const dispute_entry&, const dispute_entry&) = default;
};

struct dispute {
  dispute_entry dispute;
  static field_list fields() { return {field<&dispute::dispute>("dispute")}; }
};

}  // namespace crema::payments
