// Periodically exports recent spans to a collector, in batches, as OTLP/HTTP with JSON.
//
// A slow or failing collector must never delay a request. So the exporter pulls new spans from the rings into its own queue, on the
// client's thread. A batch is retried with backoff after 429, 502, 503, 504 or no response, and dropped after tries_max or any other error.
// Spans are also dropped if the queue is full or the ring has overwritten them. All drops are counted.
//
// The rings, and the texts that their spans view, outlive it.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "app/outbound/client.hpp"
#include "core/base/telemetry/duty.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "core/base/telemetry/trace.hpp"

namespace crema::otlp {

struct exporter_settings {
  std::string url;  ///< "http://collector:4318/v1/traces"
  std::string ca_file;
  std::size_t batch_spans = 512;  ///< of one POST, at the most
  std::chrono::milliseconds interval{1000};
  std::size_t queue_spans = 8192;
  std::chrono::milliseconds timeout{5000};  ///< of one POST
  std::chrono::milliseconds retry_min{200}, retry_max{30000};
  unsigned tries_max = 8;
  std::chrono::milliseconds stop_limit{2000};    ///< for what is left at the end
  std::uint64_t seed = 0;                        ///< of the waits' jitter
  std::string service_name;                      ///< empty: as the attributes say, else "crema"
  std::vector<std::string> resource_attributes;  ///< "team=blue"
};

/// The OpenTelemetry resource of this process's spans.
struct resource {
  std::string service_name;                                     ///< empty: as the attributes say, else "crema"
  std::vector<std::pair<std::string, std::string>> attributes;  ///< more of them: "deployment.environment.name"
};
/// "team=blue": the value is percent-decoded, as in OTEL_RESOURCE_ATTRIBUTES. What has no "=" is left out.
std::vector<std::pair<std::string, std::string>> parse_attributes(const std::vector<std::string>& written);

/// The spans of one system, which is a resource of its own.
struct system_spans {
  std::string_view system;
  std::vector<telemetry::span> spans;
};

/// An ExportTraceServiceRequest as OTLP/HTTP carries it in JSON (opentelemetry-proto 1.x): hex ids, nanoseconds as text. Pure.
std::string otlp_json(const resource& r, const std::vector<system_spans>& all);

struct span_source {
  std::string system;
  telemetry::trace_ring* ring = nullptr;
};

class exporter {
 public:
  /// Throws std::invalid_argument with one sentence where the URL is not one that can be posted to, or the CA file cannot be used.
  exporter(std::shared_ptr<outbound::client> by, const exporter_settings& s, std::vector<span_source> sources, telemetry::metrics& metrics);
  ~exporter();  ///< stops
  exporter(const exporter&) = delete;
  exporter& operator=(const exporter&) = delete;

  /// Sends the remaining batches without retries, for at most stop_limit. Safe to call twice.
  void stop();
  /// It has succeeded up to the last time at which the collector accepted a batch, or nothing was left to send. Thread-safe.
  telemetry::duty duty() const;

 private:
  class worker;
  const std::shared_ptr<outbound::client> client_;
  const std::shared_ptr<worker> worker_;
};

}  // namespace crema::otlp
