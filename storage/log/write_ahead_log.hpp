// The write-ahead log: entries in segments, durable once synced. An entry is what one commit changes, as its writer encoded it.
//
// append() writes, sync() makes everything appended durable. A failed write or sync breaks the log for good: what is on the disk is not
// known, and it is opened again (a sync is never tried twice). A segment is ready before it is needed: its blocks are written, its head
// is synced, its name is durable. One that nobody needs any more (release) becomes the next one, so its blocks need not be written anew.
//
// What is released may be kept (`kept_bytes`), so that read() finds it: for a follower that was away.
//
// A log is read to its end by opening it. What was written and not synced may be there, be torn or be missing: the first entry that is
// not whole ends the log. Where an entry behind it was written after a sync beyond it, that is damage, and the log does not open.
//
// Entries carry shard, term and index, as a cluster wants them; several shards of a process may share one log.
//
// A replica (cluster/replica.hpp) writes what others may not agree to. So an entry of a shard that has a note may have an index that was
// there before: it replaces that one and all behind it. A note is what the replica itself must not forget. A reader of such a log sees
// what was replaced, too, and what replaces it behind that.
// Threads: append() and sync() from one at a time, the rest from any.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>

namespace crema::storage {

/// What an entry is. FROZEN.
enum class entry_kind : std::uint8_t {
  changes,  ///< what a commit changes
  members,  ///< of a replicated shard: a change of its replicas
  note,     ///< a replica's own, and none of its shard's entries
};

struct log_entry {
  std::uint16_t shard = 0;
  std::uint64_t term = 0;
  std::uint64_t index = 0;  ///< of its shard: 1, 2, 3 …
  std::string_view payload;
  entry_kind kind = entry_kind::changes;
};

struct log_options {
  std::uint64_t segment_bytes = 16ULL << 20U;   ///< an entry that is longer gets a segment of its own
  std::uint64_t reserve_bytes = 0;              ///< a new segment leaves so much free on the disk
  std::uint64_t kept_bytes = 0;                 ///< of segments that nobody needs any more, at the most
  std::uint64_t kept_leave_bytes = 0;           ///< they go where the disk has less free than this
  std::size_t compress_from_bytes = 4U << 10U;  ///< a disk writes whole pages, so less would gain little; ~0: never
  bool read_only = false;                       ///< nothing is made or written
  bool ahead = true;                            ///< the next segment is made ready by a thread of its own; false: when it is needed
};

struct log_usage {
  std::uint64_t segments = 0;
  std::uint64_t bytes = 0;       ///< of the entries in those that are needed
  std::uint64_t kept_bytes = 0;  ///< of the others, which go where the disk is short
};

/// By shard, the index of its last entry.
using last_indexes = std::map<std::uint16_t, std::uint64_t>;

/// Told of each entry in the order of the log; the payload dies with the call.
using log_visitor = std::function<void(const log_entry&)>;

class write_ahead_log {
 public:
  virtual ~write_ahead_log() = default;

  /// Throws storage_error: full, io. Of a note, the index is that of the entry which comes next, whatever came before; the latest one of
  /// each shard stays for as long as the log.
  virtual void append(const log_entry& entry) = 0;
  virtual void sync() = 0;

  /// Entries of the shard up to this index are not needed any more: whole segments of such entries are kept for a while, go, or are used
  /// again.
  virtual void release(std::uint16_t shard, std::uint64_t index) = 0;

  /// Keeps what the shard has behind this index, for a node that gets a copy of the state as it was there: until that is more than
  /// `bytes_max`, or the disk is short. What an earlier call keeps stays, too.
  virtual void keep_behind(std::uint16_t shard, std::uint64_t index, std::uint64_t bytes_max) = 0;

  /// Visits the entries of the shard from this index on, but no notes, up to what was durable when it was called. Commits go on beside it,
  /// and releases. False: the log has not, or not any more, all of them; what was visited is right and without a gap. Reads from the
  /// beginning of the segment in which the first one is, so ask for many at a time. Throws storage_error: corrupt, io; and what `visit`
  /// throws, which is the way to end it early.
  [[nodiscard]] virtual bool read(std::uint16_t shard, std::uint64_t from, const log_visitor& visit) const = 0;

  virtual log_usage usage() const = 0;
  /// False: the disk had no room for the segment after this one.
  virtual bool has_room() const noexcept = 0;
  /// Looks whether there is room again, and lets go of what is kept where there is little.
  virtual void make_room() noexcept = 0;
};

/// Whether there is a log in the directory, and its id.
std::optional<std::uint64_t> id_of_log(const std::filesystem::path& directory);

/// Makes an empty log with this id, durably. The directory is new, or holds nothing but what an earlier try left.
void make_log(const std::filesystem::path& directory, std::uint64_t log_id, const log_options& options);

/// A log without entries, to be read only, for data that need none.
std::unique_ptr<write_ahead_log> no_log();

/// Opens what is there and visits all that is behind `applied`: segments of older entries only are not read, however many are kept.
/// Throws storage_error: corrupt (a segment is missing or damaged; names segment and offset), format, full, io, and what `visit` throws.
std::unique_ptr<write_ahead_log> open_log(const std::filesystem::path& directory, const log_options& options, const log_visitor& visit,
                                          const last_indexes& applied = {});

}  // namespace crema::storage
