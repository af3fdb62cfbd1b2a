// Who is let in: people by their tokens, machines by API keys and certificates, operators by the management token; and what web pages may
// do (session cookie, CSRF check, CORS). docs/access.md. Any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "http/access/issuer.hpp"
#include "http/identity/machines.hpp"
#include "http/identity/person.hpp"
#include "http/identity/tokens.hpp"
#include "http/message/problem.hpp"
#include "http/settings.hpp"

namespace crema::http {

/// The cookies of a browser that signs in. The session's carries the token, so that each node of a cluster knows it, and none has to keep
/// sessions (docs/adr/0059).
inline constexpr std::string_view session_cookie = "crema-session", attempt_cookie = "crema-sign-in";
inline constexpr std::size_t cookie_bytes_max = 4096;  ///< name and value: a browser drops longer ones without a word

inline constexpr std::string_view too_long_for_a_cookie =
    "it exceeds a browser's cookie limit (4 KiB). Request a token with fewer claims; programs can send it unchanged.";

/// The value of a cookie that was sent; empty: there is none.
std::string_view cookie_value(const request& r, std::string_view name) noexcept;

/// The token that tells who sends the request: the one in Authorization, or else that of the session. Empty: there is none.
std::string_view token_of(const request& r) noexcept;
/// Only the one in Authorization.
std::string_view bearer_token(const request& r) noexcept;
/// Whether it says by something who sends it, or signs in: to try that costs more than to ask.
bool tries_to_prove(const request& r) noexcept;

/// The header line that begins the session. Nothing: the token is too long for a cookie. `path`: below which the browser sends it.
std::optional<std::string> begin_session(std::string_view token, std::string_view path);
/// The same for a device, whose cookie outlasts the browser's process.
std::string begin_device_session(std::string_view token, std::string_view path);
std::string end_session(std::string_view path);
/// Of an attempt to sign in at the issuer, whose site the browser comes back from. 0 seconds: it ends. Nothing: it is too long.
std::optional<std::string> attempt_line(std::string_view text, std::string_view path, std::int64_t lasts_s);

/// Browsers add the session's cookie by themselves, so it alone proves no wish to change anything: the header `Crema-Page: 1` does.
/// No page of another origin can send it, unless it is allowed to. Nothing: it is there, or the request changes nothing.
std::optional<problem> check_csrf(const request& r);

/// Cross-origin resource sharing (CORS): which web pages of other origins may read this server's answers. Off where no origin is listed.
class cross_origin {
 public:
  /// The settings outlive it.
  explicit cross_origin(const server_settings& settings);

  /// What a browser asks before it sends a page's request: 204 for a page that may, nothing for any other request. It comes without
  /// credentials, so it is answered before anything asks for some; whether the path takes the method is told by the request itself.
  std::optional<response> preflight(const request& r) const;
  /// Appends the lines that belong to every answer.
  void append_lines(std::string& head, const request& r) const;

 private:
  bool allows(std::string_view origin) const noexcept;

  const server_settings& settings_;
  bool any_;
};

/// What acts on a node has to say that it brings JSON, also without a body: no form can, and no page without asking first.
std::optional<problem> refuse_form(const request& r);

/// Who may manage this node. With a token: any client that sends it. Without one: a program on this machine, and no web page that is open
/// on it.
///
/// A browser sends a page's requests to any address, so a peer of this machine alone proves nothing. A page of another origin is told by
/// Origin and Sec-Fetch-Site, which no page can leave out or choose; a page whose own name was made to mean this machine (DNS rebinding)
/// by Host, which carries that name.
class management_guard {
 public:
  /// An empty token: there is none.
  explicit management_guard(std::string token) : token_(std::make_shared<const std::string>(std::move(token))) {}

  /// Replaces the token: the next request is held to this one. Any thread.
  void set_token(std::string token);

  /// Whether the request brings the token; false where there is none.
  bool knows(const request& r) const;
  /// Why this request may not manage; nothing: it may.
  std::optional<problem> refuse(const request& r) const;

 private:
  std::shared_ptr<const std::string> token() const;

  mutable std::mutex mutex_;
  std::shared_ptr<const std::string> token_;
};

using person_ptr = std::shared_ptr<const identity::person>;  ///< null: nobody is asked for an identity

/// The guest whose key the request has, or why that is no key.
std::variant<person_ptr, problem> admit_guest(const request& r);

/// All systems of a server have the same one.
class doorkeeper {
 public:
  /// Throws std::invalid_argument, which names the setting.
  explicit doorkeeper(const server_settings& settings, issuer_link link = {});

  bool asks() const noexcept { return judge_ != nullptr || machines_ != nullptr || has_devices_; }
  /// Who sends the request, or why the sender is not let in.
  std::variant<person_ptr, problem> admit(const request& r) const;
  /// Who has this token or API key, which must not be empty, or why it does not count. Only where somebody is asked.
  std::variant<person_ptr, problem> admit(std::string_view token, timestamp now) const;
  /// From now on this token does not count here. An API key goes on to: it is a program's.
  void sign_out(std::string_view token, timestamp now);

  /// Where people can sign in by a browser; null: nowhere.
  const std::shared_ptr<const issuer_client>& issuer() const noexcept { return issuer_; }
  /// True once for each attempt.
  bool use(const identity::sign_in_attempt& attempt, timestamp now) { return used_.add(attempt.text(), attempt.until_s(), now.ms / 1000); }
  struct issued {
    std::string token;
    person_ptr who;
  };
  /// Which of the tokens that the issuer gave for this attempt counts here: the one for access if it does, as that has the roles with most
  /// issuers, or else the other.
  std::variant<issued, problem> choose(const issuer_client::tokens& given, const identity::sign_in_attempt& attempt, timestamp now) const;

  /// Reads keys and machines again. Throws as the constructor does; then the old ones stay.
  void reload();
  /// For the audit log: who sends the request, as its token says. Empty: not known.
  std::string name_of_caller(const request& r) const;

  management_guard management;

 private:
  const bool has_devices_;
  const std::unique_ptr<identity::token_judge> judge_;      // null: no token counts
  const std::unique_ptr<identity::machine_list> machines_;  // null: there are none
  const std::shared_ptr<const issuer_client> issuer_;
  identity::revocation_list used_;  // attempts to sign in
};

}  // namespace crema::http
