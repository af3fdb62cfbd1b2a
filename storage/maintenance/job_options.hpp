// Options for long-running offline jobs: thread count and progress reporting.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

namespace crema::storage {

/// Gets the name of a pass over the journal, and how many thousandths of it are done, beginning with 0. Called on the thread that began the
/// job; what it throws ends the job.
using progress_handler = std::function<void(const std::string& what, std::uint64_t per_mille)>;

/// A line on standard error every two seconds, with the time left.
void progress_to_stderr(const std::string& what, std::uint64_t per_mille);

struct job_options {
  template <std::convertible_to<progress_handler> Handler>
  job_options(Handler handler, unsigned cores_to_use = 1)  // NOLINT(google-explicit-constructor)
      : progress(std::move(handler)), cores(cores_to_use) {}

  progress_handler progress;
  unsigned cores;  ///< 1: no thread is started, and every run takes the same steps, as a simulation needs
};

}  // namespace crema::storage
