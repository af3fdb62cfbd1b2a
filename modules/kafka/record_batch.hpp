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
  /// Offsets must be consecutive. `history`: of the event's position. Returns how many bytes the batch has grown.
  std::size_t add(const system_declaration& system, const feed::partition_event& e, std::string_view history, bool shows_principal);
  void reserve(std::size_t bytes) { bytes_.reserve(bytes); }
  /// Before compression.
  std::size_t size() const noexcept { return bytes_.size(); }
  /// Empty where nothing was added.
  std::string finish(compression by) &&;

 private:
  std::string bytes_;  // room for the header, then the records
  std::string value_;
  std::string position_, causation_;  // of the latest event; kept for their memory
  std::uint64_t first_offset_ = 0;
  std::int64_t count_ = 0, first_ms_ = 0, newest_ms_ = 0;
};

}  // namespace crema::kafka
