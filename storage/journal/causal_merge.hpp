// Merges the journals of all shards into one order, for a reader that gets them in pieces (docs/adr/0137). Pure; not thread-safe.
//
// Records are ordered by their times. One with events is released only when every other source has shown what it had recorded by then, so a
// request that follows another one's response also follows it here. A silent source is not waited for. Whatever the clocks say, a record
// comes after its causes: it is deferred until they have come, and so are its own effects, while all other records pass.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "storage/layout/record.hpp"

namespace crema::storage {

class causal_merge {
 public:
  /// Beyond this, a source waits as a whole at its next record that would be deferred.
  static constexpr std::size_t deferred_max = 2000;

  explicit causal_merge(shard_id shards) : sources_(shards) {}

  /// The reader needs nothing of this source. It is never awaited, and its records are no causes.
  void ignore(shard_id from) { sources_[from].is_ignored = true; }
  bool is_ignored(shard_id from) const { return sources_[from].is_ignored; }
  /// Counts the pieces that had events. A request to a source carries it, and add() gets it back.
  std::uint64_t round() const noexcept { return round_; }
  /// Where the next piece of this source begins.
  std::uint64_t fetched(shard_id from) const { return sources_[from].fetched; }
  std::size_t buffered(shard_id from) const { return sources_[from].buffer.size(); }
  /// Whether a record of another source waits for a piece of this one, even an empty one.
  bool awaits(shard_id from) const;
  /// The records from fetched() up to `next`, with their `shard` set, and the senders of arrived messages among their `causes`.
  /// `ended_in`: if the source has no more, the round of the request.
  void add(shard_id from, const std::vector<record_ptr>& records, std::uint64_t next, std::optional<std::uint64_t> ended_in);
  /// It holds until the next add().
  void mark_silent(shard_id from) { sources_[from].is_silent = true; }
  bool is_silent(shard_id from) const { return sources_[from].is_silent; }

  /// The next records that can be released; about `limit` at most.
  std::vector<record_ptr> take(std::size_t limit);
  /// All records of the source before this sequence are released or deferred.
  std::uint64_t position(shard_id from) const;
  std::size_t deferred() const noexcept { return deferred_.size(); }

  /// The positions and the deferred records.
  void encode(wire::writer& out, const type_catalog& types) const;
  /// Throws decode_error.
  void decode(wire::reader& in, const type_catalog& types);

 private:
  struct buffered_record {
    record_ptr record;
    std::uint64_t round = 0;
  };
  struct source {
    std::deque<buffered_record> buffer;
    std::uint64_t fetched = 1, ended_in = 0;
    bool is_silent = false, is_ignored = false;
    std::optional<std::uint64_t> first_missed;  // the least of its sequences that a deferred record waits for
  };

  bool lacks_cause(const journal_record& r);
  source* next_source();
  void release_deferred(std::vector<record_ptr>& released);

  std::vector<source> sources_;
  std::map<std::pair<std::uint64_t, shard_id>, record_ptr> deferred_;  // by sequence, so causes come first
  std::uint64_t round_ = 0;
};

}  // namespace crema::storage
