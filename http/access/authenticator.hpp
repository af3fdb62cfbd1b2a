// Authentication: users by token, machines by API key or certificate, operators by the management token. Also browser security: the session
// cookie, CSRF check and CORS. docs/access.md. Thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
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

/// The sign-in cookies. The session cookie carries the token itself, so any node can verify it and none stores sessions (docs/adr/0059).
inline constexpr std::string_view session_cookie = "crema-session", attempt_cookie = "crema-sign-in";
inline constexpr std::size_t cookie_bytes_max = 4096;  ///< name and value: a browser silently drops longer ones

inline constexpr std::string_view too_long_for_a_cookie =
    "it exceeds a browser's cookie limit (4 KiB). Request a token with fewer claims; programs can send it unchanged.";

/// The value of a cookie that was sent; empty: there is none.
std::string_view cookie_value(const request& r, std::string_view name) noexcept;

/// The request's token: from the Authorization header, or else from the session cookie. Empty if there is none.
std::string_view token_of(const request& r) noexcept;
/// The token from the Authorization header only.
std::string_view bearer_token(const request& r) noexcept;
/// Whether the request carries credentials or signs in.
bool presents_credentials(const request& r) noexcept;

/// The Set-Cookie line that starts a session, or nullopt if the token is too long for a cookie. `path`: the cookie's Path.
std::optional<std::string> begin_session(std::string_view token, std::string_view path);
/// The same for a stored session, whose cookie outlasts the browser's process.
std::string begin_lasting_session(std::string_view token, std::string_view path);
std::string end_session(std::string_view path);
/// The Set-Cookie line for a sign-in attempt at the issuer. A lifetime of 0 deletes the cookie. Returns nullopt if it is too long.
std::optional<std::string> attempt_line(std::string_view text, std::string_view path, std::int64_t lasts_s);

/// CSRF check. Browsers attach the session cookie automatically, so a change also needs the header `Crema-Page: 1`, which other origins can
/// send only if CORS allows it. Returns nullopt if the header is present or the request is read-only.
std::optional<problem> check_csrf(const request& r);

/// Cross-origin resource sharing (CORS): which web pages of other origins may read this server's answers. Off where no origin is listed.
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

/// Management requests must declare a JSON content type, even without a body. HTML forms cannot, and scripts need a preflight.
std::optional<problem> reject_form(const request& r);

/// For a node without sign-in, where every client is a manager: refuses a request from another machine, through a proxy, or for a foreign
/// host name (DNS rebinding), unless the settings allow it.
std::optional<problem> refuse_foreign_request(const request& r, const server_settings& settings);

/// Authorizes management requests. If a token is set, admits any client that sends it. Otherwise admits local programs, but not web pages
/// open on this machine.
///
/// A browser sends a page's requests to any address, so a local peer address proves nothing. Cross-origin pages are detected by Origin and
/// Sec-Fetch-Site, which a page cannot omit or forge. DNS rebinding is detected by the Host header.
class management_guard {
 public:
  /// An empty token: there is none.
  explicit management_guard(std::string token) : token_(std::make_shared<const std::string>(std::move(token))) {}

  /// Replaces the token for all later requests. Thread-safe.
  void set_token(std::string token);

  /// Whether the request carries the token; false if none is set.
  bool knows(const request& r) const;
  /// The reason to deny management access, or nullopt to allow it.
  std::optional<problem> refuse(const request& r) const;

 private:
  std::shared_ptr<const std::string> token() const;

  mutable mutex mutex_;
  std::shared_ptr<const std::string> token_ GUARDED_BY(mutex_);
};

using principal_ptr = std::shared_ptr<const identity::principal>;  ///< null: authentication is off

/// The authenticator, shared by all systems of a server.
class authenticator {
 public:
  /// Throws std::invalid_argument, which names the setting.
  explicit authenticator(const server_settings& settings, issuer_transport to_issuer = {});

  bool asks() const noexcept { return verifier_ != nullptr || machines_ != nullptr || sessions_ != nullptr; }
  /// Returns the request's principal, or why authentication failed.
  std::variant<principal_ptr, problem> admit(const request& r) const;
  /// Returns the principal of a non-empty token or API key, or why it is invalid. Requires authentication to be on.
  std::variant<principal_ptr, problem> admit(std::string_view token, timestamp now) const;
  /// Whether the issuer may have published the token's key since the keys were fetched.
  bool lacks_key_of(std::string_view token) const { return refresh_keys && verifier_->lacks_key_of(std::string(token)); }
  /// Null if tokens are not accepted.
  const std::shared_ptr<identity::token_verifier>& tokens() const noexcept { return verifier_; }

  /// The issuer for browser sign-in, or null.
  const std::shared_ptr<const issuer_client>& issuer() const noexcept { return issuer_; }
  /// True once for each attempt.
  bool use(const identity::sign_in_attempt& attempt, timestamp now) { return used_.add(attempt.text(), attempt.until_s(), now.ms / 1000); }
  struct issued {
    std::string token;
    principal_ptr requester;
  };
  /// Selects the session token from the issuer's response: the access token if it is valid here, since most issuers put the roles there;
  /// otherwise the ID token.
  std::variant<issued, problem> choose(const issuer_client::tokens& given, const identity::sign_in_attempt& attempt, timestamp now) const;

  /// Reads keys and machines again. Throws as the constructor does; then the old ones stay.
  void reload();
  /// The caller's name from its token, for the audit log. Empty if unknown.
  std::string name_of_caller(const request& r) const;

  management_guard management;
  const decltype(identity::token_settings::refresh_keys) refresh_keys;

 private:
  const std::shared_ptr<const session_store> sessions_;
  const std::shared_ptr<identity::token_verifier> verifier_;  // null: tokens are not accepted
  const std::unique_ptr<identity::machine_list> machines_;    // null: there are none
  const std::shared_ptr<const issuer_client> issuer_;
  identity::revocation_list used_;  // attempts to sign in
};

}  // namespace crema::http
