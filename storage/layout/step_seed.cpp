#include "storage/layout/step_seed.hpp"

#include <xxhash.h>

#include <algorithm>

#include <crema/external/signature.hpp>
#include "core/base/process/assertion.hpp"
#include "core/encoding/wire.hpp"
#include "storage/layout/record.hpp"

namespace crema::storage {

// A seed never leaves the data, so a fast hash is enough here. Only token() needs a function that cannot be inverted.
step_seed step_seed::of(std::string_view entropy, timestamp earliest) noexcept {
  XXH128_canonical_t digest;
  XXH128_canonicalFromHash(&digest, XXH3_128bits(entropy.data(), entropy.size()));
  step_seed made{.earliest = earliest};
  std::ranges::copy(digest.digest, made.secret.begin());
  return made;
}

step_seed step_seed::derive(std::string_view purpose) const noexcept {
  return *this ? of(std::string(as_bytes(secret)).append(purpose), earliest) : step_seed{};
}

std::string step_seed::token() const {
  constexpr std::size_t digits = 32;
  assert_that(static_cast<bool>(*this), "only a seed gives a token");
  return hmac_sha256_hex(as_bytes(secret), "token").substr(0, digits);
}

step_seed seed_sequence::next(std::string_view kind, std::string_view type, std::string_view receiver) {
  if (!of_step_) return {};
  std::string purpose;
  for (const auto part : {kind, type, receiver}) wire::put_bytes(purpose, part);
  const auto position = used_[purpose]++;
  wire::put_varint(purpose, position);
  return of_step_.derive(purpose);
}

}  // namespace crema::storage
