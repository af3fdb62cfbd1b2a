#pragma once

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

namespace crema::storage {

/// An error of an object store for which a retry will not help: the object does not exist, or the request is not allowed.
struct store_rejection : std::runtime_error {
  using runtime_error::runtime_error;
};

/// The interface of the storage that holds a backup: a directory or a bucket. Keys are relative paths. Only a lease (writer_lease.hpp)
/// is ever overwritten, and a store needs no conditional writes. All calls block, are thread-safe, and throw std::runtime_error.
class object_store {
 public:
  virtual ~object_store() = default;
  virtual void put(const std::string& key, std::string bytes) = 0;
  virtual std::string get(const std::string& key) = 0;
  /// Returns the keys below `folder` that sort after `after`. `folder` is empty or ends with '/'. Some stores omit keys: see
  /// end_marker.hpp.
  virtual std::vector<std::string> list(const std::string& folder, const std::string& after) = 0;
  virtual void remove(const std::string& key) = 0;
  /// Some stores keep a removed or overwritten object as an old version. Removes those below `folder` that were written before
  /// `before_ms`. If the store refuses, returns when the oldest of them was written, or 0 if that is not known.
  virtual std::optional<std::uint64_t> remove_old_versions(const std::string& /*folder*/, std::uint64_t /*before_ms*/) { return {}; }
};

}  // namespace crema::storage
