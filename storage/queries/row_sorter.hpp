// Finds the first rows of an order, in bounded memory. One thread at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/row_order.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

class row_sorter {
 public:
  /// The limit for the sort keys, and separately for the copies of the stored rows.
  static constexpr std::size_t bytes_max = 64U << 20U;

  struct entry {
    key_prefix prefix;  ///< decides most comparisons without a cache miss
    std::uint64_t id = 0, abbreviation = 0;
    std::uint32_t key_at = 0, key_size = 0, row_at = 0, row_size = 0;
  };

  /// Keeps the first `wanted` rows. If their sort keys need too much memory, it keeps fewer, but at least `needed`.
  row_sorter(row_order order, std::size_t needed, std::size_t wanted) : order_(std::move(order)), needed_(needed), wanted_(wanted) {}

  /// `row` needs only the fields of the order. `stored` is copied while there is room, and may be empty. Returns false if more than one row
  /// is needed, and these rows need too much memory.
  bool add(const stored_row& row, std::string_view stored) {
    const auto abbreviation = order_.abbreviation_of(row);
    return (last_ && last_->abbreviation < abbreviation) || add_candidate(row, abbreviation, stored);
  }
  /// Sorts the rows. Call it once, after the last add(). Returns false as add() does.
  bool finish();

  std::span<const entry> entries() const noexcept { return entries_; }
  /// The copy of the stored row, which is empty if there was no room for it.
  std::string_view stored_of(const entry& e) const noexcept { return rows_.view().substr(e.row_at, e.row_size); }
  /// Whether rows were left out.
  bool has_more() const noexcept { return has_more_; }

 private:
  std::string_view key_of(const entry& e) const noexcept { return {keys_.view().data() + e.key_at, e.key_size}; }
  bool add_candidate(const stored_row& row, std::uint64_t abbreviation, std::string_view stored);
  void sort();
  bool trim();

  row_order order_;
  std::size_t needed_, wanted_;
  std::size_t trim_at_bytes_ = bytes_max;
  std::vector<entry> entries_;
  wire::writer keys_, rows_;
  std::optional<entry> last_;  // set once a row was left out: the last row that was kept then. No row after it is wanted
  bool has_more_ = false;
};

/// A snapshot's last large sort. An export reads one snapshot in pieces, and would otherwise sort again for each piece.
struct kept_sort {
  const resource_declaration* of = nullptr;
  const finder_declaration* finder = nullptr;
  std::vector<row_filter> conditions{};
  std::vector<sort_key> order{};

  std::optional<page_position> after{};  ///< the rows are the first that follow this position
  std::optional<row_sorter> rows{};      ///< absent until a sort has been kept
  std::uint64_t total = 0;
};

}  // namespace crema::storage
