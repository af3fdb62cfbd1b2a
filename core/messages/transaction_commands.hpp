// The asks (commands whose reply the sender awaits) that the runtime itself sends during a transaction (docs/adr/0001). No application rule
// handles them. They are sent between shards, so their names and fields are FROZEN.
#pragma once

#include <cstdint>
#include <string_view>

#include <crema/record.hpp>

namespace crema {

/// Locks a context's collection in one shard, for `g.any`. The ask is addressed to aggregate 0, which never exists.
struct lock_collection {
  static constexpr std::string_view type_name = "crema.lock_collection";
  static field_list fields() { return {}; }
};

/// The reply to lock_collection.
struct collection_contents {
  static constexpr std::string_view type_name = "crema.collection_contents";
  bool has_rows = false;
  static field_list fields() { return {field<&collection_contents::has_rows>("hasRows")}; }
};

/// Asks a participant to make a tentative reply final. The reply to this ask replaces the tentative one.
struct prepare_step {
  static constexpr std::string_view type_name = "crema.prepare_step";
  std::int64_t token = 0;    ///< from the tentative reply
  bool will_commit = false;  ///< false if the transaction only needs to know that its rejection is right
  static field_list fields() { return {field<&prepare_step::token>("token"), field<&prepare_step::will_commit>("willCommit")}; }
};

/// Tells a shard that its copy of one row of reference data is about to be outdated. The reply comes when the row has no readers there.
struct invalidate_row {
  static constexpr std::string_view type_name = "crema.invalidate_row";
  std::int64_t by_id = 0, by_key = 0;  ///< see kernel::row_name
  static field_list fields() { return {field<&invalidate_row::by_id>("byId"), field<&invalidate_row::by_key>("byKey")}; }
};

/// Asks a participant's shard whether it still holds the shared locks that it has granted to the transaction.
struct validate_reads {
  static constexpr std::string_view type_name = "crema.validate_reads";
  std::int64_t participation = 0;  ///< see kernel::transaction::participation
  static field_list fields() { return {field<&validate_reads::participation>("participation")}; }
};

}  // namespace crema
