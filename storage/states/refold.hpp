// Folds stored states again from their events, in bounded steps. docs/adr/0094
//
// A row names its last record, and each record the one before it. The chains of all aggregates are followed together, from the newest
// record back, so a journal block that several of them share is unpacked once. Memory: the encoded events of these aggregates.
// Belongs to one thread at a time, and holds no snapshot between its steps.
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

/// Whether another version of the context has produced this state row.
inline bool is_outdated(const context_declaration& context, std::string_view row) {
  return decode_row_header(row).context_version != context.version;
}

class refold {
 public:
  struct aggregate {
    std::string key, stored;  ///< its entry in the table `state`
    row_header header;
    object_ptr state;     ///< complete once advance() has returned true
    std::string error{};  ///< what `evolve` threw

    std::uint64_t id() const { return tail_number(key); }
  };
  /// The position of a walk through a context's states: its collection, then its archive.
  struct scan {
    std::string next{};                                                 ///< empty: at the beginning
    std::uint64_t last_id = std::numeric_limits<std::uint64_t>::max();  ///< higher numbers are left out
    bool only_outdated = false;
    std::uint64_t examined = 0;  ///< rows
    bool has_ended = false;
  };

  /// Both outlive it.
  refold(const context_declaration& context, const type_catalog& types) : context_(context), types_(types) {}

  /// Adds an entry of the table `state`. Only before the first advance().
  void add(std::string_view key, std::string_view row);
  /// Adds the next rows of the scan: those that have `events_max` events together, but at least one.
  void add_next(const snapshot& s, scan& at, std::uint64_t events_max);

  /// Reads up to `records_max` records, and folds up to as many. Returns true when all states are complete. Throws storage_error or
  /// decode_error; the object must not be used after that.
  bool advance(const snapshot& s, std::uint64_t records_max = std::numeric_limits<std::uint64_t>::max());
  /// The same with a snapshot of its own, which it releases before `evolve` runs.
  bool advance(const store& s, std::uint64_t records_max);

  const std::vector<aggregate>& aggregates() const noexcept { return aggregates_; }
  std::uint64_t bytes_read() const noexcept { return bytes_read_; }

  bool was_archived(const aggregate& a) const;
  // The results. These throw std::runtime_error if the aggregate has an error.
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
  std::priority_queue<std::pair<std::uint64_t, std::size_t>> unread_;  // the next sequence of each aggregate
  std::vector<std::pair<std::string, std::size_t>> unfolded_;          // the events of a record, and their aggregate; newest first
  std::uint64_t bytes_read_ = 0;
};

}  // namespace crema::storage
