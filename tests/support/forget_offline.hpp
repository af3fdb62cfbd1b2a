#pragma once

#include <string>
#include <vector>

#include "recovery/restore/restored_erasures.hpp"
#include "storage/maintenance/maintenance.hpp"

namespace crema::testing {

/// Erases a person from stores that no node uses, as a restore does. False: only a node can complete that.
inline bool forget_offline(const storage::data_target& shards, const system_declaration& system, const std::vector<std::string>& subjects) {
  auto asked = *storage::parse_subjects(system, subjects);
  asked.id = asked.secret = "1";
  asked.shards.resize(shards.size());
  return recovery::restore_erasures(shards, system, {{asked.id, asked}}, {1}) == 0;
}

}  // namespace crema::testing
