// The extension points through which a module (modules/README.md) extends a node. The engine calls the functions of node_module on the main
// thread, in the order in which they are declared here. An exception aborts the node's start, and its message is shown to the operator.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "app/module/module_command.hpp"
#include "core/base/telemetry/background_job.hpp"

namespace crema {

// Forward declarations. A module includes the headers of the types that it uses.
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

/// The objects through which one system's actors reach the outside: `sink` delivers notifications, and `make_copy` creates the object that
/// copies a shard's views to an external database.
struct system_adapters {
  std::shared_ptr<notification_sink> sink;
  std::function<std::shared_ptr<view_copy>(shard_position)> make_copy;  ///< called for each shard
};

/// The parts of a process that is about to serve. All of them outlive a module's task.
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

/// Background work that a module runs while the node serves, such as an extra listener.
class module_task {
 public:
  virtual ~module_task() = default;

  /// Returns the number of file descriptors that the task may need.
  virtual std::size_t descriptors_max() const { return 0; }
  /// The HTTP server has begun to listen. Browsers on this machine reach the first system at `url`, which is empty if the
  /// node has no HTTP port.
  virtual void on_listening(const std::string& /*url*/) {}
  /// Returns the task's background jobs, for health reports and alerts. Called on any thread until on_stopped(), and must not block.
  virtual std::vector<telemetry::background_job> jobs() const { return {}; }
  /// Called when the shutdown begins: the task must accept no more work. It is called even if the server never listened.
  virtual void on_draining() {}
  /// Called after the systems have stopped.
  virtual void on_stopped() {}
};

class node_module {
 public:
  virtual ~node_module() = default;

  /// Returns the commands that the module adds to the command line.
  virtual std::vector<module_command> commands() const { return {}; }
  /// Binds the module's settings to its own members, or to members of `node`. It is called both to declare the settings and to load their
  /// values, possibly several times. `systems` are the systems that the settings apply to.
  virtual void bind_settings(const config::binder&, config::node_settings& /*node*/, std::span<const system_declaration> /*systems*/) {}
  /// Adds routes, or ways to authenticate (http/extension/).
  virtual void extend_api(http::server_settings&, std::span<const system_declaration> /*systems*/) const {}
  /// Adds parsers to `system.formats`. During a restore, `system.formats` already has the settings that are stored with the data.
  virtual void add_formats(system_declaration& /*system*/) const {}
  /// Adds the module's adapters, such as a notification sink. Called for each served system, which outlives the adapters.
  virtual void add_adapters(const system_declaration&, actors::runtime_settings&, system_adapters&, const client_source&) const {}
  /// Creates the module's background task. Returns null if the module has no background work.
  virtual std::unique_ptr<module_task> make_task(const process_parts&) const { return nullptr; }
};

}  // namespace crema
