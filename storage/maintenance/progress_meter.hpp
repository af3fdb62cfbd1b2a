#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "storage/maintenance/job_options.hpp"

namespace crema::storage {

/// Reports the progress of one pass over the offsets before `end` to the job's handler, at most once for each thousandth.
class progress_meter {
 public:
  progress_meter(const job_options& job, std::string what, std::uint64_t end) : job_(job), what_(std::move(what)), end_(end) {
    job_.progress(what_, 0);
  }

  void reach(std::uint64_t offset) {
    const auto per_mille = offset >= end_ ? 1000 : (offset + 1) * 1000 / end_;
    if (per_mille > reported_) job_.progress(what_, reported_ = per_mille);
  }

 private:
  const job_options& job_;
  const std::string what_;
  const std::uint64_t end_;
  std::uint64_t reported_ = 0;
};

}  // namespace crema::storage
