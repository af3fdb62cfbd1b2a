// The clock, the randomness and the network access that `crema recover` and `crema restore` use. The simulation replaces them, so that
// these commands are deterministic for a given seed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include <crema/time.hpp>

namespace crema::commands {

struct offline_environment {
  std::function<timestamp()> now;
  std::function<std::uint64_t()> random;
  /// Returns whether a node is listening at this peer address.
  std::function<bool(const std::string& address)> accepts_connections;
  unsigned cores = 1;
  std::size_t parallel_requests = 1;  ///< the number of concurrent requests to a backup's object store
};

/// Returns the environment that uses this machine's real clock, randomness and network.
const offline_environment& real_environment();

}  // namespace crema::commands
