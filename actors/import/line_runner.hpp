// Executes the runs of import lines of one shard (ADR 166). A line begins as soon as the line before it has its place in the journal,
// without waiting for the disk. So the lines take effect in order, and still share their commits. The journal loses only its end in a
// crash, so a line is never durable without the lines before it.
//
// A run begins as a batch (dispatch/line_batch.hpp). The lines that the batch leaves are sent as ordinary requests.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "actors/dispatch/line_batch.hpp"
#include "actors/execution/clock.hpp"
#include "core/ports/line_run.hpp"

namespace crema {
class system_declaration;
}

namespace crema::actors {

/// What the runs need from their shard. Any thread may call these functions, also while the shard stops.
class line_target {
 public:
  virtual ~line_target() = default;

  virtual result<std::vector<line_checksum>> imported_within(line_range lines) = 0;
  /// Admits a request, and gives it its address. The delivery is marked as acknowledged, so it has no effect unless it is passed on.
  virtual result<delivery_ptr> prepare(command_request request) = 0;
  virtual void send(delivery_ptr line, std::chrono::milliseconds time_limit, response_handler on_answer) = 0;
  /// Gets leases for the batch, and passes it to an entity of the context.
  virtual void send(std::uint16_t context, line_batch_ptr batch) = 0;
  /// Calls `done` once all earlier appends are durable, or have failed.
  virtual void after_durable(std::function<void(std::optional<rejection>)> done) = 0;
};

/// Thread-safe. The runs of one import take turns, so a run finds every line that was sent twice in the store.
class line_runner {
 public:
  /// The arguments must outlive the runner, which must outlive its runs.
  line_runner(const system_declaration& system, const clock& time, line_target& shard) : system_(system), time_(time), shard_(shard) {}

  /// Calls `done` once, on any thread, when all lines that have begun have their responses.
  void add(line_run lines, run_handler done);

 private:
  class run;

  void begin_next_of(std::uint64_t import_id);

  const system_declaration& system_;
  const clock& time_;
  line_target& shard_;
  mutex mutex_;
  std::map<std::uint64_t, std::deque<std::shared_ptr<run>>> waiting_ GUARDED_BY(mutex_);  // by import; it has an entry while a run goes on
};

}  // namespace crema::actors
