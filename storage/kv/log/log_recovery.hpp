// Reads the write-ahead log, for three purposes: recovery at startup, which must distinguish the end of the log from corruption; reading a
// stream while the log is being written; and finding the intact part of a damaged log (intact_log). Private to storage/.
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
  std::uint64_t end = segment_head_bytes;  ///< the end of its last entry, or the file size if it was not read
  last_indexes last;                       ///< the last index of each stream in this segment; empty if the segment was not read
};

struct recovered_log {
  std::uint64_t id = 0;
  std::vector<recovered_segment> segments;  ///< at least one
  /// Where the next entry will be written: in the last segment that has an entry, or else in the first segment.
  log_position end;
  log_position known_durable;    ///< the log is known to be synced up to here; later data may be only in the page cache
  bool stale_after_end = false;  ///< whether entries that never became durable follow the end
  latest_notes notes;
  live_entries live;
};

/// Reads the log for open_log, and throws the same errors.
recovered_log recover_log(const std::filesystem::path& directory, const last_indexes& applied, const log_visitor& visit);

/// Reads one stream of a log while the log is being written. Visits the stream's entries from index `from` up to the durable position
/// `end`, and skips notes (entries with a replica's local state). Returns the last index that was visited, or `from` - 1 if there was none.
/// Returns nullopt if the entries have a gap, if a segment was recycled meanwhile (`is_there` returns false), or if more than
/// `segments_max` segments follow the first. Throws storage_error (corrupt, io) and exceptions from `visit`.
std::optional<std::uint64_t> read_stream(std::vector<found_segment> segments, const log_position& end, std::uint16_t stream,
                                         std::uint64_t from, std::uint64_t segments_max,
                                         const std::function<bool(std::uint64_t segment)>& is_there, const log_visitor& visit);

struct log_damage {
  std::string what;  ///< a description that includes the location; empty if the log is intact
  log_position at;   ///< where the damage begins
};

/// Finds the corruption that open_log would hit after `applied`. Visits the entries that would be kept (`kept`), then the readable entries
/// after the corruption (`lost`). Throws storage_error: io, format, corrupt (no segment exists).
log_damage find_damage(const std::filesystem::path& directory, const last_indexes& applied, const log_visitor& kept,
                       const log_visitor& lost);

}  // namespace crema::storage
