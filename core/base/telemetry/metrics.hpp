// The node's metrics. prometheus-cpp stores them, and they are read in the Prometheus text format. metrics.md lists their names and
// labels.
//
// A component creates its handles (counter, gauge, histogram) once, when it starts. Any thread may then use them: counters and gauges are
// atomic, and histogram::observe briefly locks only its own histogram. A handle is valid as long as its `metrics` object exists. A
// default-constructed handle does nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace crema::telemetry {

using labels = std::vector<std::pair<std::string, std::string>>;

class counter {
 public:
  void add(double n = 1) const noexcept;

 private:
  friend class metrics;
  void* impl_ = nullptr;
};

class gauge {
 public:
  void set(double v) const noexcept;
  void add(double n) const noexcept;

 private:
  friend class metrics;
  void* impl_ = nullptr;
};

class histogram {
 public:
  void observe(double v) const noexcept;

 private:
  friend class metrics;
  void* impl_ = nullptr;
};

/// The current value of one series.
struct reading {
  std::string name;
  labels of;
  double value = 0;         ///< for a histogram, the sum of the observations
  std::uint64_t count = 0;  ///< for a histogram, the number of observations
  struct bucket {
    double bound;  ///< the upper bound, which is infinite for the last bucket
    std::uint64_t cumulative_samples;
  };
  std::vector<bucket> buckets = {};

  /// The value of a label, or empty if the series has no such label.
  std::string_view label(std::string_view named) const noexcept;
};

class metrics {
 public:
  metrics();
  /// Creates an object that shares the metrics of `whole`, and adds the labels `always` to every metric that it creates. This tells apart
  /// the metrics of several nodes in one process.
  metrics(const metrics& whole, labels always);
  metrics(const metrics&) = delete;
  metrics& operator=(const metrics&) = delete;

  /// The make_ functions return the same handle for the same name and labels. They take a lock, so do not call them on a hot path. They
  /// throw std::invalid_argument if Prometheus does not allow the name, or if the name is already used for another kind of metric; both are
  /// bugs.
  counter make_counter(const std::string& name, const std::string& help, const labels& l = {});
  gauge make_gauge(const std::string& name, const std::string& help, const labels& l = {});
  /// Creates a gauge whose series is removed when its last handle is destroyed. Use it for components that may stop before the process
  /// does, such as a leader's actors: a stale value would keep an alert firing. Never call make_gauge for the same series.
  std::shared_ptr<const gauge> make_scoped_gauge(const std::string& name, const std::string& help, const labels& l = {});
  /// `bounds` are the upper bounds of the buckets, in ascending order.
  histogram make_histogram(const std::string& name, const std::string& help, const std::vector<double>& bounds, const labels& l = {});
  /// Registers a function that is called before the metrics are read. Use it for gauges that are cheaper to compute on demand than to keep
  /// up to date. `refresh` may create handles, but must not add or remove a refresh function. Returns an id for remove_refresh(). When
  /// remove_refresh() returns, the function is not running and will not run again.
  int add_refresh(std::function<void()> refresh);
  void remove_refresh(int id);

  std::string text() const;
  std::vector<reading> read() const;

 private:
  struct impl;
  std::shared_ptr<impl> impl_;
  labels always_;
};

/// Bucket bounds for latencies in seconds, 100 µs … 10 s.
const std::vector<double>& latency_bounds();

}  // namespace crema::telemetry
