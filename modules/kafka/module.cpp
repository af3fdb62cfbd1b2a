#include <iostream>

#include "app/module/node_module.hpp"
#include "config/settings.hpp"
#include "config/text_formats.hpp"
#include "http/handlers/handlers.hpp"
#include "http/openapi/report_schema.hpp"
#include "modules/kafka/listener.hpp"

namespace crema::kafka {

namespace {

void bind_listener(const config::binder& bind, listener_settings& s) {
  const auto is_address = [](std::string_view given) { return given.empty() || config::is_host_and_port(given); };
  bind(s.listen, "kafka.listen", config::text("HOST:PORT", is_address),
       "Address on which the node serves Kafka clients, such as 127.0.0.1:9092. It uses the same TLS settings, tokens and API keys as "
       "HTTP. If empty, the listener is disabled.");
  bind(s.advertise, "kafka.advertise", config::text("HOST:PORT", is_address),
       "Address advertised to Kafka clients. If empty, kafka.listen is used.");
  bind.choice(s.compressed_by, "kafka.compression", {{"none", compression::none}, {"gzip", compression::gzip}, {"zstd", compression::zstd}},
              "Compression of events sent to Kafka clients. Some clients need an additional library for zstd.");
  bind.constant(s.connections_max, "kafka.connectionsMax");
  bind.constant(s.request_bytes_max, "kafka.requestBytesMax");
  bind.constant(s.request_entries_max, "kafka.requestEntriesMax");
}

void bind_groups(const config::binder& bind, feed::feed_settings& s) {
  bind(s.aliases, "kafka.aliases", config::list("NAME=TOPIC", config::is_assignment),
       "Additional topic names, such as orders=shop.order. The suffix /2, /4 or /16 sets the alias's number of partitions per shard "
       "(default 8). With /1, it has a single partition, with the events of all shards and microservices in order.");
  bind.constant(s.member_bytes_max, "kafka.memberBytesMax");
  bind.constant(s.groups_bytes_max, "kafka.groupsBytesMax");
  bind.constant(s.join_delay_ms, "kafka.joinDelayMs");
}

std::optional<std::string> unreachable_address(const config::values& v) {
  const std::string setting = v.get_text("kafka.advertise").empty() ? "kafka.listen" : "kafka.advertise";
  const auto& address = v.get_text(setting);
  if (!address.starts_with("0.0.0.0:") && !address.starts_with("[::]:")) return std::nullopt;
  return setting + " is " + address + ", to which no client can connect: set kafka.advertise to the HOST:PORT that clients use";
}

struct listener_report {
  static constexpr std::string_view schema_name = "kafkaListener";

  struct topic {
    std::string name{};
    std::uint64_t partitions = 0;

    static void fields(auto&& f, auto&... r) {
      f("name", reports::first, r.name...);
      f("partitions", reports::first, r.partitions...);
    }
  };

  std::string address{}, node{};
  std::vector<std::uint64_t> leads{};
  std::vector<topic> topics{};

  static void fields(auto&& f, auto&... r) {
    f("address", reports::about("The address that Kafka clients connect to. Empty if kafka.listen is not set."), r.address...);
    f("node", reports::about("The node's name in the cluster. Empty for a standalone node."), r.node...);
    f("leads", reports::about("The shards that this node leads."), r.leads...);
    f("topics", reports::first, r.topics...);
  }
};

// Handles GET /actuator/kafka. Nodes also request it from each other, to build Kafka's Metadata response (requests.cpp).
http::action describe_listener(const http::site& s, const http::call_ptr&) {
  listener_report report;
  if (s.facade.others() != nullptr) report.node = s.facade.shard(0).cluster_status().at("node");
  if (s.topics != nullptr) {
    const auto system = s.topics->topics().find(s.facade.system().name)->system;
    report.address = s.topics->listener_address();
    for (const auto shard : s.topics->systems()[system].led_shards()) report.leads.push_back(shard);
    for (const auto& t : s.topics->topics().all())
      if (t.system == system) report.topics.push_back({t.name, t.partitions()});
  }
  return http::json_document(reports::write(report));
}

class kafka_api final : public http::api_extension {
 public:
  void add_paths(std::vector<http::fixed_path>& paths) const override {
    paths.push_back({"/actuator/kafka",
                     http::path_trait::is_operation,
                     http::read_only,
                     describe_listener,
                     "This node's Kafka address and topics",
                     {http::openapi::schema_of_report<listener_report>}});
  }
};

class listener_task final : public module_task {
 public:
  listener_task(listener_settings settings, const process_parts& parts)
      : settings_(std::move(settings)), events_(parts.events), listener_(settings_, parts.events, parts.server, parts.metrics) {}

  std::size_t descriptors_max() const override { return settings_.connections_max; }
  void on_listening(const std::string&) override {
    listener_.start();
    std::cout << "Kafka clients read its events at " + events_.listener_address() + "\n" << std::flush;
  }
  void on_draining() override { listener_.stop(); }

 private:
  const listener_settings settings_;
  const feed::event_feed& events_;
  listener listener_;
};

class kafka_module final : public node_module {
 public:
  void bind_settings(const config::binder& bind, config::node_settings& node, std::span<const system_declaration>) override {
    bind_listener(bind, settings_);
    bind_groups(bind, node.feed);
    bind.require(config::protected_listener("kafka.listen"));
    bind.require(unreachable_address);
  }

  void extend_api(http::server_settings& server, std::span<const system_declaration>) const override {
    server.extensions.push_back(std::make_shared<kafka_api>());
  }

  std::unique_ptr<module_task> make_task(const process_parts& parts) const override {
    return settings_.listen.empty() ? nullptr : std::make_unique<listener_task>(settings_, parts);
  }

 private:
  listener_settings settings_;
};

}  // namespace

std::unique_ptr<node_module> make_module() { return std::make_unique<kafka_module>(); }

}  // namespace crema::kafka
