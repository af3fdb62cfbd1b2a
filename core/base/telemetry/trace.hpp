// A bounded ring of recent spans, read by /actuator/traces, causal trees and the exporter.
//
// When a span ends, it is kept if its trace is sampled, or if it failed or was slow. Failure and slowness propagate to callers, so the
// whole path from the request to the cause is kept. Spans about failures have shards of their own, so healthy traffic cannot evict them.
//
// Thread-safe. The ring is sharded by trace id; recording copies the span under one shard's lock. A full shard drops its oldest span.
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

/// `kind`, `what` and `where` are texts that live as long as the node (literals, type names, names of the declaration).
struct span {
  trace_context context;                 ///< its own span id
  std::array<std::uint8_t, 8> parent{};  ///< all zero: a root
  std::string_view kind;                 ///< "request", "handle", "crash": docs/ARCHITECTURE.md lists them
  std::string_view what;                 ///< the command, event or route
  std::string_view where;                ///< the context; empty: the HTTP server
  std::uint64_t id = 0;                  ///< the aggregate's number
  std::int64_t start_us = 0;             ///< recorded: steady; read: wall clock
  std::int64_t duration_us = 0;
  bool failed = false;
  std::optional<std::uint16_t> shard;           ///< where there are several; a request belongs to none
  std::string note;                             ///< "status=201"; mostly empty
  std::shared_ptr<const http_exchange> http;    ///< of a request, and of what was posted
  std::shared_ptr<const trace_context> link{};  ///< of a timer: the span that set it, in the previous trace
};

struct trace_settings {
  std::size_t spans_max = 20000;              ///< and as many about failures
  std::chrono::microseconds slow{1'000'000};  ///< a span of that length is kept whatever the sampling; 0: none for that reason
  std::int64_t wall_ahead_us = 0;             ///< wall time less steady time: places all spans of a process on one line
};

struct span_excerpt;
struct span_query;

class trace_ring {
 public:
  explicit trace_ring(const trace_settings& s);

  /// Call before building a span, so that an unwanted span costs only this check.
  bool wants(bool sampled, bool failed, std::int64_t duration_us) const noexcept {
    return sampled || failed || (settings_.slow.count() > 0 && duration_us >= settings_.slow.count());
  }
  /// `marked`: the span has not failed, but explains a failure and is kept with the failed ones.
  void record(span s, bool marked = false);

  /// Newest first; with `trace_id` (32 hex digits) only that trace's, oldest first.
  std::vector<span> recent(std::size_t limit, std::string_view trace_id) const;
  /// In the order of their ends. `matches` runs under a lock.
  std::vector<span> find(const std::function<bool(const span&)>& matches) const;
  span_excerpt excerpt(const span_query& wanted) const;

  /// Notes a leader_period, and returns its number for end_period(). Times are from the steady clock. Only the latest are kept.
  std::uint64_t begin_period(std::uint16_t of_shard, std::uint64_t first_sequence, std::int64_t now_us);
  void end_period(std::uint64_t number, std::uint64_t end_sequence, std::int64_t now_us);

  struct taken {
    std::vector<span> spans;
    std::uint64_t lost = 0;  ///< recorded since the last call, but gone
  };
  /// What was recorded since the last call, each span once, `limit` at the most. For one reader.
  taken take_new(std::size_t limit);

 private:
  static constexpr std::size_t shards = 16, periods_max = 1024;
  struct shard {
    mutable crema::mutex mutex;
    std::vector<span> spans GUARDED_BY(mutex);
    std::size_t next GUARDED_BY(mutex) = 0;                          ///< where the oldest is, once it is full
    std::uint64_t fresh GUARDED_BY(mutex) = 0;                       ///< not taken yet; more than it holds: lost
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
