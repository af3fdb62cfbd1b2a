#pragma once

#include <utility>

#include "storage/backup/retry_policy.hpp"

namespace crema::storage {

/// Wraps a store, and retries all failed calls except put(). A put() is not retried under the same key, because some stores delete an
/// existing object when another upload to its key fails.
class retrying_store final : public object_store {
 public:
  retrying_store(object_store& below, retry_policy policy) : below_(below), policy_(std::move(policy)) {}

  void put(const std::string& key, std::string bytes) override { below_.put(key, std::move(bytes)); }
  std::string get(const std::string& key) override {
    return policy_.run([&](auto) { return below_.get(key); });
  }
  std::vector<std::string> list(const std::string& folder, const std::string& after) override {
    return policy_.run([&](auto) { return below_.list(folder, after); });
  }
  void remove(const std::string& key) override {
    policy_.run([&](auto) { below_.remove(key); });
  }
  std::optional<std::uint64_t> remove_old_versions(const std::string& folder, std::uint64_t before_ms) override {
    return policy_.run([&](auto) { return below_.remove_old_versions(folder, before_ms); });
  }

 private:
  object_store& below_;
  const retry_policy policy_;
};

}  // namespace crema::storage
