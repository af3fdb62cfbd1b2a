// What the parts of a node are told: each one's own struct, filled from the settings that settings.cpp binds to the members.
//
// For who puts a node together (app/commands/); a part gets its struct and knows nothing of this.
#pragma once

#include <cstdint>
#include <string>

#include "actors/settings.hpp"
#include "app/kafka/settings.hpp"
#include "app/outbound/otlp_exporter.hpp"
#include "app/outbound/postgresql/settings.hpp"
#include "app/outbound/smtp.hpp"
#include "app/outbound/webhook.hpp"
#include "base/telemetry/log.hpp"
#include "base/telemetry/trace.hpp"
#include "behaviors/core/declaration.hpp"
#include "cluster/settings.hpp"
#include "config/binder.hpp"
#include "http/feed/settings.hpp"
#include "http/settings.hpp"
#include "storage/node_store.hpp"

namespace crema::config {

enum class notify_adapter : std::uint8_t { log, webhook, smtp };

struct node_settings {
  std::string data_directory = "./data";
  std::string time_zone = "UTC";
  std::string country = "KR";
  storage::node_store_options store;
  actors::runtime_settings runtime;
  notify_adapter notify_by = notify_adapter::log;
  outbound::webhook_settings webhook;
  outbound::smtp_settings smtp;
  telemetry::trace_settings traces;
  outbound::otlp_settings otlp;
  outbound::postgresql_settings postgresql;
  telemetry::log_settings log;
  http::server_settings http;
  cluster::node_settings cluster;
  feed::feed_settings feed;
  kafka::listener_settings kafka;
};

/// What all systems of a process have in common.
node_settings settings_of(const values& v);
/// And of one of them, whose contexts have `scope` before their names: `runtime.contexts` and `runtime.system`.
node_settings settings_of(const values& v, const system_declaration& system, const std::string& scope = {});

/// The list itself, which both `settings_of` and `runtime_settings` go through; and what each context and the system have of their own.
void bind_settings(const binder& bind, node_settings& n);
void bind_system(const binder& bind, const system_declaration& system, const std::string& scope, actors::runtime_settings& s);

}  // namespace crema::config
