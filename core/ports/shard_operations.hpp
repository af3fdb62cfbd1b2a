// What a shard's leader does besides commands and queries. Thread-safe.
#pragma once

#include <chrono>
#include <nlohmann/json_fwd.hpp>

#include <crema/result.hpp>
#include "core/ports/line_run.hpp"
#include "core/ports/view_goal.hpp"

namespace crema {

namespace operations {
struct any_call;
}

class shard_operations {
 public:
  virtual ~shard_operations() = default;

  /// Performs an operator's operation. core/operations/operations.hpp has the operations, and defines the templates below. A node
  /// that is not the leader rejects the call, and names the leader.
  virtual void perform(operations::any_call call) = 0;
  /// Calls `done` once, on any thread. An operation that reads the store does so on the caller's thread, which may take seconds, and may
  /// throw query_rejected in place of calling `done`.
  template <class Operation, class Done>
  void run(Operation operation, Done done);
  /// Runs an operation that responds at once, as every report but that of the active actors does.
  template <class Operation>
  result<typename Operation::response> try_read(Operation operation);
  /// These two throw the rejection of try_read() as query_rejected. show() returns the response as JSON.
  template <class Operation>
  typename Operation::response read(Operation operation);
  template <class Operation>
  nlohmann::json show(Operation operation);

  /// Calls `done` once the view's stored rows have reached the goal, or cannot reach it. `done` is not called after `time_limit`.
  virtual void hurry_view(view_goal /*goal*/, std::chrono::milliseconds /*time_limit*/, const freshness_handler& done) {
    done(view_freshness::current);
  }
  // The two requests of an import may be made on any node. `done` is called once, on any thread, and must not block.
  virtual void import_lines(line_run run, run_handler done) = 0;
  /// Finds the lines of this range that the shard has imported.
  virtual void find_imported(line_range lines, checksums_handler done) = 0;
};

}  // namespace crema
