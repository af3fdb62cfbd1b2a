// Browser sign-in at the token issuer: OpenID Connect's authorization code flow with PKCE. All I/O goes through a port, which
// app/commands/issuer.* implements.
//
// The issuer's discovery document is fetched each time. So no cache needs refreshing, and no browser is sent to an issuer that is down.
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
  std::string form = {};           ///< what is posted; empty: it is a GET
  std::string authorization = {};  ///< the header's value; empty: none
};
struct issuer_response {
  unsigned status = 0;
  std::string failure_reason;  ///< why there is no response; empty if there is one
  std::string body;
};
/// Carries out a request without waiting for it. `done` is called once, on any thread, and must not throw.
using issuer_transport = std::function<void(issuer_request, std::function<void(const issuer_response&)> done)>;

class issuer_client : public std::enable_shared_from_this<issuer_client> {
 public:
  template <class T>
  using result_callback = std::function<void(std::variant<T, problem>)>;  ///< on any thread; must not throw

  issuer_client(std::string url, identity::sign_in_settings settings, issuer_transport to_issuer)
      : url_(std::move(url)), settings_(std::move(settings)), to_issuer_(std::move(to_issuer)) {}

  const std::string& client_id() const noexcept { return settings_.client_id; }
  /// Finds the URL of the sign-in page. `back`: the redirect URI.
  void find_page(const identity::sign_in_attempt& attempt, const std::string& back, const result_callback<std::string>& done) const;
  struct tokens {
    std::string id, access;  ///< as they came; nothing is checked
  };
  /// Exchanges the single-use authorization code for tokens. `back`: the redirect URI.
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
