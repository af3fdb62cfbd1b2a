// The command line's client of a running node: HTTP, one request at a time, waited for. Below it are the commands that do more than send
// one request and print a table or a sentence, by the file that they are in. Each returns the process's exit code.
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
#include "app/outbound/client.hpp"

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
/// Nobody answers there, or not in time.
struct unreachable : command_failed {
  using command_failed::command_failed;
};

/// A function that sends a request throws unreachable; all but send() also throw command_failed for a refusal.
class remote {
 public:
  /// `url`: "http://host:port" or https://, also with a path that everything is below. Throws usage_error for another.
  remote(std::string url, std::string token, std::ostream& to, bool as_json);

  /// `target`: "/actuator/contexts", already encoded. `time_limit`: for the whole exchange; 0: none once the connection stands.
  outbound::request request(const char* method, const std::string& target, std::string body = {},
                            std::chrono::seconds time_limit = std::chrono::seconds(30)) const;
  /// `on_piece` takes the body of a success piece by piece, as it comes; what it throws passes through.
  outbound::answer send(outbound::request r, const std::function<void(std::string_view)>& on_piece = nullptr) const;
  /// Throws command_failed with the status and the node's reason.
  [[noreturn]] void fail(const outbound::answer& a) const;
  /// The JSON document at `target`.
  nlohmann::json fetch(const std::string& target) const;

  /// Throws command_failed if the last answer lacked the part of a shard.
  void require_all_shards() const;

  /// Prints a document: as it is for programs, else by `for_people`. Then as require_all_shards().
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
/// `target`, asked of one shard only. None: as it is.
std::string of_shard(const std::string& target, std::optional<std::uint32_t> shard);

struct event_options {
  std::string from;  ///< an offset, alone or behind its history; empty: the first
  bool follow = false;
  std::string type, context;
  std::optional<std::uint64_t> id;
};
int print_events(const remote& node, const event_options& o);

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

/// 0: it is ready; `live`: only whether it is alive.
int show_health(const remote& node, bool live);
/// The supervision tree; with `all` also each of many children that have nothing to tell.
int show_supervisors(const remote& node, bool all);
/// What is open, of one context or ("") of all: pending steps, and durable messages that nobody has consumed.
int show_holds(const remote& node, const std::string& context);
int show_outbox(const remote& node, const std::string& context);
/// The external services and their calls that have no result yet, of one service or ("") of all.
int show_calls(const remote& node, const std::string& service);
/// What must agree. 1: a book is broken.
int show_books(const remote& node);
/// The nodes that serve the system together, with their roles and links.
int show_cluster(const remote& node);
/// Anew each second, until somebody ends it.
int watch_cluster(const remote& node, std::ostream& err);

/// `what`: "order/11" or a trace id, with "hotel/" before it where several systems are served.
int show_trace(const remote& node, const terminal& t, const std::string& what, bool mermaid);
/// Each conversation as an indented tree with a bar of time: ░ (.) waiting, █ (#) handled, to its commit where that is known.
std::string drawn_tree(const nlohmann::json& tree, const terminal& t);
/// Each conversation as a Mermaid sequence diagram, one below the other in one diagram.
std::string mermaid_diagram(const nlohmann::json& tree);

}  // namespace crema::cli
