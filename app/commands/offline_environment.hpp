// What `crema recover` and `crema restore` take from the machine. The simulation replaces it, so that a seed decides what they do.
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
  /// Whether a node runs at this peer address.
  std::function<bool(const std::string& address)> accepts_connections;
  unsigned cores = 1;
  std::size_t parallel_requests = 1;  ///< to a backup
};

/// Of this machine.
const offline_environment& real_environment();

}  // namespace crema::commands
