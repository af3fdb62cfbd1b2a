// The extension points through which a module (modules/README.md) joins a node. The engine calls them in the order of their declaration, on
// the main thread. An exception ends the start, and its text is shown to the operator.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "app/module/module_command.hpp"
#include "core/base/telemetry/duty.hpp"

namespace crema {

// A module includes the definitions of those that it uses.
class notification_sink;
class system_facade;
class view_copy;
namespace actors {
struct runtime_settings;
}
namespace config {
class binder;
struct node_settings;
}  // namespace config
namespace feed {
class event_feed;
}
namespace http {
class server;
struct server_settings;
}  // namespace http
namespace outbound {
class client;
}
namespace telemetry {
class metrics;
class trace_ring;
}  // namespace telemetry

/// Returns the process's client for outbound requests. The first call starts its thread.
using client_source = std::function<std::shared_ptr<outbound::client>()>;

/// The adapters for the ports of one system's actors.
struct system_adapters {
  std::shared_ptr<notification_sink> sink;
  std::function<std::shared_ptr<view_copy>(shard_position)> make_copy;  ///< called for each shard
};

/// The parts of a process that is about to serve. All outlive a module's task.
struct process_parts {
  struct system {
    system_facade* facade;
    telemetry::trace_ring* traces;
    const system_settings* settings;
  };
  const config::node_settings& settings;
  std::vector<system> systems;
  const http::server& server;
  feed::event_feed& events;
  telemetry::metrics& metrics;
  client_source client;
};

/// Work that a module does beside the node.
class module_task {
 public:
  virtual ~module_task() = default;

  /// The number of file descriptors that it may need.
  virtual std::size_t descriptors_max() const { return 0; }
  /// The HTTP server has begun to listen. Browsers on this machine reach the first system at `url`, which is empty if the
  /// node has no HTTP port.
  virtual void on_listening(const std::string& /*url*/) {}
  /// Its background work, for health and the alert. Called on any thread until on_stopped(), and must not block.
  virtual std::vector<telemetry::duty> duties() const { return {}; }
  /// The shutdown begins: accept no more work. Also called if the server has never listened.
  virtual void on_draining() {}
  /// The systems have stopped.
  virtual void on_stopped() {}
};

class node_module {
 public:
  virtual ~node_module() = default;

  /// Extends the command line.
  virtual std::vector<module_command> commands() const { return {}; }
  /// Binds the module's settings to its own members, or to those of `node`. It is called both to declare and to fill them, possibly several
  /// times. `systems`: those that the settings are for.
  virtual void bind_settings(const config::binder&, config::node_settings& /*node*/, std::span<const system_declaration> /*systems*/) {}
  /// Adds routes, or ways to authenticate (http/extension/).
  virtual void extend_api(http::server_settings&, std::span<const system_declaration> /*systems*/) const {}
  /// Adds parsers to `system.formats`. At a restore, its settings are already those of the data.
  virtual void add_formats(system_declaration& /*system*/) const {}
  /// Called for each served system, which outlives the adapters.
  virtual void add_adapters(const system_declaration&, actors::runtime_settings&, system_adapters&, const client_source&) const {}
  /// Returns null if there is nothing to do.
  virtual std::unique_ptr<module_task> make_task(const process_parts&) const { return nullptr; }
};

}  // namespace crema
