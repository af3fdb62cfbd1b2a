// The responses that customers received during one measurement.
#pragma once

#include <chrono>
#include <cstddef>

namespace crema::drill {

struct tally {
  std::size_t accepted = 0;  ///< 2xx
  std::size_t rejected = 0;  ///< 503
  std::size_t failed = 0;    ///< another status, or no response
  std::chrono::duration<double> duration{};
  std::chrono::duration<double> accepted_latency{};  ///< the sum; rejections are fast, and would make the mean look better

  std::size_t requests() const { return accepted + rejected + failed; }
  bool all_accepted() const { return accepted > 0 && accepted == requests(); }
  double accepted_per_second() const { return static_cast<double>(accepted) / duration.count(); }
};

}  // namespace crema::drill
