#include "http/identity/digest.hpp"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <array>
#include <stdexcept>

#include "core/base/text/text.hpp"

namespace crema::identity {

std::string digest_of(std::string_view text) { return to_hex(digest_bytes_of(text)); }

std::string digest_bytes_of(std::string_view text) {
  std::array<char, EVP_MAX_MD_SIZE> bytes{};
  unsigned size = 0;
  EVP_Digest(text.data(), text.size(), reinterpret_cast<unsigned char*>(bytes.data()), &size, EVP_sha256(), nullptr);
  return {bytes.data(), size};
}

std::string random_secret(const std::string& purpose) {
  std::array<char, 32> bytes{};
  if (RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size()) != 1)
    throw std::runtime_error("cannot generate random bytes " + purpose);
  return to_hex({bytes.data(), bytes.size()});
}

}  // namespace crema::identity
