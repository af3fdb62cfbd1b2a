// The write-ahead log, stored in segments. An entry holds the encoded changes of one commit.
//
// append() writes; sync() makes all appended entries durable. After a failed write or sync, the disk contents are unknown and the log must
// be reopened; a sync is never retried.
//
// Segment files are prepared in advance: their blocks are written, and their header and directory entry are made durable. A segment that is
// no longer needed is recycled, which saves writing its blocks again. Up to `kept_bytes` of such segments are retained first, so that
// read() can serve a lagging follower.
//
// Opening reads the log to its end. Unsynced entries may be present, torn or missing, so the first incomplete entry ends the log. If a
// later entry shows that this position had been synced, the log is corrupt and does not open.
//
// Each entry belongs to a stream, which holds the commits of one store. A store "releases" its entries once it has flushed them. A stream
// that shares the log with other streams (shared_log.hpp) has a "note": a special entry with the replica's local state. In such a stream,
// an entry may repeat an earlier index, as in Raft; it then replaces the earlier entry and all later entries. Readers see the replaced
// entries, followed by their replacements.
//
// Segments are dropped oldest first, so one stream that releases nothing would keep all segments alive. To prevent that, compact() copies
// the old entries of such a stream to the end of the log.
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

/// The kind of a log entry. The values are FROZEN, because they are stored.
enum class entry_kind : std::uint8_t {
  changes,  ///< the write set of a commit
  members,  ///< a Raft membership change: replicas are added or removed
  note,     ///< a replica's local state, such as its term and vote; does not use up an index
  end,      ///< discards the stream, with its note and its entries
};

struct log_entry {
  std::uint16_t stream = 0;
  std::uint64_t term = 0;
  std::uint64_t index = 0;  ///< the position in its stream: 1, 2, 3 …
  std::string_view payload;
  entry_kind kind = entry_kind::changes;
  /// Whether compact() wrote this entry as a copy of an earlier entry. A copy does not replace later entries.
  bool is_copy = false;

  bool is_original() const noexcept { return kind < entry_kind::note && !is_copy; }
};

/// An entry that owns its payload.
struct owned_entry {
  log_entry head;  ///< all fields but the payload
  std::string payload;

  log_entry view() const noexcept { return {head.stream, head.term, head.index, payload, head.kind, head.is_copy}; }
};

struct stream_contents {
  std::string note;                  ///< the replica's local state, from the stream's latest note
  std::vector<owned_entry> entries;  ///< in order, without gaps
};

struct log_usage {
  std::uint64_t segments = 0;
  /// The size of the entries in the segments that are still needed. If usage() is asked about a stream of a shared log, this counts only
  /// that stream's unreleased entries.
  std::uint64_t bytes = 0;
  std::uint64_t kept_bytes = 0;  ///< the size of the retained segments, which are deleted when disk space is low
};

/// Maps each stream to the index of its last entry.
using last_indexes = std::map<std::uint16_t, std::uint64_t>;

/// Called for each entry in log order. The payload is valid only during the call.
using log_visitor = std::function<void(const log_entry&)>;

class write_ahead_log {
 public:
  virtual ~write_ahead_log() = default;

  /// Writes the entries without syncing them. Entries that fit into one segment need one write call. An entry of kind `note` (a replica's
  /// local state) also sets the index of its stream's next entry. The latest note of each stream is never discarded. Throws storage_error:
  /// full, io.
  virtual void append(std::span<const log_entry> entries) = 0;
  void append(const log_entry& entry) { append({&entry, 1}); }
  virtual void sync() = 0;

  /// Appends copies of the oldest unreleased entries, if those entries keep too many segments alive or block a purge. Each call copies
  /// about one mebibyte. Call it only while all entries are durable. Returns false if there was nothing to do. Throws storage_error.
  virtual bool compact() = 0;
  /// Releases the stream's entries up to `applied`, and returns its remaining entries and its note (the replica's local state). Returns
  /// nullopt if the stream has no note. Call it only while all entries are durable. Throws storage_error: corrupt (the entries do not
  /// continue from `applied`), io.
  virtual std::optional<stream_contents> contents_of(std::uint16_t stream, std::uint64_t applied) = 0;

  /// Declares that the stream no longer needs its entries up to this index. A segment whose entries are all released is retained for a
  /// while, and then deleted or recycled.
  virtual void release(std::uint16_t stream, std::uint64_t index) = 0;

  /// Retains the stream's entries after this index, for a node that receives a snapshot at that index. Retention ends when they exceed
  /// `bytes_max` or disk space is low. Earlier calls stay in effect.
  virtual void retain_after(std::uint16_t stream, std::uint64_t index, std::uint64_t bytes_max) = 0;
  virtual void end_retention(std::uint16_t stream) = 0;

  /// Visits the stream's entries, except notes, from index `from` up to the last entry that was durable at the time of the call. Commits
  /// and releases may run concurrently. Returns false if the log lacks some of the entries, or if more than `segments_max` segments follow
  /// the segment with the first entry. The entries that were visited are still correct and contiguous then. Reading starts at the beginning
  /// of a segment, so request many entries at once. To stop early, throw from `visit`. Throws storage_error (corrupt, io).
  [[nodiscard]] virtual bool read(std::uint16_t stream, std::uint64_t from, const log_visitor& visit,
                                  std::uint64_t segments_max = ~std::uint32_t{0}) const = 0;

  /// Begins a purge, which removes the bytes of all existing entries from the disk because personal data were erased. The next appends move
  /// to a new segment that is not recycled. Older segments are deleted once they are released, regardless of `kept_bytes`, but not while
  /// retain_after() retains one of their entries. Entries that are not released yet may be copied to the new segment. Returns the argument
  /// for finish_purge().
  virtual std::uint64_t begin_purge() = 0;
  /// Returns true once all segments from before begin_purge() are deleted. Throws storage_error, also if a segment could not be deleted.
  [[nodiscard]] virtual bool finish_purge(std::uint64_t purge) = 0;

  /// The streams that still have something in the log: a note (a replica's local state) or unreleased entries.
  virtual std::vector<std::uint16_t> streams() const = 0;
  virtual log_usage usage(std::uint16_t stream = 0) const = 0;
  /// Returns false if the disk had no space to prepare the next segment.
  virtual bool has_capacity() const noexcept = 0;
  /// Rechecks free disk space, and deletes retained segments if it is low.
  virtual void reclaim_space() noexcept = 0;
};

/// Returns the id of the log in this directory, or nullopt if the directory has no log.
std::optional<std::uint64_t> id_of_log(const std::filesystem::path& directory);

/// Durably creates an empty log with this id. The directory must be new, or contain only the remains of an earlier attempt.
void make_log(const std::filesystem::path& directory, std::uint64_t log_id, const log_options& options);

/// Returns an empty, read-only log, for a store that needs no log.
std::unique_ptr<write_ahead_log> no_log();

/// Opens an existing log and visits all entries after `applied`. Segments that contain only older entries are not read. If `applied` is
/// empty, the streams' notes determine the oldest segment to read. Throws storage_error: corrupt (a segment is missing or damaged; the
/// message names segment and offset), format, full, io. Also passes on exceptions from `visit`.
std::unique_ptr<write_ahead_log> open_log(const std::filesystem::path& directory, const log_options& options, const log_visitor& visit,
                                          const last_indexes& applied = {});

}  // namespace crema::storage
