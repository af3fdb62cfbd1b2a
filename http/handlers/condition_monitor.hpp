// Tracks a node's health conditions (current problems; conditions.md) over time. It remembers when each condition began. It also keeps
// recent samples of the metrics, and derives the conditions about rates from them, such as a high share of failing requests. It exports the
// conditions as the metric crema_condition_since_timestamp_seconds. Each served system has one monitor. Thread-safe.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "core/base/process/synchronized.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "core/reports/condition.hpp"

namespace crema::http {

class condition_monitor {
 public:
  /// How far back the monitor looks: `requests_window` for failed requests, and `window` for all other metrics.
  static constexpr std::chrono::minutes window{5}, requests_window{1};

  /// `prefix` is the prefix of the system's paths. `metrics` may be null. `system` and `metrics` must outlive the monitor.
  condition_monitor(const system_declaration& system, std::string prefix, std::string node, telemetry::metrics* metrics)
      : system_(system), prefix_(std::move(prefix)), node_(std::move(node)), metrics_(metrics) {}

  /// Stores a sample of the whole process's metrics. Call it once per telemetry::time_series::step.
  void sample(const std::vector<telemetry::reading>& readings);
  /// Completes `found`, the node's health conditions (current problems). Adds the conditions that are derived from the metrics, and sets
  /// the node's name and the start time in each. The result still includes conditions that are only symptoms of other conditions.
  std::vector<condition> complete(std::vector<condition> found, timestamp now);
  /// Returns a function that passes the health conditions (current problems) of all other nodes to the monitor. The function may outlive
  /// the monitor.
  ///
  /// The monitor uses the most recent of these lists when it exports its metric. It omits a local condition that is only a symptom of
  /// another node's condition, and it exports each condition with the severity that the condition has for the whole system.
  std::function<void(std::vector<condition>)> receiver_of_others() const;

 private:
  using totals = std::map<std::pair<std::string, std::string>, double>;  // values by metric name and subject
  using shared_conditions = synchronized<std::vector<condition>>;

  void add_to(totals& all, const telemetry::reading& r) const;
  double increase(const totals::key_type& series, std::size_t steps) const REQUIRES(mutex_);
  bool is_growing(const totals::key_type& series) const REQUIRES(mutex_);
  std::vector<condition> from_metrics() const REQUIRES(mutex_);
  void add_requests_failing(std::vector<condition>& to) const REQUIRES(mutex_);
  void publish(std::vector<condition> known) REQUIRES(mutex_);

  const system_declaration& system_;
  const std::string prefix_, node_;
  telemetry::metrics* const metrics_;
  const std::shared_ptr<shared_conditions> others_ = std::make_shared<shared_conditions>();

  mutex mutex_;
  std::deque<totals> samples_ GUARDED_BY(mutex_);  // the newest sample is last
  /// The number of samples taken since the node last had a known problem that makes requests fail, such as a full disk. The first two of
  /// these samples still include failures from that problem.
  std::size_t samples_without_cause_ GUARDED_BY(mutex_) = 2;
  std::map<condition_key, timestamp> since_ GUARDED_BY(mutex_);
  std::vector<std::shared_ptr<const telemetry::gauge>> series_ GUARDED_BY(mutex_);
};

}  // namespace crema::http
