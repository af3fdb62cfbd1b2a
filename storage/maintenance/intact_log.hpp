// Reads the log entries that are still usable for one data file, from a log that may be damaged or missing. It changes nothing.
//
// Called by `crema recover`, with no node running on the directory.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "storage/kv/logged/logged_store.hpp"

namespace crema::storage {

struct intact_log {
  std::vector<owned_entry> entries;  ///< the entries that follow the data file without a gap
  /// Describes the damage and its location. Empty if there is no damage, or if the data file needs no log.
  std::string damage;
  std::uint64_t entries_lost = 0;  ///< how many readable entries are unusable, because they follow a gap
  /// The last journal sequence in the unusable entries, or 0 if they contain no record.
  std::uint64_t last_lost = 0;
};

/// Returns the last journal sequence that a commit (write_set.hpp) uses, or 0 if the commit has no record. Throws decode_error.
std::uint64_t last_sequence_in(std::string_view commit);

/// `place` is the log position of the data file in the directory `data`. The log may be private or shared between shards. Damage loses
/// nothing if it is in an entry that the data file already has, or in an entry of another shard. Throws storage_error (io).
intact_log read_intact_log(const state_position& place, const std::filesystem::path& data);

}  // namespace crema::storage
