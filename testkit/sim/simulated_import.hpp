// The import with which a run may begin (workload::imported). It sends batches as `crema import` does, but never asks which lines are
// already imported. After a lost connection it starts again at the first line, which tests that the shards alone prevent duplicates.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "testkit/sim/transport.hpp"
#include "testkit/sim/workload.hpp"

namespace crema::sim {

class simulated_import {
 public:
  /// `s` and `found` must outlive this object.
  simulated_import(const workload& s, std::uint64_t batch_lines, violations& found);

  /// Whether all lines are imported, or the import has stopped with a violation because a line was rejected.
  bool has_ended() const noexcept { return next_ > lines_.size(); }
  /// The number of the first line that is not known to be done.
  std::uint64_t next_line() const noexcept { return next_; }
  /// Processes the response to the batch in flight, if it has arrived. If no batch is in flight and `to` is not null, sends the next batch.
  void take_step(transport* to);
  /// Why the last batch has to be sent again.
  const std::string& last_failure() const noexcept { return last_failure_; }

  /// Checks that each line with a command has exactly one record in the journal.
  void check(const final_state& end) const;

 private:
  void read_response(const http::response& r);

  std::vector<std::string_view> lines_;
  const std::uint64_t batch_lines_;
  const bool uses_token_;
  violations& found_;
  std::uint64_t next_ = 1;
  std::uint64_t batch_end_ = 1;  // the line after the batch in flight
  exchange_ptr in_flight_;
  std::string last_failure_;
};

}  // namespace crema::sim
