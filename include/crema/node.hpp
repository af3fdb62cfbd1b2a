// Runs a Crema node inside your own program (docs/how-to/embed-a-node.md):
//
//   crema::node node(declare, {.settings = {{"data.directory", "data"}}});
//   if (node.wait_until_ready(30s)) node.client().send<order>(place_order{…});
//
// This is the same node that the command `serve` runs, but your program keeps control of the process: the node handles no signals, does not
// exit the process, and listens for HTTP only if http.listen is set. A process can run only one node at a time, because the logger and the
// watchdog are global to the process. Link the node with the CMake function crema_link_node.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <crema/bounded_duration.hpp>
#include <crema/serve.hpp>
#include <crema/system_client.hpp>

namespace crema {

struct node_config {
  /// Settings by name, as with `serve --set`. They override the CREMA_… environment variables, which in turn override the settings file.
  std::map<std::string, std::string> settings{};
  std::string settings_file{};  ///< the path of a settings file, as with `serve --config`; if empty, no file is read
  /// Called with the reason if the node stops because of a failure, such as a failed disk write. Every acknowledged change is on disk, and
  /// a new node recovers it. The function runs on one of the node's threads, so it must not destroy the node.
  std::function<void(const std::string& reason)> on_failure{};
};

/// Adds the commands of crema::serve, such as `launch`, `verify` and `restore`, to a program that has its own main(). Call it before any
/// thread is started. `name` is the name of the executable. The commands use the settings in `given`, unless their options override them.
///
/// The result depends on argv[1]:
/// - `serve`: copies the options into `given` and returns nullopt. Your program then starts the node itself. (`launch` starts your program
///   with `serve`, once for each node.)
/// - Any other Crema command: runs the command, and returns its exit code.
/// - Anything else: returns nullopt, and your program should continue.
///
/// Throws a std::exception if the declaration is invalid.
std::optional<int> run_command(int argc, const char* const* argv, const std::string& name, declare_system declare, node_config& given);

/// A running node. All its methods are thread-safe.
class node {
 public:
  /// Opens the data directory and starts the node. This can take a long time if the data must first be restored or verified. Throws a
  /// std::exception, with a message for the operator, if the declaration, a setting or the stored data is invalid, or if a node is already
  /// running in this process.
  explicit node(declare_system declare, node_config config = {});
  node(const node&) = delete;
  node& operator=(const node&) = delete;
  ~node();  ///< calls stop()

  /// Waits until the node is ready, and returns false if the timeout passes first. Ready has the same meaning as in
  /// /actuator/health/readiness: the node has recovered its data and, in a cluster, can reach a majority.
  bool wait_until_ready(detail::bounded_duration timeout) const;
  /// Returns a client that sends commands to this node, reads rows and subscribes to events.
  system_client client() const;
  /// Returns the port of the HTTP API, or 0 if the node does not listen for HTTP.
  std::uint16_t http_port() const;
  /// Reopens the log files, and reads secrets and certificates again, as SIGHUP does for `serve`.
  void reload();
  /// Stops the node: ends the subscriptions, lets the requests in flight finish, runs their callbacks, and closes the data directory. In a
  /// cluster, the node first transfers its leaderships to other nodes.
  ///
  /// If called from a callback or a subscription's handler, stop() only begins the shutdown, and returns without waiting. Do not destroy
  /// the node from there.
  void stop();

 private:
  class owner;
  std::unique_ptr<owner> owner_;
};

}  // namespace crema
