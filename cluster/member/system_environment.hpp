#pragma once

#include <memory>

#include "cluster/environment.hpp"

namespace crema::cluster {

/// The production environment: one thread per loop, started at its first wake-up, the kernel's clock, and TCP.
std::shared_ptr<environment> make_system_environment();

}  // namespace crema::cluster
