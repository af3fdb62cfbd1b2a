// Checks signed tokens (JWT, RFC 7519), also those that answer an attempt to sign in at the issuer. docs/access.md.
//
// Only signatures that a public key can check count (RS, PS, ES, EdDSA): never "none", and never a shared secret, for which a public key
// could be taken.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "http/identity/person.hpp"
#include "http/identity/settings.hpp"

namespace crema::identity {

// What does not count any more, though its time has not come: tokens of people who have signed out. Only digests are kept, each until what
// it stands for ends by itself. Any thread.
class revocation_list {
 public:
  static constexpr std::size_t entries_max = 10'000;  ///< beyond, what would end first is forgotten first

  /// False: it was there.
  bool add(std::string_view text, std::int64_t until_s, std::int64_t now_s);
  bool has(std::string_view text) const;

 private:
  mutable std::mutex mutex_;
  std::unordered_map<std::string, std::int64_t> until_s_;  // by digest
};

/// Whether the text is a JSON Web Key Set with a public key that tokens can be checked with.
bool has_keys(const std::string& text);

class token_judge {
 public:
  /// Throws std::invalid_argument, which names the setting.
  explicit token_judge(token_settings settings);
  ~token_judge();
  token_judge(const token_judge&) = delete;
  token_judge& operator=(const token_judge&) = delete;

  /// Reads the keys again. Throws as the constructor does; then the old ones stay. Any thread.
  void reload();
  /// Any thread. A token that was seen lately costs a look into a table.
  verdict judge(const std::string& token, std::int64_t now_s) const;
  /// The answer to somebody's sign-in, for the client that asked, with the nonce that it sent. Any thread.
  verdict judge_id_token(const std::string& token, const std::string& client_id, const std::string& nonce, std::int64_t now_s) const;
  /// Its owner has signed out: it does not count any more, also in another spelling. Nothing where it does not count anyway. Any thread.
  void revoke(const std::string& token, std::int64_t now_s);

 private:
  struct key;
  using keys = std::vector<key>;
  friend bool has_keys(const std::string& text);

  static keys keys_in(const std::string& text);
  std::shared_ptr<const keys> read_keys() const;
  verdict check(const std::string& token, const keys& known, const std::string& audience) const;
  std::string why_not_now(const person& p, std::int64_t now_s) const;

  const token_settings settings_;
  mutable std::mutex mutex_;
  std::shared_ptr<const keys> keys_;
  mutable std::unordered_map<std::string, std::shared_ptr<const person>> seen_;  ///< by their tokens; none of them has ended
  revocation_list revoked_;
};

/// One attempt to sign in at the issuer (OpenID Connect). While the browser is there, it keeps the attempt's text, and nobody else does: so
/// the answer may come to another node. State, nonce and the verifier of PKCE (RFC 7636) are digests of that text, so only the browser that
/// began can end it, and all three belong to one attempt. Immutable.
class sign_in_attempt {
 public:
  static constexpr std::int64_t lasts_s = 600;

  /// `then`: where the browser goes afterwards; without a space.
  static sign_in_attempt begin(std::string_view then, std::int64_t now_s);
  /// What text() was. Nothing: it is no attempt, or too old.
  static std::optional<sign_in_attempt> read(std::string_view text, std::int64_t now_s);

  const std::string& text() const noexcept { return text_; }
  const std::string& then() const noexcept { return then_; }
  std::int64_t until_s() const noexcept { return until_s_; }

  std::string state() const;
  std::string nonce() const;
  std::string verifier() const;
  std::string challenge() const;  ///< of the verifier, by the method S256

 private:
  sign_in_attempt(std::string_view secret, std::int64_t until_s, std::string_view then);

  std::string text_, then_;
  std::int64_t until_s_;
};

}  // namespace crema::identity
