#include "http/message/client_id.hpp"

#include <xxhash.h>

#include "http/message/forwarded.hpp"

namespace crema::http {

client_id client_at(std::string_view address) {
  const auto bytes = parse_address(address).value_or(address_bytes{});
  client_id client{{client_id::anonymous}};
  for (std::size_t level = 1; const auto bits : is_ipv4(bytes) ? std::array{112, 120, 124, 128} : std::array{32, 48, 56, 64}) {
    const auto prefix = prefix_of(bytes, bits);
    client.groups[level++] = XXH3_64bits_withSeed(prefix.data(), prefix.size(), static_cast<std::uint64_t>(bits));
  }
  return client;
}

client_id user_named(std::string_view name) { return {{client_id::users, XXH3_64bits(name.data(), name.size())}}; }

}  // namespace crema::http
