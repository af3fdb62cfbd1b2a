// Reads what a log still has for one data file, although the log may be damaged or missing. It changes nothing.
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
  std::vector<owned_entry> entries;  ///< those that follow the data file without a gap
  std::string damage;                ///< with its location; empty: there is none, or the data file needs no log
  std::uint64_t entries_lost = 0;    ///< can still be read, but follow a gap
  std::uint64_t last_lost = 0;       ///< the last journal sequence in those; 0: they have no record
};

/// The last journal sequence that a commit (write_set.hpp) takes; 0: it has no record. Throws decode_error.
std::uint64_t last_sequence_in(std::string_view commit);

/// `place`: that of the data file in the directory `data`. The log may be private or shared. Damage costs nothing if it is in an entry that
/// the data file has, or in that of another shard. Throws storage_error (io).
intact_log read_intact_log(const state_position& place, const std::filesystem::path& data);

}  // namespace crema::storage
