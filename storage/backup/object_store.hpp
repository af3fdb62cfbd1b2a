#pragma once

#include <string>
#include <vector>

namespace crema::storage {

/// Where a continuous backup is kept. Keys are relative paths. No key is written twice, so a store needs no conditional writes.
/// All calls block, are thread-safe, and throw std::runtime_error.
class object_store {
 public:
  virtual ~object_store() = default;
  virtual void put(const std::string& key, std::string bytes) = 0;
  virtual std::string get(const std::string& key) = 0;
  /// The keys below `folder`, which is empty or ends with '/', that sort after `after`.
  virtual std::vector<std::string> list(const std::string& folder, const std::string& after) = 0;
  virtual void remove(const std::string& key) = 0;
};

}  // namespace crema::storage
