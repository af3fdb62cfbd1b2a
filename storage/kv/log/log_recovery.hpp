// Reads the log back: for recovery, which distinguishes the end from corruption; concurrently with the writer; and for intact_log. Private
// to storage/.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "storage/kv/log/live_entries.hpp"
#include "storage/kv/log/segment.hpp"
#include "storage/kv/log/write_ahead_log.hpp"

namespace crema::storage {

struct recovered_segment {
  std::uint64_t number = 0;
  std::uint64_t end = segment_head_bytes;  ///< of its last entry; of its file, where it was not read
  last_indexes last;                       ///< of the entries in it; empty where nobody needs them
};

struct recovered_log {
  std::uint64_t id = 0;
  std::vector<recovered_segment> segments;  ///< at least one
  log_position end;                         ///< where the next entry goes; in the last segment that has one, or the first
  log_position known_durable;               ///< later data may be only in the page cache
  bool stale_after_end = false;             ///< entries were written behind the end that never were durable
  latest_notes notes;
  live_entries live;
};

/// Reads the log for open_log, and throws the same errors.
recovered_log recover_log(const std::filesystem::path& directory, const last_indexes& applied, const log_visitor& visit);

/// Reads a log that is being written. Visits the stream's entries, without notes, from index `from` to the durable position `end`. Returns
/// the last index, or `from` - 1. Returns nullopt if there is a gap or a segment was recycled (`is_there` returns false), or
/// `segments_max` segments were read after the first. Throws storage_error (corrupt, io) and exceptions from `visit`.
std::optional<std::uint64_t> read_stream(std::vector<found_segment> segments, const log_position& end, std::uint16_t stream,
                                         std::uint64_t from, std::uint64_t segments_max,
                                         const std::function<bool(std::uint64_t segment)>& is_there, const log_visitor& visit);

struct log_damage {
  std::string what;  ///< includes the location; empty: the log is intact
  log_position at;   ///< where it begins
};

/// Finds the corruption that open_log would hit after `applied`. Visits the entries that would be kept (`kept`), then the readable entries
/// after the corruption (`lost`). Throws storage_error: io, format, corrupt (no segment exists).
log_damage find_damage(const std::filesystem::path& directory, const last_indexes& applied, const log_visitor& kept,
                       const log_visitor& lost);

}  // namespace crema::storage
