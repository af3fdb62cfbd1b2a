// Management operations available only on a shard's leader. Another node refuses, or throws query_rejected, and names the leader.
// Thread-safe. The OpenAPI document describes the reports.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <crema/external/http_message.hpp>
#include <crema/result.hpp>
#include "core/ports/causal_tree_draft.hpp"
#include "core/queries/backlog.hpp"
#include "core/queries/barrier.hpp"
#include "core/queries/settlement.hpp"

namespace crema {

/// An operator's action on a cluster node.
enum class node_change : std::uint8_t {
  remove,  ///< remove it permanently
  drain,   ///< prepare it for shutdown: it gives up leadership and reports not ready
  add,     ///< return a drained node to service
  lead     ///< transfer leadership to it
};

struct actor_filter {
  std::optional<std::uint16_t> context = {};
  std::uint64_t id = 0;  ///< of one aggregate of that context; 0: all
};

class shard_operations {
 public:
  virtual ~shard_operations() = default;

  /// A report, by the end of its path: "circuitbreakers", "supervisors", "books", "contexts", "erasures", "losses" or "faults".
  /// Throws std::out_of_range for any other.
  virtual nlohmann::json inspect(std::string_view report) const = 0;
  /// Lists the active aggregates, the worst first. `done` is called once, on any thread.
  virtual void survey_actors(const actor_filter& filter, std::function<void(nlohmann::json)> done) = 0;
  /// Every conversation in which an aggregate of the context took part. May take seconds.
  virtual std::unique_ptr<causal_tree_draft> causal_tree(std::uint16_t context, std::uint64_t id) const = 0;
  /// List the pending steps and the unconsumed durable messages, each with its reason and age. At most 100 entries:
  /// problems first, then the oldest. With a filter, the lists of backlogs may take seconds.
  virtual nlohmann::json holds(std::optional<std::uint16_t> context) const = 0;
  virtual nlohmann::json outbox(const backlog_filter& filter) const = 0;
  /// Lists the status and pending calls of one external service, or of all that are in use.
  virtual nlohmann::json calls(const backlog_filter& filter) const = 0;
  /// The oldest 1,000 that match.
  virtual nlohmann::json dead_letters(const backlog_filter& filter) const = 0;
  virtual void change_node(const std::string& /*name*/, node_change /*what*/, std::function<void(std::optional<rejection>)> done) {
    done(rejection::not_found("This node is standalone; set cluster.node to run it in a cluster."));
  }
  /// `done` is called once the context has stopped or is taking messages again, or was refused.
  virtual void switch_context(std::string_view name, bool running, std::function<void(std::optional<rejection>)> done) = 0;
  /// Selects the entries on the caller's thread, which may take seconds and throws like a report. `done` is called on any thread, once the
  /// changes are durable.
  virtual void change_backlog(const backlog_change& change, std::function<void(backlog_outcome)> done) = 0;
  /// Ends a call as if its service had sent `response`, or else as unknown. `done` is called once that is durable.
  virtual void resolve_call(entry_id id, std::optional<http_response> response, std::function<void(std::optional<rejection>)> done) = 0;
  /// Ends the pause after a restore, of one service or of all. It succeeds where there is none.
  virtual void resume_calls(std::optional<std::uint16_t> service, std::function<void(std::optional<rejection>)> done) = 0;
  /// See settle_open_items(). It may read the store on the caller's thread, and throws like a report.
  virtual void take_settlement_step(const nlohmann::json& step, settlement_handler done) = 0;
  /// Reads the store on the caller's thread, and throws like a report. `done` is called once, on any thread.
  virtual void probe_barrier(const barrier_probe& probe, std::function<void(result<barrier_report>)> done) = 0;
  using erasure_handler = std::function<void(const result<nlohmann::json>&)>;
  /// Begins to erase a person in all shards. `done` gets the erasure once the request is durable.
  virtual void forget(const std::vector<std::string>& subjects, bool is_dry_run, erasure_handler done) = 0;
  /// Returns the new fault with its id. Rejected if fault injection is disabled or a field is invalid.
  virtual result<nlohmann::json> add_fault(const nlohmann::json& fields) = 0;
  /// Removes one fault or all, and returns how many were removed.
  virtual std::size_t remove_faults(std::optional<std::uint64_t> id) = 0;
};

}  // namespace crema
