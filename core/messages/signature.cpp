#include <crema/external/signature.hpp>

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <memory>
#include <stdexcept>

#include "core/base/text/text.hpp"

namespace crema {

namespace {

using mac_context = std::unique_ptr<EVP_MAC_CTX, decltype(&EVP_MAC_CTX_free)>;

// Returns null on failure.
mac_context make_hmac_sha256() {
  const std::unique_ptr<EVP_MAC, decltype(&EVP_MAC_free)> hmac(EVP_MAC_fetch(nullptr, "HMAC", nullptr), EVP_MAC_free);
  mac_context context(hmac ? EVP_MAC_CTX_new(hmac.get()) : nullptr, EVP_MAC_CTX_free);
  char digest[] = "SHA256";
  const OSSL_PARAM parameters[] = {OSSL_PARAM_construct_utf8_string("digest", digest, 0), OSSL_PARAM_construct_end()};
  if (context && EVP_MAC_CTX_set_params(context.get(), parameters) != 1) context.reset();
  return context;
}

}  // namespace

std::string hmac_sha256_hex(std::string_view key, std::string_view message) {
  thread_local const auto context = make_hmac_sha256();  // cached, so that the algorithms are looked up only once
  // Never pass a null pointer: OpenSSL takes a null key to mean "reuse the previous key".
  const auto bytes = [](std::string_view text) { return reinterpret_cast<const unsigned char*>(text.empty() ? "" : text.data()); };
  unsigned char digest[EVP_MAX_MD_SIZE];
  std::size_t size = 0;
  if (!context || EVP_MAC_init(context.get(), bytes(key), key.size(), nullptr) != 1 ||
      EVP_MAC_update(context.get(), bytes(message), message.size()) != 1 || EVP_MAC_final(context.get(), digest, &size, sizeof digest) != 1)
    throw std::runtime_error("OpenSSL cannot compute HMAC-SHA256");
  return to_hex({reinterpret_cast<const char*>(digest), size});
}

std::string base64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4 + 1, '\0');  // OpenSSL appends a zero
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()), reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  text.pop_back();
  return text;
}

bool equal_in_constant_time(std::string_view a, std::string_view b) noexcept {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace crema
