#include "modules/otlp/exporter.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <deque>
#include <future>
#include <limits>
#include <nlohmann/json.hpp>
#include <random>
#include <utility>

#include <crema/external/url.hpp>
#include "app/outbound/outcome.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"

namespace crema::otlp {

namespace {

using nlohmann::json;
using std::chrono::milliseconds;

// The query parameters whose values are redacted: the list from OpenTelemetry's conventions, and other common names of secrets.
constexpr std::array<std::string_view, 14> secret_names{
    "awsaccesskeyid", "signature", "sig", "x-goog-signature", "x-amz-signature", "token",  "access_token",
    "api_key",        "apikey",    "key", "password",         "client_secret",   "secret", "auth"};

bool is_secret(std::string name) {
  for (auto& c : name)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return std::ranges::count(secret_names, name) > 0;
}

// Replaces the values of parameters that are known to hold secrets. For example, "a=1&token=abc" becomes "a=1&token=REDACTED".
std::string redacted_query(std::string_view query) {
  std::string out;
  while (!query.empty()) {
    const auto end = std::min(query.find('&'), query.size());
    const auto parameter = query.substr(0, end);
    const auto equals = parameter.find('=');
    if (equals != std::string_view::npos && is_secret(percent_decoded(parameter.substr(0, equals))))
      out.append(parameter.substr(0, equals + 1)).append("REDACTED");
    else
      out.append(parameter);
    query.remove_prefix(std::min(end + 1, query.size()));
    if (!query.empty()) out += '&';
  }
  return out;
}

std::string redacted_url(std::string_view url) {
  const auto query = url.find('?');
  return query == std::string_view::npos ? std::string(url) : std::string(url.substr(0, query + 1)) + redacted_query(url.substr(query + 1));
}

// Span.SpanKind of trace.proto.
enum class span_kind : std::uint8_t { internal = 1, server = 2, client = 3, consumer = 5 };

span_kind kind_of(const telemetry::span& s) {
  if (s.kind == "request" || s.kind == "serve") return span_kind::server;
  if (s.kind == "ask" || s.kind == "notify" || s.kind == "call" || s.kind == "lookup") return span_kind::client;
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
    const auto server = parse_url(h.url).value_or(url_parts{});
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
  if (s.shard) all.push_back(number("crema.shard", *s.shard));
  if (s.http) add_http(all, *s.http);
  if (!s.note.empty() && s.kind != "request") all.push_back(text("crema.note", s.note));
  return all;
}

// The name of an HTTP span is "{method} {route}" for an incoming request. It is only "{method}" for an outgoing request, or if no route
// matched.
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
  if (s.link) j["links"].push_back({{"traceId", trace_id_text(*s.link)}, {"spanId", span_id_text(s.link->span_id)}});
  if (s.context.state) j["traceState"] = *s.context.state;
  return j;
}

// If a key occurs more than once, its last value is used.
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

// Everything except stop() runs on the HTTP client's thread, whose callbacks keep the worker alive until the last request has ended. At
// most one batch is in flight.
namespace {

// The message shows no part of the setting, because it is a secret.
std::vector<std::string> header_lines(std::string_view setting) {
  std::vector<std::string> lines;
  while (!setting.empty()) {
    const auto entry = trimmed(setting.substr(0, setting.find(',')));
    setting.remove_prefix(std::min(setting.find(','), setting.size() - 1) + 1);
    if (entry.empty()) continue;
    const auto equals = std::min(entry.find('='), entry.size());
    const auto name = trimmed(entry.substr(0, equals));
    const auto value = percent_decoded(trimmed(entry.substr(std::min(equals + 1, entry.size()))));
    if (name.empty() || value.empty() || !std::ranges::all_of(name, is_unreserved) || visible(value) != value)
      throw std::invalid_argument("trace.otlp.headers must be a list such as api-key=1234,team=blue, without control characters");
    lines.push_back(std::string(name) + ": " + value);
  }
  return lines;
}

// A collector that has rejected only some spans responds with 200, and must not get them again.
struct partial_success {
  std::size_t rejected = 0;
  std::string message{};

  static partial_success in(const std::string& body) {
    const auto document = json::parse(body, nullptr, false);
    const auto part = document.is_object() ? document.value("partialSuccess", json()) : json();
    if (!part.is_object()) return {};
    const auto text_of = [](const json& j) { return j.is_string() ? j.get<std::string>() : j.is_number() ? j.dump() : ""; };
    return {number_from<std::size_t>(text_of(part.value("rejectedSpans", json()))).value_or(0),
            text_of(part.value("errorMessage", json()))};
  }
};

}  // namespace

class exporter::worker : public std::enable_shared_from_this<worker> {
 public:
  worker(outbound::client& by, const exporter_settings& s, std::vector<span_source> sources, telemetry::metrics& m)
      : client_(by),
        settings_(s),
        from_{s.service_name, parse_attributes(s.resource_attributes)},
        headers_(header_lines(s.headers)),
        trust_(by.trust_of("trace.otlp.caFile", s.ca_file)),
        sources_(std::move(sources)),
        random_(s.seed),
        exported_(m.make_counter("crema_spans_exported_total", "Spans that the collector accepted")),
        dropped_(m.make_counter("crema_spans_dropped_total", "Spans that the collector did not receive, or rejected")),
        failed_posts_(m.make_counter("crema_span_posts_failed_total", "POSTs of spans that the collector did not accept")) {
    outbound::check_url("trace.otlp.url", s.url);
  }

  void start() { wait(settings_.interval); }

  telemetry::background_job job() const { return progress_.report(job_name, now_ms(), settings_.interval + std::chrono::minutes(1)); }

  void stop() {
    if (std::exchange(stopped_, true)) return;
    auto ended = all_ended_.get_future();
    client_.call_after(milliseconds(0), [self = shared_from_this()] { self->begin_to_stop(); });
    ended.wait();
    dropped_.add(static_cast<double>(queue_.size() + batch_.size()));
    for (const auto& s : sources_) {
      const auto t = s.ring->take_new(std::numeric_limits<std::size_t>::max());
      dropped_.add(static_cast<double>(t.lost + t.spans.size()));
    }
  }

 private:
  using steady = std::chrono::steady_clock;
  static constexpr char job_name[] = "spanExport";
  static std::int64_t now_ms() { return std::chrono::duration_cast<milliseconds>(steady::now().time_since_epoch()).count(); }
  static std::string error_in(const outbound::response& a) {
    return a.status != 0 ? "the collector answered " + std::to_string(a.status) : a.failure_reason;
  }

  struct queued {
    std::size_t source = 0;
    telemetry::span what;
  };

  // Schedules resume() after the delay, and cancels any earlier wait.
  void wait(milliseconds d) {
    client_.call_after(d, [self = shared_from_this(), turn = ++turn_] {
      if (turn == self->turn_) self->resume();
    });
  }

  // Sends the current batch again, or else the next batch. New spans stay in the queue while a batch is being retried.
  void resume() {
    if (is_in_flight_ || ended_) return;
    take_new();
    if (!batch_.empty()) return send();
    next_batch();
  }

  void next_batch() {
    tries_ = 0;
    const auto n = std::min(queue_.size(), settings_.batch_spans);
    batch_.assign(std::make_move_iterator(queue_.begin()), std::make_move_iterator(queue_.begin() + static_cast<std::ptrdiff_t>(n)));
    queue_.erase(queue_.begin(), queue_.begin() + static_cast<std::ptrdiff_t>(n));
    if (!batch_.empty()) return send();
    if (stopping_) return end();
    if (!has_failed_) progress_.succeed(job_name, now_ms());
    wait(settings_.interval);
  }

  void take_new() {
    for (std::size_t i = 0; i < sources_.size(); ++i) {
      const auto room = settings_.queue_spans - std::min(queue_.size(), settings_.queue_spans);
      auto t = sources_[i].ring->take_new(room);
      dropped_.add(static_cast<double>(t.lost));
      for (auto& s : t.spans) queue_.push_back({i, std::move(s)});
    }
  }

  void send() {
    std::vector<system_spans> all;
    for (const auto& s : sources_) all.push_back({s.system, {}});
    for (const auto& q : batch_) all[q.source].spans.push_back(q.what);
    ++tries_;
    is_in_flight_ = true;
    outbound::request r{.url = settings_.url, .secret_headers = headers_, .body = otlp_json(from_, all), .trusted = trust_->current()};
    r.time_limit = r.connect_limit = stopping_ ? left_to_stop() : settings_.timeout;
    client_.send(std::move(r), [self = shared_from_this()](const outbound::response& a) { self->on_answer(a); });
  }

  void on_answer(const outbound::response& a) {
    if (ended_) return;  // the worker has already stopped
    is_in_flight_ = false;
    const auto outcome = outbound::outcome_of(a, outbound::protocol::otlp);
    const bool taken = outcome == outbound::outcome::success;
    const auto partly = taken ? partial_success::in(a.body) : partial_success{batch_.size()};
    const auto rejected = std::min(partly.rejected, batch_.size());
    const auto error = taken ? "the collector rejected spans: " + visible(partly.message.substr(0, 200)) : error_in(a);
    has_failed_ = rejected == batch_.size();
    has_failed_ ? progress_.fail(job_name, error) : progress_.succeed(job_name, now_ms());
    if (!taken) failed_posts_.add();
    const outbound::retry_limits retries{settings_.tries_max, settings_.retry_min, settings_.retry_max};
    if (outcome == outbound::outcome::temporary && !stopping_)
      if (const auto pause = retries.pause_after(a, tries_, random_())) return wait(*pause);
    exported_.add(static_cast<double>(batch_.size() - rejected));
    dropped_.add(static_cast<double>(rejected));
    if (rejected > 0) log_dropped_spans(rejected, error);
    batch_.clear();
    take_new();
    if (queue_.size() >= settings_.batch_spans || stopping_) return next_batch();
    wait(settings_.interval);
  }

  void log_dropped_spans(std::size_t spans, const std::string& reason) const {
    telemetry::log(telemetry::level::warn,
                   "a batch of spans was dropped, because the collector did not accept it; check the collector at trace.otlp.url",
                   {{"spans", std::to_string(spans)}, {"tries", std::to_string(tries_)}, {"reason", reason}});
  }

  void begin_to_stop() {
    stopping_ = true;
    ends_ = steady::now() + settings_.stop_limit;
    client_.call_after(settings_.stop_limit, [self = shared_from_this()] { self->end(); });
    ++turn_;  // cancels the pending wait
    resume();
  }
  void end() {
    if (!std::exchange(ended_, true)) all_ended_.set_value();
  }
  milliseconds left_to_stop() const { return std::max(milliseconds(1), std::chrono::duration_cast<milliseconds>(ends_ - steady::now())); }

  outbound::client& client_;
  const exporter_settings settings_;
  const resource from_;
  const std::vector<std::string> headers_;
  const std::shared_ptr<const outbound::reloadable_trust> trust_;
  const std::vector<span_source> sources_;
  std::minstd_rand random_;
  telemetry::counter exported_, dropped_, failed_posts_;
  std::deque<queued> queue_;
  std::vector<queued> batch_;  // the batch that is in flight, or waits for a retry
  unsigned tries_ = 0;         // how often the current batch has been sent
  telemetry::job_progress progress_{now_ms()};
  bool has_failed_ = false;  // whether the last request failed
  bool is_in_flight_ = false;
  bool stopping_ = false, ended_ = false;
  steady::time_point ends_;
  std::promise<void> all_ended_;
  std::uint64_t turn_ = 0;
  bool stopped_ = false;  // used only by the thread that calls stop()
};

exporter::exporter(std::shared_ptr<outbound::client> by, const exporter_settings& s, std::vector<span_source> sources,
                   telemetry::metrics& metrics)
    : client_(std::move(by)), worker_(std::make_shared<worker>(*client_, s, std::move(sources), metrics)) {
  worker_->start();
}
exporter::~exporter() { stop(); }

void exporter::stop() { worker_->stop(); }

telemetry::background_job exporter::job() const { return worker_->job(); }

}  // namespace crema::otlp
