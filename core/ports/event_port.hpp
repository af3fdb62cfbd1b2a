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

  /// Does not throw query_rejected: the query for the next page resumes the read.
  virtual event_page events(const event_query& query) const = 0;
  /// The offset after the last durable event.
  virtual std::uint64_t next_offset() const = 0;
  /// Where a reader of new events begins: no later event that the query selects lies before it. Shards lag only if it may be partial.
  virtual event_position stream_end(const event_query& /*of*/) const { return {next_offset()}; }
  /// `wake` is called when more events were committed, and when a shard loses or gains its leader: on any thread, and it must not block.
  virtual std::unique_ptr<subscription> subscribe(std::function<void()> wake) = 0;
};

}  // namespace crema
