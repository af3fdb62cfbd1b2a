// The asks that the runtime itself makes for a transaction (docs/adr/0001). No rule handles them. FROZEN: they pass between shards.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <crema/record.hpp>

namespace crema {

/// Locks a context's collection in one shard, for a lookup. It goes to the aggregate 0, which never exists.
struct lock_collection {
  static constexpr std::string_view type_name = "crema.lock_collection";
  static field_list fields() { return {}; }
};

/// The reply to lock_collection: the committed contents of the collection in that shard.
struct collection_contents {
  static constexpr std::string_view type_name = "crema.collection_contents";
  bool has_rows = false;
  std::string rows;  ///< only of reference data, as storage::read_reference_rows() encodes them
  static field_list fields() { return {field<&collection_contents::has_rows>("hasRows"), field<&collection_contents::rows>("rows")}; }
};

/// Asks a participant's shard whether it still holds the shared locks that it has granted to the transaction.
struct validate_reads {
  static constexpr std::string_view type_name = "crema.validate_reads";
  std::int64_t participation = 0;  ///< see actors::chain::participation
  static field_list fields() { return {field<&validate_reads::participation>("participation")}; }
};

}  // namespace crema
