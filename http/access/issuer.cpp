#include "http/access/issuer.hpp"

#include <algorithm>
#include <boost/url/encode.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "core/base/telemetry/log.hpp"
#include "core/encoding/json.hpp"
#include "http/identity/digest.hpp"
#include "http/identity/principal.hpp"

namespace crema::http {

namespace {

using nlohmann::json;

std::string encoded(std::string_view text) {
  return boost::urls::encode(boost::core::string_view(text.data(), text.size()), boost::urls::unreserved_chars);
}

std::string form_of(const std::vector<std::pair<const char*, std::string>>& fields) {
  std::string form;
  for (const auto& [name, value] : fields) form.append(form.empty() ? "" : "&").append(name).append("=").append(encoded(value));
  return form;
}

// It goes into a header.
bool is_plain_url(std::string_view text) {
  return (text.starts_with("https://") || text.starts_with("http://")) &&
         std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c < '\x7f'; });
}

problem no_answer(const std::string& url, const std::string& why) {
  telemetry::log(telemetry::level::warn, "sign-in at the issuer is unavailable", {{"url", url}, {"why", why}});
  return {problem_code::issuer_unavailable, {}, {}, 5000};
}

}  // namespace

void issuer_client::find_endpoint(const char* name, const result_callback<std::string>& done) const {
  const auto base = std::string_view(url_).substr(0, url_.ends_with('/') ? url_.size() - 1 : url_.size());
  const auto url = std::string(base) + "/.well-known/openid-configuration";
  to_issuer_({url}, [self = shared_from_this(), name, url, done](const issuer_response& a) {
    if (!a.failure_reason.empty()) return done(no_answer(url, a.failure_reason));
    const auto said = json_or_discarded(a.body);
    if (a.status != 200 || !said.is_object()) return done(no_answer(url, "status " + std::to_string(a.status) + ", or no JSON"));
    if (identity::text_at(said, "issuer") != self->url_) return done(no_answer(url, "its issuer differs from security.issuer"));
    auto endpoint = identity::text_at(said, name);
    if (!is_plain_url(endpoint)) return done(no_answer(url, std::string("it has no ") + name));
    done(std::move(endpoint));
  });
}

void issuer_client::find_page(const identity::sign_in_attempt& attempt, const std::string& back,
                              const result_callback<std::string>& done) const {
  auto asked = form_of({{"response_type", "code"},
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
  std::vector<std::pair<const char*, std::string>> fields{
      {"grant_type", "authorization_code"}, {"code", code}, {"redirect_uri", back}, {"code_verifier", attempt.verifier()}};
  issuer_request r;
  if (settings_.client_secret.empty())
    fields.emplace_back("client_id", settings_.client_id);
  else  // RFC 6749, 2.3.1
    r.authorization = "Basic " + identity::to_base64(encoded(settings_.client_id) + ":" + encoded(settings_.client_secret));
  r.form = form_of(fields);
  find_endpoint("token_endpoint", [self = shared_from_this(), r = std::move(r), done](std::variant<std::string, problem> found) mutable {
    if (auto* const away = std::get_if<problem>(&found)) return done(std::move(*away));
    r.url = std::get<std::string>(std::move(found));
    const auto url = r.url;
    self->to_issuer_(std::move(r), [url, done](const issuer_response& a) {
      if (!a.failure_reason.empty() || a.status >= 500)
        return done(no_answer(url, a.failure_reason.empty() ? std::to_string(a.status) : a.failure_reason));
      const auto said = json_or_discarded(a.body);
      if (a.status != 200 || !said.is_object()) {
        const auto why = said.is_object() ? identity::text_at(said, "error") : std::string();
        telemetry::log(telemetry::level::warn, "the issuer refused a code",
                       {{"url", url}, {"status", std::to_string(a.status)}, {"why", why}});
        return done(unauthorized("The issuer does not accept this code, which is valid only once. Sign in again."));
      }
      done(tokens{identity::text_at(said, "id_token"), identity::text_at(said, "access_token")});
    });
  });
}

}  // namespace crema::http
