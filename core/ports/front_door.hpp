// The port through which the outside reaches a running system: ask (change something), query (read what is durable),
// subscribe (be told that there is more to read), operate. http/ speaks only to this; actors/ implements it.
//
// Thread-safety: every method may be called from any thread. Queries run on the caller's thread, read committed data only, and
// are bounded by the limits they are given.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/result.hpp>
#include "base/telemetry/trace_context.hpp"
#include "core/stored.hpp"

namespace crema {

/// An operator's HTTP request, authorised by the node that received it.
struct node_request {
  std::string method, target, body;
  std::string base;  ///< "https://shop.example": what links in the answer begin with
};
struct node_answer {
  unsigned status = 0;
  std::string content_type, headers, body;
};
using node_answers = std::function<void(result<node_answer>)>;

/// The other nodes that serve a system: for what operators ask, and only the node that leads can answer. Nothing waits.
class other_nodes {
 public:
  virtual ~other_nodes() = default;

  /// The actors run on another node, or on none.
  virtual bool lead() const = 0;
  /// This node knows which one leads.
  virtual bool has_leader() const { return true; }
  /// `done` is called once, on any thread. Refused: nobody leads, or the answer was lost, and whether it was carried out is not known.
  virtual void ask_leader(const node_request& asked, node_answers done) = 0;
  /// Of all others that can be reached. A node that does not answer in time is left out.
  virtual void ask_all(const node_request& asked, std::function<void(std::vector<node_answer>)> done) = 0;

  using handler = std::function<void(node_request, std::function<void(node_answer)> done)>;
  /// Sets what answers the requests of other nodes; it must not block. {}: nothing any more, once this returns.
  virtual void answer_by(handler h) = 0;
};

inline const resource_declaration& resource_of(const system_declaration& system, collection_ref c) {
  return c.view ? system.views[c.index].resource : *system.contexts[c.index].resource;
}

struct command_request {
  std::uint16_t context = 0;
  std::optional<std::uint64_t> id;  ///< absent: a new aggregate gets a number
  value command;
  std::optional<std::uint64_t> expected_version;  ///< If-Match
  as_read read_only;                              ///< what the caller sent back without meaning to change it
  std::optional<idempotency_key> idempotency;
  trace_context trace;
  std::chrono::milliseconds time_limit{5000};  ///< shrinks along the chain
};

struct command_answer {
  std::optional<rejection> refused;  ///< set: it did not succeed; completion_of() tells whether it is certainly not done
  stored_row resource;               ///< else the aggregate as it is after the command
  bool replayed = false;             ///< the first answer under the same idempotency key, given again
};

/// Called exactly once, from any thread, after everything the answer depends on is durable. Must not block or throw.
using answer_handler = std::function<void(command_answer)>;

/// A row, that there is none, or why neither is known. Called once, on any thread. Must not block or throw.
using row_handler = std::function<void(result<std::optional<stored_row>>)>;

/// Thrown by a query that was ended, as it took too long: what would have come is not known, and it may be asked again.
class query_refused : public std::runtime_error {
 public:
  explicit query_refused(rejection why) : std::runtime_error(why.detail), why_(std::move(why)) {}
  const rejection& why() const noexcept { return why_; }

 private:
  rejection why_;
};

struct backup_request {
  std::string directory;     ///< a new or empty one; of an incremental backup, that of an earlier one
  bool incremental = false;  ///< only what came since is added to what is there
};

/// What an operator wants of a node of the cluster.
enum class node_change : std::uint8_t {
  remove,  ///< it is gone for good
  drain,   ///< it is to be stopped: it leads no more, and is not ready for requests
  add,     ///< it is drained, and is to do its part again
  lead     ///< it takes over
};

/// Ends the subscription when it goes. Safe after the front door itself is gone.
class subscription {
 public:
  virtual ~subscription() = default;
};

class front_door {
 public:
  virtual ~front_door() = default;

  virtual const system_declaration& system() const noexcept = 0;

  virtual void ask(command_request request, answer_handler on_answer) = 0;

  /// Queries may not see yet what others were told: await_linearizable() first.
  virtual bool may_lag() const noexcept { return false; }
  /// Calls `go`, on any thread, once queries see everything that was acknowledged before this call; or says why that cannot be known.
  virtual void await_linearizable(std::function<void(std::optional<rejection>)> go) { go(std::nullopt); }
  /// The same for a caller that reads nothing but what belongs to this number.
  virtual void await_linearizable_of(std::uint64_t /*id*/, std::function<void(std::optional<rejection>)> go) {
    await_linearizable(std::move(go));
  }

  /// Queries ask other nodes and wait for them, so they are not for an io thread. `id`: those for what belongs to this number.
  virtual bool queries_wait(std::optional<std::uint64_t> /*id*/) const noexcept { return false; }
  /// await_linearizable_of() and get() in one, and nobody waits.
  virtual void fetch(collection_ref from, std::uint64_t id, row_handler done) { done(get(from, id)); }

  /// For how long queries may lack what others were told, at the most.
  virtual std::int64_t lag_ms() const noexcept { return 0; }

  /// nullptr: there are none.
  virtual other_nodes* others() const noexcept { return nullptr; }

  /// Where the data are in several shards: a door to each, for what only its leader knows. Empty: there is one.
  virtual std::span<front_door* const> shards() const noexcept { return {}; }
  /// The one of these where an aggregate lives; or this one.
  virtual front_door& home_of(std::uint16_t /*context*/, std::uint64_t /*id*/) { return *this; }

  // query: committed rows only. Throws query_refused, but for events(): the query for the next page goes on
  virtual std::optional<stored_row> get(collection_ref from, std::uint64_t id) const = 0;
  /// Rejected (invalid) where sorting would have to look at more rows than the limit allows.
  virtual result<page> list(collection_ref from, const page_request& request) const = 0;
  /// `arguments` in the order of the finder's fields. Rejected as `list`.
  virtual result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                            const page_request& request) const = 0;
  virtual event_page events(const event_query& query) const = 0;
  /// Of which history the offsets are: 16 hexadecimal digits. Made with the data, and anew by every restore. Empty before the start.
  virtual std::string_view history() const noexcept = 0;
  /// The first offset that nothing durable has yet.
  virtual std::uint64_t next_offset() const = 0;

  virtual std::unique_ptr<subscription> subscribe(std::function<void()> wake) = 0;

  // operate. JSON documents for the actuator; shapes in docs/ARCHITECTURE.md and the OpenAPI
  virtual bool ready() const noexcept = 0;
  virtual bool live() const noexcept = 0;
  /// What the node tells of itself, by the end of its path: "health" (components only), "circuitbreakers", "supervisors", "books",
  /// "contexts", "deadletters", "faults", "cluster" (null: this one stands alone). Throws std::out_of_range for any other.
  virtual nlohmann::json inspect(std::string_view report) const = 0;
  virtual nlohmann::json traces(std::string_view trace_id) const = 0;  ///< "" the recent ones; null where there is none of that id
  /// Every conversation in which an aggregate of the context took part; null where it never recorded anything. May take seconds.
  virtual nlohmann::json causal_tree(std::uint16_t context, std::uint64_t id) const = 0;
  /// What is open in one context, or in all of them: pending steps, and durable messages that nobody has consumed. Each with why and
  /// since when; what is wrong comes first, then what is oldest, 100 at the most. May take some 100 ms.
  virtual nlohmann::json holds(std::optional<std::uint16_t> context) const = 0;
  virtual nlohmann::json outbox(std::optional<std::uint16_t> context) const = 0;
  virtual void change_node(const std::string& /*name*/, node_change /*what*/, std::function<void(std::optional<rejection>)> done) {
    done(rejection::not_found("This node stands alone; cluster.node makes it one of several."));
  }
  virtual std::string metrics() const = 0;  ///< Prometheus text
  /// `done` is called once the context has stopped or is taking messages again, or was refused.
  virtual void switch_context(std::string_view name, bool running, std::function<void(std::optional<rejection>)> done) = 0;
  virtual void resolve_dead_letter(std::uint64_t id, bool replay, std::function<void(std::optional<rejection>)> done) = 0;
  /// The fault as it is listed then, with its id; or why not, with the field at fault.
  virtual result<nlohmann::json> add_fault(const nlohmann::json& fields) = 0;
  /// One, or all of them: how many there were.
  virtual std::size_t remove_faults(std::optional<std::uint64_t> id) = 0;
  /// A hot, consistent copy. Runs on its own thread; `done` on any.
  virtual void backup(const backup_request& wanted, std::function<void(std::optional<rejection>)> done) = 0;
};

}  // namespace crema
