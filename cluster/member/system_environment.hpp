#pragma once

#include <memory>

#include "cluster/environment.hpp"

namespace crema::cluster {

/// That of a real node: a thread for each loop from its first wake-up on, the kernel's clock, and TCP.
std::shared_ptr<environment> make_system_environment();

}  // namespace crema::cluster
