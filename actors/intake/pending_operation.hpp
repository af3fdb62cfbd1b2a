#pragma once

#include <functional>
#include <optional>
#include <utility>

#include <crema/result.hpp>

namespace crema::actors {

/// Calls `done` exactly once. If this object is destroyed without an answer, because the node stopped before the commit, it reports that
/// the outcome is unknown.
class pending_operation {
 public:
  using done_handler = std::function<void(std::optional<rejection>)>;

  explicit pending_operation(done_handler done) : done_(std::move(done)) {}
  pending_operation(const pending_operation&) = delete;
  pending_operation& operator=(const pending_operation&) = delete;
  ~pending_operation() {
    if (done_) done_(rejection::outcome_unknown("The node stopped or lost its leadership"));
  }
  void answer(std::optional<rejection> rejected) { std::exchange(done_, nullptr)(std::move(rejected)); }

 private:
  done_handler done_;
};

}  // namespace crema::actors
