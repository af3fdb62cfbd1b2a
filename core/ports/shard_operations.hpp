// Management operations that only a shard's leader can perform. On any other node, they return a rejection or throw query_rejected, and the
// error names the leader. Thread-safe. The OpenAPI document describes the reports.
#pragma once

#include <chrono>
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
#include "core/ports/line_run.hpp"
#include "core/ports/view_goal.hpp"
#include "core/queries/backlog.hpp"
#include "core/queries/barrier.hpp"
#include "core/queries/settlement.hpp"

namespace crema {

/// An operator's action on a cluster node.
enum class node_change : std::uint8_t {
  remove,  ///< remove the node permanently
  drain,   ///< prepare for shutdown: the node gives up leadership and reports not ready
  add,     ///< return a drained node to service
  lead     ///< transfer leadership to the node
};

struct actor_filter {
  std::optional<std::uint16_t> context = {};
  std::uint64_t id = 0;  ///< the id of one aggregate of that context, or 0 for all aggregates
};

class shard_operations {
 public:
  virtual ~shard_operations() = default;

  /// Returns a report by the last segment of its path: "circuitbreakers", "supervisors", "invariants", "contexts", "erasures", "losses" or
  /// "faults". Throws std::out_of_range for any other name.
  virtual nlohmann::json inspect(std::string_view report) const = 0;
  /// Lists the active aggregates, with the most problematic first. `done` is called once, on any thread.
  virtual void survey_actors(const actor_filter& filter, std::function<void(nlohmann::json)> done) = 0;
  /// Builds the aggregate's causal tree: the requests, messages and events that it took part in, linked by cause. May take seconds.
  virtual std::unique_ptr<causal_tree_draft> causal_tree(std::uint16_t context, std::uint64_t id) const = 0;
  /// locks() lists the locks of transactions, and outbox() the unconsumed durable messages, each entry with its reason and age. They return
  /// at most 100 entries: problems first, then the oldest entries. With a filter, listing a backlog may take seconds.
  virtual nlohmann::json locks(std::optional<std::uint16_t> context) const = 0;
  virtual nlohmann::json outbox(const backlog_filter& filter) const = 0;
  /// Lists the status and pending calls of one external service, or of all that are in use.
  virtual nlohmann::json calls(const backlog_filter& filter) const = 0;
  /// Lists the oldest 1,000 dead letters that match the filter.
  virtual nlohmann::json dead_letters(const backlog_filter& filter) const = 0;
  virtual void change_node(const std::string& /*name*/, node_change /*what*/, std::function<void(std::optional<rejection>)> done) {
    done(rejection::not_found("This node is standalone; set cluster.node to run it in a cluster."));
  }
  /// Starts or stops a context. `done` is called once the context has stopped or accepts messages again, or with a rejection.
  virtual void switch_context(std::string_view name, bool running, std::function<void(std::optional<rejection>)> done) = 0;
  /// Retries or drops entries of a backlog: dead letters, calls or waiting messages. The entries are selected on the caller's thread, which
  /// may take seconds and may throw query_rejected. `done` is called on any thread, once the changes are durable.
  virtual void change_backlog(const backlog_change& change, std::function<void(backlog_outcome)> done) = 0;
  /// Completes a call as if its service had sent `response`. Without a response, the call's result becomes unknown. `done` is called once
  /// the result is durable.
  virtual void resolve_call(entry_id id, std::optional<http_response> response, std::function<void(std::optional<rejection>)> done) = 0;
  /// Resumes the calls that were paused after a restore, for one service or for all. Also succeeds if no calls are paused.
  virtual void resume_calls(std::optional<std::uint16_t> service, std::function<void(std::optional<rejection>)> done) = 0;
  /// Runs one step of settle_open_items() in this shard. Open items are inconsistencies that a loss of data has left. May read the store on
  /// the caller's thread, and may throw query_rejected.
  virtual void run_settlement_step(const nlohmann::json& step, settlement_handler done) = 0;
  /// Reports this shard's unfinished work to a barrier, which waits until earlier changes have had all their effects (barrier.hpp). Reads
  /// the store on the caller's thread, and may throw query_rejected. `done` is called once, on any thread.
  virtual void probe_barrier(const barrier_probe& probe, std::function<void(result<barrier_report>)> done) = 0;
  /// Calls `done` once the view's stored rows have reached the goal, or cannot reach it. `done` is not called after `time_limit`.
  virtual void hurry_view(view_goal /*goal*/, std::chrono::milliseconds /*time_limit*/, const freshness_handler& done) {
    done(view_freshness::current);
  }
  // The two requests of an import may be made on any node. `done` is called once, on any thread, and must not block.
  virtual void import_lines(line_run run, run_handler done) = 0;
  /// Finds the lines of this range that the shard has imported.
  virtual void find_imported(line_range lines, checksums_handler done) = 0;
  using erasure_handler = std::function<void(const result<nlohmann::json>&)>;
  /// Begins to erase a person's data in all shards. `done` receives the erasure's report once the request is durable.
  virtual void forget(const std::vector<std::string>& subjects, bool is_dry_run, erasure_handler done) = 0;
  /// Injects a fault, and returns its description with its new id. Returns a rejection if fault injection is disabled or a field is
  /// invalid.
  virtual result<nlohmann::json> add_fault(const nlohmann::json& fields) = 0;
  /// Removes one fault or all, and returns how many were removed.
  virtual std::size_t remove_faults(std::optional<std::uint64_t> id) = 0;
};

}  // namespace crema
