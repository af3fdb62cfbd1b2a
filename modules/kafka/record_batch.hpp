// Encodes events of one partition as a Kafka record batch: https://kafka.apache.org/documentation/#recordbatch. No I/O.
//
// The Rust crate kafka-protocol (see codec/) encodes all other parts of the protocol. Record batches are encoded here for speed, because
// this code runs for each event (ADR 77).
#pragma once

#include <string>

#include "core/feed/topics.hpp"
#include "modules/kafka/settings.hpp"

namespace crema::kafka {

class record_batch {
 public:
  /// Appends an event, and returns by how many bytes the batch has grown. The events' offsets must be consecutive. `timeline` identifies
  /// the journal's history since the last restore or recovery, and becomes part of the Kafka record's `position` header.
  std::size_t add(const system_declaration& system, const feed::partition_event& e, std::string_view timeline, bool shows_principal);
  void reserve(std::size_t bytes) { bytes_.reserve(bytes); }
  /// The size of the batch in bytes, before compression.
  std::size_t size() const noexcept { return bytes_.size(); }
  /// Writes the batch's header, and returns the encoded batch. Returns "" if no event was added.
  std::string finish(compression by) &&;

 private:
  std::string bytes_;  // room for the header, then the records
  std::string value_;
  // Header values of the latest event. They are members so that their buffers are reused.
  std::string position_, causation_;
  std::uint64_t first_offset_ = 0;
  std::int64_t count_ = 0, first_ms_ = 0, newest_ms_ = 0;
};

}  // namespace crema::kafka
