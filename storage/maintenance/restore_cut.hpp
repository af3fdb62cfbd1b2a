// Chooses the cut: the sequence at which a restore ends in each shard, if the shards' journals end at different moments.
//
// A record is kept unless it depends on a record that another shard lacks. A message that its receiver lacks is sent again.
//
// Leaving out a record means leaving out all later records of its shard. If one shard was lost while the others kept running, a few
// dependent records could therefore cost much later data. In that case everything is kept, and the dependent records are listed as
// inconsistencies.
#pragma once

#include <chrono>
#include <map>
#include <span>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "storage/store.hpp"
#include "storage/tables/open_items.hpp"

namespace crema::storage {

struct restore_cut {
  /// A restore may drop the last events of some shards to make all shards consistent, but only events from a period of at most this length.
  static constexpr std::chrono::seconds omitted_max{10};

  /// A kept record that depends on a lost record.
  struct inconsistency {
    std::uint64_t offset = 0;
    std::string text;
    shard_id lost_by = 0;
    std::vector<meta_entry> open_items = {};
  };

  std::vector<std::uint64_t> ends = {};  ///< by shard: the records before this sequence are kept
  std::vector<inconsistency> inconsistencies = {};
  /// By context: the highest id that the inconsistent records name, which must not be allocated again.
  std::map<std::uint16_t, std::uint64_t> last_ids = {};
};

/// Chooses the sequence at which the restore ends in each shard. Reads only the records after the sequence that all shards have reached. If
/// one of these records is damaged, the result is consistent only up to that record.
restore_cut choose_cut(std::span<const store* const> shards, const system_declaration& system);

}  // namespace crema::storage
