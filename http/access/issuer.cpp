#include "http/access/issuer.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include <crema/external/http_message.hpp>
#include <crema/external/signature.hpp>
#include "core/base/telemetry/log.hpp"
#include "core/encoding/json.hpp"
#include "http/identity/principal.hpp"

namespace crema::http {

namespace {

using nlohmann::json;

// The URL will be copied into a Location header, so it must contain only visible ASCII characters.
bool is_plain_url(std::string_view text) {
  return (text.starts_with("https://") || text.starts_with("http://")) &&
         std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c < '\x7f'; });
}

problem no_answer(const std::string& url, const std::string& why) {
  telemetry::log(telemetry::level::warn, "a user cannot sign in, because the token issuer gave no usable response",
                 {{"url", url}, {"why", why}});
  return {problem_code::issuer_unavailable, {}, {}, 5000};
}

}  // namespace

void issuer_client::find_endpoint(const char* name, const result_callback<std::string>& done) const {
  const auto base = std::string_view(url_).substr(0, url_.ends_with('/') ? url_.size() - 1 : url_.size());
  const auto url = std::string(base) + "/.well-known/openid-configuration";
  to_issuer_({url}, [self = shared_from_this(), name, url, done](const issuer_response& a) {
    if (!a.failure_reason.empty()) return done(no_answer(url, a.failure_reason));
    const auto document = json_or_discarded(a.body);
    if (a.status != 200 || !document.is_object())
      return done(no_answer(url, "status " + std::to_string(a.status) + ", or a body that is not a JSON object"));
    if (identity::text_at(document, "issuer") != self->url_)
      return done(no_answer(url, "the issuer named in the OpenID Connect discovery document differs from security.issuer"));
    auto endpoint = identity::text_at(document, name);
    if (!is_plain_url(endpoint)) return done(no_answer(url, std::string("the OpenID Connect discovery document has no valid ") + name));
    done(std::move(endpoint));
  });
}

void issuer_client::find_sign_in_url(const identity::sign_in_attempt& attempt, const std::string& back,
                                     const result_callback<std::string>& done) const {
  auto asked = form_encoded({{"response_type", "code"},
                             {"client_id", settings_.client_id},
                             {"redirect_uri", back},
                             {"scope", settings_.scopes},
                             {"state", attempt.state()},
                             {"nonce", attempt.nonce()},
                             {"code_challenge", attempt.challenge()},
                             {"code_challenge_method", "S256"}});
  find_endpoint("authorization_endpoint", [asked = std::move(asked), done](std::variant<std::string, problem> found) {
    if (auto* const page = std::get_if<std::string>(&found)) page->append(page->find('?') == std::string::npos ? "?" : "&").append(asked);
    done(std::move(found));
  });
}

void issuer_client::redeem(const std::string& code, const identity::sign_in_attempt& attempt, const std::string& back,
                           const result_callback<tokens>& done) const {
  std::vector<std::pair<std::string, std::string>> fields{
      {"grant_type", "authorization_code"}, {"code", code}, {"redirect_uri", back}, {"code_verifier", attempt.verifier()}};
  issuer_request r;
  if (settings_.client_secret.empty())
    fields.emplace_back("client_id", settings_.client_id);
  else  // a client with a secret uses HTTP Basic authentication (RFC 6749, 2.3.1)
    r.authorization = "Basic " + base64(percent_encoded(settings_.client_id) + ":" + percent_encoded(settings_.client_secret));
  r.form = form_encoded(fields);
  find_endpoint("token_endpoint", [self = shared_from_this(), r = std::move(r), done](std::variant<std::string, problem> found) mutable {
    if (auto* const away = std::get_if<problem>(&found)) return done(std::move(*away));
    r.url = std::get<std::string>(std::move(found));
    const auto url = r.url;
    self->to_issuer_(std::move(r), [url, done](const issuer_response& a) {
      if (a.is_temporary_error) return done(no_answer(url, a.failure_reason.empty() ? std::to_string(a.status) : a.failure_reason));
      const auto document = json_or_discarded(a.body);
      if (a.status != 200 || !document.is_object()) {
        const auto why = document.is_object() ? identity::text_at(document, "error") : std::string();
        telemetry::log(telemetry::level::warn, "a sign-in failed, because the token issuer rejected its authorization code",
                       {{"url", url}, {"status", std::to_string(a.status)}, {"why", why}});
        return done(
            unauthorized("The token issuer rejected the authorization code of this sign-in. A code is valid only once. Sign in again."));
      }
      done(tokens{identity::text_at(document, "id_token"), identity::text_at(document, "access_token")});
    });
  });
}

}  // namespace crema::http
