#include "cluster/host/reads/shared_state.hpp"

#include <utility>

#include "core/base/process/loop_pool.hpp"

namespace crema::cluster {

namespace {

class held_snapshot final : public storage::snapshot {
 public:
  held_snapshot(std::shared_lock<std::shared_mutex> lock, std::unique_ptr<storage::snapshot> of)
      : lock_(std::move(lock)), of_(std::move(of)) {}
  std::optional<std::string_view> get(storage::table t, std::string_view key) const override { return of_->get(t, key); }
  std::unique_ptr<storage::cursor> open(storage::table t) const override { return of_->open(t); }
  std::uint64_t count(storage::table t) const override { return of_->count(t); }
  std::uint64_t count_range(storage::table t, std::string_view first, std::string_view end, std::uint64_t most) const override {
    return of_->count_range(t, first, end, most);
  }

 private:
  const std::shared_lock<std::shared_mutex> lock_;  // declared first, so that it is released after the snapshot
  const std::unique_ptr<storage::snapshot> of_;
};

}  // namespace

std::unique_ptr<storage::snapshot> shared_state::read() const {
  std::shared_lock lock(mutex_);
  auto now = now_().read();
  return std::make_unique<held_snapshot>(std::move(lock), std::move(now));
}

std::unique_lock<std::shared_mutex> shared_state::replacing() {
  replaced_.request_stop();
  process::loop_pool::before_blocking();
  std::unique_lock alone(mutex_);
  replaced_ = {};
  return alone;
}

}  // namespace crema::cluster
