// Rebuilds stored states from their events, in bounded steps (ADR 94).
//
// A state row refers to its aggregate's last record, and each record refers to the previous one. These links are followed for all
// aggregates of a batch together, from the newest record back, so a journal block that several aggregates share is decompressed only once.
// The encoded events of the whole batch are held in memory. Only one thread at a time may use an object, and the object holds no snapshot
// between its steps.
#pragma once

#include <cstdint>
#include <limits>
#include <queue>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/layout/layout.hpp"

namespace crema::storage {

/// Whether this state row was produced by a different version of the context than the current version.
inline bool is_outdated(const context_declaration& context, std::string_view row) {
  return decode_row_header(row).context_version != context.version;
}

class state_rebuild {
 public:
  struct aggregate {
    std::string key, stored;  ///< the key and the old value of its entry in the table `state`
    row_header header;
    object_ptr state;     ///< complete once advance() has returned true
    std::string error{};  ///< the error message if `evolve` threw; otherwise empty

    std::uint64_t id() const { return tail_number(key); }
  };
  /// The position of a scan through a context's states, which covers first its collection and then its archive.
  struct scan {
    std::string next{};                                                 ///< the key at which to resume; empty at the beginning
    std::uint64_t last_id = std::numeric_limits<std::uint64_t>::max();  ///< higher ids are left out
    bool only_outdated = false;
    std::uint64_t examined = 0;  ///< how many rows have been examined
    bool has_ended = false;
  };

  /// `context` and `types` must outlive this object.
  state_rebuild(const context_declaration& context, const type_catalog& types) : context_(context), types_(types) {}

  /// Adds an entry of the table `state` to the batch. It must not be called after the first advance().
  void add(std::string_view key, std::string_view row);
  /// Adds the scan's next rows to the batch: as many as have at most `events_max` events together, but at least one row.
  void add_next(const snapshot& s, scan& at, std::uint64_t events_max);

  /// Reads up to `records_max` records, and applies the events of up to `records_max` records. Returns true when all states are complete.
  /// Throws storage_error or decode_error; the object must not be used after that.
  bool advance(const snapshot& s, std::uint64_t records_max = std::numeric_limits<std::uint64_t>::max());
  /// Like the other advance(), but takes its own snapshot, and releases it before `evolve` runs.
  bool advance(const store& s, std::uint64_t records_max);

  const std::vector<aggregate>& aggregates() const noexcept { return aggregates_; }
  std::uint64_t bytes_read() const noexcept { return bytes_read_; }

  bool was_archived(const aggregate& a) const;
  // The following functions return the rebuilt state in various forms. They throw std::runtime_error if the aggregate has an error.
  value state_of(const aggregate& a) const;
  bool is_archived(const aggregate& a) const;
  std::string row_of(const aggregate& a) const;
  row_replacement replacement_of(const aggregate& a) const;

 private:
  void read_records(const snapshot& s, std::uint64_t records_max);
  bool fold_records(std::uint64_t records_max);
  std::string name_of(const aggregate& a) const { return context_.name + "/" + std::to_string(a.id()); }

  const context_declaration& context_;
  const type_catalog& types_;
  std::vector<aggregate> aggregates_;
  std::priority_queue<std::pair<std::uint64_t, std::size_t>> unread_;  // the next record to read for each aggregate: sequence, index
  // Each record's encoded events and its aggregate's index; newest first.
  std::vector<std::pair<std::string, std::size_t>> unfolded_;
  std::uint64_t bytes_read_ = 0;
};

}  // namespace crema::storage
