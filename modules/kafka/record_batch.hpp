// Events of one partition as a record batch: https://kafka.apache.org/documentation/#recordbatch. Pure.
//
// The only bytes of the protocol that the crate does not write: this runs for each event (docs/adr/0077).
#pragma once

#include <string>

#include "core/feed/topics.hpp"
#include "modules/kafka/settings.hpp"

namespace crema::kafka {

class record_batch {
 public:
  /// `history`: of the events' positions.
  explicit record_batch(std::string_view history) : position_(std::string(history) + "-"), causation_(position_) {}

  /// Offsets must be consecutive. Returns how many bytes the batch has grown.
  std::size_t add(const system_declaration& system, const feed::partition_event& e, bool shows_principal);
  void reserve(std::size_t bytes) { bytes_.reserve(bytes); }
  /// Before compression.
  std::size_t size() const noexcept { return bytes_.size(); }
  /// Empty where nothing was added.
  std::string finish(compression by) &&;

 private:
  std::string bytes_;  // room for the header, then the records
  std::string value_;
  std::string position_, causation_;  // the history and a hyphen, then the latest offset
  std::uint64_t first_offset_ = 0;
  std::int64_t count_ = 0, first_ms_ = 0, newest_ms_ = 0;
};

}  // namespace crema::kafka
