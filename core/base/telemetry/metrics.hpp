// The node's metrics, kept by prometheus-cpp and read as Prometheus text.
//
// Handles are looked up once, where a component starts, and then touched from any thread: counter::add and gauge::set are
// atomic, histogram::observe takes that one histogram's lock for two additions. A handle is valid while its metrics live; a
// default-made one counts nothing. Names and labels are listed in docs/metrics.md.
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

/// One series as it is now.
struct reading {
  std::string name;
  labels of;
  double value = 0;         ///< for a histogram, the sum of the observations
  std::uint64_t count = 0;  ///< for a histogram, the number of observations
  struct bucket {
    double bound;  ///< the last one's is infinite
    std::uint64_t cumulative_samples;
  };
  std::vector<bucket> buckets = {};

  /// Empty if it has none of this name.
  std::string_view label(std::string_view named) const noexcept;
};

class metrics {
 public:
  metrics();
  /// A view of `whole` that adds the labels `always` to every metric that it creates. For several nodes in one process.
  metrics(const metrics& whole, labels always);
  metrics(const metrics&) = delete;
  metrics& operator=(const metrics&) = delete;

  /// The same name and labels give the same handle. Take a lock: not for a hot path. Throw std::invalid_argument for a name that
  /// Prometheus does not allow, or one that is already of another kind: a bug.
  counter make_counter(const std::string& name, const std::string& help, const labels& l = {});
  gauge make_gauge(const std::string& name, const std::string& help, const labels& l = {});
  /// The series ends with its last handle. For what may end before the process does, such as a leader's actors: their last value would
  /// keep an alert firing. Never call make_gauge for the same series.
  std::shared_ptr<const gauge> make_scoped_gauge(const std::string& name, const std::string& help, const labels& l = {});
  /// `bounds`: upper bounds of the buckets, ascending.
  histogram make_histogram(const std::string& name, const std::string& help, const std::vector<double>& bounds, const labels& l = {});
  /// `refresh` is called before each reading, to set gauges that are cheaper to read than to keep. Returns an id for remove_refresh,
  /// after which it is not running and will not run again. It may make handles, not add or remove a refresh.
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
