// A log as it is read back: to its end, which is told from damage; beside its writer; and for a repair. Private to storage/log and
// storage/logged.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "storage/log/segment.hpp"
#include "storage/log/write_ahead_log.hpp"

namespace crema::storage {

struct recovered_segment {
  std::uint64_t number = 0;
  std::uint64_t end = segment_head_bytes;  ///< of its last entry; of its file, where it was not read
  last_indexes last;                       ///< of the entries in it; empty where nobody needs them
};

struct recovered_log {
  std::uint64_t id = 0;
  std::vector<recovered_segment> segments;  ///< at least one
  log_place end;                            ///< where the next entry goes; in the last segment that has one, or the first
  log_place surely_durable;                 ///< what is behind it may be in the system's memory only
  bool stale_behind_end = false;            ///< entries were written behind the end that never were durable
  latest_notes notes;
};

/// Reads the log for open_log, and throws what that does.
recovered_log recover_log(const std::filesystem::path& directory, const last_indexes& applied, const log_visitor& visit);

/// Visits what recover_log does, and throws nothing for damage: where what is damaged is applied, it goes on behind it, else it ends.
void visit_behind_applied(const std::filesystem::path& directory, const last_indexes& applied, const log_visitor& visit);

/// Of a log that is written to meanwhile: visits the entries of the shard from index `from` on, but no notes, up to `end`, where it was
/// durable. Returns the last index, or `from` - 1; nothing where there is a gap, or a segment was used again (`is_there` says no more).
/// Throws storage_error (corrupt, io), and what `visit` throws.
std::optional<std::uint64_t> read_shard(std::vector<found_segment> segments, const log_place& end, std::uint16_t shard, std::uint64_t from,
                                        const std::function<bool(std::uint64_t segment)>& is_there, const log_visitor& visit);

// For `crema verify --repair`, with no node running on the directory. A log that is damaged before its end is cut there: what comes behind
// cannot be applied, as what is between is lost.

struct log_damage {
  std::string what;  ///< with the place; empty: the log is sound
  log_place at;      ///< everything from here on would go
};

/// What open_log would find behind `applied`. Visits the entries that would be kept (`kept`), then those behind the damage that can still
/// be read (`lost`). Throws storage_error: io, format; corrupt where there is no segment at all.
log_damage find_damage(const std::filesystem::path& directory, const last_indexes& applied, const log_visitor& kept,
                       const log_visitor& lost);

/// Copies the segments at the damage and behind it into `aside`. Throws storage_error: unsupported (`aside` holds something already), full,
/// io.
void put_aside(const std::filesystem::path& directory, const log_damage& damage, const std::filesystem::path& aside);

/// A crash on the way leaves the log damaged, or cut. Throws storage_error (io).
void cut_log(const std::filesystem::path& directory, const log_damage& damage);

}  // namespace crema::storage
