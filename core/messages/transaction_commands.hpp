// The asks (commands whose reply the sender awaits) that the runtime itself sends during a transaction (ADR 1). No application rule
// handles them. They are sent between shards, so their names and fields are FROZEN.
#pragma once

#include <cstdint>
#include <string_view>

#include <crema/record.hpp>

namespace crema {

/// Locks a range of a context's rows in one shard, and reads it. No entity handles this ask. The format of `request`, and of the reply's
/// `result`, is in actors/transactions/search/search_message.hpp.
struct search_shard {
  static constexpr std::string_view type_name = "crema.search_shard";
  std::string request;
  static field_list fields() { return {field<&search_shard::request>("request")}; }
};
struct shard_searched {
  static constexpr std::string_view type_name = "crema.shard_searched";
  std::string result;
  static field_list fields() { return {field<&shard_searched::result>("result")}; }
};

/// A request that every aggregate handles. It changes nothing, and is rejected if the aggregate's present state violates a constraint.
struct check_constraints {
  static constexpr std::string_view type_name = "crema.check_constraints";
  static field_list fields() { return {}; }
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
