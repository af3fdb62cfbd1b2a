// How far the stored rows of a view have followed the journals. Readers use it to find out whether a view is current.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/result.hpp>
#include "core/ports/view_goal.hpp"
#include "storage/layout/record.hpp"
#include "storage/store.hpp"

namespace crema::storage {

struct view_progress {
  /// The first sequence that the view has not read: for each shard if the view spans shards, and otherwise only for its own shard.
  std::vector<std::uint64_t> positions{};
  std::vector<record_ptr> deferred{};  ///< the records that the view has read, but that wait for their causes

  /// Throws storage_error or decode_error.
  static view_progress read(const snapshot& now, const view_declaration& view, shard_position in, const type_catalog& types);

  /// Returns nullopt if the reader must wait.
  std::optional<view_freshness> freshness_for(const view_goal& goal) const;
};

/// The rejection of a read whose view lacks acknowledged changes. `reason` completes the sentence "… because".
rejection view_is_behind(const view_declaration& view, std::string_view reason);

}  // namespace crema::storage
