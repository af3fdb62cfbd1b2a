#include "http/identity/tokens.hpp"

#include <cjose/cjose.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <stdexcept>

#include <crema/external/signature.hpp>
#include "core/base/process/c_deleter.hpp"
#include "core/encoding/edited_file.hpp"
#include "core/encoding/json.hpp"
#include "http/identity/digest.hpp"

namespace crema::identity {

namespace {

using nlohmann::json;

constexpr std::size_t seen_bytes_max = std::size_t{64} << 20U;

// Estimates the memory of a cached token: its text, and its claims as a JSON tree.
std::size_t cached_bytes_of(const std::string& token) { return 512 + 4 * token.size(); }

using process::c_deleter;
using jws_ptr = std::unique_ptr<cjose_jws_t, c_deleter<cjose_jws_release>>;
using jwk_ptr = std::unique_ptr<cjose_jwk_t, c_deleter<cjose_jwk_release>>;

// The key type for this algorithm; empty if the algorithm is not accepted.
std::string_view key_type_of(std::string_view algorithm) {
  const auto begins = [&](std::string_view with) { return algorithm.size() == 5 && algorithm.starts_with(with); };
  if (algorithm == "EdDSA") return "OKP";
  if (begins("RS") || begins("PS")) return "RSA";
  return begins("ES") ? "EC" : "";
}

bool is_for(const json& claims, const std::string& audience) {
  const auto found = claims.find("aud");
  if (found == claims.end()) return false;
  return found->is_array() ? std::find(found->begin(), found->end(), audience) != found->end() : *found == audience;
}

// Input must pass this check before it goes to cjose, which aborts the process on other characters.
bool is_base64url(std::string_view text) {
  return text.size() % 4 != 1 && std::all_of(text.begin(), text.end(), [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
         });
}

// Returns nullopt if the text is not valid base64url.
std::optional<std::string> decoded(std::string_view text) {
  if (!is_base64url(text)) return std::nullopt;
  std::uint8_t* bytes = nullptr;
  std::size_t size = 0;
  cjose_err ignored{};
  if (!cjose_base64url_decode(text.data(), text.size(), &bytes, &size, &ignored)) return std::nullopt;
  std::string copy(reinterpret_cast<const char*>(bytes), size);
  cjose_get_dealloc()(bytes);
  return copy;
}

// Header, claims and signature of a token, as they were sent.
struct token_parts {
  std::string_view header, claims, signature, signed_text;
};
std::optional<token_parts> parts_of(std::string_view token) {
  const auto first = token.find('.'), last = token.rfind('.');
  if (first == last || token.find('.', first + 1) != last) return std::nullopt;
  const token_parts parts{token.substr(0, first), token.substr(first + 1, last - first - 1), token.substr(last + 1), token.substr(0, last)};
  if (!is_base64url(parts.header) || !is_base64url(parts.claims) || !is_base64url(parts.signature)) return std::nullopt;
  return parts;
}

// Returns the token's header. If the token is malformed, the result is not a JSON object.
json header_of(const std::optional<token_parts>& parts) { return parts ? json_or_discarded(decoded(parts->header).value_or("")) : json(); }

// Returns the header and the claims, which identify a token for revocation. The signature is left out, because it may have several valid
// encodings.
std::string_view signed_text(std::string_view token) { return token.substr(0, token.rfind('.')); }

std::string revocation_line(const std::string& digest, std::int64_t until_s) { return digest + ' ' + std::to_string(until_s) + '\n'; }

using edwards_ptr = std::unique_ptr<EVP_PKEY, c_deleter<EVP_PKEY_free>>;

// Imports an Ed25519 key (RFC 8037) with OpenSSL, because cjose does not support these keys.
edwards_ptr edwards_key(const json& key) {
  if (text_at(key, "kty") != "OKP" || text_at(key, "crv") != "Ed25519") return nullptr;
  const auto x = decoded(text_at(key, "x"));
  if (!x) return nullptr;
  return edwards_ptr(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, reinterpret_cast<const unsigned char*>(x->data()), x->size()));
}

bool is_signed_by(EVP_PKEY* key, const token_parts& token) {
  const auto signature = decoded(token.signature);
  const std::unique_ptr<EVP_MD_CTX, c_deleter<EVP_MD_CTX_free>> context(EVP_MD_CTX_new());
  return signature && EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key) == 1 &&
         EVP_DigestVerify(context.get(), reinterpret_cast<const unsigned char*>(signature->data()), signature->size(),
                          reinterpret_cast<const unsigned char*>(token.signed_text.data()), token.signed_text.size()) == 1;
}

// The public part of an RSA or EC key; null for anything else.
jwk_ptr public_key(const json& key) {
  json known{{"kty", text_at(key, "kty")}};
  if (known["kty"] == "EC") known["crv"] = text_at(key, "crv");
  for (const auto* const number : known["kty"] == "EC" ? std::array{"x", "y"} : std::array{"n", "e"}) {
    known[number] = text_at(key, number);
    if (text_at(key, number).empty() || !is_base64url(text_at(key, number))) return nullptr;
  }
  const auto text = dump_json(known);
  cjose_err ignored{};
  return jwk_ptr(cjose_jwk_import(text.data(), text.size(), &ignored));
}

bool is_signed_by(const cjose_jwk_t* key, const std::string& token) {
  cjose_err ignored{};
  const jws_ptr jws(cjose_jws_import(token.data(), token.size(), &ignored));
  return jws && cjose_jws_verify(jws.get(), key, &ignored);
}

constexpr std::size_t secret_digits = 64;  // the length of a result of random_secret()

// RFC 4648, section 5.
std::string to_base64url(std::string_view bytes) {
  auto text = base64(bytes);
  std::replace(text.begin(), text.end(), '+', '-');
  std::replace(text.begin(), text.end(), '/', '_');
  return text.substr(0, text.find('='));
}

}  // namespace

struct token_verifier::key {
  std::string type, id, algorithm;  // `id` and `algorithm` are empty if the key set omits them
  jwk_ptr is;                       // set for the key types RSA and EC
  edwards_ptr edwards;              // set for the key type OKP
};

token_verifier::token_verifier(token_settings settings) : settings_(std::move(settings)), keys_(read_keys()) {
  revoked_.add_lines(settings_.stored_revocations, 0);
}
token_verifier::~token_verifier() = default;

void token_verifier::reload() {
  auto fresh = read_keys();
  const lock_guard lock(mutex_);
  keys_ = std::move(fresh);
  seen_.clear();
  seen_bytes_ = 0;
}

std::vector<token_verifier::key> token_verifier::keys_in(const std::string& text) {
  const auto set = json_or_discarded(text);
  keys found;
  if (!set.is_object() || !set.contains("keys") || !set["keys"].is_array()) return found;
  for (const auto& one : set["keys"]) {
    if (!one.is_object() || (one.contains("use") && one["use"] != "sig")) continue;
    key k{text_at(one, "kty"), text_at(one, "kid"), text_at(one, "alg"), nullptr, edwards_key(one)};
    if (k.type == "RSA" || k.type == "EC") k.is = public_key(one);
    if (k.is || k.edwards) found.push_back(std::move(k));
  }
  return found;
}

bool has_keys(const std::string& text) { return !token_verifier::keys_in(text).empty(); }

std::shared_ptr<const token_verifier::keys> token_verifier::read_keys() const {
  std::string text;
  try {
    text = read_edited_file(settings_.keys_file);
    (void)parse_edited_json(text);
  } catch (const std::invalid_argument& e) {
    throw std::invalid_argument("security.keysFile: " + settings_.keys_file.string() + " " + e.what());
  }
  auto found = std::make_shared<keys>(keys_in(text));
  if (found->empty())
    throw std::invalid_argument("security.keysFile names " + settings_.keys_file.string() +
                                ", which has no public key for signatures: a JSON Web Key Set with RSA, EC or Ed25519 keys is expected.");
  return found;
}

verification_result token_verifier::verify_credential(const std::string& token, std::int64_t now_s) const {
  std::shared_ptr<const keys> known;
  verification_result v;
  {
    const lock_guard lock(mutex_);
    known = keys_;
    if (const auto seen = seen_.find(token); seen != seen_.end()) v.requester = seen->second.requester;
  }
  const bool is_new = v.requester == nullptr;
  if (is_new) v = check(token, *known, settings_.audience);
  if (!v.requester) return v;
  if (auto why = validity_error(*v.requester, now_s); !why.empty()) return {nullptr, std::move(why)};
  if (!is_new) return v;
  const lock_guard lock(mutex_);
  if (revoked_.has(signed_text(token))) return {nullptr, "The token was revoked when its user signed out."};
  // Evict only a part of the cache. Otherwise the tokens of all users would have to be verified again at once.
  if (seen_bytes_ >= seen_bytes_max)
    uncache_if([&, n = 0](const seen_token& s) mutable { return s.requester->until_s <= now_s || ++n % 8 == 0; });
  if (keys_ == known && seen_.emplace(token, seen_token{v.requester, digest_of(signed_text(token))}).second)
    seen_bytes_ += cached_bytes_of(token);
  return v;
}

void token_verifier::uncache_if(const std::function<bool(const seen_token&)>& matches) const {
  for (auto at = seen_.begin(); at != seen_.end();) {
    const bool is_removed = matches(at->second);
    if (is_removed) seen_bytes_ -= cached_bytes_of(at->first);
    at = is_removed ? seen_.erase(at) : std::next(at);
  }
}

bool token_verifier::lacks_key_of(const std::string& token) const {
  std::shared_ptr<const keys> known;
  {
    const lock_guard lock(mutex_);
    if (seen_.contains(token)) return false;
    known = keys_;
  }
  const auto header = header_of(parts_of(token));
  const auto id = header.is_object() ? text_at(header, "kid") : std::string();
  return !id.empty() && std::ranges::count(*known, id, &key::id) == 0;
}

verification_result token_verifier::verify_id_token(const std::string& token, const std::string& client_id, const std::string& nonce,
                                                    std::int64_t now_s) const {
  unique_lock lock(mutex_);
  const auto known = keys_;
  lock.unlock();
  auto v = check(token, *known, client_id);
  if (!v.requester) return v;
  if (auto why = validity_error(*v.requester, now_s); !why.empty()) return {nullptr, std::move(why)};
  if (text_at(v.requester->claims, "nonce") != nonce) return {nullptr, "The token belongs to another sign-in."};
  return v;
}

std::string token_verifier::revoke(const std::string& token, std::int64_t now_s) {
  const auto v = verify_credential(token, now_s);
  if (!v.requester) return {};
  const auto digest = digest_of(signed_text(token));
  const lock_guard lock(mutex_);
  revoked_.add(signed_text(token), v.requester->until_s, now_s);
  ++changes_;
  uncache_if([&](const seen_token& s) { return s.digest == digest; });
  return revocation_line(digest, v.requester->until_s);
}

void token_verifier::add_revocations(std::string_view lines, std::int64_t now_s) {
  const lock_guard lock(mutex_);
  const auto added = revoked_.add_lines(lines, now_s);
  if (added.empty()) return;
  ++changes_;
  uncache_if([&](const seen_token& s) { return added.contains(s.digest); });
}

// Sign-outs that wait for the same write share the next write.
void token_verifier::store_revocations(std::int64_t now_s) {
  const auto wanted = changes_.load();
  const lock_guard lock(storing_);
  if (stored_changes_ >= wanted) return;
  const auto included = changes_.load();
  if (settings_.store_revocations) settings_.store_revocations(revoked_.lines(now_s));
  stored_changes_ = included;
}

std::string token_verifier::validity_error(const principal& p, std::int64_t now_s) const {
  if (now_s >= p.until_s) return "The token has expired.";
  const auto from = time_at(p.claims, "nbf");
  return from && now_s + settings_.leeway_s < *from ? "The token is not valid yet." : std::string();
}

verification_result token_verifier::check(const std::string& token, const keys& known, const std::string& audience) const {
  const auto parts = parts_of(token);
  const auto header = header_of(parts);
  if (!header.is_object()) return {nullptr, "The credential is not a signed token (JWT)."};
  if (header.contains("crit")) return {nullptr, "The token has unsupported critical headers (crit)."};
  const auto algorithm = text_at(header, "alg"), id = text_at(header, "kid");
  const auto type = key_type_of(algorithm);
  if (type.empty()) return {nullptr, "The token's signature algorithm is not supported; use RS256, ES256 or EdDSA."};
  const auto fits = [&](const key& k) {
    return k.type == type && (id.empty() || k.id == id) && (k.algorithm.empty() || k.algorithm == algorithm) &&
           (k.edwards ? is_signed_by(k.edwards.get(), *parts) : is_signed_by(k.is.get(), token));
  };
  if (std::none_of(known.begin(), known.end(), fits)) return {nullptr, "The token is not signed by a known key."};

  auto claims = json_or_discarded(decoded(parts->claims).value_or(""));
  if (!claims.is_object()) return {nullptr, "The token has no claims."};
  if (text_at(claims, "iss") != settings_.issuer) return {nullptr, "The token is from another issuer."};
  if (!is_for(claims, audience)) return {nullptr, "The token is for another audience."};
  const auto until = time_at(claims, "exp");
  if (!until) return {nullptr, "The token has no expiry (exp)."};
  return {make_principal(principal_kind::user, std::move(claims), settings_.roles_claim, *until + settings_.leeway_s), {}};
}

bool revocation_list::add(std::string_view text, std::int64_t until_s, std::int64_t now_s) {
  auto digest = digest_of(text);
  const lock_guard lock(mutex_);
  return insert(std::move(digest), until_s, now_s);
}

bool revocation_list::insert(std::string digest, std::int64_t until_s, std::int64_t now_s) {
  if (until_s_.contains(digest)) return false;
  if (until_s_.size() >= std::min(purge_at_, entries_max_)) {
    std::erase_if(until_s_, [&](const auto& e) { return e.second <= now_s; });
    purge_at_ = 2 * until_s_.size();  // so that the scans cost a constant time for each entry
  }
  if (until_s_.size() >= entries_max_) until_s_.erase(std::ranges::min_element(until_s_, {}, [](const auto& e) { return e.second; }));
  until_s_.emplace(std::move(digest), until_s);
  return true;
}

bool revocation_list::has(std::string_view text) const {
  const auto digest = digest_of(text);
  const lock_guard lock(mutex_);
  return until_s_.contains(digest);
}

std::string revocation_list::lines(std::int64_t now_s) const {
  std::string all;
  const lock_guard lock(mutex_);
  for (const auto& [digest, until_s] : until_s_)
    if (until_s > now_s) all += revocation_line(digest, until_s);
  return all;
}

std::string revocation_list::digest(std::int64_t now_s) const {
  std::uint64_t sum = 0;
  const lock_guard lock(mutex_);
  for (const auto& [digest, until_s] : until_s_) {
    std::uint64_t part = 0;
    std::from_chars(digest.data(), digest.data() + 2 * sizeof part, part, 16);
    if (until_s > now_s) sum += part;
  }
  return std::to_string(sum);
}

std::unordered_set<std::string> revocation_list::add_lines(std::string_view lines, std::int64_t now_s) {
  constexpr std::size_t digits = 64;
  std::unordered_set<std::string> added;
  const lock_guard lock(mutex_);
  for (auto end = lines.find('\n'); end != std::string_view::npos && end > digits; lines.remove_prefix(end + 1), end = lines.find('\n')) {
    std::int64_t until_s = 0;
    if (std::from_chars(lines.data() + digits + 1, lines.data() + end, until_s).ec != std::errc{}) break;
    const std::string digest(lines.substr(0, digits));
    if (until_s > now_s && insert(digest, until_s, now_s)) added.insert(digest);
  }
  return added;
}

sign_in_attempt::sign_in_attempt(std::string_view secret, std::int64_t until_s, std::string_view then)
    : text_(std::string(secret) + "." + std::to_string(until_s) + "." + std::string(then)), then_(then), until_s_(until_s) {}

sign_in_attempt sign_in_attempt::begin(std::string_view then, std::int64_t now_s) {
  return {random_secret("for the sign-in"), now_s + lifetime_s, then};
}

std::optional<sign_in_attempt> sign_in_attempt::read(std::string_view text, std::int64_t now_s) {
  const auto secret = text.substr(0, text.find('.'));
  if (secret.size() != secret_digits || secret.size() == text.size()) return std::nullopt;
  const auto rest = text.substr(secret.size() + 1);
  std::int64_t until_s = 0;
  const auto parsed = std::from_chars(rest.data(), rest.data() + rest.size(), until_s);
  const auto dot = static_cast<std::size_t>(parsed.ptr - rest.data());
  if (parsed.ec != std::errc{} || dot >= rest.size() || rest[dot] != '.') return std::nullopt;
  if (until_s <= now_s || until_s > now_s + lifetime_s) return std::nullopt;
  return sign_in_attempt(secret, until_s, rest.substr(dot + 1));
}

std::string sign_in_attempt::state() const { return digest_of("state " + text_); }
std::string sign_in_attempt::nonce() const { return digest_of("nonce " + text_); }
std::string sign_in_attempt::verifier() const { return digest_of("verifier " + text_); }
std::string sign_in_attempt::challenge() const { return to_base64url(digest_bytes_of(verifier())); }

}  // namespace crema::identity
