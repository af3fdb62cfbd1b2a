#include "http/message/message.hpp"

#include <algorithm>
#include <boost/url/parse.hpp>
#include <boost/url/url_view.hpp>
#include <cstdint>

#include "core/base/text/text.hpp"

namespace crema::http {

void request::clear() {
  verb = method::get;
  version = 11;
  fetched.reset();
  session_principal.reset();
  missing_shards.reset();
  pending_shards.reset();
  stale_shards.reset();
  body.clear();
  all_headers.clear();
  // Free large strings. Otherwise a client could grow one field after another to the size of a whole header, and the connection would keep
  // all that memory.
  constexpr std::size_t kept_bytes_max = 256;
  const auto clear_all = [](auto&... text) { ((text.capacity() > kept_bytes_max ? std::string().swap(text) : text.clear()), ...); };
  clear_all(target, host, accept, content_type, content_encoding, expect, authorization, if_match, if_none_match, idempotency_key,
            traceparent, tracestate, last_event_id, user_agent, x_forwarded_for, x_forwarded_proto, x_forwarded_host, x_forwarded_port,
            x_forwarded_prefix, x_real_ip, via, forwarded, transfer_encoding, accept_encoding, origin, access_control_request_method,
            sec_fetch_site, crema_read, cookie, crema_page, prefer);
  host_count = 0;
  client_has_gone = has_idempotency_key = idempotency_key_repeats = has_transfer_encoding = false;
}

std::string_view take(std::string_view& rest, char separator) noexcept {
  std::size_t at = 0;
  for (bool quoted = false; at < rest.size() && (quoted || rest[at] != separator); ++at) {
    if (rest[at] == '"') quoted = !quoted;
    if (quoted && rest[at] == '\\' && at + 1 < rest.size()) ++at;
  }
  const auto part = rest.substr(0, at);
  rest = at == rest.size() ? std::string_view{} : rest.substr(at + 1);
  return trimmed(part);
}

bool equal_ignoring_case(std::string_view a, std::string_view b) noexcept { return std::ranges::equal(a, b, {}, ascii_lower, ascii_lower); }

std::string_view unquoted(std::string_view text) noexcept {
  return text.size() >= 2 && text.front() == '"' && text.back() == '"' ? text.substr(1, text.size() - 2) : text;
}

const std::string* uri::parameter(std::string_view name) const noexcept {
  const auto at = std::find_if(parameters.begin(), parameters.end(), [&](const auto& p) { return p.first == name; });
  return at == parameters.end() ? nullptr : &at->second;
}

std::optional<uri> parse_target(std::string_view target) {
  // RFC 3986 does not allow brackets in a query, but browsers send them unescaped, as in amt[gt]=1. So they are percent-encoded before the
  // target is parsed.
  if (const auto bracket = target.find_first_of("[]", target.find('?')); bracket != std::string_view::npos) {
    const auto rest = percent_encoded(target.substr(bracket), [](unsigned char c) { return c != '[' && c != ']'; });
    return parse_target(std::string(target.substr(0, bracket)) + rest);
  }
  const boost::core::string_view text(target.data(), target.size());
  const auto parsed = boost::urls::parse_origin_form(text);
  if (!parsed) return std::nullopt;
  uri result;
  for (const auto segment : parsed->segments()) result.segments.emplace_back(segment);
  if (!result.segments.empty() && result.segments.back().empty()) result.segments.pop_back();
  if (parsed->has_query()) {
    const auto query = parsed->encoded_query();
    result.query.assign(query.data(), query.size());
    for (const auto parameter : parsed->params()) result.parameters.emplace_back(parameter.key, parameter.value);
  }
  return result;
}

std::optional<std::uint64_t> parse_number(std::string_view text) noexcept {
  const auto n = number_from<std::uint64_t>(text);
  return n && *n <= static_cast<std::uint64_t>(INT64_MAX) ? n : std::nullopt;
}

std::optional<std::uint64_t> parse_id(std::string_view text) noexcept {
  if (text.empty() || text.front() == '0') return std::nullopt;
  return parse_number(text);
}

std::optional<std::string_view> preference_in(std::string_view prefer, std::string_view name) noexcept {
  while (!prefer.empty()) {
    auto preference = take(prefer, ',');
    auto pair = take(preference, ';');
    if (equal_ignoring_case(take(pair, '='), name)) return unquoted(trimmed(pair));
  }
  return std::nullopt;
}

std::optional<std::uint64_t> preferred_wait_s(std::string_view prefer) noexcept {
  const auto seconds = preference_in(prefer, "wait");
  return seconds ? parse_number(*seconds) : std::nullopt;
}

bool prefers_partial(std::string_view prefer) noexcept {
  while (!prefer.empty())
    if (auto preference = take(prefer, ','); equal_ignoring_case(take(preference, ';'), "partial")) return true;
  return false;
}

// The router decodes a path before it looks for "key", so any segment with an escape may stand for that word, or be a key itself.
std::string_view redact_path(std::string_view path, std::string& room) {
  if (path.find("/key/") == std::string_view::npos && path.find('%') == std::string_view::npos) return path;
  room.clear();
  for (bool may_be_key = false; !path.empty();) {
    const auto segment = path.substr(0, path.find('/', 1));  // with the slash before it
    path.remove_prefix(segment.size());
    const bool has_escape = segment.find('%') != std::string_view::npos;
    room += may_be_key || has_escape ? "/***" : segment;
    may_be_key = segment == "/key" || (has_escape && !may_be_key);
  }
  return room;
}

std::string_view redact_target(std::string_view target, std::string& room) {
  const auto query = target.find('?');
  if (query == std::string_view::npos) return redact_path(target, room);
  const auto path = target.substr(0, query);
  room = std::string(redact_path(path, room));
  const auto has = [&](std::string_view part) { return path.find(part) != std::string_view::npos; };
  const bool tells = has("/search/") || has("/session/") || names_webhook(path) || !(has("/actuator/") || path.ends_with("/events"));
  if (!tells) return room.append(target.substr(query));
  for (auto rest = target.substr(query); !rest.empty();) {
    const auto parameter = rest.substr(0, rest.find('&', 1));  // with the ? or & before it
    rest.remove_prefix(parameter.size());
    const auto equals = parameter.find('=');
    const auto name = parameter.substr(1, equals - 1);
    if (name == "page" || name == "size" || name == "sort")
      room += parameter;
    else
      room.append(parameter.substr(0, equals == std::string_view::npos ? 1 : equals + 1)).append("***");
  }
  return room;
}

}  // namespace crema::http
