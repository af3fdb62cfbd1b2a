// The settings structs of all components of a node, filled through the bindings in settings.cpp.
//
// Used by app/commands/, which assembles a node. Each component receives only its own struct.
#pragma once

#include <map>
#include <string>

#include <crema/declaration.hpp>
#include "actors/settings.hpp"
#include "app/backup/settings.hpp"
#include "app/outbound/settings.hpp"
#include "cluster/settings.hpp"
#include "config/binder.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/telemetry/trace.hpp"
#include "core/feed/settings.hpp"
#include "http/settings.hpp"
#include "storage/settings.hpp"

namespace crema::config {

struct node_settings {
  std::string data_directory = "./data";
  std::string time_zone = "UTC";
  storage::node_store_options store;
  actors::runtime_settings runtime;
  std::map<std::string, outbound::endpoint_settings> endpoints;  ///< by the service's name
  telemetry::trace_settings traces;
  telemetry::log_settings log;
  http::server_settings http;
  cluster::node_settings cluster;
  feed::feed_settings feed;
  offsite::backup_settings backup;
};

/// Returns the settings that all systems of a process share.
node_settings settings_of(const values& v);
/// Also fills `runtime.contexts`, `runtime.system` and `endpoints` for one system, given its system prefix.
node_settings settings_of(const values& v, const system_declaration& system, const std::string& system_prefix = {});
/// Throws config_error if an external service that is in use rejects the system's settings.
void check_services(const system_declaration& system, const system_settings& settings, const std::string& system_prefix = {});

/// Whether any way to authenticate is configured.
bool requires_sign_in(const values& v);

/// Requires authentication and TLS if other machines can reach the address in the setting `listen`.
check protected_listener(std::string listen);
/// A CA file shows that the operator expects TLS, so the setting `url` must not name plain HTTP.
check ca_file_needs_https(std::string ca_file, std::string url);

/// The bindings of the shared settings and of one system's settings, used both to declare and to fill them.
void bind_settings(const binder& bind, node_settings& n);
void bind_system(const binder& bind, const system_declaration& system, const std::string& system_prefix, node_settings& n);

/// cluster.shards in a system with this many microservices, including the spare ones. Throws config_error if they cannot have so many.
shard_id shards_of_microservice(const values& v, shard_id microservices);

}  // namespace crema::config
