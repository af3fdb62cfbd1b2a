#include "storage/queries/overlay_store.hpp"

#include <map>
#include <utility>

#include "storage/kv/memtable/memtable.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

namespace {

class overlaid_snapshot final : public wrapping_snapshot {
 public:
  overlaid_snapshot(std::unique_ptr<snapshot> below, const memtable& changes)
      : wrapping_snapshot(std::move(below)), over_{{&changes, changes.published()}} {}

  std::optional<std::string_view> get(table t, std::string_view key) const override {
    const auto* const changed = find_in(over_, t, key);
    return changed != nullptr ? changed->value() : below_->get(t, key);
  }
  std::unique_ptr<cursor> open(table t) const override { return open_merged(below_->open(t), over_, t, false); }
  std::uint64_t count(table t) const override { return count_merged(*below_, over_, t); }
  std::uint64_t count_range(table t, std::string_view first, std::string_view end, std::uint64_t most) const override {
    const auto* const changed = over_.front().changes->of(t).first_from(first);
    if (changed == nullptr || changed->key() >= end) return below_->count_range(t, first, end, most);
    // NOLINTNEXTLINE(bugprone-parent-virtual-call): the base class counts with a cursor, which sees the changes
    return snapshot::count_range(t, first, end, most);
  }

 private:
  const layers over_;
};

}  // namespace

pinned_snapshot pin_snapshot(const store& s) {
  return [pinned = std::shared_ptr<const snapshot>(s.read())] { return std::make_unique<wrapping_snapshot>(pinned); };
}

overlay_store::overlay_store(pinned_snapshot below) : below_(std::move(below)) {}
overlay_store::~overlay_store() = default;

void overlay_store::add(const commit_item& step) {
  if (!changes_) changes_ = std::make_unique<memtable>(0);
  const auto before = read();
  const auto number = changes_->published() + 1;
  // The row's header keeps naming no record, because the snapshot's journal does not have the step.
  if (step.row.state)
    changes_->insert(table::state, row_key(step.row.where, step.record->subject.id), encode_row(step.row.header, step.row.state), number);
  changes_->insert_all(step.changes.view(), number);
  std::map<collection_id, std::int64_t> added;
  for (const auto& [collection, more] : step.row_delta) added[collection] += more;
  for (const auto& [collection, more] : added) {
    const auto key = row_count_key(collection);
    const auto rows = read_number(*before, table::meta, key).value_or(0) + static_cast<std::uint64_t>(more);
    changes_->insert(table::meta, key, number_key(rows), number);
  }
  changes_->publish(number);
}

std::unique_ptr<snapshot> overlay_store::read() const {
  return changes_ ? std::make_unique<overlaid_snapshot>(below_(), *changes_) : below_();
}

}  // namespace crema::storage
