// Keeps what a node's conditions need beyond one moment: since when each has lasted, and the recent metrics, from which the conditions
// about rates follow. It also exports the list as the metric crema_condition_since_timestamp_seconds. Thread-safe.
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
#include "core/queries/condition.hpp"

namespace crema::http {

class condition_monitor {
 public:
  /// For how long a failure counts.
  static constexpr std::chrono::minutes window{5}, requests_window{1};

  /// `prefix`: of the system's paths. `metrics` may be null, and else outlives it, as `system` does.
  condition_monitor(const system_declaration& system, std::string prefix, std::string node, telemetry::metrics* metrics)
      : system_(system), prefix_(std::move(prefix)), node_(std::move(node)), metrics_(metrics) {}

  /// Call it at each step of telemetry::time_series, with the metrics of the whole process.
  void sample(const std::vector<telemetry::reading>& readings);
  /// Adds the conditions that follow from the metrics, the node's name, and the times. Returns them merged, with their symptoms.
  std::vector<condition> complete(std::vector<condition> found, timestamp now);
  /// Returns a function that takes the conditions of all other nodes. Until its next call, the metric omits the symptoms of their
  /// conditions, and has the severities of the whole system. The function may outlive the monitor.
  std::function<void(std::vector<condition>)> receiver_of_others() const;

 private:
  using totals = std::map<std::pair<std::string, std::string>, double>;  // by metric and subject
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
  std::deque<totals> samples_ GUARDED_BY(mutex_);  // the newest last
  /// Since requests last had a known cause to fail. The two samples around its end still have its failures.
  std::size_t samples_without_cause_ GUARDED_BY(mutex_) = 2;
  std::map<condition_key, timestamp> since_ GUARDED_BY(mutex_);
  std::vector<std::shared_ptr<const telemetry::gauge>> series_ GUARDED_BY(mutex_);
};

}  // namespace crema::http
