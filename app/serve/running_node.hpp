// The composition root: which parts a node has, and in which order they start and end. crema::serve and crema::node both run one. Each
// system is put together in app/commands/served_system.cpp.
//
// One thread calls it, but any may ask whether it is ready or live.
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
  /// What the owner of the process decides. The callbacks must not block.
  struct process_hooks {
    std::function<bool()> is_cancelled;                  ///< asked during the long parts of a start
    std::function<void(const std::string&)> on_failure;  ///< any thread. The node must end: its memory is ahead of its disk
    std::function<void()> on_threads_lost;               ///< any thread. The node should be stopped
    std::uint64_t descriptors_max = std::numeric_limits<std::uint64_t>::max();
  };

  /// The settings of the engine, the modules, and this system or, if it is empty, all.
  static config::registry settings_for(const commands::system_catalog& catalog, const std::string& system);

  /// Opens the data, starts the log, and starts the systems. The catalog outlives it. An exception has a sentence for the operator.
  running_node(const commands::system_catalog& catalog, cli::serve_options options, const process_hooks& hooks);

  /// Call one of these, and then start_modules(). Both throw as http::server::start.
  void listen(std::optional<int> inherited_socket) { server_->start(inherited_socket); }
  void serve_peers_only() { server_->start_without_listener(); }
  void start_modules();

  bool is_ready() const { return systems_->ready(); }
  bool is_live() const { return systems_->live(); }
  std::uint16_t port() const noexcept { return server_->port(); }
  /// "serves cafeteria at http://127.0.0.1:8080 (data in data)"
  std::string description() const;
  /// Of the first system.
  const std::shared_ptr<node_client>& client() const noexcept { return client_; }

  /// Reopens log files, and reloads secrets and certificates. If a file cannot be read, its old contents stay in use.
  void reload();
  /// Readiness goes DOWN. Returns the time that a load balancer is given to notice that.
  std::chrono::milliseconds announce_end();
  /// Requests in flight finish, and everything is on disk. If threads are lost (watchdog.hpp), it must then not be destroyed.
  void stop();

 private:
  void make_server();
  std::vector<telemetry::duty> duties() const;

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
