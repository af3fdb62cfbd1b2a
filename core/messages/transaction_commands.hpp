// The asks (commands whose reply the sender awaits) that the runtime itself sends during a transaction (docs/adr/0001). No application rule
// handles them. They are sent between shards, so their names and fields are FROZEN.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <crema/record.hpp>

namespace crema {

/// Locks a context's collection in one shard, for a lookup. The ask is addressed to aggregate 0, which never exists.
struct lock_collection {
  static constexpr std::string_view type_name = "crema.lock_collection";
  /// Set only if the collection is reference data, such as a menu. The calling shard then keeps a cached copy of the rows of the shard that
  /// it locks. The value is the hash of that copy (storage::reference_version).
  std::int64_t copy_hash = 0;
  static field_list fields() { return {field<&lock_collection::copy_hash>("copyHash")}; }
};

/// The reply to lock_collection: the committed contents of the collection in that shard.
struct collection_contents {
  static constexpr std::string_view type_name = "crema.collection_contents";
  bool has_rows = false;
  std::int64_t shard = 0;
  /// Set only if the collection is reference data, such as a menu, whose rows the other shards cache. Contains the changes that bring the
  /// caller's cached copy up to date, as an encoded storage::reference_delta.
  std::string changes{};
  static field_list fields() {
    return {field<&collection_contents::has_rows>("hasRows"), field<&collection_contents::shard>("shard"),
            field<&collection_contents::changes>("changes")};
  }
};

/// Asks a participant's shard whether it still holds the shared locks that it has granted to the transaction.
struct validate_reads {
  static constexpr std::string_view type_name = "crema.validate_reads";
  std::int64_t participation = 0;  ///< see actors::transaction::participation
  static field_list fields() { return {field<&validate_reads::participation>("participation")}; }
};

}  // namespace crema
