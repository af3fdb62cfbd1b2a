#include "app/backup/encrypted_store.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <sstream>

#include "core/base/process/c_deleter.hpp"
#include "core/encoding/edited_file.hpp"

namespace crema::offsite {

namespace {

constexpr std::string_view encrypted_magic = "CRE1";
constexpr std::size_t secret_bytes = 32, nonce_bytes = 12, tag_bytes = 16, head_bytes = encrypted_magic.size() + nonce_bytes;

using secret = std::vector<unsigned char>;

unsigned char* bytes_of(std::string& text, std::size_t offset) { return reinterpret_cast<unsigned char*>(text.data()) + offset; }

// Encrypts or decrypts, in place, the bytes between the object's header and its authentication tag. Encryption writes the tag, and
// decryption checks the tag. Returns false on failure.
bool apply_cipher(const secret& key, std::string& object, bool encrypts) {
  const std::unique_ptr<EVP_CIPHER_CTX, process::c_deleter<EVP_CIPHER_CTX_free>> cipher(EVP_CIPHER_CTX_new());
  auto* const content = bytes_of(object, head_bytes);
  auto* const tag = bytes_of(object, object.size() - tag_bytes);
  int written = 0;
  return cipher &&
         EVP_CipherInit_ex(cipher.get(), EVP_aes_256_gcm(), nullptr, key.data(), bytes_of(object, encrypted_magic.size()), encrypts) == 1 &&
         EVP_CipherUpdate(cipher.get(), content, &written, content, static_cast<int>(tag - content)) == 1 &&
         (encrypts || EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_SET_TAG, tag_bytes, tag) == 1) &&
         EVP_CipherFinal_ex(cipher.get(), content + written, &written) == 1 &&
         (!encrypts || EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_GET_TAG, tag_bytes, tag) == 1);
}

}  // namespace

encrypted_store::encrypted_store(std::unique_ptr<storage::object_store> below, const std::string& key_file) : below_(std::move(below)) {
  if (key_file.empty()) return;
  std::istringstream file;
  try {
    file.str(read_edited_file(key_file));
  } catch (const std::invalid_argument& e) { throw std::invalid_argument(std::string("backup.keyFile ") + e.what()); }
  bool is_valid = true;
  for (std::string line; is_valid && file >> line;) {
    std::size_t size = 0;
    is_valid = OPENSSL_hexstr2buf_ex(secrets_.emplace_back(secret_bytes).data(), secret_bytes, &size, line.c_str(), 0) == 1 &&
               size == secret_bytes;
  }
  if (!is_valid || secrets_.empty())
    throw std::invalid_argument(
        "backup.keyFile must name a readable file with 64 hexadecimal digits on each line; make one with: openssl rand -hex 32");
}

void encrypted_store::put(const std::string& key, std::string bytes) {
  if (!secrets_.empty() && !bytes.empty()) {
    bytes.insert(0, std::string(encrypted_magic).append(nonce_bytes, '\0')).append(tag_bytes, '\0');
    if (RAND_bytes(bytes_of(bytes, encrypted_magic.size()), nonce_bytes) != 1 || !apply_cipher(secrets_.front(), bytes, true))
      throw std::runtime_error("OpenSSL cannot encrypt the backup.");
  }
  below_->put(key, std::move(bytes));
}

std::string encrypted_store::get(const std::string& key) {
  auto stored = below_->get(key);
  if (!stored.starts_with(encrypted_magic) || stored.size() < head_bytes + tag_bytes) return stored;
  for (const auto& candidate : secrets_)
    if (auto object = stored; apply_cipher(candidate, object, false))
      return object.substr(head_bytes, object.size() - head_bytes - tag_bytes);
  throw storage::store_rejection(
      secrets_.empty() ? "The backup is encrypted; set backup.keyFile."
                       : "No key in backup.keyFile decrypts " + key +
                             "; add the key that encrypted this object. If that key is already there, the object is damaged.");
}

}  // namespace crema::offsite
