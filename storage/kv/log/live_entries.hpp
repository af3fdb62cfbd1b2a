// Where the durable entries are that no stream has released or replaced. Private to storage/kv/log. Pure.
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
    std::uint64_t bytes = 0;  ///< in the file
  };

  /// Takes each entry of the log in order, of any kind.
  void add(const entry_head& head, const log_position& at);
  void release(std::uint16_t stream, std::uint64_t index);

  /// The highest index that was released.
  std::uint64_t released(std::uint16_t stream) const;
  bool contains(const location& entry) const;
  /// Nothing: there is no such entry.
  std::optional<std::uint64_t> oldest_segment() const;
  std::optional<std::uint64_t> oldest_segment(std::uint16_t stream) const;
  std::uint64_t bytes() const noexcept { return bytes_; }
  std::uint64_t bytes(std::uint16_t stream) const;
  std::vector<std::uint16_t> streams() const;

  /// In the order of their indexes.
  std::vector<location> of(std::uint16_t stream) const;
  /// Some of those in segments before this one, until they have `bytes_max`.
  std::vector<location> before(std::uint64_t segment, std::uint64_t bytes_max) const;

 private:
  using by_index = std::map<std::uint64_t, location>;
  struct of_stream {
    by_index entries;
    std::map<std::uint64_t, std::uint64_t> in_segment;  // how many
    std::uint64_t released = 0, bytes = 0;
  };
  void erase(of_stream& from, by_index::iterator first, by_index::iterator end);
  const of_stream& find(std::uint16_t stream) const;

  std::map<std::uint16_t, of_stream> streams_;
  std::uint64_t bytes_ = 0;
};

}  // namespace crema::storage
