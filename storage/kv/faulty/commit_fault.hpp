// A fault that fault injection asks the faulty store (storage/kv/faulty) to apply to a commit.
#pragma once

#include <chrono>
#include <functional>
#include <optional>

#include "storage/store.hpp"

namespace crema::storage {

struct commit_fault {
  std::optional<storage_errc> failure;
  bool torn = false;  ///< kill the process during the commit
  std::chrono::milliseconds delay{0};
};
/// Returns the fault to inject into the next commit. It is called before each commit, on the writer's thread.
using commit_fault_hook = std::function<commit_fault()>;

}  // namespace crema::storage
