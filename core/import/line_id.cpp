#include "core/import/line_id.hpp"

#include <xxhash.h>

#include <algorithm>

namespace crema {

line_id line_id::of(const idempotency_key& key) noexcept {
  line_id id;
  for (std::size_t b = 0; b < 8; ++b) {
    id.number |= std::uint64_t{key.key[b]} << (8 * b);
    id.import_id |= std::uint64_t{key.key[8 + b]} << (8 * b);
  }
  return id;
}

idempotency_key line_id::to_key(std::string_view text) const noexcept {
  idempotency_key key{.fingerprint = checksum_of_line(number, text), .is_of_import = true};
  for (std::size_t b = 0; b < 8; ++b) {
    key.key[b] = static_cast<std::uint8_t>(number >> (8 * b));
    key.key[8 + b] = static_cast<std::uint8_t>(import_id >> (8 * b));
  }
  return key;
}

std::uint64_t id_of_import(std::string_view name) noexcept { return XXH3_64bits(name.data(), name.size()); }

std::uint64_t checksum_of_line(std::uint64_t number, std::string_view text) noexcept {
  return std::max<std::uint64_t>(1, XXH3_64bits_withSeed(text.data(), text.size(), number) >> 32U);
}

}  // namespace crema
