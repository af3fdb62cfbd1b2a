#pragma once

#include <memory>

#include "cluster/environment.hpp"
#include "core/base/process/loop_pool.hpp"

namespace crema::cluster {

/// The production environment: a few threads for each kind of loop, the kernel's clock, and TCP. `replicas`: the threads for that kind,
/// which must batch wake-ups; null: one of its own. `log`: likewise for the log's syncs.
std::shared_ptr<environment> make_system_environment(std::shared_ptr<process::loop_pool> replicas = nullptr,
                                                     std::shared_ptr<process::loop_pool> log = nullptr);

}  // namespace crema::cluster
