// A snapshot with changes in memory on top of it. Nothing is written to the store below. Only one thread at a time may use an object.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "storage/layout/layout.hpp"
#include "storage/store.hpp"

namespace crema::storage {

class memtable;

/// Returns a snapshot of the same state at each call, on any thread. Throws storage_error (expired) once that state is gone.
using pinned_snapshot = std::function<std::unique_ptr<snapshot>()>;
/// Pins the present state of a store that is never replaced.
pinned_snapshot pin_snapshot(const store& s);

class overlay_store final : public store {
 public:
  explicit overlay_store(pinned_snapshot below);
  ~overlay_store() override;

  /// Makes the rows and index entries of one step visible to later snapshots.
  void add(const commit_item& step);

  std::unique_ptr<snapshot> read() const override;
  std::unique_ptr<write_transaction> write() override { throw std::logic_error("an overlay has no transactions"); }
  void copy_to(const std::filesystem::path& /*directory*/, const std::stop_token& /*stop*/) const override {
    throw std::logic_error("an overlay cannot be copied");
  }
  store_usage usage() const override { return {}; }
  shortage current_shortage() const noexcept override { return shortage::none; }
  void reclaim_space() noexcept override {}

 private:
  const pinned_snapshot below_;
  std::unique_ptr<memtable> changes_;  // null until the first change, because most reads need none
};

/// Base class for snapshot decorators: forwards every call that is not overridden.
class wrapping_snapshot : public snapshot {
 public:
  explicit wrapping_snapshot(std::shared_ptr<const snapshot> below) : below_(std::move(below)) {}

  std::optional<std::string_view> get(table t, std::string_view key) const override { return below_->get(t, key); }
  std::unique_ptr<cursor> open(table t) const override { return below_->open(t); }
  std::uint64_t count(table t) const override { return below_->count(t); }
  std::uint64_t count_range(table t, std::string_view first, std::string_view end, std::uint64_t most) const override {
    return below_->count_range(t, first, end, most);
  }

 protected:
  const std::shared_ptr<const snapshot> below_;
};

}  // namespace crema::storage
