// The search of one shard and its result, and their encoding in the asks between shards (docs/internals/formats/peer-protocol.md).
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <crema/declaration.hpp>
#include "kernel/range_locks.hpp"

namespace crema::actors {

using kernel::search_purpose;

struct shard_search {
  const context_declaration* context = nullptr;
  search_request request;
  search_purpose purpose = search_purpose::rule;
  friend bool operator==(const shard_search&, const shard_search&) = default;
};

struct shard_result {
  std::vector<reference_row> rows = {};
  /// Not 0 if the search names the placement's field, and the shard neither has a stray of the context nor has been told of one. Each
  /// leader of the shard uses another number.
  std::uint64_t placement_proof = 0;
  std::optional<rejection> rejected = {};
};

value encode_search(const shard_search& search);
/// Throws decode_error, also if this program's declaration of the context lacks a searched field.
shard_search decode_search(const context_declaration& context, const value& ask);
value encode_result(const shard_result& found);
/// Throws decode_error.
shard_result decode_result(const context_declaration& context, const value& reply);

}  // namespace crema::actors
