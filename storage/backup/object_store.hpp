#pragma once

#include <stdexcept>
#include <string>
#include <vector>

namespace crema::storage {

/// Trying again will not help: the object does not exist, or the request is not allowed.
struct store_refusal : std::runtime_error {
  using runtime_error::runtime_error;
};

/// Where a continuous backup is kept. Keys are relative paths. No key gets two contents, so a store needs no conditional writes.
/// All calls block, are thread-safe, and throw std::runtime_error.
class object_store {
 public:
  virtual ~object_store() = default;
  virtual void put(const std::string& key, std::string bytes) = 0;
  virtual std::string get(const std::string& key) = 0;
  /// The keys below `folder`, which is empty or ends with '/', that sort after `after`. It may omit some: see end_marker.hpp.
  virtual std::vector<std::string> list(const std::string& folder, const std::string& after) = 0;
  virtual void remove(const std::string& key) = 0;
};

}  // namespace crema::storage
