// Shares a replica's state with readers on any thread, and hides its replacement by a newer copy.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <stop_token>

#include "core/ports/system_facade.hpp"
#include "storage/store.hpp"

namespace crema::cluster {

/// Each reader holds a lock for as long as its snapshot lives; replacing() waits for that. A backup, which takes
/// long, is stopped instead.
class shared_state final : public storage::store {
 public:
  /// Call before the first read. `now` returns the current store.
  void follow(std::function<storage::store&()> now) { now_ = std::move(now); }
  /// For one thread.
  std::unique_lock<std::shared_mutex> replacing();

  std::unique_ptr<storage::snapshot> read() const override;
  std::unique_ptr<storage::transaction> write() override { return now_().write(); }
  void copy_to(const std::filesystem::path& directory, const std::stop_token& stop) const override {
    until_replaced(stop, [&](const std::stop_token& any) { now_().copy_to(directory, any); });
  }
  storage::store_usage usage() const override { return locked()->usage(); }
  storage::shortage current_shortage() const noexcept override { return locked()->current_shortage(); }
  void reclaim_space() noexcept override { locked()->reclaim_space(); }
  storage::scrubbed scrub(storage::scrub_position& from, std::uint64_t bytes) const override { return locked()->scrub(from, bytes); }
  void trim() noexcept override { locked()->trim(); }

 private:
  // The present store, which is not replaced before the end of the expression.
  struct locked_store {
    std::shared_lock<std::shared_mutex> lock;
    storage::store* present;
    storage::store* operator->() const { return present; }
  };
  locked_store locked() const { return {std::shared_lock(mutex_), &now_()}; }

  template <class Work>
  void until_replaced(const std::stop_token& stop, Work work) const {
    const std::shared_lock lock(mutex_);
    std::stop_source any;
    const auto end = [&any] { any.request_stop(); };
    const std::stop_callback by_caller(stop, end), by_newer_state(replaced_.get_token(), end);
    work(any.get_token());
  }

  std::function<storage::store&()> now_;
  std::stop_source replaced_;  // by a newer state
  mutable std::shared_mutex mutex_;
};

}  // namespace crema::cluster
