// The port through which the event feed (core/feed/) accesses one shard. It provides the shard's durable events, and stores "notes": small
// key-value entries of the feed, such as committed offsets and checkpoints. actors/stored_feed.* implements it.
//
// Thread-safe. Reads run on the caller's thread, may wait for the disk, and pass on the store's exceptions.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/queries/stored.hpp"

namespace crema {

/// A journal record with its events still encoded. Sequences are local to the shard.
struct record_head {
  std::uint64_t sequence = 0;
  std::uint32_t events = 0;
  std::uint16_t context = 0;
  std::uint64_t id = 0;
  timestamp at;
  trace_context trace;
  std::uint64_t causation = 0;  ///< the sequence of the record that caused this record, or 0 if a request did
  std::string_view encoded;     ///< the events, for feed_source::decode(); valid only during the visit
  crema::principal principal{};
  std::uint64_t previous = 0;  ///< the sequence of the aggregate's previous record, or 0 if there is none
};

/// The key prefix of the notes with committed offsets. A restore preserves these notes. FROZEN.
inline constexpr const char* group_offsets_prefix = "offsets/";

class feed_source {
 public:
  virtual ~feed_source() = default;

  /// Visits the records that begin at `from` or later, in order, until `visit` returns false. Returns true if it reached the end.
  virtual bool scan(std::uint64_t from, const std::function<bool(const record_head&)>& visit) const = 0;
  /// A number that changes when an erasure has rewritten records, before the erasure is reported as complete. Cached copies of records must
  /// then be discarded.
  virtual std::uint64_t revision() const = 0;
  /// Decodes the first event in `encoded`, and advances `encoded` past it.
  virtual value decode(std::string_view& encoded) const = 0;

  /// Pairs of a key and a value. Writing an empty value removes the key.
  using notes = std::vector<std::pair<std::string, std::string>>;
  /// The notes whose keys begin with `prefix`, in key order. The returned keys do not include the prefix.
  virtual notes read_notes(std::string_view prefix) const = 0;
  /// A number that changes each time this node becomes the shard's leader. It is 0 while this node is not the leader.
  virtual std::uint64_t term() const = 0;
  /// Writes the notes in one commit. `done(true)` means that these notes and all earlier notes are durable. `done(false)` means that the
  /// term has ended, and the notes may be lost. `done` runs on any thread, and must not block. Returns false without calling `done` if the
  /// term has already ended or the disk is full.
  virtual bool write_notes(std::uint64_t in_term, notes changed, std::function<void(bool)> done) = 0;
};

}  // namespace crema
