// Gathers the partial groups of a request for totals from several shards. shard_router calls it. It runs on the caller's thread.
#pragma once

#include <cstddef>

#include "cluster/router/merged_page.hpp"

namespace crema::cluster {

/// Lets every shard that has not finished scan its next piece, concurrently. The page has the groups of all these pieces, and one position
/// for each shard.
result<page> merged_groups(const page_request& request, std::size_t shards, const shard_page_source& ask);

/// Computes the next piece from a page of whole rows, which `read_rows` returns. This serves a view whose rows are sums over the shards,
/// because no shard can filter or group its parts of such rows alone.
result<page> grouped_rows(const record_type& row, const page_request& request,
                          const std::function<result<page>(const page_request&)>& read_rows);

}  // namespace crema::cluster
