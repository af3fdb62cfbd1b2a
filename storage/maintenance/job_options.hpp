// Options for long-running offline jobs: thread count and progress reporting.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

namespace crema::storage {

/// Receives the name of a pass over the journal, and how many thousandths of the pass are done, beginning with 0. It is called on the
/// thread that began the job. An exception from the handler ends the job.
using progress_handler = std::function<void(const std::string& what, std::uint64_t per_mille)>;

/// A progress_handler that prints a line on standard error every two seconds, with the estimated time left.
void progress_to_stderr(const std::string& what, std::uint64_t per_mille);

struct job_options {
  template <std::convertible_to<progress_handler> Handler>
  job_options(Handler handler, unsigned cores_to_use = 1)  // NOLINT(google-explicit-constructor)
      : progress(std::move(handler)), cores(cores_to_use) {}

  progress_handler progress;
  /// With 1, no thread is started and the job is deterministic, as a simulation requires.
  unsigned cores;
};

}  // namespace crema::storage
