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
  std::int64_t copy_hash = 0;  ///< only for reference data: of the asker's copy of that shard's rows (storage::reference_version)
  static field_list fields() { return {field<&lock_collection::copy_hash>("copyHash")}; }
};

/// The reply to lock_collection: the committed contents of the collection in that shard.
struct collection_contents {
  static constexpr std::string_view type_name = "crema.collection_contents";
  bool has_rows = false;
  std::int64_t shard = 0;
  std::string changes{};  ///< only of reference data: an encoded storage::reference_delta that makes the asker's copy current
  static field_list fields() {
    return {field<&collection_contents::has_rows>("hasRows"), field<&collection_contents::shard>("shard"),
            field<&collection_contents::changes>("changes")};
  }
};

/// Asks a participant's shard whether it still holds the shared locks that it has granted to the transaction.
struct validate_reads {
  static constexpr std::string_view type_name = "crema.validate_reads";
  std::int64_t participation = 0;  ///< see actors::chain::participation
  static field_list fields() { return {field<&validate_reads::participation>("participation")}; }
};

}  // namespace crema
