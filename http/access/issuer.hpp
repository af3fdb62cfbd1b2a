// Browser sign-in at the token issuer: OpenID Connect's authorization code flow with PKCE. The handlers in handlers/sign_in.cpp call it.
// All I/O goes through an issuer_transport, which app/commands/issuer.* implements.
//
// The issuer's discovery document is fetched for every sign-in. So there is no cache to refresh, and a browser is not redirected to an
// issuer that is down.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "http/identity/settings.hpp"
#include "http/identity/tokens.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

struct issuer_request {
  std::string url;
  std::string form = {};           ///< the form data of a POST; empty for a GET
  std::string authorization = {};  ///< the value of the Authorization header; empty to omit the header
};
struct issuer_response {
  unsigned status = 0;
  std::string failure_reason;  ///< why no response arrived; empty if a response arrived
  std::string body;
  bool is_temporary_error = false;  ///< the issuer is unreachable or busy, so the response says nothing about the request
};
/// Sends a request to the issuer, and returns without waiting. `done` is called once, on any thread, and must not throw.
using issuer_transport = std::function<void(issuer_request, std::function<void(const issuer_response&)> done)>;

class issuer_client : public std::enable_shared_from_this<issuer_client> {
 public:
  template <class T>
  using result_callback = std::function<void(std::variant<T, problem>)>;  ///< called on any thread; must not throw

  issuer_client(std::string url, identity::sign_in_settings settings, issuer_transport to_issuer)
      : url_(std::move(url)), settings_(std::move(settings)), to_issuer_(std::move(to_issuer)) {}

  const std::string& client_id() const noexcept { return settings_.client_id; }
  /// Finds the URL of the issuer's sign-in page for this attempt. `back` is the redirect URI, to which the issuer sends the browser
  /// afterwards.
  void find_sign_in_url(const identity::sign_in_attempt& attempt, const std::string& back, const result_callback<std::string>& done) const;
  struct tokens {
    std::string id, access;  ///< the ID token and the access token, not yet verified
  };
  /// Exchanges the single-use authorization code for tokens. `back` must be the redirect URI that was passed to find_sign_in_url().
  void redeem(const std::string& code, const identity::sign_in_attempt& attempt, const std::string& back,
              const result_callback<tokens>& done) const;

 private:
  /// Looks up the named URL in the issuer's discovery document.
  void find_endpoint(const char* name, const result_callback<std::string>& done) const;

  const std::string url_;
  const identity::sign_in_settings settings_;
  const issuer_transport to_issuer_;
};

}  // namespace crema::http
