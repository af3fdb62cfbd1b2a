#include "storage/maintenance/job_options.hpp"

#include <chrono>
#include <iostream>

#include "core/base/text/program_name.hpp"
#include "core/base/text/time_left.hpp"

namespace crema::storage {

void progress_to_stderr(const std::string& what, std::uint64_t per_mille) {
  const auto now = std::chrono::steady_clock::now();
  thread_local auto began = now, printed = now;
  if (per_mille == 0) began = printed = now;
  if (now - printed < std::chrono::seconds(2)) return;
  printed = now;
  std::cerr << program_name() << ": " << what << ": " << per_mille / 10 << " %, " << time_left(now - began, per_mille, 1000) << " left\n";
}

}  // namespace crema::storage
