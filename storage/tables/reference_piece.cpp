#include "storage/tables/reference_piece.hpp"

#include <algorithm>

namespace crema::storage {

bool reference_transfer::add(reference_piece piece) {
  if (piece.from != next_) return false;
  if (!piece.from) since_ = piece.delta.since;
  version_ = piece.delta.version;
  next_ = piece.next;
  for (auto& row : piece.delta.entries) {
    const std::pair name{row.context, row.id};
    rows_.insert_or_assign(name, std::move(row));
  }
  return true;
}

bool reference_transfer::is_useful_to(reference_version copy, bool has_diverged) const noexcept {
  if (!next_ || version_ <= copy) return false;
  return has_diverged ? since_ == 0 : next_->changed_in > copy.number;
}

reference_delta reference_transfer::join() && {
  reference_delta delta{since_, version_};
  delta.entries.reserve(rows_.size());
  for (auto& [name, row] : rows_) delta.entries.push_back(std::move(row));
  // Restore the order of the changes, because a key may have passed from a removed row to a row with a lower id.
  std::ranges::stable_sort(delta.entries, {}, &reference_delta::entry::changed_in);
  return delta;
}

}  // namespace crema::storage
