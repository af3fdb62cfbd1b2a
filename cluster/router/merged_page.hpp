// Merges the rows of several shards into one sorted page. shard_router calls it. It runs on the caller's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include "core/ports/query_port.hpp"

namespace crema::cluster {

/// Starts reading a page from one shard. Calling the result waits for that page.
using shard_page_source = std::function<pending_page(std::size_t shard, const page_request&)>;

/// Divides a request's limit in bytes among shards that are asked at the same time.
std::uint64_t bytes_for_each_shard(const page_request& request, std::size_t shards);

/// Returns the requested page of the rows of all shards. It queries the shards concurrently, and each query returns at most `rows_max`
/// rows. Paging by cursor is cheaper than paging by offset, because the rows that an offset skips must still be read.
result<page> merged_page(const page_request& request, std::size_t shards, std::uint64_t rows_max, const shard_page_source& ask);

}  // namespace crema::cluster
