// The issuer of tokens as people sign in there by a browser: OpenID Connect's authorization code with PKCE. Asks nobody but through its
// port; app/commands/issuer.* puts the network behind it.
//
// What the issuer says of itself is asked for each time: nothing has to be kept fresh, and a browser is not sent to one that is away.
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
struct issuer_answer {
  unsigned status = 0;
  std::string trouble;  ///< why there is none; empty: there is one
  std::string body;
};
/// Carries out a request without waiting for it. `done` is called once, on any thread, and must not throw.
using issuer_link = std::function<void(issuer_request, std::function<void(const issuer_answer&)> done)>;

class issuer_client : public std::enable_shared_from_this<issuer_client> {
 public:
  template <class T>
  using taker = std::function<void(std::variant<T, problem>)>;  ///< on any thread; must not throw

  issuer_client(std::string url, identity::sign_in_settings settings, issuer_link link)
      : url_(std::move(url)), settings_(std::move(settings)), link_(std::move(link)) {}

  const std::string& client_id() const noexcept { return settings_.client_id; }
  /// The page on which somebody signs in. `back`: where the issuer sends the browser afterwards.
  void find_page(const identity::sign_in_attempt& attempt, const std::string& back, const taker<std::string>& done) const;
  struct tokens {
    std::string id, access;  ///< as they came; nothing is checked
  };
  /// What the code is worth, which counts once. `back`: as above.
  void redeem(const std::string& code, const identity::sign_in_attempt& attempt, const std::string& back, const taker<tokens>& done) const;

 private:
  /// The URL that the issuer's description has under this name.
  void find_endpoint(const char* name, const taker<std::string>& done) const;

  const std::string url_;
  const identity::sign_in_settings settings_;
  const issuer_link link_;
};

}  // namespace crema::http
