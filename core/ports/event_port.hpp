// The port through which the events of a running system are read. Thread-safe; a query runs on the caller's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "core/queries/stored.hpp"

namespace crema {

/// Unsubscribes on destruction. It may outlive the system facade.
class subscription {
 public:
  virtual ~subscription() = default;
};

class event_port {
 public:
  virtual ~event_port() = default;

  /// Reads one page of events. Never throws query_rejected. If the read takes too long, the page ends early, and the query for the next
  /// page continues from there.
  virtual event_page events(const event_query& query) const = 0;
  /// The offset after the last durable event.
  virtual std::uint64_t next_offset() const = 0;
  /// The position at which a reader of new events begins. Every future event that the query selects is at or after this position. If the
  /// query allows unavailable shards to be skipped, the position may have a separate, lower offset for each such shard.
  virtual event_position stream_end(const event_query& /*of*/) const { return {next_offset()}; }
  /// `wake` is called when more events have been committed, and when a shard loses or gains its leader. It may be called on any thread, and
  /// must not block.
  virtual std::unique_ptr<subscription> subscribe(std::function<void()> wake) = 0;
};

}  // namespace crema
