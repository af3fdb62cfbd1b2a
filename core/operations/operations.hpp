// The operations that an operator asks of a shard's leader. Each is one type: its members are the request, and `response` is the type of
// its report (core/reports/report.hpp), or void. Forwarding, merging, JSON and OpenAPI are derived from that type, which may also have:
//
// - `merge_rule`, if the response is a list, and so has no fields with rules;
// - `after_merge`, for what no rule of a single field can express;
// - `statuses`, the HTTP statuses of its own rejections.
//
// To add an operation, declare it here and list it in any_call, implement it in actors/operations/shard_operator.cpp, and give it a row in
// http/handlers/paths.cpp.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <crema/external/http_message.hpp>
#include <crema/result.hpp>
#include "core/operations/shard_reports.hpp"
#include "core/ports/causal_tree_draft.hpp"
#include "core/ports/node_change.hpp"
#include "core/ports/query_port.hpp"
#include "core/ports/shard_operations.hpp"
#include "core/queries/backlog.hpp"
#include "core/queries/barrier.hpp"
#include "core/reports/active_actors.hpp"
#include "core/reports/backlog_change.hpp"
#include "core/reports/circuit_breakers.hpp"
#include "core/reports/context.hpp"
#include "core/reports/erasures.hpp"
#include "core/reports/fault.hpp"
#include "core/reports/imported_lines.hpp"
#include "core/reports/invariants.hpp"
#include "core/reports/losses.hpp"
#include "core/reports/schedule.hpp"
#include "core/reports/supervision_tree.hpp"
#include "core/reports/waiting.hpp"

namespace crema::operations {

// Reports. A list of unfinished work has at most 100 entries of each shard: problems first, and then the oldest entries.

struct show_circuit_breakers {
  using response = reports::circuit_breakers;
  static void after_merge(response& merged, const shard_reports& all);
};

struct show_supervisors {
  using response = reports::supervision_tree;
  static void after_merge(response& merged, const shard_reports& all);
};

struct show_invariants {
  using response = reports::invariants;
  static void after_merge(response& merged, const shard_reports& all);
};

struct list_contexts {
  using response = std::vector<reports::context>;
  static constexpr auto merge_rule = reports::by_name();
  static void after_merge(response& merged, const shard_reports& all);
};

/// Asks the partition supervisors, so it does not respond at once.
struct list_actors {
  using response = reports::active_actors;
  std::optional<std::uint16_t> context = {};
  std::uint64_t id = 0;  ///< the id of one aggregate of that context, or 0 for all aggregates
  static void after_merge(response& merged, const shard_reports& all);
};

struct list_locks {
  using response = reports::locks;
  std::optional<std::uint16_t> context = {};
  static void after_merge(response& merged, const shard_reports& all);
};

struct list_outbox {
  using response = reports::outbox;
  backlog_filter filter = {};
  static void after_merge(response& merged, const shard_reports& all);
};

/// Also shows the status of one external service, or of all that are in use.
struct list_calls {
  using response = reports::calls;
  backlog_filter filter = {};
  static void after_merge(response& merged, const shard_reports& all);
};

/// Lists the oldest 1,000 that match.
struct list_dead_letters {
  using response = std::vector<reports::dead_letter>;
  static constexpr auto merge_rule = reports::appended;
  backlog_filter filter = {};
};

/// Each schedule is run and listed by only one shard.
struct list_schedules {
  using response = std::vector<reports::schedule>;
  static constexpr auto merge_rule = reports::appended;
};

struct list_losses {
  using response = reports::losses;
  static void after_merge(response& merged, const shard_reports& all);
};

struct list_erasures {
  using response = reports::erasures;
};

struct list_faults {
  using response = std::vector<reports::fault>;
};

struct show_import {
  using response = reports::imported_lines;
  std::string name;
};

/// Builds an aggregate's causal tree: the requests, messages and events that it took part in, linked by cause.
struct trace_causes {
  using response = std::unique_ptr<causal_tree_draft>;
  std::uint16_t context = 0;
  std::uint64_t id = 0;
};

/// Reports the shard's unfinished work to a barrier (core/queries/barrier.hpp). It may respond later.
struct probe_barrier {
  using response = barrier_report;
  barrier_probe probe;
};

// Changes. Each responds once its change is durable.

/// Responds once the context has stopped, or accepts messages again.
struct switch_context {
  using response = reports::context_state;
  std::string name;
  bool running = false;
};

struct change_node {
  using response = void;
  std::string name;
  node_change what = node_change::drain;
};

/// Retries or drops dead letters, calls or waiting messages.
struct change_backlog {
  using response = reports::backlog_change;
  static constexpr unsigned statuses[] = {504};
  backlog_change change;
};

/// Completes a call as if its service had sent `given`. Without that response, the call's result becomes unknown.
struct resolve_call {
  using response = void;
  entry_id id;
  std::optional<http_response> given = {};
};

/// Resumes the calls that were paused after a restore, for one service or for all. Also succeeds if no calls are paused.
struct resume_calls {
  using response = void;
  std::optional<std::uint16_t> service = {};
};

/// Runs one step of settle_open_items().
struct run_settlement_step {
  using response = nlohmann::json;
  nlohmann::json step;
};

/// Begins to erase a person's data in all shards.
struct forget {
  using response = reports::erasure;
  std::vector<std::string> subjects;
  bool is_dry_run = false;
};

// Injected faults are not stored, so these operations respond at once.

struct add_fault {
  using response = reports::fault;
  nlohmann::json fields;
};

/// Removes one fault, or all.
struct remove_faults {
  using response = reports::removed_faults;
  std::optional<std::uint64_t> id = {};
};

/// What an operation's handler receives. An operation without a response gives only its rejection, if any.
template <class Operation>
using outcome =
    std::conditional_t<std::is_void_v<typename Operation::response>, std::optional<rejection>, result<typename Operation::response>>;
template <class Operation>
using handler = std::function<void(outcome<Operation>)>;

template <class Operation>
struct call {
  Operation operation;
  handler<Operation> done;
};

struct any_call {
  template <class... Operations>
  using one_of = std::variant<call<Operations>...>;

  one_of<show_circuit_breakers, show_supervisors, show_invariants, list_contexts, list_actors, list_locks, list_outbox, list_calls,
         list_dead_letters, list_schedules, list_losses, list_erasures, list_faults, show_import, trace_causes, probe_barrier,
         switch_context, change_node, change_backlog, resolve_call, resume_calls, run_settlement_step, forget, add_fault, remove_faults>
      of;

  /// Returns null if the call has another operation.
  template <class Operation>
  call<Operation>* as() noexcept {
    return std::get_if<call<Operation>>(&of);
  }
  void reject(rejection why) const;
};

}  // namespace crema::operations

namespace crema {

template <class Operation, class Done>
void shard_operations::run(Operation operation, Done done) {
  perform({operations::call<Operation>{std::move(operation), std::move(done)}});
}

template <class Operation>
result<typename Operation::response> shard_operations::try_read(Operation operation) {
  const auto found = std::make_shared<std::optional<operations::outcome<Operation>>>();
  run(std::move(operation), [found](operations::outcome<Operation> o) { found->emplace(std::move(o)); });
  if (!found->has_value()) throw std::logic_error("the operation does not respond at once; use run()");
  return std::move(**found);
}

template <class Operation>
typename Operation::response shard_operations::read(Operation operation) {
  auto made = try_read(std::move(operation));
  if (!made) throw query_rejected(made.why());
  return std::move(*made);
}

template <class Operation>
nlohmann::json shard_operations::show(Operation operation) {
  return reports::write(read(std::move(operation)));
}

}  // namespace crema
