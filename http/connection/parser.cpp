#include "http/connection/parser.hpp"

#include <algorithm>
#include <boost/beast/http/error.hpp>
#include <utility>

#include <crema/external/url.hpp>
#include "core/base/text/text.hpp"
#include "core/import/import_line.hpp"
#include "http/message/forwarded.hpp"

namespace crema::http {

namespace {

namespace beast = boost::beast;

method method_of(beast::http::verb v) noexcept {
  switch (v) {
    case beast::http::verb::get: return method::get;
    case beast::http::verb::head: return method::head;
    case beast::http::verb::post: return method::post;
    case beast::http::verb::put: return method::put;
    case beast::http::verb::patch: return method::patch;
    case beast::http::verb::delete_: return method::remove;
    case beast::http::verb::options: return method::options;
    default: return method::other;
  }
}

struct named_field {
  std::string_view name;
  std::string request::*member;
};

// Headers that are missing from Beast's enum `field`, at least in some versions of Beast.
constexpr named_field named_fields[] = {{"idempotency-key", &request::idempotency_key},
                                        {"traceparent", &request::traceparent},
                                        {"tracestate", &request::tracestate},
                                        {"last-event-id", &request::last_event_id},
                                        {"x-forwarded-for", &request::x_forwarded_for},
                                        {"x-forwarded-proto", &request::x_forwarded_proto},
                                        {"x-forwarded-host", &request::x_forwarded_host},
                                        {"x-forwarded-port", &request::x_forwarded_port},
                                        {"x-forwarded-prefix", &request::x_forwarded_prefix},
                                        {"x-real-ip", &request::x_real_ip},
                                        {"sec-fetch-site", &request::sec_fetch_site},
                                        {"crema-read", &request::crema_read},
                                        {"crema-page", &request::crema_page},
                                        {"prefer", &request::prefer}};

std::string request::*member_of(beast::http::field f, std::string_view name) noexcept {
  switch (f) {
    case beast::http::field::host: return &request::host;
    case beast::http::field::accept: return &request::accept;
    case beast::http::field::content_type: return &request::content_type;
    case beast::http::field::content_encoding: return &request::content_encoding;
    case beast::http::field::cookie: return &request::cookie;
    case beast::http::field::expect: return &request::expect;
    case beast::http::field::authorization: return &request::authorization;
    case beast::http::field::if_match: return &request::if_match;
    case beast::http::field::if_none_match: return &request::if_none_match;
    case beast::http::field::transfer_encoding: return &request::transfer_encoding;
    case beast::http::field::accept_encoding: return &request::accept_encoding;
    case beast::http::field::origin: return &request::origin;
    case beast::http::field::access_control_request_method: return &request::access_control_request_method;
    case beast::http::field::forwarded: return &request::forwarded;
    case beast::http::field::via: return &request::via;
    case beast::http::field::user_agent: return &request::user_agent;
    default: break;
  }
  for (const auto& n : named_fields)
    if (equal_ignoring_case(n.name, name)) return n.member;
  return nullptr;
}

problem bad_request(std::string detail) { return {problem_code::bad_request, std::move(detail)}; }

std::optional<problem> check_framing(const request& r, bool chunked) {
  if (!r.has_transfer_encoding) return std::nullopt;
  if (r.version < 11) return bad_request("Transfer-Encoding: HTTP/1.0 does not support it.");
  std::string_view rest = r.transfer_encoding;
  unsigned codings = 0;
  while (!rest.empty()) {
    const auto coding = take(rest, ',');
    if (coding.empty()) continue;
    ++codings;
    if (!equal_ignoring_case(coding, "chunked"))
      return problem{problem_code::not_implemented, "Transfer-Encoding: only chunked is supported."};
  }
  if (codings != 1 || !chunked) return bad_request("Transfer-Encoding: the value must be 'chunked', exactly once.");
  return std::nullopt;
}

// Whether HTTP allows `text` as a host. This is more tolerant than is_authority(): it also accepts a name that is unsafe in a link. For
// such a name, the links in responses use the node's own address instead.
bool could_be_host(std::string_view text) noexcept {
  constexpr std::string_view never = "\"<>\\^`{|}/?#@";
  return std::all_of(text.begin(), text.end(), [&](char c) { return c > 0x20 && c < 0x7f && never.find(c) == std::string_view::npos; });
}

std::optional<problem> check_host(const request& r) {
  if (r.host_count > 1) return bad_request("The request has more than one Host header.");
  if (r.host_count == 0 && r.version >= 11) return bad_request("The request has no Host header, which HTTP/1.1 requires.");
  if (!r.host.empty() && !is_authority(r.host) && !could_be_host(r.host))
    return bad_request("Host: a host, with an optional port, is expected.");
  return std::nullopt;
}

// Converts a target in absolute form, such as "http://app.example:81/orders?page=1", to its path and query. Stores the authority in `host`.
std::optional<problem> extract_authority(request& r) {
  auto url = parse_url(r.target);
  if (!url || (url->scheme != "http" && url->scheme != "https")) return invalid_target();
  if (url->has_user || !is_authority(url->authority)) return bad_request("The request target has no valid host.");
  r.host = std::move(url->authority);
  r.target = std::move(url->rest);
  if (!r.target.starts_with('/')) r.target.insert(0, 1, '/');
  return std::nullopt;
}

// Normalizes the path: "/%63afe/a%2fb" → "/cafe/a%2Fb" (RFC 3986, 6.2.2). An invalid escape is left in place, and parse_target() rejects it
// later.
void decode_unreserved(std::string& target) {
  const auto path_end = std::min(target.find('?'), target.size());
  auto at = target.find('%');
  if (at >= path_end) return;
  constexpr std::string_view hex = "0123456789ABCDEF";
  std::string out = target.substr(0, at);
  while (at < path_end) {
    const int high = target[at] == '%' && at + 2 < path_end ? hex_digit(target[at + 1]) : -1;
    const int low = high >= 0 ? hex_digit(target[at + 2]) : -1;
    if (low < 0) {
      out += target[at++];
      continue;
    }
    const int c = high * 16 + low;
    if (is_unreserved(c))
      out += static_cast<char>(c);
    else
      out += {'%', hex[static_cast<std::size_t>(high)], hex[static_cast<std::size_t>(low)]};
    at += 3;
  }
  target.replace(0, path_end, out);
}

}  // namespace

request_parser::request_parser(request& into, const server_settings& limits) : r_(into), limits_(limits) {
  r_.clear();
  header_limit(limits.header_bytes_max + server_settings::credential_bytes_max);
}

std::uint64_t request_parser::body_bytes_max() const noexcept {
  if (const auto path = r_.path(); path.ends_with("/lines") && path.find("/actuator/imports/") != std::string_view::npos)
    return import_batch_bytes_max;
  return is_for_webhook_ ? limits_.webhook_body_bytes_max : limits_.body_bytes_max;
}

void request_parser::on_request_impl(beast::http::verb v, string_view, string_view target, int version, error_code& ec) {
  ec = {};
  r_.verb = method_of(v);
  r_.version = static_cast<unsigned>(version);
  if (target.size() > limits_.uri_bytes_max) {
    uri_too_long_ = true;
    ec = beast::http::error::bad_target;
    return;
  }
  r_.target.assign(target.data(), target.size());
  is_for_webhook_ = names_webhook(r_.target);
  body_limit(body_bytes_max());
}

void request_parser::on_field_impl(beast::http::field f, string_view name, string_view text, error_code& ec) {
  ec = {};
  if (header_done_) return;
  const std::string_view header(name.data(), name.size());
  const auto member = member_of(f, header);
  constexpr std::string_view own = "crema-";
  if (is_for_webhook_ || (member == nullptr && equal_ignoring_case(header.substr(0, own.size()), own)))
    r_.all_headers.push_back({std::string(header), {text.data(), text.size()}});
  if (member == nullptr) return;
  auto& into = r_.*member;
  const bool repeats = !into.empty();
  if (f == beast::http::field::host) ++r_.host_count;
  if (f == beast::http::field::transfer_encoding) r_.has_transfer_encoding = true;
  if (member == &request::idempotency_key) r_.idempotency_key_repeats = std::exchange(r_.has_idempotency_key, true);
  if (repeats) into.append(", ");  // a repeated header is one comma-separated list (RFC 9110, 5.3)
  into.append(text.data(), text.size());
}

void request_parser::on_header_impl(error_code& ec) {
  ec = {};
  header_done_ = true;
}

void request_parser::on_body_init_impl(const boost::optional<std::uint64_t>& length, error_code& ec) {
  ec = {};
  if (length) r_.body.reserve(*length);  // safe, because Beast has already checked the length against the body limit
}

std::size_t request_parser::on_body_impl(string_view bytes, error_code& ec) {
  ec = {};
  r_.body.append(bytes.data(), bytes.size());
  return bytes.size();
}

std::optional<problem> check_header(request& r, bool chunked) {
  if (auto p = check_framing(r, chunked)) return p;
  if (auto p = check_host(r)) return p;
  if (r.target == "*" && r.verb == method::options) return std::nullopt;
  if (!r.target.starts_with('/'))
    if (auto p = extract_authority(r)) return p;
  decode_unreserved(r.target);
  return std::nullopt;
}

}  // namespace crema::http
