// The composition root: which parts a node has, and in which order they start and end. crema::serve and crema::node both run one. Each
// system is put together in app/commands/served_system.cpp.
//
// Only one thread may call a running_node, except that any thread may call is_ready() and is_live().
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "app/cli/cli.hpp"
#include "app/client/node_client.hpp"
#include "app/commands/issuer.hpp"
#include "app/commands/served_system.hpp"
#include "app/commands/system_catalog.hpp"
#include "core/feed/event_feed.hpp"
#include "http/server.hpp"

namespace crema {

class running_node {
 public:
  /// The decisions that are left to the program that runs the node. The callbacks must not block.
  struct process_hooks {
    std::function<bool()> is_cancelled;  ///< polled during the long parts of a start, so that the start can be cancelled
    /// Called on any thread when the node must stop at once, because it has changes in memory that it could not write to disk.
    std::function<void(const std::string&)> on_failure;
    /// Called on any thread when too many threads are stuck in application code (such as a rule or a projection) that has timed out. The
    /// node should then be stopped gracefully.
    std::function<void()> on_threads_lost;
    std::uint64_t descriptors_max = std::numeric_limits<std::uint64_t>::max();
  };

  /// Returns the settings of the engine, of the modules and of `system`. If `system` is empty, includes the settings of all systems.
  static config::registry settings_for(const commands::system_catalog& catalog, const std::string& system);

  /// Opens the data, starts logging, and starts the systems. `catalog` must outlive this object. On failure, throws an exception with a
  /// message for the operator.
  running_node(const commands::system_catalog& catalog, cli::serve_options options, const process_hooks& hooks);

  /// Call either listen() or serve_peers_only(), and then start_modules(). Both functions throw as http::server::start() does.
  void listen(std::optional<int> inherited_socket) { server_->start(inherited_socket); }
  void serve_peers_only() { server_->start_without_listener(); }
  void start_modules();

  bool is_ready() const { return systems_->ready(); }
  bool is_live() const { return systems_->live(); }
  std::uint16_t port() const noexcept { return server_->port(); }
  /// Returns a status line, such as "serves cafeteria at http://127.0.0.1:8080 (data in data)".
  std::string description() const;
  /// Returns the in-process client for the first system.
  const std::shared_ptr<node_client>& client() const noexcept { return client_; }

  /// Reopens log files, and reloads secrets and certificates. If a file cannot be read, its old contents stay in use.
  void reload();
  /// Begins the shutdown by setting readiness to DOWN. Returns how long to wait before stop(), so that a load balancer can notice.
  std::chrono::milliseconds announce_shutdown();
  /// Lets the requests in flight finish, and returns when all changes are on disk. If threads are stuck in application code that has timed
  /// out (watchdog.hpp), the node must not be destroyed afterwards, because those threads may still use the node.
  void stop();

 private:
  void make_server();
  std::vector<telemetry::background_job> jobs() const;

  const cli::serve_options options_;
  config::node_settings settings_;
  const actors::system_clock time_;
  telemetry::metrics metrics_;
  module_list modules_;
  std::shared_ptr<outbound::client> outbound_;
  std::optional<commands::shared_dependencies> shared_;
  std::optional<commands::served_systems> systems_;
  std::unique_ptr<commands::issuer_keys> keys_;
  std::unique_ptr<commands::issuer_connection> issuer_;
  std::optional<feed::event_feed> topics_;
  std::shared_ptr<node_client> client_;
  std::optional<http::server> server_;
  std::jthread key_refresher_;
  std::vector<std::unique_ptr<module_task>> tasks_;
  std::jthread sampler_;
};

}  // namespace crema
