// The import with which a run may begin (workload::imported). It sends batches as `crema import` does, but it never asks which lines are
// done: after a lost connection it begins again at the first line, so the shards alone must prevent duplicates.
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
  /// `s` and `found` outlive it.
  simulated_import(const workload& s, std::uint64_t batch_lines, violations& found);

  /// Whether all lines are done, or one was rejected, which is a violation.
  bool has_ended() const noexcept { return next_ > lines_.size(); }
  /// The number of the first line that is not known to be done.
  std::uint64_t next_line() const noexcept { return next_; }
  /// Reads the response, if it is there. Otherwise sends a batch through `to`, if none is in flight and `to` is not null.
  void take_step(transport* to);
  /// Why the last batch has to be sent again.
  const std::string& last_failure() const noexcept { return last_failure_; }

  /// Each line with a command has exactly one record.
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
