// The condition of a request that only permits_own() allows. The aggregate checks it, because only there is its state known and stable.
#pragma once

#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "core/encoding/wire.hpp"

namespace crema {

/// The sender's value of an owner field.
struct owner_claim {
  stored_id field{};  ///< in the aggregate's state
  std::string text;   ///< as from_text() reads it

  /// False if the text is empty, or the state has no such field.
  bool matches(const value& state, const text_formats& formats) const;
  friend bool operator==(const owner_claim&, const owner_claim&) = default;
};

/// One for each grant that allows the request. Empty: the sender need not own the aggregate.
using owner_claims = std::vector<owner_claim>;

/// For dead letters and forwarded commands. FROZEN: docs/formats/journal.md.
std::string encode_owner_claims(const owner_claims& claims);
/// Throws decode_error.
owner_claims read_owner_claims(wire::reader& in);

}  // namespace crema
