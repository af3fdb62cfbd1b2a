// The settings structs of all components of a node, filled through the bindings in settings.cpp.
//
// Used by app/commands/, which assembles a node. Each component receives only its own struct.
#pragma once

#include <map>
#include <string>

#include <crema/declaration.hpp>
#include "actors/settings.hpp"
#include "cluster/settings.hpp"
#include "config/backup_settings.hpp"
#include "config/binder.hpp"
#include "config/endpoint_settings.hpp"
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
/// Returns the shared settings, and also fills `runtime.contexts`, `runtime.system` and `endpoints` for one system. `system_prefix` must be
/// the prefix that was given to add_system().
node_settings settings_of(const values& v, const system_declaration& system, const std::string& system_prefix = {});
/// Runs the settings check that each external service declares, if the system uses that service. Throws config_error if a check fails.
void check_services(const system_declaration& system, const system_settings& settings, const std::string& system_prefix = {});

/// Whether any way to authenticate is configured.
bool requires_sign_in(const values& v);

/// Returns a check that requires authentication and TLS if other machines can reach the address in the setting named `listen`.
/// security.insecure disables the check.
check protected_listener(std::string listen);
/// Returns a check that requires an https:// URL in the setting named `url` if the setting named `ca_file` is set. An operator who gives a
/// CA file expects TLS, so plain HTTP would be a mistake.
check ca_file_needs_https(std::string ca_file, std::string url);

/// Bind the settings that all systems share, and the settings of one system. Depending on the binder's mode, these functions either declare
/// the settings or fill `n` with their values.
void bind_settings(const binder& bind, node_settings& n);
void bind_system(const binder& bind, const system_declaration& system, const std::string& system_prefix, node_settings& n);

/// Returns the number of shards of each microservice (cluster.shards). `microservices` is the number of microservices, plus the number of
/// shard ranges that are reserved for future microservices. Throws config_error if their shards together would exceed the maximum number of
/// shards.
shard_id shards_of_microservice(const values& v, shard_id microservices);

}  // namespace crema::config
