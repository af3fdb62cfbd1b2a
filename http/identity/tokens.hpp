// Verifies signed tokens (JWT, RFC 7519), including the ID tokens of a sign-in. docs/how-to/sign-in.md.
//
// Accepts only public-key signatures (RS, PS, ES, EdDSA). Rejects "none", and shared-secret algorithms, for which a public key could be
// misused as the secret.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "http/identity/principal.hpp"
#include "http/identity/settings.hpp"

namespace crema::identity {

// Revoked, unexpired credentials, such as the tokens of signed-out users. Stores only digests, each until expiry. Thread-safe.
class revocation_list {
 public:
  /// A list that has `entries_max` entries evicts the entry that expires first, which makes that credential valid again. So only a list
  /// that unauthenticated clients can fill should have a limit.
  explicit revocation_list(std::size_t entries_max = SIZE_MAX) : entries_max_(entries_max) {}

  /// Revokes the credential `text` until `until_s`. Returns false if it was already revoked.
  bool add(std::string_view text, std::int64_t until_s, std::int64_t now_s);
  bool has(std::string_view text) const;

  // Returns the unexpired entries, for other nodes. Each line has an entry's digest, a space, and its expiry in seconds since 1970.
  std::string lines(std::int64_t now_s) const;
  /// Returns a checksum of the unexpired entries. Two nodes with the same entries get the same checksum.
  std::string digest(std::int64_t now_s) const;
  /// Adds the entries that lines() has returned on another node, up to the first malformed line. Returns the digests that were new.
  std::unordered_set<std::string> add_lines(std::string_view lines, std::int64_t now_s);

 private:
  bool insert(std::string digest, std::int64_t until_s, std::int64_t now_s) REQUIRES(mutex_);

  const std::size_t entries_max_;
  mutable mutex mutex_;
  std::size_t purge_at_ GUARDED_BY(mutex_) = 0;                               // the size at which the expired entries are removed next
  std::unordered_map<std::string, std::int64_t> until_s_ GUARDED_BY(mutex_);  // each entry's expiry, by its digest
};

/// Whether the text is a JSON Web Key Set with a public key that tokens can be checked with.
bool has_keys(const std::string& text);

class token_verifier {
 public:
  /// Reads the keys. If they are invalid, throws std::invalid_argument with a message that names the setting.
  explicit token_verifier(token_settings settings);
  ~token_verifier();
  token_verifier(const token_verifier&) = delete;
  token_verifier& operator=(const token_verifier&) = delete;

  /// Reads the keys again. If they are invalid, throws std::invalid_argument and keeps the previous keys. Thread-safe.
  void reload();
  /// Returns the token's principal, or the reason why the token is rejected. Recently verified tokens are cached. Thread-safe.
  verification_result verify_credential(const std::string& token, std::int64_t now_s) const;
  /// Whether the token names a key id that is not known. Thread-safe.
  bool lacks_key_of(const std::string& token) const;
  /// Verifies the ID token of a sign-in against the client id and nonce. Thread-safe.
  verification_result verify_id_token(const std::string& token, const std::string& client_id, const std::string& nonce,
                                      std::int64_t now_s) const;
  /// Revokes a token at sign-out, whichever encoding its signature has. Returns the line to send to other nodes (see
  /// revocation_list::lines), or an empty string if the token is invalid. Thread-safe.
  std::string revoke(const std::string& token, std::int64_t now_s);
  /// Adds the revocations that another node has sent; see revocation_list::add_lines. Thread-safe.
  void add_revocations(std::string_view lines, std::int64_t now_s);
  /// Makes all revocations so far durable. It blocks, and throws if they cannot be stored; a later call then tries again. Thread-safe.
  void store_revocations(std::int64_t now_s);
  bool has_unstored_revocations() const noexcept { return stored_changes_ != changes_; }
  /// Whether other nodes may have revocations from the time when this node was down. While this is true, admit no token.
  bool is_behind() const noexcept { return is_behind_; }
  void set_behind(bool is_behind) noexcept { is_behind_ = is_behind; }
  const revocation_list& revoked() const noexcept { return revoked_; }

 private:
  struct key;
  using keys = std::vector<key>;
  friend bool has_keys(const std::string& text);

  static keys keys_in(const std::string& text);
  std::shared_ptr<const keys> read_keys() const;
  verification_result check(const std::string& token, const keys& known, const std::string& audience) const;
  std::string validity_error(const principal& p, std::int64_t now_s) const;

  const token_settings settings_;
  mutable mutex mutex_;
  std::shared_ptr<const keys> keys_ GUARDED_BY(mutex_);
  struct seen_token {
    std::shared_ptr<const principal> requester;
    std::string digest;  ///< the digest under which revoked_ would list the token
  };
  void uncache_if(const std::function<bool(const seen_token&)>& matches) const REQUIRES(mutex_);
  /// The cache of verified tokens. A token is removed from it when it is revoked.
  mutable std::unordered_map<std::string, seen_token> seen_ GUARDED_BY(mutex_);
  mutable std::size_t seen_bytes_ GUARDED_BY(mutex_) = 0;
  revocation_list revoked_;
  // How often revoked_ has grown, and how many of these changes are durable.
  std::atomic<std::uint64_t> changes_ = 0, stored_changes_ = 0;
  std::atomic<bool> is_behind_ = false;
  mutex storing_;  // held while storing, so that an older list cannot replace a newer one
};

/// One OpenID Connect sign-in attempt. Only the browser stores the attempt's text, so any node can handle the callback. The state, nonce
/// and PKCE verifier (RFC 7636) are digests of that text, which binds all three to one attempt and to the browser that started it.
/// Immutable.
class sign_in_attempt {
 public:
  static constexpr std::int64_t lifetime_s = 600;

  /// Starts a new attempt. `then` is the path to which the browser goes after the sign-in. It must not contain a space.
  static sign_in_attempt begin(std::string_view then, std::int64_t now_s);
  /// Parses the output of text(). Returns nullopt if it is invalid or expired.
  static std::optional<sign_in_attempt> read(std::string_view text, std::int64_t now_s);

  const std::string& text() const noexcept { return text_; }
  const std::string& then() const noexcept { return then_; }
  std::int64_t until_s() const noexcept { return until_s_; }

  std::string state() const;
  std::string nonce() const;
  std::string verifier() const;
  std::string challenge() const;  ///< the PKCE challenge for verifier(), by the method S256

 private:
  sign_in_attempt(std::string_view secret, std::int64_t until_s, std::string_view then);

  std::string text_, then_;
  std::int64_t until_s_;
};

}  // namespace crema::identity
