// The port through which the event feed (core/feed/) reaches one shard: its durable events, and notes that the feed keeps in the same
// store. actors/stored_feed.* implements it.
//
// Thread-safe. Reads run on the caller's thread, may wait for the disk, and throw what the store throws.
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
  std::uint64_t causation = 0;  ///< sequence of the record that caused it; 0: a request did
  std::string_view encoded;     ///< its events, for feed_source::decode; valid only during the visit
  crema::principal principal{};
  std::uint64_t previous = 0;  ///< sequence of the aggregate's record before this one; 0: it is the first
};

/// The key prefix of the notes that a restore preserves. FROZEN.
inline constexpr const char* group_offsets_prefix = "offsets/";

class feed_source {
 public:
  virtual ~feed_source() = default;

  /// Visits the records that begin at `from` or later, in order, until `visit` returns false. Returns true if it reached the end.
  virtual bool scan(std::uint64_t from, const std::function<bool(const record_head&)>& visit) const = 0;
  /// Changes once an erasure has rewritten records, before it is complete. Copies of records are then outdated.
  virtual std::uint64_t revision() const = 0;
  /// Takes the first event off `encoded`.
  virtual value decode(std::string_view& encoded) const = 0;

  /// Keys and values. An empty value removes its key.
  using notes = std::vector<std::pair<std::string, std::string>>;
  /// In key order, and without the prefix.
  virtual notes read_notes(std::string_view prefix) const = 0;
  /// Changes each time this node becomes the shard's writer. 0 while it is not the writer.
  virtual std::uint64_t term() const = 0;
  /// Writes the notes in one commit. `done(true)`: they are durable, and so are all earlier ones. `done(false)`: the term has ended, and
  /// they may be lost. `done` runs on any thread, and must not block. Returns false without calling `done` if the term has already ended or
  /// the disk is full.
  virtual bool write_notes(std::uint64_t in_term, notes changed, std::function<void(bool)> done) = 0;
};

}  // namespace crema
