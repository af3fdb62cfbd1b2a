#include "http/identity/development_tokens.hpp"

#include <cjose/cjose.h>

#include <fstream>
#include <iterator>
#include <memory>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "core/base/process/c_deleter.hpp"
#include "core/encoding/json.hpp"
#include "http/identity/digest.hpp"
#include "http/identity/settings.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::identity {

namespace {

namespace fs = std::filesystem;

using process::c_deleter;
using jwk_ptr = std::unique_ptr<cjose_jwk_t, c_deleter<cjose_jwk_release>>;
using jws_ptr = std::unique_ptr<cjose_jws_t, c_deleter<cjose_jws_release>>;
using header_ptr = std::unique_ptr<cjose_header_t, c_deleter<cjose_header_release>>;

constexpr const char* key_id = "trial";  // must never change, because existing key files use this key id

template <class T>
T require(T made, const cjose_err& why, const std::string& what) {
  if (!made) throw std::runtime_error("cannot " + what + ": " + (why.message != nullptr ? why.message : "unknown reason"));
  return made;
}

std::string text_of(const cjose_jwk_t* key, bool with_secret) {
  cjose_err why{};
  char* const text = require(cjose_jwk_to_json(key, with_secret, &why), why, "write a key");
  std::string copy(text);
  cjose_get_dealloc()(text);
  return copy;
}

jwk_ptr make_key(const fs::path& directory, const fs::path& file) {
  cjose_err why{};
  jwk_ptr key(require(cjose_jwk_create_EC_random(CJOSE_JWK_EC_P_256, &why), why, "make a key"));
  cjose_jwk_set_kid(key.get(), key_id, std::char_traits<char>::length(key_id), &why);
  storage::make_private_directories(directory);
  storage::replace_file(file, text_of(key.get(), true));
  const nlohmann::json set = {{"keys", {json_or_throw(text_of(key.get(), false))}}};
  storage::replace_file(directory / "tokens.json", dump_json(set));
  return key;
}

jwk_ptr read_key(const fs::path& file) {
  std::ifstream in(file, std::ios::binary);
  const std::string text{std::istreambuf_iterator<char>(in), {}};
  cjose_err why{};
  return jwk_ptr(require(cjose_jwk_import(text.data(), text.size(), &why), why, "read " + file.string()));
}

nlohmann::json to_json(const development_claims& given) {
  const token_settings expected;
  nlohmann::json claims{{"iss", expected.issuer},
                        {"aud", expected.audience},
                        {"iat", given.from_s},
                        {"exp", given.until_s},
                        // A unique id. Without it, a sign-out would also revoke other tokens that have equal claims.
                        {"jti", random_secret("for a token").substr(0, 32)},
                        {expected.roles_claim, given.roles}};
  for (const auto& [name, value] : given.more) claims[name] = value;
  return claims;
}

}  // namespace

std::string make_development_token(const fs::path& directory, const development_claims& given) {
  const auto file = directory / "tokens-key.json";
  const auto key = fs::exists(file) ? read_key(file) : make_key(directory, file);
  cjose_err why{};
  const header_ptr header(require(cjose_header_new(&why), why, "make a token"));
  cjose_header_set(header.get(), CJOSE_HDR_ALG, CJOSE_HDR_ALG_ES256, &why);
  cjose_header_set(header.get(), CJOSE_HDR_KID, key_id, &why);
  const auto document = dump_json(to_json(given));
  const jws_ptr token(
      require(cjose_jws_sign(key.get(), header.get(), reinterpret_cast<const std::uint8_t*>(document.data()), document.size(), &why), why,
              "sign a token"));
  const char* text = nullptr;
  require(cjose_jws_export(token.get(), &text, &why), why, "write a token");
  return text;
}

}  // namespace crema::identity
