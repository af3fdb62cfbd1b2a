// Runs the nodes of a drill (a failure or load experiment): one standalone node, a cluster with one shard per node, or microservices behind
// a gateway. The class `deployment` also acts as the load balancer in front of these nodes.
//
// Any thread may call send() and request(). Only the main thread may call the other functions. Errors are thrown as std::runtime_error.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "app/drill/definition.hpp"
#include "app/drill/tally.hpp"
#include "app/drill/workspace.hpp"

namespace crema::drill {

using std::chrono::steady_clock;
using elapsed = std::chrono::duration<double>;

class deployment {
 public:
  /// The name of a directory that the deployment creates, for use as the setting backup.url.
  static constexpr const char* backup_directory = "backup";

  /// Starts `count` nodes. Returns when all nodes are ready, and each leads one shard. `settings` is the content of their settings file.
  deployment(const std::string& system, std::size_t count, const json& settings = json::object());
  /// Starts a gateway, and one node for each context, named after the context. Returns when all nodes are ready, and all microservices are
  /// up.
  explicit deployment(const definition& system, const json& settings = json::object());

  /// Sends a request to the gateway or to the next ready node, on a new connection, without retries.
  /// `key` is the request's Idempotency-Key. If it is empty, a new key is generated.
  response send(const std::string& method, const std::string& path, const json& body = nullptr, const std::string& key = {}) const;
  /// Sends a request that prepares or inspects the system, and returns the response body. Retries after 503, and throws unless the request
  /// succeeds.
  json request(const std::string& method, const std::string& path, const json& body = nullptr) const;

  /// Waits until `condition` is true, and probes the nodes' readiness meanwhile. Returns false if the condition is not met within a minute.
  /// Throws if a node exits unexpectedly.
  bool eventually(const std::function<bool()>& condition);
  /// Waits until all acknowledged changes have had their effects, even under load. Returns false if that takes more than a minute. Throws
  /// if a node exits unexpectedly.
  bool pass_barrier();
  void wait_until(steady_clock::time_point end);
  /// Sends the signal, waits for the exit, starts the node again, and waits until it is ready.
  void restart(std::size_t index, int signal) { restart(nodes_.at(index).name, signal); }
  void restart(const std::string& name, int signal);
  /// Waits for a node that is about to crash to exit, starts the node again, and waits until it is ready.
  void restart_after_crash(std::size_t index);
  /// Sends SIGKILL, and waits for the exit.
  void kill(const std::string& name);
  /// Starts a node that was killed, and waits until it is ready.
  void start(const std::string& name);
  /// Starts an additional node of the context's microservice, and waits until it is ready. The other nodes do not list it in cluster.join.
  void add_node(const std::string& name, const std::string& context);
  /// Sends SIGTERM to a node that add_node() has started, and waits for the exit.
  void remove_node(const std::string& name);
  /// Stops a node, deletes its data directory, starts it again, and waits until it is ready.
  void replace(std::size_t index);
  /// Kills all nodes, and deletes their data directories.
  void lose_disks();
  /// Deletes the data directory of a microservice's node that was killed, and runs `crema recover` for it.
  void recover_from_backup(const std::string& name);
  /// Starts all nodes again with the same arguments, and waits until they are ready.
  void launch_all();
  /// Whether each node leads a shard.
  bool has_balanced_leaders() const;
  /// The latest moment to which the continuous backup can restore all shards, or nullopt if the nodes do not report such a moment now.
  std::optional<steady_clock::time_point> restorable_until() const;
  /// The complete lines that a node has logged, oldest first.
  std::vector<json> log_of(std::size_t index) const;
  /// Returns the CPU time that all running nodes together have used since they started.
  elapsed cpu_time() const;

 private:
  struct node {
    std::string name, address, peer_address;
    std::vector<std::string> arguments;
    bool is_added = false;
    pid_t pid = 0;  ///< 0 if the node is not expected to be running
    std::atomic<bool> is_ready = false;
  };

  void write_settings(json settings);
  node& define_node(const std::string& name);
  void configure_peer(node& n);
  void start_all();
  node& node_named(const std::string& name);
  void probe();
  void start_again(node& n);
  void await_ready(const node& n);
  int await_exit(pid_t child, const std::string& name);
  response send_to(const node& n, const std::string& method, const std::string& path, const json& body, const std::string& key = {}) const;
  [[noreturn]] void fail(const std::string& name, const std::string& problem) const;

  workspace workspace_;
  const std::string system_, token_;
  std::deque<node> nodes_;
  std::vector<const node*> upstreams_;  ///< the nodes that receive requests; constant after construction
  mutable std::atomic<std::size_t> turn_ = 0;
};

}  // namespace crema::drill
