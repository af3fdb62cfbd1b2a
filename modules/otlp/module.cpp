#include "app/module/node_module.hpp"
#include "config/settings.hpp"
#include "config/text_formats.hpp"
#include "core/base/process/process.hpp"
#include "core/declaration/microservices.hpp"
#include "core/ports/system_facade.hpp"
#include "modules/otlp/exporter.hpp"

namespace crema::otlp {

namespace {

std::string service_name_of(const system_declaration& split, const std::vector<std::string>& contexts) {
  return contexts == std::vector<std::string>{"none"} ? "gateway" : microservice_name(split, microservice_with(split, contexts));
}

class export_task final : public module_task {
 public:
  export_task(const exporter_settings& settings, std::vector<span_source> sources, const process_parts& parts)
      : exporter_(parts.client(), settings, std::move(sources), parts.metrics) {}

  std::vector<telemetry::background_job> jobs() const override { return {exporter_.job()}; }
  void on_stopped() override { exporter_.stop(); }

 private:
  exporter exporter_;
};

class otlp_module final : public node_module {
 public:
  void bind_settings(const config::binder& bind, config::node_settings&, std::span<const system_declaration>) override {
    bind(settings_.url, "trace.otlp.url",
         config::http_url().with_standard_variables(
             {{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", ""}, {"OTEL_EXPORTER_OTLP_ENDPOINT", "/v1/traces"}}),
         "OTLP/HTTP endpoint for spans, such as http://127.0.0.1:4318/v1/traces. If empty, spans are not exported.");
    auto headers = config::secret();
    headers.form = "a list of name=value";
    bind(settings_.headers, "trace.otlp.headers",
         std::move(headers).with_standard_variables({{"OTEL_EXPORTER_OTLP_TRACES_HEADERS", ""}, {"OTEL_EXPORTER_OTLP_HEADERS", ""}}),
         "Headers for trace.otlp.url, such as api-key=1234,team=blue. Values are percent-encoded.");
    bind(settings_.service_name, "trace.serviceName", config::text().with_standard_variables({{"OTEL_SERVICE_NAME", ""}}),
         "The service.name of exported spans. If empty, it is taken from trace.resourceAttributes and defaults to the name of the node's "
         "microservice, to gateway, or to crema.");
    bind(settings_.resource_attributes, "trace.resourceAttributes",
         config::list("key=value", config::is_assignment).with_standard_variables({{"OTEL_RESOURCE_ATTRIBUTES", ""}}),
         "Additional resource attributes of exported spans. Values are percent-encoded.");
    bind(settings_.ca_file, "trace.otlp.caFile", config::text(),
         "PEM file of CA certificates to trust for trace.otlp.url, in addition to the system trust store.");
    bind.constant(settings_.interval, "trace.otlp.intervalMs");
    bind.require(config::ca_file_needs_https("trace.otlp.caFile", "trace.otlp.url"));
  }

  std::unique_ptr<module_task> make_task(const process_parts& parts) const override {
    if (settings_.url.empty()) return nullptr;
    auto settings = settings_;
    settings.seed = process::random_number();
    // Later attributes override earlier ones, so defaults go before the operator's.
    auto& attributes = settings.resource_attributes;
    if (const auto& node = parts.settings.cluster.node; !node.empty())
      attributes.insert(attributes.begin(), {"service.instance.id=" + node, "crema.node=" + node});
    if (const auto& system = parts.systems.front().facade->system(); !system.microservices.empty())  // a cluster serves one system
      attributes.insert(attributes.begin(),
                        {"service.name=" + service_name_of(system, parts.settings.cluster.contexts), "service.namespace=" + system.name});
    std::vector<span_source> sources;
    for (const auto& s : parts.systems) sources.push_back({s.facade->system().name, s.traces});
    return std::make_unique<export_task>(settings, std::move(sources), parts);
  }

 private:
  exporter_settings settings_;
};

}  // namespace

std::unique_ptr<node_module> make_module() { return std::make_unique<otlp_module>(); }

}  // namespace crema::otlp
