// A store wrapper that tells a test of each read, so that the test can count reads or make one fail.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "storage/store.hpp"

namespace crema::testing {

enum class read_kind { get, open, count };
using read_observer = std::function<void(read_kind, storage::table)>;

class observed_snapshot final : public storage::snapshot {
 public:
  observed_snapshot(std::unique_ptr<storage::snapshot> below, read_observer before_read)
      : below_(std::move(below)), before_read_(std::move(before_read)) {}

  std::optional<std::string_view> get(storage::table t, std::string_view key) const override {
    before_read_(read_kind::get, t);
    return below_->get(t, key);
  }
  std::unique_ptr<storage::cursor> open(storage::table t) const override {
    before_read_(read_kind::open, t);
    return below_->open(t);
  }
  std::uint64_t count(storage::table t) const override {
    before_read_(read_kind::count, t);
    return below_->count(t);
  }

 private:
  const std::unique_ptr<storage::snapshot> below_;
  const read_observer before_read_;
};

/// Reads within a transaction are not observed.
class observed_store : public storage::wrapping_store {
 public:
  observed_store(std::shared_ptr<storage::store> below, read_observer before_read)
      : wrapping_store(std::move(below)), before_read_(std::move(before_read)) {}

  std::unique_ptr<storage::snapshot> read() const override { return std::make_unique<observed_snapshot>(below_->read(), before_read_); }

 private:
  const read_observer before_read_;
};

/// Adds one to `cursors` for each cursor that is opened in this table.
inline read_observer count_cursors(storage::table in, std::size_t& cursors) {
  return [in, &cursors](read_kind kind, storage::table t) {
    if (kind == read_kind::open && t == in) ++cursors;
  };
}

}  // namespace crema::testing
