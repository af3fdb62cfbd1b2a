// Connects the runs of import lines (actors/import/line_runner.hpp) to their shard. Thread-safe.
#pragma once

#include "actors/import/line_runner.hpp"
#include "actors/intake/request_intake.hpp"

namespace crema::actors {

class line_intake final : line_target {
 public:
  line_intake(services& shared, request_intake& requests) : shared_(shared), requests_(requests) {}

  void add(line_run run, run_handler done) { runner_.add(std::move(run), std::move(done)); }
  /// The response waits for the journal, which confirms that this node was still the leader when it read the lines.
  void find_imported(line_range lines, checksums_handler done);

 private:
  // Most of these calls come from the actor of the previous line, so the shard may be stopping.
  result<std::vector<line_checksum>> imported_within(line_range lines) override;
  result<delivery_ptr> prepare(command_request request) override;
  void send(delivery_ptr line, milliseconds time_limit, response_handler on_answer) override;
  void send(std::uint16_t context, line_batch_ptr batch) override;
  void after_durable(pending_operation::done_handler done) override;

  services& shared_;
  request_intake& requests_;
  line_runner runner_{shared_.system, shared_.time, *this};
};

}  // namespace crema::actors
