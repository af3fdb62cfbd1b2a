// The CLI's synchronous HTTP client for a running node. Also declares, by source file, the commands that need more than one request and a
// simple printout. Each returns the exit code.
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

// Each of these ends a command, and what() tells the operator why.

/// Exit code 2.
struct usage_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};
/// Exit code 1.
struct command_failed : std::runtime_error {
  using std::runtime_error::runtime_error;
};
/// The node is unreachable, or timed out.
struct unreachable : command_failed {
  using command_failed::command_failed;
};

/// A function that sends a request throws unreachable; all but send() also throw command_failed for a refusal.
class remote {
 public:
  /// `url`: "http://host:port" or https://, with an optional base path. Throws usage_error otherwise.
  remote(std::string url, std::string token, std::ostream& to, bool as_json);

  /// `target`: "/actuator/contexts", already encoded. `time_limit`: for the whole exchange; 0: none once connected.
  outbound::request request(const char* method, const std::string& target, std::string body = {},
                            std::chrono::seconds time_limit = std::chrono::seconds(30)) const;
  /// `on_chunk` takes the body of a success piece by piece, as it comes; what it throws passes through.
  outbound::answer send(outbound::request r, const std::function<void(std::string_view)>& on_chunk = nullptr) const;
  /// Throws command_failed with the status and the node's reason. After a 401, it asks for `credential`.
  [[noreturn]] void fail(const outbound::answer& a,
                         const std::string& credential = "an operator's token or the node's http.managementToken") const;
  /// The JSON document at `target`.
  nlohmann::json fetch(const std::string& target) const;
  nlohmann::json document_of(const outbound::answer& a) const;

  /// Throws command_failed if the last answer lacked the part of a shard.
  void require_all_shards() const;

  /// Prints a document as JSON, or through `for_people`. Then calls require_all_shards().
  int print(const nlohmann::json& document, const std::function<void(const nlohmann::json&)>& for_people) const;
  /// Prints the array at `target`, or the one at its `key`, as print_table does.
  int list(const std::string& target, const char* key, const std::vector<std::string>& columns, std::string_view nothing) const;
  /// Sends a change and says on success what it did.
  int change(outbound::request r, const std::string& done) const;

  std::ostream& out;
  const bool prints_json;

 private:
  std::string url_, token_;
  mutable std::string missing_shards_;  // of the last answer
  std::shared_ptr<const outbound::trust> trusted_;
};

/// A part of a path or a query, percent-encoded.
std::string encoded(std::string_view s);
/// Restricts `target` to one shard, if one is given.
std::string of_shard(const std::string& target, std::optional<std::uint32_t> shard);

/// "500ms", "30s", "2m", "1h", "7d", "-90s". Throws usage_error, which names `option`.
std::int64_t duration_ms(const char* option, std::string_view text);

int run_module_command(const remote& node, const module_command& command, const std::vector<std::string>& values);

struct event_options {
  std::string from;  ///< a position, as the HTTP API has it; empty: the first event
  bool follow = false;
  std::string type, context;
  std::optional<std::uint64_t> id;
};
/// Reports to `notices` which shards are missing.
int print_events(const remote& node, const event_options& o, std::ostream& notices);

struct fault_options {
  std::string target, kind;
  std::optional<double> rate;
  std::optional<std::uint64_t> count, seed;
  std::string lasts;  ///< "30s"
  std::string delay;  ///< "400-620", in ms
  std::string by;     ///< "1h", "-90s"
  std::string note;
};
/// Throws usage_error for a time that cannot be read. The node checks what fits together.
int add_fault(const remote& node, const fault_options& o, std::optional<std::uint32_t> shard);

/// Waits until the node can be stopped, and reports to `progress` what it waits for. `timeout`: "10m". Throws command_failed.
int drain_node(const remote& node, const std::string& name, const std::string& timeout, std::ostream& progress);

/// Has a person erased, and waits as drain_node() does until that is complete. A dry run prints the events that would be redacted.
int forget(const remote& node, const std::vector<std::string>& subjects, bool is_dry_run, const std::string& timeout,
           std::ostream& progress);

/// Selects dead letters, calls or waiting messages.
struct backlog_options {
  std::vector<std::string> ids;
  std::string context, aggregate, kind, message, error;
  std::string older_than, newer_than;  ///< "2h"
  bool all = false, dry_run = false;

  /// "?context=drink"; empty without a filter. Throws usage_error.
  std::string query() const;
};
/// Prints a table with the first line of each error. For letters that were chosen by id, the whole errors follow.
int show_dead_letters(const remote& node, const backlog_options& o);
/// `list` and `action` are the last segments of the path. Throws command_failed if an outcome is unknown, a shard has failed, or an entry
/// that was chosen by its id was skipped.
int change_backlog(const remote& node, const std::string& list, const std::string& action, const backlog_options& o);

struct settlement_options {
  std::string id, reason;
  bool all = false;
};
int show_losses(const remote& node);
/// `action`: "resolve" or "write-off".
int settle_losses(const remote& node, const std::string& action, const settlement_options& o);

/// Returns 0 if the node is ready or, with `live`, alive.
int show_health(const remote& node, bool live);
/// Prints the supervision tree. `all` also lists large groups of children with nothing to report.
int show_supervisors(const remote& node, bool all);
/// Prints the active actors, worst first, and the stuck steps. `what`: a context, an aggregate ("drink/17"), or "" for all. `watch`
/// refreshes every second until interrupted.
int show_actors(const remote& node, const std::string& what, bool watch, std::ostream& err);
/// Prints the pending steps of one context, or of all ("").
int show_holds(const remote& node, const std::string& context);
int show_outbox(const remote& node, const backlog_options& o);
/// The external services and their calls that have no result yet.
int show_calls(const remote& node, const backlog_options& o);
/// Prints the books. Returns 1 if one is broken.
int show_books(const remote& node);
/// Prints the cluster's nodes, with their roles and peer connections.
int show_cluster(const remote& node);
/// Refreshes every second until interrupted.
int watch_cluster(const remote& node, std::ostream& err);

using declared_systems = std::function<std::vector<system_declaration>()>;
/// `what`: "order/11" or a trace id, with "hotel/" before it where several systems are served.
int show_trace(const remote& node, const terminal& t, const std::string& what, bool mermaid, const declared_systems& declared);
/// Each conversation as an indented tree with a bar of time: ░ (.) waiting, █ (#) handled, to its commit where that is known.
std::string drawn_tree(const nlohmann::json& tree, const terminal& t);
/// Each conversation as a Mermaid sequence diagram, one below the other in one diagram.
std::string mermaid_diagram(const nlohmann::json& tree);

}  // namespace crema::cli
