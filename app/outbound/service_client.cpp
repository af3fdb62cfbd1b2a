#include "app/outbound/service_client.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "core/base/text/text.hpp"
#include "core/encoding/edited_file.hpp"

namespace crema::outbound {

namespace {

constexpr std::size_t redacted_bytes_min = 8;  // a shorter secret is not redacted, because it may occur in a response by chance
constexpr milliseconds connect_limit_max{10000};

bool is_control(char c) noexcept { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; }

// Returns whether the text is an HTTP token (RFC 9110, 5.6.2).
bool is_token(std::string_view text) noexcept {
  constexpr std::string_view marks = "!#$%&'*+^`|";
  return !text.empty() && std::ranges::all_of(text, [&](char c) { return is_unreserved(c) || marks.find(c) != std::string_view::npos; });
}

// Formats a header for libcurl. Returns nullopt if the header has a character that could end it early, or inject another header.
std::optional<std::string> header_line(const http_header& h) {
  if (!is_token(h.name) || std::ranges::any_of(h.value, is_control)) return std::nullopt;
  // Libcurl sends "Name;" as an empty header, while "Name:" would remove the header.
  return h.value.empty() ? h.name + ";" : h.name + ": " + h.value;
}

// A target must begin with a slash, because it is appended to the service's URL and could otherwise change the host.
bool is_target(std::string_view target) noexcept {
  return target.starts_with('/') && std::ranges::all_of(target, [](char c) { return c > ' ' && c < 0x7F && c != '#'; });
}

// Reads a secret from a file. Error messages never include the path, because the operator may have given the secret itself by mistake.
result<std::string> read_secret(const std::string& path) {
  const auto unusable = [](std::string why) { return rejection::invalid({}, std::move(why)); };
  if (path.empty()) return unusable("is not set");
  std::string secret;
  try {
    secret = read_secret_file(path);
  } catch (const std::invalid_argument& e) { return unusable(std::string("names a file that ") + e.what()); }
  if (secret.empty() || std::ranges::any_of(secret, is_control)) return unusable("names a file that must contain one line of text");
  return secret;
}

void check_endpoint(const endpoint_settings& s) {
  const auto at = s.section + ".";
  if (!s.url.empty()) check_url(at + "url", s.url);
  if (!s.url.starts_with("http://")) return;
  if (!s.allows_plain_http && !is_loopback(s.url))
    throw std::invalid_argument(at +
                                "url is an http:// URL of another machine, so secrets would be sent unencrypted; use https://, or set " +
                                at + "allowPlainHttp=true");
  if (!s.ca_file.empty())
    throw std::invalid_argument(at + "caFile is set, but " + at + "url is not an https:// URL; use an https:// URL, or remove caFile");
}

// Redacts the secrets in a response body. Some services quote the key that they reject, and the body may be logged and stored.
void redact(std::string& body, const std::vector<std::string>& secrets) {
  constexpr std::string_view mask = "********";
  for (const auto& secret : secrets) {
    if (secret.size() < redacted_bytes_min) continue;
    for (auto at = body.find(secret); at != std::string::npos; at = body.find(secret, at + mask.size()))
      body.replace(at, secret.size(), mask);
  }
}

exchange_report report_of(response a, std::string method, std::string url) {
  const auto http = std::make_shared<http_exchange>();
  http->method = std::move(method);
  http->status = a.status;
  http->error = a.error;
  http->url = std::move(url);
  exchange_report report{
      .failure_reason = std::move(a.failure_reason), .may_have_been_sent = a.sent, .retry_after = a.retry_after, .http = http};
  if (a.status != 0 && report.failure_reason.empty())
    report.response = http_response{a.status, std::move(a.headers), std::move(a.body)};
  else if (report.failure_reason.empty())
    report.failure_reason = "there was no response";
  return report;
}

}  // namespace

service_client::service_client(const system_declaration& system, const std::map<std::string, endpoint_settings>& endpoints,
                               system_settings settings, bool requires_sign_in)
    : settings_(std::move(settings)), requires_sign_in_(requires_sign_in) {
  for (const auto& c : system.contexts) {
    auto& e = endpoints_.emplace_back();
    if (!c.service) continue;
    e.declared = &*c.service;
    e.settings = endpoints.at(c.name);
    check_endpoint(e.settings);
    while (e.settings.url.ends_with('/')) e.settings.url.pop_back();
    e.is_local = is_loopback(e.settings.url);
    if (!e.settings.ca_file.empty()) e.authorities.emplace(e.settings.section + ".caFile", e.settings.ca_file);
    load(e);
  }
}

// Loads the service's secrets. Returns one message for each configured file that cannot be used.
std::vector<std::string> service_client::load(endpoint& e) {
  const auto before = credentials_of(e);
  const auto next = std::make_shared<credentials>();
  const auto miss = [&](const std::string& what, bool is_for_calls) {
    next->missing.push_back(what);
    if (is_for_calls && next->missing_for_calls.empty()) next->missing_for_calls = what;
  };
  std::vector<std::string> errors;
  const auto at = e.settings.section + ".";
  if (e.settings.url.empty()) miss(at + "url is not set", true);
  for (const auto& declared : e.declared->secrets) {
    const auto& path = e.settings.secret_files[declared.name];
    auto secret = read_secret(path);
    if (!secret) {
      const auto why = at + declared.name + "File " + secret.why().detail;
      if (!path.empty()) errors.push_back(why);
      if (!before || !before->secrets.contains(declared.name)) {
        miss(why, declared.is_for_calls);
        continue;
      }
      secret = before->secrets.at(declared.name);
    }
    next->redacted_texts.push_back(next->secrets[declared.name] = std::move(*secret));
  }
  if (next->missing_for_calls.empty() && e.declared->check_secrets) {
    const auto why = e.declared->check_secrets({next->secrets, settings_, requires_sign_in_});
    if (!why.empty() && !before) throw std::invalid_argument(why);
    if (!why.empty()) return {why};
  }
  if (next->missing_for_calls.empty() && e.declared->authorize) {
    for (const auto& h : e.declared->authorize(next->secrets)) {
      if (auto line = header_line(h))
        next->header_lines.push_back(std::move(*line));
      else
        miss("a header with the secrets of " + e.settings.section + " is not valid", true);
      next->redacted_texts.push_back(h.value.substr(h.value.rfind(' ') + 1));  // also redact the encoded form, as in "Basic c2VjcmV0Og=="
    }
  }
  if (next->missing_for_calls.empty()) {
    if (!e.authorities && e.settings.url.starts_with("https://")) e.authorities.emplace(at + "caFile", std::string());
    if (e.authorities) next->trusted = e.authorities->current();
    if (!e.sender) e.sender.emplace();
  }
  const lock_guard lock(mutex_);
  e.current = next;
  return errors;
}

std::vector<std::string> service_client::reload() {
  std::vector<std::string> errors;
  for (auto& e : endpoints_) {
    if (e.declared == nullptr) continue;
    try {
      if (e.authorities) e.authorities->reload();
    } catch (const std::invalid_argument& why) { errors.emplace_back(why.what()); }
    for (auto& why : load(e)) errors.push_back(std::move(why));
  }
  return errors;
}

std::shared_ptr<const service_client::credentials> service_client::credentials_of(const endpoint& e) const {
  const lock_guard lock(mutex_);
  return e.current;
}

std::string service_client::missing_setting(const context_declaration& service) const {
  return credentials_of(endpoints_[service.index])->missing_for_calls;
}

std::vector<std::string> service_client::missing_settings(const context_declaration& service) const {
  return credentials_of(endpoints_[service.index])->missing;
}

std::shared_ptr<const service_secrets> service_client::secrets_of(const context_declaration& service) const {
  const auto all = credentials_of(endpoints_[service.index]);
  return {all, &all->secrets};
}

void service_client::send(const context_declaration& service, const http_request& wanted, bool is_repeatable, const trace_context& trace,
                          std::chrono::milliseconds time_limit, std::function<void(exchange_report)> done) {
  auto& e = endpoints_[service.index];
  auto with = credentials_of(e);
  if (!with->missing_for_calls.empty())
    return done({.failure_reason = with->missing_for_calls, .may_have_been_sent = false, .is_misconfigured = true});
  const auto reject = [&](const std::string& why) {
    done({.failure_reason = "the request was not sent: " + why, .may_have_been_sent = false});
  };
  if (time_limit.count() <= 0) return reject("its deadline has passed");
  if (!is_token(wanted.method) || !is_target(wanted.target))
    return reject("its method or its target is not valid; a target is a percent-encoded path that begins with a slash");

  request r{.method = wanted.method, .url = e.settings.url + wanted.target, .secret_headers = with->header_lines, .body = wanted.body};
  r.headers.reserve(wanted.headers.size() + 2);
  for (const auto& h : wanted.headers) {
    auto line = header_line(h);
    if (!line) return reject("a header has a line break or another character that is not allowed");
    r.headers.push_back(std::move(*line));
  }
  r.headers.push_back("traceparent: " + to_traceparent(trace));
  if (!wanted.header("Content-Type")) r.headers.emplace_back("Content-Type:");  // otherwise libcurl adds a default
  r.content_type.clear();
  r.trusted = with->trusted;
  r.connect_limit = std::min(time_limit, connect_limit_max);
  r.time_limit = time_limit;
  r.body_bytes_max = e.settings.response_bytes_max;
  r.bypasses_proxies = e.is_local;
  r.is_counted = r.follows_redirects = false;
  r.is_repeatable = is_repeatable;
  r.keeps_headers = true;
  auto shown_url = r.url.substr(0, r.url.find('?'));  // a query may have tokens and personal data
  e.sender->send(std::move(r),
                 [with = std::move(with), method = wanted.method, url = std::move(shown_url), done = std::move(done)](response a) mutable {
                   if (a.status / 100 != 2) redact(a.body, with->redacted_texts);
                   done(report_of(std::move(a), std::move(method), std::move(url)));
                 });
}

}  // namespace crema::outbound
