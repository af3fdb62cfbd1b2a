// The port through which the event feed (feed/) reaches one shard: its durable events, and notes that the feed keeps in the same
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

#include "core/stored.hpp"

namespace crema {

/// What is known of a journal record before its events are decoded. Sequences are the shard's own.
struct record_head {
  std::uint64_t sequence = 0;
  std::uint32_t events = 0;
  std::uint16_t context = 0;
  std::uint64_t id = 0;
  timestamp at;
  trace_context trace;
  std::uint64_t causation = 0;  ///< sequence of the record that caused it; 0: a request did
  std::string_view encoded;     ///< its events, for feed_source::decode; dies with the visit
};

/// Of the notes that a restore takes along. FROZEN.
inline constexpr const char* group_offsets_prefix = "offsets/";

class feed_source {
 public:
  virtual ~feed_source() = default;

  /// Records that begin at `from` or later, in order, until `visit` returns false. True: it has seen the last one.
  virtual bool scan(std::uint64_t from, const std::function<bool(const record_head&)>& visit) const = 0;
  /// Takes the first event off `encoded`.
  virtual value decode(std::string_view& encoded) const = 0;

  /// Keys and values. An empty value removes its key.
  using notes = std::vector<std::pair<std::string, std::string>>;
  /// In key order, and without the prefix.
  virtual notes read_notes(std::string_view prefix) const = 0;
  /// Another number each time that this node begins to write the shard. 0: it does not write it now.
  virtual std::uint64_t term() const = 0;
  /// In one commit. `done(true)`: they are durable, and so are all earlier ones. `done(false)`: the term has ended, and they may be lost.
  /// `done` runs on any thread, and must not block. Returns false, and calls nobody, if the term has ended before or the disk is full.
  virtual bool write_notes(std::uint64_t in_term, notes changed, std::function<void(bool)> done) = 0;
};

}  // namespace crema
