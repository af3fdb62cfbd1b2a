// One page of the rows of all shards. On the caller's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include "core/ports/query_port.hpp"

namespace crema::cluster {

using shard_page_source = std::function<pending_page(std::size_t shard, const page_request&)>;

/// Asks all shards at once, for at most `rows_max` rows at a time. It reads all rows that the offset skips, and none before a position.
result<page> merged_page(const page_request& request, std::size_t shards, std::uint64_t rows_max, const shard_page_source& ask);

}  // namespace crema::cluster
