#include "app/outbound/webhook_signature.hpp"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>
#include <stdexcept>

namespace crema::outbound {

namespace {

constexpr std::string_view key_prefix = "whsec_";
constexpr std::size_t key_bytes_min = 24, key_bytes_max = 64;

const unsigned char* bytes_of(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

std::string decode_base64(std::string_view text) {
  std::string bytes(text.size() / 4 * 3, '\0');
  const auto length = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()), bytes_of(text), static_cast<int>(text.size()));
  if (length < 0 || text.size() % 4 != 0) return {};
  const auto padding = std::count(text.end() - std::min<std::ptrdiff_t>(2, std::ssize(text)), text.end(), '=');
  bytes.resize(static_cast<std::size_t>(length - padding));
  return bytes;
}

std::string read_key(std::string_view text) {
  const auto key = text.starts_with(key_prefix) ? decode_base64(text.substr(key_prefix.size())) : std::string();
  if (key.size() < key_bytes_min || key.size() > key_bytes_max)
    throw std::invalid_argument(
        "notify.webhookSecret: a key is whsec_ and 24 to 64 bytes in Base64; make one by: echo whsec_$(openssl rand -base64 32)");
  return key;
}

std::string signature_of(std::string_view signed_text, std::string_view key) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> mac{};
  unsigned int length = 0;
  if (HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), bytes_of(signed_text), signed_text.size(), mac.data(), &length) ==
      nullptr)
    throw std::runtime_error("a notification could not be signed");
  return "v1," + to_base64({reinterpret_cast<const char*>(mac.data()), length});
}

}  // namespace

std::string to_base64(std::string_view bytes) {
  std::string text(4 * ((bytes.size() + 2) / 3), '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()), bytes_of(bytes), static_cast<int>(bytes.size()));
  return text;
}

webhook_signer::webhook_signer(std::string_view keys) {
  while (!keys.empty()) {
    const auto comma = std::min(keys.find(','), keys.size());
    keys_.push_back(read_key(keys.substr(0, comma)));
    keys.remove_prefix(std::min(comma + 1, keys.size()));
  }
}

std::vector<std::string> webhook_signer::lines(std::string_view id, std::chrono::seconds since_1970, std::string_view body) const {
  if (keys_.empty()) return {};
  const auto time = std::to_string(since_1970.count());
  const auto signed_text = std::string(id).append(".").append(time).append(".").append(body);
  std::string signatures;
  for (const auto& key : keys_) signatures.append(signatures.empty() ? "" : " ").append(signature_of(signed_text, key));
  return {"webhook-id: " + std::string(id), "webhook-timestamp: " + time, "webhook-signature: " + signatures};
}

}  // namespace crema::outbound
