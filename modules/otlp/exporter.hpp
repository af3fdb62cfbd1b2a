// Periodically exports recent spans to a collector, in batches, as OTLP/HTTP with JSON.
//
// A slow or failing collector must never delay a request. So the exporter pulls new spans from the trace rings (the ring buffers of recent
// spans) into its own queue, on the thread of the outbound HTTP client. A batch is retried with backoff after 429, 502, 503, 504 or no
// response, and dropped after tries_max or any other error. Spans are also dropped if the queue is full or the ring has overwritten them.
// All drops are counted.
//
// The trace rings, and the strings that their spans refer to, must outlive the exporter.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "app/outbound/client.hpp"
#include "core/base/telemetry/background_job.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "core/base/telemetry/trace.hpp"

namespace crema::otlp {

struct exporter_settings {
  std::string url;  ///< the collector's endpoint, such as "http://collector:4318/v1/traces"
  std::string ca_file;
  std::string headers;            ///< as in OTEL_EXPORTER_OTLP_HEADERS, such as "api-key=1234,team=blue"
  std::size_t batch_spans = 512;  ///< the maximum number of spans in one POST
  std::chrono::milliseconds interval{1000};
  std::size_t queue_spans = 8192;
  std::chrono::milliseconds timeout{5000};  ///< the time limit of one POST
  std::chrono::milliseconds retry_min{200}, retry_max{30000};
  unsigned tries_max = 8;
  std::chrono::milliseconds stop_limit{2000};    ///< how long stop() may take to send the remaining spans
  std::uint64_t seed = 0;                        ///< seeds the random jitter of the retry delays
  std::string service_name;                      ///< if empty, service.name from the attributes, or else "crema"
  std::vector<std::string> resource_attributes;  ///< each as key=value, such as "team=blue"
};

/// The OpenTelemetry resource of this process's spans.
struct resource {
  std::string service_name;                                     ///< if empty, service.name from the attributes, or else "crema"
  std::vector<std::pair<std::string, std::string>> attributes;  ///< further attributes, such as "deployment.environment.name"
};
/// Parses entries such as "team=blue". Values are percent-decoded, as in OTEL_RESOURCE_ATTRIBUTES. An entry without "=" is skipped.
std::vector<std::pair<std::string, std::string>> parse_attributes(const std::vector<std::string>& written);

/// The spans of one system. Each system is exported as a separate OpenTelemetry resource.
struct system_spans {
  std::string_view system;
  std::vector<telemetry::span> spans;
};

/// Encodes the spans as the JSON body of an OTLP/HTTP request (ExportTraceServiceRequest of opentelemetry-proto 1.x). Ids are hexadecimal,
/// and times are nanoseconds as text. Does no I/O.
std::string otlp_json(const resource& r, const std::vector<system_spans>& all);

struct span_source {
  std::string system;
  telemetry::trace_ring* ring = nullptr;
};

class exporter {
 public:
  /// Starts exporting. Throws std::invalid_argument if the URL, the headers or the CA file cannot be used.
  exporter(std::shared_ptr<outbound::client> by, const exporter_settings& s, std::vector<span_source> sources, telemetry::metrics& metrics);
  ~exporter();  ///< calls stop()
  exporter(const exporter&) = delete;
  exporter& operator=(const exporter&) = delete;

  /// Sends the remaining batches without retries, for at most stop_limit. Safe to call twice.
  void stop();
  /// Returns the status of the background job "spanExport". The job's last success is the last time at which the collector accepted a
  /// batch, or no span was waiting. Thread-safe.
  telemetry::background_job job() const;

 private:
  class worker;
  const std::shared_ptr<outbound::client> client_;
  const std::shared_ptr<worker> worker_;
};

}  // namespace crema::otlp
