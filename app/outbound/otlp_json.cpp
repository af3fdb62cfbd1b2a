#include "app/outbound/otlp_json.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <nlohmann/json.hpp>

#include "behaviors/core/json.hpp"

namespace crema::outbound {

namespace {

using nlohmann::json;

// Span.SpanKind of trace.proto.
enum class span_kind : std::uint8_t { internal = 1, server = 2, client = 3, consumer = 5 };

span_kind kind_of(const telemetry::span& s) {
  if (s.kind == "request") return span_kind::server;
  if (s.kind == "ask" || s.kind == "notify") return span_kind::client;
  return s.kind == "wait" ? span_kind::consumer : span_kind::internal;
}

json text(std::string_view key, std::string_view value) {
  return {{"key", std::string(key)}, {"value", {{"stringValue", std::string(value)}}}};
}

json number(std::string_view key, std::uint64_t value) {
  return {{"key", std::string(key)}, {"value", {{"intValue", std::to_string(value)}}}};
}

void add_text(json& to, std::string_view key, std::string_view value) {
  if (!value.empty()) to.push_back(text(key, value));
}

// OpenTelemetry's conventions for HTTP, as they are stable since 1.23.
void add_http(json& to, const http_exchange& h) {
  const bool is_other = h.method == "OTHER";
  to.push_back(text("http.request.method", is_other ? "_OTHER" : h.method));
  if (h.status != 0) to.push_back(number("http.response.status_code", h.status));
  to.push_back(text("network.protocol.version", h.version == 10 ? "1.0" : "1.1"));
  if (h.url.empty()) {
    add_text(to, "url.scheme", h.scheme);
    add_text(to, "url.path", h.path);
    add_text(to, "url.query", redacted_query(h.query));
    add_text(to, "server.address", h.host);
    if (h.port != 0) to.push_back(number("server.port", h.port));
    add_text(to, "client.address", h.client);
    add_text(to, "user_agent.original", h.user_agent);
    add_text(to, "http.route", h.route);
    if (h.status >= 500) to.push_back(text("error.type", std::to_string(h.status)));
  } else {
    const auto server = server_of(h.url);
    to.push_back(text("url.full", redacted_url(h.url)));
    add_text(to, "server.address", server.host);
    to.push_back(number("server.port", server.port));
    if (h.status == 0)
      add_text(to, "error.type", h.error);
    else if (h.status >= 400)
      to.push_back(text("error.type", std::to_string(h.status)));
  }
}

json attributes_of(const telemetry::span& s) {
  auto all = json::array({text("crema.kind", s.kind)});
  if (!s.where.empty()) {
    all.push_back(text("crema.context", s.where));
    if (s.id != 0) all.push_back(text("crema.aggregate", std::string(s.where) + "/" + std::to_string(s.id)));
  }
  if (s.http) add_http(all, *s.http);
  if (!s.note.empty() && s.kind != "request") all.push_back(text("crema.note", s.note));
  return all;
}

// "{method} {route}" of what was answered, "{method}" of what was posted or matched no route.
std::string name_of(const telemetry::span& s) {
  if (!s.http) return s.kind == "request" ? std::string(s.what) : std::string(s.kind) + " " + std::string(s.what);
  const auto method = s.http->method == "OTHER" ? std::string("HTTP") : s.http->method;
  return s.http->route.empty() ? method : method + " " + std::string(s.http->route);
}

json to_json(const telemetry::span& s) {
  constexpr int error = 2;  // Status.StatusCode
  json j = {{"traceId", trace_id_text(s.context)},
            {"spanId", span_id_text(s.context.span_id)},
            {"name", name_of(s)},
            {"kind", kind_of(s)},
            {"startTimeUnixNano", std::to_string(s.start_us * 1000)},
            {"endTimeUnixNano", std::to_string((s.start_us + s.duration_us) * 1000)},
            {"attributes", attributes_of(s)},
            {"status", s.failed ? json{{"code", error}} : json::object()}};
  if (s.parent != std::array<std::uint8_t, 8>{}) j["parentSpanId"] = span_id_text(s.parent);
  if (s.context.state) j["traceState"] = *s.context.state;
  return j;
}

// A later one of the same key takes the place of an earlier.
json resource_attributes(const resource& r, std::string_view system) {
  json all = json::array();
  const auto put = [&](std::string_view key, std::string_view value) {
    const auto at = std::find_if(all.begin(), all.end(), [&](const json& a) { return a["key"] == key; });
    if (at != all.end())
      *at = text(key, value);
    else
      all.push_back(text(key, value));
  };
  put("service.name", "crema");
  put("service.version", CREMA_VERSION);
  for (const auto& [key, value] : r.attributes) put(key, value);
  if (!r.service_name.empty()) put("service.name", r.service_name);
  put("crema.system", system);
  return all;
}

}  // namespace

std::vector<std::pair<std::string, std::string>> parse_attributes(const std::vector<std::string>& written) {
  std::vector<std::pair<std::string, std::string>> all;
  for (const auto& w : written)
    if (const auto equals = w.find('='); equals != std::string::npos && equals > 0)
      all.emplace_back(w.substr(0, equals), percent_decoded(std::string_view(w).substr(equals + 1)));
  return all;
}

std::string otlp_json(const resource& r, const std::vector<system_spans>& all) {
  json resources = json::array();
  for (const auto& of_system : all) {
    if (of_system.spans.empty()) continue;
    json spans = json::array();
    for (const auto& s : of_system.spans) spans.push_back(to_json(s));
    const json scope = {{"scope", {{"name", "crema"}}}, {"spans", std::move(spans)}};
    resources.push_back({{"resource", {{"attributes", resource_attributes(r, of_system.system)}}}, {"scopeSpans", json::array({scope})}});
  }
  return dump_json(json{{"resourceSpans", std::move(resources)}});
}

namespace {

// Those that OpenTelemetry names, and what people commonly call a secret.
constexpr std::array<std::string_view, 14> secret_names{
    "awsaccesskeyid", "signature", "sig", "x-goog-signature", "x-amz-signature", "token",  "access_token",
    "api_key",        "apikey",    "key", "password",         "client_secret",   "secret", "auth"};

bool is_secret(std::string_view name) {
  std::string lower(name);
  for (auto& c : lower)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return std::find(secret_names.begin(), secret_names.end(), lower) != secret_names.end();
}

}  // namespace

std::string redacted_query(std::string_view query) {
  std::string out;
  while (!query.empty()) {
    const auto end = std::min(query.find('&'), query.size());
    const auto parameter = query.substr(0, end);
    const auto equals = std::min(parameter.find('='), parameter.size());
    if (equals < parameter.size() && is_secret(percent_decoded(parameter.substr(0, equals))))
      out.append(parameter.substr(0, equals + 1)).append("REDACTED");
    else
      out.append(parameter);
    query.remove_prefix(std::min(end + 1, query.size()));
    if (!query.empty()) out += '&';
  }
  return out;
}

std::string redacted_url(std::string_view url) {
  const auto query = std::min(url.find('?'), url.size());
  std::string out(url.substr(0, query));
  if (query < url.size()) out.append("?").append(redacted_query(url.substr(query + 1)));
  return out;
}

url_server server_of(std::string_view url) {
  const bool secure = url.starts_with("https:");
  const auto begin = url.find("://");
  if (begin == std::string_view::npos) return {};
  auto authority = url.substr(begin + 3);
  authority = authority.substr(0, authority.find_first_of("/?#"));
  const auto bracket = authority.find(']');
  const auto colon = std::min(authority.find(':', bracket == std::string_view::npos ? 0 : bracket), authority.size());
  url_server s{std::string(authority.substr(0, colon)), 0};
  if (s.host.starts_with('[')) s.host = s.host.substr(1, s.host.size() - 2);
  const auto port = authority.substr(std::min(colon + 1, authority.size()));
  if (std::from_chars(port.data(), port.data() + port.size(), s.port).ec != std::errc{}) s.port = secure ? 443 : 80;
  return s;
}

std::string percent_decoded(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned byte = 0;
    if (text[i] == '%' && i + 2 < text.size() &&
        std::from_chars(text.data() + i + 1, text.data() + i + 3, byte, 16).ptr == text.data() + i + 3) {
      out += static_cast<char>(byte);
      i += 2;
    } else {
      out += text[i];
    }
  }
  return out;
}

}  // namespace crema::outbound
