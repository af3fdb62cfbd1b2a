#include "http/connection/request_telemetry.hpp"

#include <algorithm>

#include <crema/sender.hpp>
#include "core/base/telemetry/log.hpp"

namespace crema::http {

namespace {

constexpr std::size_t audited_target_max = 512;
// Spans stay in memory and any client can cause them, so their texts are truncated.
constexpr std::size_t span_text_max = 256;

// Returns the next number of the pseudo-random generator SplitMix64, and advances `state`.
std::uint64_t next_random(std::uint64_t& state) noexcept {
  std::uint64_t z = (state += 0x9e3779b97f4a7c15);
  z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
  z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
  return z ^ (z >> 31);
}

std::int64_t micros(std::chrono::steady_clock::duration d) { return std::chrono::duration_cast<std::chrono::microseconds>(d).count(); }

bool changes_sessions(const completed_request& a) {
  if (a.at == nullptr || !a.at->settings.sessions || (a.r.verb != method::post && a.r.verb != method::remove)) return false;
  const auto& entry = *a.at->table.find(resource_of(a.at->facade.system(), a.at->settings.sessions->rows()).collection);
  return a.route == a.at->first_route + entry.collection_route || a.route == a.at->first_route + entry.item_route;
}

std::string audited_sender(const completed_request& a) {
  if (a.at == nullptr) return {};
  return a.at->is_anonymous(a.r) ? anonymous_role : a.at->auth.name_of_caller(a.r);
}

}  // namespace

void fill_id(std::span<std::uint8_t> bytes, std::uint64_t& state) noexcept {
  for (std::size_t i = 0; i < bytes.size(); i += 8) {
    auto random = next_random(state) | 1;  // all zero is not a valid id
    for (std::size_t k = i; k < std::min(bytes.size(), i + 8); ++k, random >>= 8) bytes[k] = static_cast<std::uint8_t>(random);
  }
}

trace_context new_trace(std::uint64_t& state) noexcept {
  trace_context t;
  fill_id(t.trace_id, state);
  fill_id(t.span_id, state);
  return t;
}

bool trace_sampler::should_sample(std::uint64_t random_value, std::uint32_t now_s) noexcept {
  if (random_value % 100 >= percent_) return false;
  if (per_second_ == 0) return true;
  const auto this_second = static_cast<std::uint64_t>(now_s) << 32U;
  auto taken = taken_.load(std::memory_order_relaxed);
  for (;;) {
    const bool begun = taken >> 32U == now_s;
    if (begun && (taken & 0xFFFFFFFFU) >= per_second_) return false;
    if (taken_.compare_exchange_weak(taken, begun ? taken + 1 : this_second + 1, std::memory_order_relaxed)) return true;
  }
}

request_telemetry::request_telemetry(const server_settings& settings, const router& systems, const address_list& trusted,
                                     identity::audit_log* audit, telemetry::metrics& metrics)
    : connections(metrics.make_gauge("crema_http_connections", "Open connections")),
      in_flight(metrics.make_gauge("crema_http_requests_in_flight", "Requests in flight")),
      streams(metrics.make_gauge("crema_http_event_streams", "Open event streams")),
      timeouts_read(metrics.make_counter("crema_http_timeouts_total",
                                         "HTTP timeouts, by what timed out: reading a request, writing a response, or waiting for a result",
                                         {{"what", "read"}})),
      timeouts_write(metrics.make_counter(
          "crema_http_timeouts_total", "HTTP timeouts, by what timed out: reading a request, writing a response, or waiting for a result",
          {{"what", "write"}})),
      timeouts_answer(metrics.make_counter(
          "crema_http_timeouts_total", "HTTP timeouts, by what timed out: reading a request, writing a response, or waiting for a result",
          {{"what", "answer"}})),
      bad_requests(
          metrics.make_counter("crema_http_bad_requests_total", "Malformed requests, and requests that exceeded a protocol limit")),
      rejected_connections(metrics.make_counter("crema_http_connections_rejected_total", "Connections rejected by the connection limit")),
      systems_(systems),
      trusted_(trusted),
      audit_(audit),
      metrics_(metrics),
      sampler_(settings.trace_sample_percent, settings.trace_samples_per_s),
      routes_(std::make_unique<route_cells[]>(systems_.templates().size())) {}

request_telemetry::span_id request_telemetry::begin_trace(request& r, std::uint64_t& id_state) {
  auto sent = parse_traceparent(r.traceparent);
  if (!sent) {
    r.trace = new_trace(id_state);
    r.trace.sampled = sampler_.should_sample(next_random(id_state), static_cast<std::uint32_t>(r.ticks_ms / 1000));
    return {};
  }
  const auto caller = sent->span_id;
  r.trace = std::move(*sent);
  r.trace.state = parse_tracestate(r.tracestate);
  fill_id(r.trace.span_id, id_state);  // continue the caller's trace with a new span
  return caller;
}

void request_telemetry::record_span(const completed_request& a, const span_id& caller) const {
  auto* ring = a.at != nullptr ? a.at->traces : nullptr;
  if (ring == nullptr) return;
  const auto took_us = micros(std::chrono::steady_clock::now() - a.started);
  const bool failed = a.status >= 500;
  if (!ring->wants(a.r.trace.sampled, failed, took_us)) return;
  const auto name = systems_.span_name(a.r.verb, a.route);
  if (name.empty()) return;
  telemetry::span s;
  s.context = a.r.trace;
  s.parent = caller;
  s.kind = "request";
  s.what = name;
  s.start_us = micros(a.started.time_since_epoch());
  s.duration_us = took_us;
  s.failed = failed;
  s.note = "status=" + std::to_string(a.status);
  s.http = std::make_shared<const http_exchange>(exchange_of(a));
  ring->record(std::move(s));
}

http_exchange request_telemetry::exchange_of(const completed_request& a) const {
  http_exchange h;
  h.method = name_of(a.r.verb);
  h.status = a.status;
  h.version = a.r.version;
  std::string room;
  h.path = redact_path(a.r.path(), room).substr(0, span_text_max);
  if (const auto target = redact_target(a.r.target, room); target.find('?') != std::string_view::npos)
    h.query = target.substr(target.find('?') + 1, span_text_max);
  const auto at = address_of(a.r);
  h.scheme = at.scheme;
  h.host = at.host.substr(0, span_text_max);
  h.port = at.port;
  const auto client = client_address(a.r, trusted_);
  h.client = a.r.is_staff ? std::string(client) : anonymized(client);
  if (a.r.is_staff) h.user_agent = a.r.user_agent.substr(0, span_text_max);
  if (a.route != unmatched) h.route = systems_.templates()[a.route];
  return h;
}

void request_telemetry::record_response(const completed_request& a, std::uint64_t bytes,
                                        const std::optional<std::string>& signed_in_or_out) {
  const auto took_us = micros(std::chrono::steady_clock::now() - a.started);
  count(a.route, a.r.verb, a.status, static_cast<double>(took_us) / 1e6);
  if (audit_ != nullptr) record_for_audit(a, signed_in_or_out);
  std::string room;
  const auto target = redact_target(a.r.target, room);
  const auto network = a.r.is_staff ? std::string() : anonymized(a.r.remote_address);
  const auto& remote = a.r.is_staff ? a.r.remote_address : network;
  telemetry::log_access({remote, name_of(a.r.verb), target, a.status, bytes, took_us, traceparent_text(a.r.trace).trace_id()});
}

void request_telemetry::count(route_id route, method m, unsigned status, double seconds) {
  auto& r = routes_[route];
  std::call_once(r.once, [&] {
    r.cells = std::make_unique<cell[]>(method_count * std::size(statuses));
    r.seconds =
        metrics_.make_histogram("crema_http_request_seconds", "Time from the last byte of a request to the last byte of its response",
                                telemetry::latency_bounds(), {{"route", systems_.templates()[route]}});
  });
  auto& c = r.cells[static_cast<std::size_t>(m) * std::size(statuses) + index_of_status(status)];
  std::call_once(c.once, [&] {
    c.counter = metrics_.make_counter(
        "crema_http_requests_total", "Completed HTTP requests, by route, method and status",
        {{"route", systems_.templates()[route]}, {"method", std::string(name_of(m))}, {"status", std::to_string(status)}});
  });
  c.counter.add();
  r.seconds.observe(seconds);
}

// Writes the request to the audit log if it changes the node or a stored sign-in session, signs a user in or out, or was denied (401 or
// 403).
void request_telemetry::record_for_audit(const completed_request& a, const std::optional<std::string>& signed_in_or_out) const {
  const auto traits = systems_.traits_of(a.route);
  const bool changes_node = has(traits, path_trait::changes_by_get) ||
                            (has(traits, path_trait::is_operation) && !is_reading(a.r.verb) && a.r.verb != method::options);
  if (!changes_node && !changes_sessions(a) && !signed_in_or_out && a.status != 401 && a.status != 403) return;
  const auto trace = trace_id_text(a.r.trace);
  const auto requester = signed_in_or_out ? *signed_in_or_out : audited_sender(a);
  std::string room;
  const auto target = redact_target(a.r.target, room).substr(0, audited_target_max);
  const identity::audit_entry entry{a.r.now.ms, requester, client_address(a.r, trusted_), name_of(a.r.verb), target, a.status, trace};
  if (!audit_->note(entry)) telemetry::log(telemetry::level::error, "the audit log cannot be written; check the disk", {});
}

}  // namespace crema::http
