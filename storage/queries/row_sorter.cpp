#include "storage/queries/row_sorter.hpp"

#include <algorithm>
#include <utility>

namespace crema::storage {

// Rows are collected until there are twice as many as wanted, and then trimmed. That costs less for each row than a heap.
[[gnu::flatten]] bool row_sorter::add_candidate(const stored_row& row, std::uint64_t abbreviation, std::string_view stored) {
  const auto key_at = keys_.size();
  order_.append_key(row, keys_);
  const std::string_view key(keys_.data() + key_at, keys_.size() - key_at);
  const auto prefix = key_prefix::of(key);
  if (wanted_ == 0 || (last_ && (last_->prefix < prefix || (last_->prefix == prefix && key_of(*last_) < key)))) {
    keys_.clear(key_at);
    has_more_ = true;
    return true;
  }
  if (rows_.size() + stored.size() > bytes_max) stored = {};
  const auto narrow = [](std::size_t bytes) { return static_cast<std::uint32_t>(bytes); };
  entries_.push_back({prefix, row.id, abbreviation, narrow(key_at), narrow(key.size()), narrow(rows_.size()), narrow(stored.size())});
  if (!stored.empty()) rows_.raw(stored);
  return (entries_.size() / 2 < wanted_ && keys_.size() <= trim_at_bytes_) || trim();
}

bool row_sorter::finish() {
  if (entries_.size() > wanted_ || keys_.size() > bytes_max) return trim();
  sort();
  return true;
}

[[gnu::flatten, gnu::noinline]] void row_sorter::sort() {
  std::sort(entries_.begin(), entries_.end(),
            [this](const entry& a, const entry& b) { return a.prefix != b.prefix ? a.prefix < b.prefix : key_of(a) < key_of(b); });
}

// Leaves a quarter of the memory free, so that the next rows do not cause another trim at once.
[[gnu::noinline]] bool row_sorter::trim() {
  constexpr auto free_bytes = bytes_max / 4;
  sort();
  wire::writer keys;
  std::size_t kept = 0;
  for (; kept < std::min(entries_.size(), wanted_); ++kept) {
    const auto key = key_of(entries_[kept]);
    if (keys.size() + key.size() > bytes_max - free_bytes && kept >= needed_) break;
    entries_[kept].key_at = static_cast<std::uint32_t>(keys.size());
    keys.raw(key);
    if (keys.size() > bytes_max && needed_ > 1) return false;
  }
  if (kept < entries_.size()) {
    entries_.resize(wanted_ = kept);
    has_more_ = true;
  }
  if (has_more_) last_ = entries_.back();
  keys_ = std::move(keys);
  trim_at_bytes_ = std::max(bytes_max, keys_.size() + free_bytes);
  return true;
}

}  // namespace crema::storage
