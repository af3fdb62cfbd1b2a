#pragma once

#include <chrono>
#include <functional>

#include "core/base/process/backoff.hpp"
#include "storage/backup/object_store.hpp"

namespace crema::storage {

/// How a call to an object store is retried after an error. A store_rejection is never retried.
struct retry_policy {
  std::uint32_t attempts_max = 1;
  std::function<std::uint64_t()> random = {};
  /// Waits before the next attempt. The function may throw to end the retries.
  std::function<void(std::chrono::milliseconds, const std::string& error)> pause = {};

  /// Calls `call` until it succeeds or no attempts remain. The argument is the number of the attempt, starting at 1.
  template <class Call>
  auto run(Call call) const {
    constexpr std::chrono::milliseconds pause_min{250}, pause_max{15'000};
    for (std::uint32_t attempt = 1;; ++attempt) try {
        return call(attempt);
      } catch (const store_rejection&) { throw; } catch (const std::runtime_error& e) {
        if (attempt >= attempts_max) throw;
        pause(process::backoff(attempt, pause_min, pause_max, random()), e.what());
      }
  }
};

}  // namespace crema::storage
