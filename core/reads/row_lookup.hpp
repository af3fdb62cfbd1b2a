// Finds collections by the type of their rows, and rows by a key or by a finder's name.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include <crema/system_client.hpp>
#include "core/ports/query_port.hpp"

namespace crema {

/// Finds the collection with this row type. `name` may be empty if only one collection has such rows. On failure, the rejection lists all
/// collections.
result<collection_ref> collection_with(const system_declaration& system, const record_type& row, std::string_view name);

/// Whether rows of the collection can be looked up by a key, that is, whether its context or view is declared with keyed_by().
bool has_keys(const system_declaration& system, collection_ref c) noexcept;
/// Describes which data id_of_key() reads for this key. If the key alone determines the row's shard, the result covers only that shard.
query_scope scope_of_key(const system_declaration& system, collection_ref c, std::string_view key);
/// The id of the row with this key, or nullopt. Requires has_keys(). Also finds an archived aggregate. Throws query_rejected.
std::optional<std::uint64_t> id_of_key(const query_port& port, collection_ref c, std::string_view key);

/// Reads one row. If the row's shard is in `missing` (unavailable) and the row is reference data, which every shard has a copy of, reads
/// the newest copy. May block and throw, like query_port::get.
std::optional<stored_row> row_of(const query_port& port, collection_ref from, std::uint64_t id, shard_mask missing);

/// Returns all rows of a finder or a sum, reading as many pages as needed. Throws query_rejected.
result<std::vector<stored_row>> find_all(const query_port& port, collection_ref c, std::string_view finder,
                                         std::span<const finder_argument> arguments);

/// The time zone that an aggregate stores for the system (context_builder::sets_time_zone), if any. Throws query_rejected.
std::optional<std::string> stored_time_zone(const query_port& port, shard_mask without_shards = {});

}  // namespace crema
