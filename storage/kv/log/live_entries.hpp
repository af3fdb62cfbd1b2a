// An in-memory index of the log's live entries: the durable entries that their stream has neither released nor replaced. The log uses it to
// decide which segments it still needs. Private to storage/kv/log. It does no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "storage/kv/log/segment.hpp"

namespace crema::storage {

class live_entries {
 public:
  struct location {
    std::uint16_t stream = 0;
    std::uint64_t index = 0;
    log_position at;
    std::uint64_t bytes = 0;  ///< the entry's size in the file, including header and padding
  };

  /// Updates the index for the next entry of the log. Call it for every entry of any kind, in log order.
  void add(const entry_head& head, const log_position& at);
  void release(std::uint16_t stream, std::uint64_t index);

  /// The highest index that the stream has released, that is, declared as no longer needed.
  std::uint64_t released(std::uint16_t stream) const;
  bool contains(const location& entry) const;
  /// The oldest segment that has a live entry, of any stream or of the given stream. Returns nullopt if there is no live entry.
  std::optional<std::uint64_t> oldest_segment() const;
  std::optional<std::uint64_t> oldest_segment(std::uint16_t stream) const;
  std::uint64_t bytes() const noexcept { return bytes_; }
  std::uint64_t bytes(std::uint16_t stream) const;
  std::vector<std::uint16_t> streams() const;

  /// The live entries of the stream, in index order.
  std::vector<location> of(std::uint16_t stream) const;
  /// Returns live entries in segments older than `segment`. It stops adding entries when their total size reaches `bytes_max`.
  std::vector<location> before(std::uint64_t segment, std::uint64_t bytes_max) const;

 private:
  using by_index = std::map<std::uint64_t, location>;
  struct of_stream {
    by_index entries;
    std::map<std::uint64_t, std::uint64_t> in_segment;  // the number of live entries in each segment
    std::uint64_t released = 0, bytes = 0;
  };
  void erase(of_stream& from, by_index::iterator first, by_index::iterator end);
  const of_stream& find(std::uint16_t stream) const;

  std::map<std::uint16_t, of_stream> streams_;
  std::uint64_t bytes_ = 0;
};

}  // namespace crema::storage
