// A node inside your own program (docs/library.md):
//
//   crema::node node(declare, {.settings = {{"data.directory", "data"}}});
//   if (node.wait_until_ready(30s)) node.client().send<order>(place_order{…});
//
// It is the node of `serve`, but it leaves the process to you: it handles no signals, does not exit, and listens for HTTP only if
// http.listen is set. A process has one node at a time, since the log and the watchdog are the process's. Link it with the CMake function
// crema_link_node.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <crema/serve.hpp>
#include <crema/system_client.hpp>

namespace crema {

struct node_config {
  /// By name, as for `serve --set`. They override the CREMA_… environment variables, which override the file.
  std::map<std::string, std::string> settings{};
  std::string settings_file{};  ///< as for `serve --config`; empty: none
  /// Called with the reason if the node has stopped by itself, as after a failed write. Every acknowledged change is on disk, and a new
  /// node recovers it. It runs on the node's thread, so it must not destroy the node.
  std::function<void(const std::string& reason)> on_failure{};
};

/// Gives a program that owns `main` the commands of crema::serve, such as `launch`, `verify` and `restore`. Call it before any thread is
/// started. `name` is that of the executable. The commands use the settings in `given`, unless their options override them.
///
/// If argv[1] is such a command, it runs, and this returns its exit code. Otherwise this returns nothing, and the program goes on. It also
/// goes on after `serve`, whose options are then in `given`: that is how `launch` starts the program, once for each node. Throws a
/// std::exception if the declaration is not usable.
std::optional<int> run_command(int argc, const char* const* argv, const std::string& name, declare_system declare, node_config& given);

/// Thread-safe.
class node {
 public:
  /// Opens the data, and starts. That takes long if the data must first be restored or verified. Throws a std::exception, with a sentence
  /// for the operator, if the declaration, a setting or the data are not usable, or if the process has a running node.
  explicit node(declare_system declare, node_config config = {});
  node(const node&) = delete;
  node& operator=(const node&) = delete;
  ~node();  ///< stops

  /// Returns whether it is ready, as /actuator/health/readiness says: it has recovered, and in a cluster it reaches a majority.
  bool wait_until_ready(std::chrono::milliseconds timeout) const;
  system_client client() const;
  /// The port of the HTTP API; 0 if there is none.
  std::uint16_t http_port() const;
  /// Reopens the log files, and reads secrets and certificates again, as SIGHUP does for `serve`.
  void reload();
  /// Ends the subscriptions, lets the requests in flight finish, runs their callbacks, and closes the data. A cluster's leader hands over
  /// first. In a callback or a subscription's handler, it only begins the stop; do not destroy the node there.
  void stop();

 private:
  class owner;
  std::unique_ptr<owner> owner_;
};

}  // namespace crema
