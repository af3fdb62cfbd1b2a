// Merges the journals of all shards into one order, for a reader that fetches them in batches (ADR 137). Each shard's journal is a
// "source". The projector of a view that spans shards uses this class. It does no I/O, and is not thread-safe.
//
// Records are ordered by their timestamps. A record with events is released to the reader only when every other source has delivered all
// the records that it had when this record was fetched. So if a client sends a request after the response to an earlier request, the two
// records are released in that order. The merge does not wait for a source that is marked as unresponsive.
//
// Whatever the clocks say, a record is released after the records that caused it. A record whose causes have not arrived is deferred, and
// so are the records that it has caused. All other records may overtake the deferred records.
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
  /// The maximum number of deferred records. At this limit, a source whose next record would have to be deferred is blocked entirely.
  static constexpr std::size_t deferred_max = 2000;

  explicit causal_merge(shard_id shards) : sources_(shards) {}

  /// Declares that the reader needs nothing from this source. The merge never waits for the source, nor for causes that are in its journal.
  void ignore(shard_id from) { sources_[from].is_ignored = true; }
  bool is_ignored(shard_id from) const { return sources_[from].is_ignored; }
  /// Counts the added batches that contained events. The caller notes this count when it requests a batch from a source, and passes the
  /// count to add() with the response. The merge then knows which buffered records had arrived before that request was sent.
  std::uint64_t round() const noexcept { return round_; }
  /// The sequence at which the next batch from this source must begin.
  std::uint64_t fetched(shard_id from) const { return sources_[from].fetched; }
  std::size_t buffered(shard_id from) const { return sources_[from].buffer.size(); }
  /// Whether the merge is holding back a record of another source until the source `from` delivers its next batch, which may be empty.
  bool awaits(shard_id from) const;
  /// Adds a batch: the source's records from fetched() up to `next`. Each record must have its `shard` set, and the senders of messages
  /// that arrived from other shards must be among its `causes`. If the batch reaches the end of the source's journal, `ended_in` is the
  /// value that round() had when the batch was requested.
  void add(shard_id from, const std::vector<record_ptr>& records, std::uint64_t next, std::optional<std::uint64_t> ended_in);
  /// Stops waiting for this source, until the next add() for it.
  void mark_unresponsive(shard_id from) { sources_[from].is_unresponsive = true; }
  bool is_unresponsive(shard_id from) const { return sources_[from].is_unresponsive; }

  /// Removes and returns the next records that can be released, at most about `limit`.
  std::vector<record_ptr> take(std::size_t limit);
  /// The merge's position in this source's journal: every record with a lower sequence was either released to the reader or deferred.
  std::uint64_t position(shard_id from) const;
  std::size_t deferred() const noexcept { return deferred_.size(); }
  std::vector<record_ptr> deferred_records() const;

  /// Encodes the position of each source and the deferred records, for a checkpoint.
  void encode(wire::writer& out, const type_catalog& types) const;
  /// Restores the state that encode() has written. Throws decode_error.
  void decode(wire::reader& in, const type_catalog& types);

 private:
  struct buffered_record {
    record_ptr record;
    std::uint64_t round = 0;
  };
  struct source {
    std::deque<buffered_record> buffer;
    std::uint64_t fetched = 1, ended_in = 0;
    bool is_unresponsive = false, is_ignored = false;
    std::optional<std::uint64_t> first_missed;  // the lowest sequence of this source that a deferred record waits for
  };

  bool lacks_cause(const journal_record& r);
  source* next_source();
  void release_deferred(std::vector<record_ptr>& released);

  std::vector<source> sources_;
  std::map<std::pair<std::uint64_t, shard_id>, record_ptr> deferred_;  // ordered by sequence, so that causes come first
  std::uint64_t round_ = 0;
};

}  // namespace crema::storage
