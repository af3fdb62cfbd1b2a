// A bounded ring of recent spans, read by /actuator/traces, causal trees and the exporter.
//
// When a span ends, it is kept if its trace is sampled, or if the span failed or was slow. Failure and slowness propagate to callers, so
// the whole path from the request to the cause is kept. Spans about failures are stored in separate buffers, so healthy traffic cannot
// evict them.
//
// Thread-safe. The ring is split into several buffers by trace id. The code calls these buffers "shards", but they are unrelated to the
// shards of a system. Recording copies the span under one buffer's lock. A full buffer drops its oldest span.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/leader_period.hpp"
#include "core/base/telemetry/trace_context.hpp"

namespace crema::telemetry {

/// One timed operation in a trace. `kind`, `what` and `where` must point to strings that outlive the node, such as literals, type names and
/// names in the declaration.
struct span {
  trace_context context;                 ///< the trace id, and the id of this span
  std::array<std::uint8_t, 8> parent{};  ///< the parent span's id; all zero for a root span
  std::string_view kind;                 ///< such as "request" or "crash"; see docs/reference/spans.md
  std::string_view what;                 ///< the command, event or route
  std::string_view where;                ///< the name of the bounded context, or empty for the HTTP server
  std::uint64_t id = 0;                  ///< the aggregate's id
  /// Steady time when the span is recorded; converted to wall-clock time when the span is read.
  std::int64_t start_us = 0;
  std::int64_t duration_us = 0;
  bool failed = false;
  /// The shard that recorded the span. Not set if the system has only one shard, or if this is the span of a request.
  std::optional<std::uint16_t> shard;
  std::string note;                           ///< such as "status=201"; usually empty
  std::shared_ptr<const http_exchange> http;  ///< the details of an incoming or outgoing HTTP request
  /// For a timer: the span that set the timer, which belongs to an earlier trace.
  std::shared_ptr<const trace_context> link{};
};

struct trace_settings {
  /// How many ordinary spans are kept. The same number of spans about failures is kept in a separate buffer.
  std::size_t spans_max = 20000;
  /// A span that takes at least this long is kept even if its trace is not sampled. 0 disables this rule.
  std::chrono::microseconds slow{1'000'000};
  /// Wall-clock time minus steady time. All spans of a process use the same offset, so that their times are comparable.
  std::int64_t wall_ahead_us = 0;
};

struct span_excerpt;
struct span_query;

class trace_ring {
 public:
  explicit trace_ring(const trace_settings& s);

  /// Whether a span with these properties would be kept. Call it before building the span, to avoid building a span that is discarded.
  bool wants(bool sampled, bool failed, std::int64_t duration_us) const noexcept {
    return sampled || failed || (settings_.slow.count() > 0 && duration_us >= settings_.slow.count());
  }
  /// Stores a span. Set `marked` for a span that has not failed but explains a failure; the span is then kept with the failed spans.
  void record(span s, bool marked = false);

  /// The most recent spans, newest first. If `trace_id` (32 hex digits) is not empty, returns only the spans of that trace, oldest first.
  std::vector<span> recent(std::size_t limit, std::string_view trace_id) const;
  /// The matching spans, ordered by end time. `matches` runs under a lock.
  std::vector<span> find(const std::function<bool(const span&)>& matches) const;
  span_excerpt excerpt(const span_query& wanted) const;

  /// Records that this process has become the leader of a shard. Returns a number to pass to end_period() when the leadership ends. Times
  /// are from the steady clock. Only the latest periods of leadership are kept.
  std::uint64_t begin_period(std::uint16_t of_shard, std::uint64_t first_sequence, std::int64_t now_us);
  void end_period(std::uint64_t number, std::uint64_t end_sequence, std::int64_t now_us);

  struct taken {
    std::vector<span> spans;
    std::uint64_t lost = 0;  ///< spans that were evicted before take_new() could return them
  };
  /// Returns up to `limit` spans that no earlier call has returned. Only one reader may use this function.
  taken take_new(std::size_t limit);

 private:
  static constexpr std::size_t shards = 16, periods_max = 1024;
  struct shard {
    mutable crema::mutex mutex;
    std::vector<span> spans GUARDED_BY(mutex);
    std::size_t next GUARDED_BY(mutex) = 0;  ///< the index of the oldest span, once the shard is full
    /// The number of spans that take_new() has not returned yet. If the number exceeds the buffer's capacity, the oldest of these spans
    /// have been overwritten.
    std::uint64_t fresh GUARDED_BY(mutex) = 0;
    std::optional<std::int64_t> evicted_until_us GUARDED_BY(mutex);  ///< the latest end of an evicted span
  };
  static std::size_t shard_of(const std::array<std::uint8_t, 16>& trace, bool of_failures) noexcept {
    return trace[15] % shards + (of_failures ? shards : 0);
  }

  const trace_settings settings_;
  const std::size_t shard_spans_max_;
  std::array<shard, 2 * shards> shards_;
  mutable mutex periods_mutex_;
  std::map<std::uint64_t, leader_period> periods_ GUARDED_BY(periods_mutex_);
  std::uint64_t last_period_ GUARDED_BY(periods_mutex_) = 0;
};

}  // namespace crema::telemetry
