// Where a restore ends in each shard, if their journals end at different moments.
//
// A record is kept unless it depends on one that another shard lacks. A message that its receiver lacks is sent again. If a shard was lost
// while the others went on, a few such records would cost all later ones. Then everything is kept, and they are listed instead.
#pragma once

#include <chrono>
#include <map>
#include <span>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "recovery/tables/open_items.hpp"
#include "storage/store.hpp"

namespace crema::storage {

struct restore_cut {
  /// A cut may omit the events of so much time.
  static constexpr std::chrono::seconds omitted_max{10};

  /// A kept record that depends on a lost one.
  struct inconsistency {
    std::uint64_t offset = 0;
    std::string text;
    shard_id lost_by = 0;
    std::vector<meta_entry> open_items = {};
  };

  std::vector<std::uint64_t> ends = {};  ///< by shard: the records before this sequence are kept
  std::vector<inconsistency> inconsistencies = {};
  std::map<std::uint16_t, std::uint64_t> last_numbers = {};  ///< by context: the highest that those records name
};

/// Reads only the records after the sequence that all shards have reached. If one of those is damaged, the cut holds up to it.
restore_cut choose_cut(std::span<const store* const> shards, const system_declaration& system);

}  // namespace crema::storage
