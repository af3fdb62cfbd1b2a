// A permits_own() grant is a permission that applies only to the sender's own aggregates. If no other kind of grant allows a request, the
// sender must own the aggregate. The request carries this condition as a claim. The aggregate's actor checks the claim, because only that
// actor knows the current state and can prevent it from changing.
#pragma once

#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "core/encoding/wire.hpp"

namespace crema {

/// The value that an owner field must have for the sender to own the aggregate.
struct owner_claim {
  stored_id field{};  ///< the owner field in the aggregate's state
  std::string text;   ///< the sender's value, in the format of from_text()

  /// Whether the state's owner field has the claimed value. False if the text is empty, or the state has no such field.
  bool matches(const value& state, const text_formats& formats) const;
  friend bool operator==(const owner_claim&, const owner_claim&) = default;
};

/// One ownership claim for each grant (permission) that would allow the request. If the list is empty, the sender need not own the
/// aggregate.
using owner_claims = std::vector<owner_claim>;

/// Encodes the claims for dead letters and forwarded commands. The format is FROZEN (docs/internals/formats/journal.md).
std::string encode_owner_claims(const owner_claims& claims);
/// Throws decode_error.
owner_claims read_owner_claims(wire::reader& in);

}  // namespace crema
