// The write-ahead log, stored in segments. An entry holds the encoded changes of one commit.
//
// append() writes; sync() makes all appended entries durable. After a failed write or sync, the disk contents are unknown and the log must
// be reopened; a sync is never retried. Segments are prepared in advance: blocks written, header synced, name durable. Released segments
// are recycled, which saves writing their blocks again. Up to `kept_bytes` of them are retained, so that read() can serve a lagging
// follower.
//
// Opening reads the log to its end. Unsynced entries may be present, torn or missing, so the first incomplete entry ends the log. If a
// later entry shows that this position had been synced, the log is corrupt and does not open.
//
// Each entry belongs to a stream: the commits of one store. A stream that shares the log with others (shared_log.hpp) has a note. In such a
// stream, an entry may repeat an earlier index; it then replaces that entry and all later ones. Readers see the replaced entries, followed
// by their replacements.
//
// Segments are dropped oldest first, so one stream that releases nothing would keep them all. compact() copies its entries to the end.
//
// Threads: append(), sync(), compact() and contents_of() from one thread at a time; the rest is thread-safe.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "storage/settings.hpp"

namespace crema::storage {

/// What an entry is. FROZEN.
enum class entry_kind : std::uint8_t {
  changes,  ///< what a commit changes
  members,  ///< of a replicated stream: a change of its replicas
  note,     ///< a replica's own state; not an entry of its stream
  end,      ///< the stream is gone, with its note and its entries
};

struct log_entry {
  std::uint16_t stream = 0;
  std::uint64_t term = 0;
  std::uint64_t index = 0;  ///< of its stream: 1, 2, 3 …
  std::string_view payload;
  entry_kind kind = entry_kind::changes;
  bool is_copy = false;  ///< of an earlier entry, by compact(). It replaces nothing

  bool is_original() const noexcept { return kind < entry_kind::note && !is_copy; }
};

/// An entry that owns its payload.
struct owned_entry {
  log_entry head;  ///< without the payload
  std::string payload;

  log_entry view() const noexcept { return {head.stream, head.term, head.index, payload, head.kind, head.is_copy}; }
};

struct stream_contents {
  std::string note;                  ///< the latest
  std::vector<owned_entry> entries;  ///< in order, without gaps
};

struct log_usage {
  std::uint64_t segments = 0;
  std::uint64_t bytes = 0;       ///< of the entries in those that are needed; of a stream with a note, only its own
  std::uint64_t kept_bytes = 0;  ///< of retained segments, which are deleted when disk space is low
};

/// By stream, the index of its last entry.
using last_indexes = std::map<std::uint16_t, std::uint64_t>;

/// Called for each entry in log order. The payload is valid only during the call.
using log_visitor = std::function<void(const log_entry&)>;

class write_ahead_log {
 public:
  virtual ~write_ahead_log() = default;

  /// Throws storage_error: full, io. A note's index is that of the next entry, regardless of earlier entries. Each stream's latest note is
  /// never discarded. Entries that fit into one segment take one write.
  virtual void append(std::span<const log_entry> entries) = 0;
  void append(const log_entry& entry) { append({&entry, 1}); }
  virtual void sync() = 0;

  /// Appends copies of the oldest unreleased entries if those keep too many segments, or hold up a purge. It copies about a mebibyte at a
  /// time. Call it only while all entries are durable. Returns false if there was nothing to do. Throws storage_error.
  virtual bool compact() = 0;
  /// Releases the stream's entries up to `applied`, and reads the others. Nothing: it has no note. Call it only while all entries are
  /// durable. Throws storage_error: corrupt (the entries do not continue from `applied`), io.
  virtual std::optional<stream_contents> contents_of(std::uint16_t stream, std::uint64_t applied) = 0;

  /// Releases the stream's entries up to this index. Fully released segments are retained for a while, deleted or recycled.
  virtual void release(std::uint16_t stream, std::uint64_t index) = 0;

  /// Retains the stream's entries after this index, for a node that receives a snapshot at that index. Retention ends when they exceed
  /// `bytes_max` or disk space is low. Earlier calls stay in effect.
  virtual void retain_after(std::uint16_t stream, std::uint64_t index, std::uint64_t bytes_max) = 0;
  virtual void end_retention(std::uint16_t stream) = 0;

  /// Visits the stream's entries, without notes, from this index to the end that was durable at the call. Commits and releases may run
  /// concurrently. Returns false if the log lacks some entries; those visited are still correct and contiguous. Reading starts at the
  /// beginning of a segment, so request many entries at once. Throws storage_error (corrupt, io). To stop early, throw from `visit`.
  /// It also stops, and returns false, `segments_max` segments after the one that has the first entry.
  [[nodiscard]] virtual bool read(std::uint16_t stream, std::uint64_t from, const log_visitor& visit,
                                  std::uint64_t segments_max = ~std::uint32_t{0}) const = 0;

  /// Begins to remove the bytes of all present entries from the disk. The next appends move on to a segment that was never used before.
  /// Older segments are deleted once they are released, regardless of `kept_bytes`, but not while retain_after() wants one of their
  /// entries. Returns the argument for finish_purge(). Entries that are not released by now may be copied.
  virtual std::uint64_t begin_purge() = 0;
  /// Returns false while such a segment remains. Throws storage_error, also if one could not be deleted.
  [[nodiscard]] virtual bool finish_purge(std::uint64_t purge) = 0;

  /// Those with a note or with unreleased entries.
  virtual std::vector<std::uint16_t> streams() const = 0;
  virtual log_usage usage(std::uint16_t stream = 0) const = 0;
  /// False: the disk had no room for the segment after this one.
  virtual bool has_capacity() const noexcept = 0;
  /// Rechecks free disk space, and deletes retained segments if it is low.
  virtual void reclaim_space() noexcept = 0;
};

/// Whether there is a log in the directory, and its id.
std::optional<std::uint64_t> id_of_log(const std::filesystem::path& directory);

/// Makes an empty log with this id, durably. The directory is new, or holds nothing but what an earlier try left.
void make_log(const std::filesystem::path& directory, std::uint64_t log_id, const log_options& options);

/// A log without entries, to be read only, for data that need none.
std::unique_ptr<write_ahead_log> no_log();

/// Opens an existing log and visits all entries after `applied`. Segments with only older entries are not read. Without `applied`, the
/// notes say which those are. Throws storage_error:
/// corrupt (a segment is missing or damaged; names segment and offset), format, full, io; and exceptions from `visit`.
std::unique_ptr<write_ahead_log> open_log(const std::filesystem::path& directory, const log_options& options, const log_visitor& visit,
                                          const last_indexes& applied = {});

}  // namespace crema::storage
