// A time series of one system's key metrics: the last hour, at five-second intervals. For operators without a metrics server.
//
// The metrics sampler (app/serve/running_node.cpp) calls add(), so requests never wait for it. Kept only in memory. Thread-safe.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/metrics.hpp"

namespace crema::telemetry {

/// Process statistics that no metric provides.
struct process_usage {
  double memory_bytes = 0;
  double cpu_seconds = 0;  ///< the CPU time of all threads since the process started
};

/// Whether requests to this route count in the time series. Two kinds of requests are excluded: operators' requests, and event streams,
/// whose duration is chosen by the client.
bool is_customer_route(std::string_view route) noexcept;

class time_series {
 public:
  static constexpr std::chrono::seconds step{5};
  static constexpr std::size_t points_max = 720;

  enum class series_id : std::uint8_t {
    requests,
    failures,
    p50_ms,
    p99_ms,
    commit_ms,
    events,
    queue,
    active,
    restarts,
    dead_letters,
    memory_mb,
    cpu_percent
  };
  /// The names in responses, in the order of `series_id`.
  static constexpr std::array<std::string_view, 12> names{"requests", "failures", "p50Ms",    "p99Ms",       "commitMs", "events",
                                                          "queue",    "active",   "restarts", "deadLetters", "memoryMB", "cpuPercent"};
  using point = std::array<double, names.size()>;  ///< one value for each series; NaN if unknown
  static point unknown_point() noexcept;

  struct moment {
    std::int64_t wall_ms = 0;
    std::int64_t steady_ms = 0;
  };
  /// The most recent points, as returned by last().
  struct window {
    std::int64_t to_ms = 0;     ///< when the last point was taken
    std::vector<point> points;  ///< the oldest first

    /// Merges the points of another node, aligning the last points of both. Durations take the larger value, and other values are added.
    void add(const window& other);
  };

  /// `system` is the system's label in metrics, and the first segment of its paths. It is empty if the process serves only one system.
  explicit time_series(std::string system) : system_(std::move(system)) {}

  /// Adds a point that is computed from the current metrics. If calls were missed since the last point, each missed interval gets a point
  /// with unknown values.
  void add(const std::vector<reading>& all, const process_usage& process, moment now);

  /// The latest points, at most `points`.
  window last(std::size_t points) const;

 private:
  // The counter values at the last point.
  struct totals {
    double requests = 0, failures = 0, commits = 0, commit_seconds = 0, restarts = 0, dead_letters = 0, events = 0, cpu_seconds = 0;
    std::vector<reading::bucket> request_seconds = {};
    std::map<labels, double> messages = {};  // the number of waiting messages for each receiver
  };
  void accumulate(const reading& r, totals& t, point& p) const;
  void accumulate_request(const reading& r, std::string_view route, totals& t) const;
  static void compare(const totals& now, const totals& before, double seconds, point& p);

  const std::string system_;
  mutable mutex mutex_;
  std::deque<point> points_ GUARDED_BY(mutex_);
  totals before_ GUARDED_BY(mutex_);
  moment at_ GUARDED_BY(mutex_);
};

}  // namespace crema::telemetry
