// Reads pages of a view whose rows are sums over the shards (view_builder::adds_up). Each shard stores a partial row, called a part, and
// the row that a client sees is the sum of its parts. For example, each shard counts its own sales of a product.
//
// shard_router calls these functions. They run on the caller's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include <crema/declaration.hpp>
#include "cluster/router/merged_page.hpp"

namespace crema::cluster {

/// Adds one shard's `part` of a row to `subtotal`, the sum of the parts that were read before. Either may be empty. Throws query_rejected
/// if the two rows cannot be added.
void add_part(const view_declaration& view, std::optional<stored_row>& subtotal, std::optional<stored_row> part);

/// The callbacks through which added_page() reads each shard's partial rows, and filters the sums of these rows.
struct added_source {
  /// Reads a page of one shard's partial rows. The request has no filters, because filters apply to the sum over all shards.
  shard_page_source ask;
  /// Whether a row, summed over all shards, passes the request's filters.
  std::function<bool(const stored_row&)> matches;
  /// Reads one shard's partial row by id. Set only if `ask` uses a finder (a declared query). A finder skips a partial row whose field does
  /// not match in that shard, but the sum over all shards must still include that row.
  std::function<std::optional<stored_row>(std::size_t shard, std::uint64_t id)> get{};
};

/// Returns one page of a view whose rows are sums of one partial row per shard. Filters and sorting apply to the sums. Throws
/// query_rejected if two partial rows cannot be added.
result<page> added_page(const view_declaration& view, const page_request& request, std::size_t shards, std::uint64_t rows_max,
                        const added_source& source);

}  // namespace crema::cluster
