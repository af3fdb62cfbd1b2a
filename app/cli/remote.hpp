// The CLI's synchronous HTTP client for a running node. This header also declares the commands that need more than one request or a simple
// printout, grouped by source file. Each of these commands returns the exit code.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "app/cli/terminal.hpp"
#include "app/module/module_command.hpp"
#include "app/outbound/client.hpp"

namespace crema {
class system_declaration;
}

namespace crema::cli {

// Each of these exceptions ends a command. what() is the message for the operator.

/// The command line is invalid. The exit code is 2.
struct usage_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};
/// The command could not be completed. The exit code is 1.
struct command_failed : std::runtime_error {
  using std::runtime_error::runtime_error;
};
/// The node is unreachable, or timed out.
struct unreachable : command_failed {
  using command_failed::command_failed;
};

/// A client for one node. Every function that sends a request throws `unreachable` if no complete response arrives. All of them except
/// send() also throw command_failed if the node rejects the request.
class remote {
 public:
  /// `url`: "http://host:port" or https://, with an optional base path. Throws usage_error otherwise.
  remote(std::string url, std::string token, std::ostream& to, bool as_json);

  /// Builds a request. `target` is a percent-encoded path, such as "/actuator/contexts". `time_limit` applies to the whole exchange; with
  /// 0, only connecting has a time limit.
  outbound::request request(const char* method, const std::string& target, std::string body = {},
                            std::chrono::seconds time_limit = std::chrono::seconds(30)) const;
  /// Whether a user may repeat a request whose response was lost.
  enum class repeating : std::uint8_t { as_its_method_says, is_safe };
  /// Sends the request, and waits for the response. If `on_chunk` is set, it receives the body of a successful response piece by piece, as
  /// it arrives. Its exceptions propagate to the caller.
  outbound::response send(outbound::request r, const std::function<void(std::string_view)>& on_chunk = nullptr,
                          repeating again = repeating::as_its_method_says) const;
  /// Throws command_failed with the status and the node's reason. After a 401, the message tells the user to supply `credential`.
  [[noreturn]] void fail(const outbound::response& a,
                         const std::string& credential = "an operator's token or the node's http.managementToken") const;
  /// The JSON document at `target`.
  nlohmann::json fetch(const std::string& target) const;
  nlohmann::json document_of(const outbound::response& a) const;

  /// Throws command_failed if the last response was incomplete, because a shard did not answer.
  void require_all_shards() const;

  /// Prints a document as JSON if --json was given, and otherwise with `print_text`. Then calls require_all_shards().
  int print(const nlohmann::json& document, const std::function<void(const nlohmann::json&)>& print_text) const;
  /// Fetches `target`, and prints it with print_table(). The response is an array, or an object that has the array under `key`.
  int list(const std::string& target, const char* key, const std::vector<std::string>& columns, std::string_view nothing) const;
  /// Sends a request that changes something, and prints the message `done` if the request succeeds.
  int change(outbound::request r, const std::string& done) const;

  std::ostream& out;
  const bool prints_json;

 private:
  std::string url_, token_;
  mutable std::string missing_shards_;  // the shards that did not contribute to the last response
  std::shared_ptr<const outbound::trust> trusted_;
};

/// Restricts `target` to one shard, if one is given.
std::string with_shard_parameter(const std::string& target, std::optional<std::uint32_t> shard);

/// Parses a duration such as "500ms", "30s", "2m", "1h", "7d" or "-90s". Throws a usage_error that names `option` if the text is invalid.
std::int64_t duration_ms(const char* option, std::string_view text);

int run_module_command(const remote& node, const module_command& command, const std::vector<std::string>& values);

struct event_options {
  std::string from;  ///< where to start, in the format of the HTTP API; empty means the first event
  bool follow = false;
  std::string type, context;
  std::optional<std::uint64_t> id;
};
/// Prints the event stream. Writes a notice to `notices` when the events of a shard are missing, because the shard is unavailable.
int print_events(const remote& node, const event_options& o, std::ostream& notices);

struct fault_options {
  std::string target, kind;
  std::optional<double> rate;
  std::optional<std::uint64_t> count, seed;
  std::string lasts;  ///< the duration of the fault, such as "30s"
  std::string delay;  ///< the range of the injected delay in milliseconds, such as "400-620"
  std::string by;     ///< how far a clock fault shifts the clock, such as "1h" or "-90s"
  std::string note;
};
/// Injects a fault. Throws usage_error for an invalid duration. The node checks whether the options fit the kind of the fault.
int add_fault(const remote& node, const fault_options& o, std::optional<std::uint32_t> shard);

/// Waits until the node can be stopped, and reports to `progress` what it waits for. `timeout`: "10m". Throws command_failed.
int drain_node(const remote& node, const std::string& name, const std::string& timeout, std::ostream& progress);

/// Requests the erasure of a person's data, and waits until it is complete or `timeout` has passed. A dry run only prints the events that
/// would be redacted.
int forget(const remote& node, const std::vector<std::string>& subjects, bool is_dry_run, const std::string& timeout,
           std::ostream& progress);

/// Selects dead letters, calls or waiting messages.
struct backlog_options {
  std::vector<std::string> ids;
  std::string context, aggregate, kind, message, error;
  std::string older_than, newer_than;  ///< limits on the age of an entry, each a duration such as "2h"
  bool all = false, dry_run = false;

  /// Returns the filter as a query string, such as "?context=drink", or an empty string if there is no filter. Throws usage_error.
  std::string query() const;
};
/// Prints a table of dead letters with the first line of each error. If the dead letters were chosen by id, their whole errors follow.
int show_dead_letters(const remote& node, const backlog_options& o);
/// Retries, replays or drops the matching entries with POST /actuator/`list`/`action`. Throws command_failed if an outcome is unknown, a
/// shard has failed, or an entry that was chosen by its id was skipped.
int change_backlog(const remote& node, const std::string& list, const std::string& action, const backlog_options& o);

struct settlement_options {
  std::string id, reason;
  bool all = false;
};
int show_losses(const remote& node);
/// Closes inconsistencies that remain after a loss of data (`crema losses`). `action` is "resolve" or "write-off".
int settle_losses(const remote& node, const std::string& action, const settlement_options& o);

/// Prints the system's health, or with `live` the node's liveness. Returns 0 if the status is UP, and 1 otherwise.
int show_health(const remote& node, bool live);
/// Prints the supervision tree. Similar children with nothing to report share one line, unless `all` is set.
int show_supervisors(const remote& node, bool all);
/// Prints the active actors, worst first, and the stuck steps. `what`: a context, an aggregate ("drink/17"), or "" for all. `watch`
/// refreshes every second until interrupted.
int show_actors(const remote& node, const std::string& what, bool watch, std::ostream& err);
/// Prints the locks of one context, or of all ("").
int show_locks(const remote& node, const std::string& context);
int show_outbox(const remote& node, const backlog_options& o);
/// Prints the external services, and the calls to them that have no result yet.
int show_calls(const remote& node, const backlog_options& o);
/// Prints the invariants. Returns 1 if one is violated.
int show_invariants(const remote& node);
/// Prints the cluster's nodes, with their roles and peer connections.
int show_cluster(const remote& node);
/// Prints the same report as show_cluster() every second, until the process is interrupted.
int watch_cluster(const remote& node, std::ostream& err);

using declared_systems = std::function<std::vector<system_declaration>()>;
/// Prints a trace. `what` is an aggregate, such as "order/11", or a trace id. If the node serves several systems, `what` begins with the
/// system's prefix, such as "hotel/".
int show_trace(const remote& node, const terminal& t, const std::string& what, bool mermaid, const declared_systems& declared);
/// Draws each conversation (a request and all steps that it caused) as an indented tree with a time bar for each step. ░ (or .) is the time
/// that the message waited. █ (or #) is the time from its handling until its commit, if the commit time is known.
std::string drawn_tree(const nlohmann::json& tree, const terminal& t);
/// Returns one Mermaid sequence diagram of a trace. It shows each request with the steps that it caused, one request below the other.
std::string mermaid_diagram(const nlohmann::json& tree);

}  // namespace crema::cli
