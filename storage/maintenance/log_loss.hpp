// Determines which data a corrupt log has lost, and makes the rest consistent again.
//
// Called by `crema verify --repair`, with no node running on the directory.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "storage/kv/log/log_recovery.hpp"
#include "storage/store.hpp"

namespace crema::storage {

struct log_loss {
  log_damage damage;
  std::uint64_t last_event_kept = 0;  ///< its offset; 0: there is none
  std::uint64_t entries_lost = 0;     ///< commits that can still be read, and cannot be applied
  std::uint64_t last_event_lost = 0;  ///< of those; 0: none of them has one
  bool state_is_ahead = false;        ///< the state store has everything up to the damage and beyond
};

/// Returns nullopt if the log is intact or not needed. `state`: the state store, opened without the log. Throws storage_error.
std::optional<log_loss> find_loss(const store& state, const std::filesystem::path& log_directory);

/// Truncates the log at the corruption, and saves the affected segments in `aside`. Throws storage_error: full, io.
void accept_loss(store& state, const std::filesystem::path& log_directory, const log_loss& loss, const std::filesystem::path& aside);

/// A description for the operator.
std::string to_text(const log_loss& loss);

}  // namespace crema::storage
