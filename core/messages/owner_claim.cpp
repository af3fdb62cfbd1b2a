#include "core/messages/owner_claim.hpp"

#include <algorithm>

#include "core/encoding/json.hpp"

namespace crema {

bool owner_claim::matches(const value& state, const text_formats& formats) const {
  const auto& fields = state.type().fields;
  const auto f = std::ranges::find(fields, field, &field_spec::id);
  if (text.empty() || f == fields.end() || f->has_parts()) return false;
  const auto claimed = from_text(*f, text);
  return claimed && formats.same(*f, f->get(state.data()), *claimed);
}

std::string encode_owner_claims(const owner_claims& claims) {
  std::string out;
  wire::put_varint(out, claims.size());
  for (const auto& claim : claims) {
    wire::put_varint(out, to_number(claim.field));
    wire::put_bytes(out, claim.text);
  }
  return out;
}

owner_claims read_owner_claims(wire::reader& in) {
  owner_claims claims;
  for (auto left = in.varint(); left > 0; --left) claims.push_back({static_cast<stored_id>(in.varint()), std::string(in.bytes())});
  return claims;
}

}  // namespace crema
