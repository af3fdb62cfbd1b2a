// Shares a replica's state with readers on any thread, and hides its replacement by a newer copy.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <stop_token>

#include "core/base/process/mutex.hpp"
#include "core/ports/system_facade.hpp"
#include "storage/queries/overlay_store.hpp"
#include "storage/store.hpp"

namespace crema::cluster {

/// Each reader holds a shared lock for the lifetime of its snapshot, and replacing() waits until all readers have finished. A backup or a
/// pinned snapshot would take too long to wait for, so replacing() ends it instead.
class shared_state final : public storage::store {
 public:
  /// Call before the first read. `now` returns the current store.
  void follow(std::function<storage::store&()> now) { now_ = std::move(now); }
  /// Excludes all readers until the returned lock is released, so that the caller can replace the store. Only one thread may call this.
  std::unique_lock<std::shared_mutex> replacing();

  std::unique_ptr<storage::snapshot> read() const override;
  /// Pins the present state. The result holds no lock between its uses, and must not outlive this object.
  storage::pinned_snapshot pin() const;
  std::unique_ptr<storage::write_transaction> write() override { return now_().write(); }
  void copy_to(const std::filesystem::path& directory, const std::stop_token& stop) const override {
    until_replaced(stop, [&](const std::stop_token& any) { now_().copy_to(directory, any); });
  }
  storage::store_usage usage() const override { return locked()->usage(); }
  storage::shortage current_shortage() const noexcept override { return locked()->current_shortage(); }
  void reclaim_space() noexcept override { locked()->reclaim_space(); }
  storage::scrub_result scrub(storage::scrub_position& from, std::uint64_t bytes) const override { return locked()->scrub(from, bytes); }
  void trim() noexcept override { locked()->trim(); }

 private:
  // The current store, with a shared lock that keeps the store from being replaced until the end of the calling expression.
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
  std::stop_source replaced_;  // cancels a running copy when the state is about to be replaced
  mutable std::shared_mutex mutex_;
  mutable crema::mutex pins_mutex_;
  mutable std::list<std::shared_ptr<const storage::snapshot>> pins_ GUARDED_BY(pins_mutex_);  // replacing() makes each of them null
};

}  // namespace crema::cluster
