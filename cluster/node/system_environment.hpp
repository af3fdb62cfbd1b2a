#pragma once

#include <memory>

#include "cluster/environment.hpp"
#include "core/base/process/loop_pool.hpp"

namespace crema::cluster {

/// Creates the production environment: a few threads for each kind of loop, the kernel's clock, and TCP. `replicas` is the thread pool for
/// loops of the kind loop_kind::replica, and `log` is the pool for the log's syncs. Both pools must batch wake-ups. For a null pool, the
/// environment creates its own pool with one thread.
std::shared_ptr<environment> make_system_environment(std::shared_ptr<process::loop_pool> replicas = nullptr,
                                                     std::shared_ptr<process::loop_pool> log = nullptr);

}  // namespace crema::cluster
