#include "http/access/authenticator.hpp"

#include <algorithm>
#include <exception>
#include <stdexcept>
#include <utility>

#include <crema/external/url.hpp>
#include "core/base/text/text.hpp"
#include "http/extension/anonymous_access.hpp"
#include "http/extension/session_store.hpp"
#include "http/message/forwarded.hpp"
#include "http/message/representation.hpp"

namespace crema::http {

namespace {

// Without `lifetime_s`, the cookie lasts until the browser exits.
std::optional<std::string> cookie_line(std::string_view name, std::string_view value, std::string_view path, std::string_view same_site,
                                       std::optional<std::int64_t> lifetime_s) {
  if (name.size() + 1 + value.size() > cookie_bytes_max) return std::nullopt;
  std::string line = "Set-Cookie: ";
  line.append(name).append("=").append(value).append("; Path=").append(path.empty() ? "/" : path);
  line.append("; Secure; HttpOnly; SameSite=").append(same_site);
  if (lifetime_s) line.append("; Max-Age=").append(std::to_string(*lifetime_s));
  return line.append("\r\n");
}

std::string session_cookie_name(std::size_t number) {
  return std::string(session_cookie) + (number == 1 ? "" : "-" + std::to_string(number));
}

// The cookies that the token does not need are deleted, because they may have the end of an earlier, longer token.
std::optional<std::string> session_cookie_lines(std::string_view token, std::string_view path, std::optional<std::int64_t> lifetime_s) {
  std::string lines;
  for (std::size_t number = 1; number <= session_cookies_max; ++number) {
    const auto name = session_cookie_name(number);
    const auto piece = token.substr(0, cookie_bytes_max - name.size() - 1);
    token.remove_prefix(piece.size());
    lines += *cookie_line(name, piece, path, "Strict", piece.empty() ? 0 : lifetime_s);
  }
  return token.empty() ? std::optional(lines) : std::nullopt;
}

// The browser sets Origin and Sec-Fetch-Site itself. A web page can neither omit nor forge these headers.
bool is_from_foreign_page(const request& r) {
  if (!r.sec_fetch_site.empty() && r.sec_fetch_site != "same-origin" && r.sec_fetch_site != "none") return true;
  if (r.origin.empty()) return false;
  const auto page = parse_url(r.origin), own = parse_url(base_url(r, {}));
  return !page || !own || !equal_ignoring_case(page->authority, own->authority);
}

constexpr std::string_view cors_methods = "GET, HEAD, POST, PUT, PATCH, DELETE";
constexpr std::string_view cors_request_headers =
    "Accept, Authorization, Content-Type, Idempotency-Key, If-Match, If-None-Match, Last-Event-ID, Prefer, traceparent, tracestate";
constexpr std::string_view cors_answer_headers =
    "Accept-Patch, Allow, Crema-From, Crema-Receipt, Crema-Timeline, ETag, Idempotency-Replayed, Link, Location, Preference-Applied, "
    "Retry-After, traceparent, Crema-Pending-Shards, Crema-Missing-Shards, Crema-Stale-Shards, Crema-Stale-Sources";

// Compares in constant time, so that the response time does not reveal how much of a guessed token is correct.
bool same_secret(std::string_view a, std::string_view b) noexcept {
  if (a.size() != b.size()) return false;
  unsigned char difference = 0;
  for (std::size_t i = 0; i < a.size(); ++i) difference = static_cast<unsigned char>(difference | (a[i] ^ b[i]));
  return difference == 0;
}

bool has_bearer_token(const request& r, std::string_view token) noexcept {
  const auto sent = bearer_token(r);
  return !sent.empty() && same_secret(sent, token);
}

bool is_loopback_address(std::string_view address) noexcept {
  return address.starts_with("127.") || address == "::1" || address.starts_with("::ffff:127.");
}

// Accepts "localhost:8080", "127.0.0.1" or "[::1]:80". Rejects a name that only begins like an address, such as "127.0.0.1.example".
bool is_loopback_host(std::string_view authority) noexcept {
  if (authority.starts_with("[::1]")) return authority.size() == 5 || authority[5] == ':';
  const auto name = authority.substr(0, authority.find(':'));
  if (equal_ignoring_case(name, "localhost")) return true;
  return name.starts_with("127.") && std::ranges::all_of(name, [](char c) { return c == '.' || (c >= '0' && c <= '9'); });
}

bool matches_host(std::string_view pattern, std::string_view host) noexcept {
  if (pattern.starts_with('.') && host.size() > pattern.size()) host.remove_prefix(host.size() - pattern.size());
  return pattern == "*" || equal_ignoring_case(pattern, host);
}

// DNS rebinding needs a host name, and browsers always send Host. So a request without Host is safe, and so is a request for a numeric
// address, which is what health probes and metrics scrapers send.
bool is_allowed_host(std::string_view authority, const server_settings& settings) {
  if (authority.empty() || is_loopback_host(authority)) return true;
  const auto host = host_in(authority);
  if (settings.insecure && parse_address(host)) return true;
  return std::ranges::any_of(settings.allowed_hosts, [host](const auto& pattern) { return matches_host(pattern, host); });
}

bool is_allowed_origin(std::string_view origin, const server_settings& settings) noexcept {
  const auto matches = [origin](const auto& listed) { return listed == "*" || equal_ignoring_case(listed, origin); };
  return !origin.empty() && std::ranges::any_of(settings.cors_origins, matches);
}

problem forged_change() {
  return not_allowed(
      "The change was rejected as a possible cross-site request forgery, because it comes from a web page of another origin.");
}

struct foreign_source {
  std::string_view reason, remedy;
};

// The one check of where a request without credentials comes from.
std::optional<foreign_source> foreign_source_of(const request& r, const server_settings& settings, bool is_for_page) {
  if (!settings.insecure) {
    constexpr std::string_view behind_proxy = "set security.insecure=true if a proxy controls access";
    if (!is_loopback_address(r.remote_address)) return foreign_source{"this request comes from another machine", behind_proxy};
    if (was_forwarded(r)) return foreign_source{"this request was forwarded by a proxy", behind_proxy};
    if (r.is_other_user)
      return foreign_source{"this request comes from another user of this machine", "send it as root or as the user that runs the node"};
  }
  if (!is_allowed_host(r.host, settings))
    return foreign_source{"the Host of this request is not localhost", "add the name to security.allowedHosts"};
  if (!is_for_page && is_from_foreign_page(r) && !is_allowed_origin(r.origin, settings))
    return foreign_source{"this request comes from a web page of another origin", "add that origin to http.corsOrigins"};
  return std::nullopt;
}

std::variant<principal_ptr, problem> admitted(identity::verification_result v) {
  if (v.requester) return std::move(v.requester);
  return unauthorized(std::move(v.rejected), " error=\"invalid_token\"");
}

}  // namespace

std::string_view cookie_value(const request& r, std::string_view name) noexcept {
  for (std::string_view rest = r.cookie; !rest.empty();) {
    const auto end = std::min(rest.find(';'), rest.size());
    const auto pair = trimmed(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
    if (pair.starts_with(name) && pair.substr(name.size()).starts_with('=')) return pair.substr(name.size() + 1);
  }
  return {};
}

void join_session_cookies(request& r) {
  const auto first = cookie_value(r, session_cookie);
  if (session_cookie.size() + 1 + first.size() != cookie_bytes_max) return;
  std::string rest;
  for (std::size_t number = 2; number <= session_cookies_max; ++number) rest += cookie_value(r, session_cookie_name(number));
  r.cookie.insert(static_cast<std::size_t>(first.data() + first.size() - r.cookie.data()), rest);
}

std::string_view bearer_token(const request& r) noexcept {
  constexpr std::string_view scheme = "Bearer ";
  const std::string_view header = r.authorization;
  const bool has_scheme = header.size() > scheme.size() && equal_ignoring_case(header.substr(0, scheme.size()), scheme);
  return has_scheme ? trimmed(header.substr(scheme.size())) : std::string_view();
}

std::string_view token_of(const request& r) noexcept {
  const auto sent = bearer_token(r);
  return sent.empty() ? cookie_value(r, session_cookie) : sent;
}

bool presents_credentials(const request& r) noexcept {
  const auto path = r.path();
  return !r.authorization.empty() || !token_of(r).empty() || path.ends_with("/session") || path.ends_with("/session/callback");
}

std::optional<std::string> begin_session(std::string_view token, std::string_view path) { return session_cookie_lines(token, path, {}); }

std::string begin_persistent_session(std::string_view token, std::string_view path) {
  constexpr std::int64_t longest_kept_s = std::int64_t{400} * 86400;  // the longest cookie lifetime that browsers accept
  return *session_cookie_lines(token, path, longest_kept_s);
}

std::string end_session(std::string_view path) { return *session_cookie_lines({}, path, {}); }

std::optional<std::string> attempt_cookie_line(std::string_view text, std::string_view path, std::int64_t lifetime_s) {
  return cookie_line(attempt_cookie, text, std::string(path) + "/session/callback", "Lax", lifetime_s);
}

std::optional<problem> check_csrf(const request& r) {
  if (is_reading(r.verb) || r.verb == method::options) return std::nullopt;
  if (is_from_foreign_page(r)) return forged_change();
  if (r.crema_page == "1") return std::nullopt;
  return not_allowed(
      "To prevent cross-site request forgery, a change from a web page must have the header 'Crema-Page: 1'. A program should send a token "
      "instead of a cookie: 'Authorization: Bearer …'.");
}

cross_origin::cross_origin(const server_settings& settings)
    : settings_(settings), any_(std::ranges::count(settings.cors_origins, "*") > 0) {}

bool cross_origin::allows(std::string_view origin) const noexcept { return is_allowed_origin(origin, settings_); }

std::optional<response> cross_origin::preflight(const request& r) const {
  if (r.verb != method::options || r.access_control_request_method.empty() || !allows(r.origin)) return std::nullopt;
  response answer{204};
  answer.header("Access-Control-Allow-Methods", cors_methods);
  std::string headers(cors_request_headers);
  if (settings_.anonymous) headers.append(", ").append(settings_.anonymous->header());
  answer.header("Access-Control-Allow-Headers", headers);
  answer.header("Access-Control-Max-Age", std::to_string(settings_.cors_max_age_s));
  return answer;
}

void cross_origin::append_lines(std::string& head, const request& r) const {
  if (settings_.cors_origins.empty()) return;
  // The response needs "Vary: Origin" even if the request has no Origin header. Otherwise a cache could store this response, which lacks
  // the CORS headers, and serve it to a web page that needs them.
  if (!any_) append_header(head, "Vary", "Origin");
  if (!allows(r.origin)) return;
  append_header(head, "Access-Control-Allow-Origin", any_ ? "*" : r.origin);
  if (settings_.cors_credentials && !any_) append_header(head, "Access-Control-Allow-Credentials", "true");
  append_header(head, "Access-Control-Expose-Headers", cors_answer_headers);
}

std::optional<problem> reject_foreign_request(const request& r, const server_settings& settings, bool is_for_page) {
  const auto foreign = foreign_source_of(r, settings, is_for_page);
  if (!foreign) return std::nullopt;
  return not_allowed("The request was rejected, because this node has no sign-in, and " + std::string(foreign->reason) +
                     ". Set up sign-in (docs/how-to/sign-in.md), or " + std::string(foreign->remedy) + ".");
}

std::optional<problem> reject_foreign_change(const request& r, const server_settings& settings) {
  if (r.certificate_name.empty() || is_reading(r.verb) || !is_from_foreign_page(r) || is_allowed_origin(r.origin, settings))
    return std::nullopt;
  return forged_change();
}

void management_guard::set_token(std::string token) {
  auto next = std::make_shared<const std::string>(std::move(token));
  const lock_guard lock(mutex_);
  token_.swap(next);
}

std::shared_ptr<const std::string> management_guard::token() const {
  const lock_guard lock(mutex_);
  return token_;
}

bool management_guard::carries_token(const request& r) const {
  const auto required = token();
  return !required->empty() && has_bearer_token(r, *required);
}

std::optional<problem> management_guard::reject(const request& r) const {
  if (r.from_node) return std::nullopt;
  if (const auto required = token(); !required->empty()) {
    if (has_bearer_token(r, *required)) return std::nullopt;
    return unauthorized("A valid bearer token is needed. Send the value of http.managementToken in the Authorization header.");
  }
  static const server_settings defaults;
  const auto foreign = foreign_source_of(r, defaults, false);
  if (!foreign) return std::nullopt;
  return not_allowed("Without http.managementToken, only local programs of root or of the node's user may manage the node, and " +
                     std::string(foreign->reason) + ".");
}

authenticator::authenticator(const server_settings& s, issuer_transport to_issuer, const std::set<std::string>& roles)
    : management(s.management_token),
      refresh_keys(s.tokens.refresh_keys),
      sessions_(s.sessions),
      verifier_(s.tokens.keys_file.empty() ? nullptr : std::make_shared<identity::token_verifier>(s.tokens)),
      machines_(s.machines_file.empty() ? nullptr : std::make_unique<identity::machine_list>(s.machines_file, roles)),
      issuer_(verifier_ && to_issuer ? std::make_shared<const issuer_client>(s.tokens.issuer, s.sign_in, std::move(to_issuer)) : nullptr) {}

std::variant<principal_ptr, problem> authenticator::admit(const request& r) const {
  if (!requires_credentials()) return principal_ptr();
  const auto sent = token_of(r);
  if (!sent.empty() && bearer_token(r).empty())
    if (auto rejected = check_csrf(r)) return std::move(*rejected);
  if (r.session_principal) return r.session_principal;
  if (sessions_ && sessions_->parse(sent)) return admitted({nullptr, sessions_->signed_out_text()});
  // Ignore the certificate of a forwarded request: it identifies the proxy, and not the client behind the proxy.
  const bool shows_own = machines_ && !r.certificate_name.empty() && !was_forwarded(r);
  if (sent.empty() && !shows_own) return unauthorized("Send a token or an API key: 'Authorization: Bearer …'.");
  return sent.empty() ? admitted(machines_->verify_client_certificate(r.certificate_name, r.now.ms / 1000)) : admit(sent, r.now);
}

std::variant<principal_ptr, problem> authenticator::admit(std::string_view token, timestamp now) const {
  const auto now_s = now.ms / 1000;
  if (machines_ && identity::is_api_key(token)) return admitted(machines_->verify_api_key(token, now_s));
  if (!verifier_) return admitted({nullptr, "The credential is not an API key, and this node is not configured to accept signed tokens."});
  // Read before the token is verified, because the missed revocations may arrive in between.
  const bool is_behind = verifier_->is_behind();
  auto v = verifier_->verify_credential(std::string(token), now_s);
  if (v.requester && is_behind)
    return to_problem(
        rejection::stopped("This node has not reached the other nodes since its start, so it does not know whether the token's user has "
                           "signed out; try again."));
  // The token names an unknown signing key. Fetch the issuer's keys in the background, so that the client's next attempt can succeed.
  if (!v.requester && lacks_key_of(token)) refresh_keys([] {});
  return admitted(std::move(v));
}

std::variant<authenticator::issued, problem> authenticator::choose_session_token(const issuer_client::tokens& given,
                                                                                 const identity::sign_in_attempt& attempt,
                                                                                 timestamp now) const {
  const auto now_s = now.ms / 1000;
  auto signed_in = verifier_->verify_id_token(given.id, issuer_->client_id(), attempt.nonce(), now_s);
  if (!signed_in.requester) return unauthorized(std::move(signed_in.rejected));
  if (auto v = verifier_->verify_credential(given.access, now_s); v.requester) return issued{given.access, std::move(v.requester)};
  auto v = verifier_->verify_credential(given.id, now_s);
  if (v.requester) return issued{given.id, std::move(v.requester)};
  return not_allowed("You have signed in, but the issuer's tokens are not accepted here: " + v.rejected);
}

// Reloads the token signing keys and the list of machine clients. If one of the two files is invalid, the other is still reloaded.
void authenticator::reload() {
  std::exception_ptr failure;
  const auto read = [&](auto& part) {
    try {
      if (part) part->reload();
    } catch (const std::invalid_argument&) { failure = std::current_exception(); }
  };
  read(verifier_);
  read(machines_);
  if (failure) std::rethrow_exception(failure);
}

std::string authenticator::name_of_caller(const request& r) const {
  if (management.carries_token(r)) return "http.managementToken";
  const auto admitted = admit(r);
  const auto* const requester = std::get_if<principal_ptr>(&admitted);
  return requester == nullptr || *requester == nullptr ? std::string() : identity::name_of(**requester);
}

}  // namespace crema::http
