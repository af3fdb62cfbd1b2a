// Reads a view that adds up (view_builder::adds_up): each shard has a part of each row. On the caller's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include <crema/declaration.hpp>
#include "cluster/facade/merged_page.hpp"

namespace crema::cluster {

/// Adds a shard's part to the row so far. Throws query_rejected if they cannot be added.
void add_part(const view_declaration& view, std::optional<stored_row>& so_far, std::optional<stored_row> part);

struct added_source {
  shard_page_source ask;                      ///< is given no filters
  std::function<bool(const value&)> matches;  ///< applies the request's filters to a whole row
  /// Set if `ask` uses a finder, which misses a part that has another value in its field.
  std::function<std::optional<stored_row>(std::size_t shard, std::uint64_t id)> get{};
};

/// As merged_page(), but it filters and sorts after the parts are added. Throws as add_part() does.
result<page> added_page(const view_declaration& view, const page_request& request, std::size_t shards, std::uint64_t rows_max,
                        const added_source& source);

}  // namespace crema::cluster
