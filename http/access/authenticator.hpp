// Authenticates requests: users by token, machines by API key or client certificate, and operators by the management token. This file also
// has the protections for browsers: the session cookie, the CSRF check and CORS. See docs/how-to/sign-in.md.
//
// HTTP sessions, handlers and the Kafka listener call it, on any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "core/base/process/mutex.hpp"
#include "http/access/issuer.hpp"
#include "http/identity/machines.hpp"
#include "http/identity/principal.hpp"
#include "http/identity/tokens.hpp"
#include "http/message/problem.hpp"
#include "http/settings.hpp"

namespace crema::http {

/// The names of the sign-in cookies. The session cookie carries the token itself, so any node can verify the cookie, and no node needs its
/// own table of sessions (ADR 59).
inline constexpr std::string_view session_cookie = "crema-session", attempt_cookie = "crema-sign-in";
/// The size limit for a cookie's name and value together. Browsers silently drop larger cookies.
inline constexpr std::size_t cookie_bytes_max = 4096;

/// A longer token continues in the cookies crema-session-2, -3 and -4. Entra ID issues tokens of about 11 KB.
inline constexpr std::size_t session_cookies_max = 4;

inline constexpr std::string_view too_long_for_a_cookie =
    "the token does not fit into the session's cookies (16 KB). Request a token with fewer claims; programs can send it unchanged.";

/// Returns the value of the request's cookie `name`, or an empty string if the request has no such cookie.
std::string_view cookie_value(const request& r, std::string_view name) noexcept;

/// Appends the continuations of the session cookie to that cookie, so that it has the whole token.
void join_session_cookies(request& r);

/// The request's token: from the Authorization header, or else from the session cookie. Empty if there is none.
std::string_view token_of(const request& r) noexcept;
/// Returns the token in the Authorization header, or an empty string. Ignores the session cookie.
std::string_view bearer_token(const request& r) noexcept;
/// Whether the request carries credentials, or is part of a sign-in (a request for /session or /session/callback).
bool presents_credentials(const request& r) noexcept;

/// Returns the Set-Cookie lines that start a session, or nullopt if the token is too long for them. `path` is the cookie's Path.
std::optional<std::string> begin_session(std::string_view token, std::string_view path);
/// Returns the Set-Cookie lines that start a sign-in session whose state is stored in an aggregate (see session_store.hpp). The cookie is
/// persistent: it survives a restart of the browser.
std::string begin_persistent_session(std::string_view token, std::string_view path);
/// Returns the Set-Cookie lines that delete the session cookies.
std::string end_session(std::string_view path);
/// Returns the Set-Cookie line that stores a sign-in attempt in the browser while the user is at the issuer's page. A lifetime of 0 deletes
/// the cookie. Returns nullopt if `text` is too long for a cookie.
std::optional<std::string> attempt_cookie_line(std::string_view text, std::string_view path, std::int64_t lifetime_s);

/// CSRF check. Browsers attach the session cookie automatically, so a change also needs the header `Crema-Page: 1`, which other origins can
/// send only if CORS allows it. Returns nullopt if the header is present or the request is read-only.
std::optional<problem> check_csrf(const request& r);

/// Cross-origin resource sharing (CORS): decides which web pages of other origins may read this server's responses. CORS is off if
/// http.corsOrigins is empty.
class cross_origin {
 public:
  /// `settings` must outlive this object.
  explicit cross_origin(const server_settings& settings);

  /// Returns 204 for a preflight request from an allowed origin, and nullopt for any other request. Preflights carry no credentials, so
  /// this runs before authentication. The method is checked on the actual request.
  std::optional<response> preflight(const request& r) const;
  /// Appends the CORS headers that every response needs.
  void append_lines(std::string& head, const request& r) const;

 private:
  bool allows(std::string_view origin) const noexcept;

  const server_settings& settings_;
  bool any_;
};

/// Protects a node that has no authentication, and therefore gives every client the role "manager" (full access). Rejects a request of
/// another machine or user, through a proxy, with a foreign host name (DNS rebinding), or from a web page of another origin, unless the
/// settings allow it. `is_for_page` says that the request is for the web UI's files, which have no data, so that any site may link to them.
std::optional<problem> reject_foreign_request(const request& r, const server_settings& settings, bool is_for_page = false);

/// Protects a node that has authentication. A browser shows its client certificate for the requests of any site, so a change that comes
/// with a certificate is rejected if it is from a web page that http.corsOrigins does not list.
std::optional<problem> reject_foreign_change(const request& r, const server_settings& settings);

/// Authorizes management requests. If http.managementToken is set, the guard admits every client that sends the token. Otherwise it admits
/// the requests that reject_foreign_request() admits with the default settings, whatever the node's settings are.
class management_guard {
 public:
  /// An empty `token` means that no management token is set.
  explicit management_guard(std::string token) : token_(std::make_shared<const std::string>(std::move(token))) {}

  /// Replaces the token for all later requests. Thread-safe.
  void set_token(std::string token);

  /// Whether the request carries the management token. Always false if no management token is set.
  bool carries_token(const request& r) const;
  /// The reason to deny management access, or nullopt to allow it.
  std::optional<problem> reject(const request& r) const;

 private:
  std::shared_ptr<const std::string> token() const;

  mutable mutex mutex_;
  std::shared_ptr<const std::string> token_ GUARDED_BY(mutex_);
};

/// An authenticated client. The pointer is null if authentication is off.
using principal_ptr = std::shared_ptr<const identity::principal>;

/// Verifies the credentials of requests. All systems of a server share one authenticator.
class authenticator {
 public:
  /// Throws std::invalid_argument if a setting is invalid. The exception's message names the setting.
  /// `roles` are those that a machine may have.
  explicit authenticator(const server_settings& settings, issuer_transport to_issuer = {}, const std::set<std::string>& roles = {});

  /// Whether authentication is on, that is, whether tokens, machines or stored sessions are configured.
  bool requires_credentials() const noexcept { return verifier_ != nullptr || machines_ != nullptr || sessions_ != nullptr; }
  /// Returns the request's principal, or why authentication failed.
  std::variant<principal_ptr, problem> admit(const request& r) const;
  /// Returns the principal of a non-empty token or API key, or why it is rejected. The problem is `stopped` if this node cannot tell yet
  /// whether the token was revoked. Requires authentication to be on.
  std::variant<principal_ptr, problem> admit(std::string_view token, timestamp now) const;
  /// Whether the token names an unknown signing key, and this node can fetch the token issuer's keys again. The issuer may have published
  /// the unknown key since the last fetch.
  bool lacks_key_of(std::string_view token) const { return refresh_keys && verifier_->lacks_key_of(std::string(token)); }
  /// Returns the verifier of tokens, or null if this node does not accept tokens.
  const std::shared_ptr<identity::token_verifier>& tokens() const noexcept { return verifier_; }

  /// Returns the client for the OpenID Connect issuer at which browsers sign in. Null if browser sign-in is not configured.
  const std::shared_ptr<const issuer_client>& issuer() const noexcept { return issuer_; }
  /// Marks the sign-in attempt as used. Returns false if it was used before, so that a callback cannot be replayed at this node.
  bool consume_attempt(const identity::sign_in_attempt& attempt, timestamp now) {
    return used_.add(attempt.text(), attempt.until_s(), now.ms / 1000);
  }
  struct issued {
    std::string token;
    principal_ptr requester;
  };
  /// Selects the session token from the issuer's response: the access token if it is valid here, since most issuers put the roles there;
  /// otherwise the ID token.
  std::variant<issued, problem> choose_session_token(const issuer_client::tokens& given, const identity::sign_in_attempt& attempt,
                                                     timestamp now) const;

  /// Reloads the file of token signing keys and the file of machine clients (security.machinesFile). If a file is invalid, throws
  /// std::invalid_argument and keeps using that file's previous contents.
  void reload();
  /// The caller's name from its token, for the audit log. Empty if unknown.
  std::string name_of_caller(const request& r) const;

  management_guard management;
  const decltype(identity::token_settings::refresh_keys) refresh_keys;

 private:
  const std::shared_ptr<const session_store> sessions_;
  const std::shared_ptr<identity::token_verifier> verifier_;  // null if tokens are not accepted
  const std::unique_ptr<identity::machine_list> machines_;    // null if security.machinesFile is not set
  const std::shared_ptr<const issuer_client> issuer_;
  identity::revocation_list used_{10'000};  // the sign-in attempts that have been used
};

}  // namespace crema::http
