#include "http/handlers/condition_monitor.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <iterator>
#include <utility>

#include <crema/declaration.hpp>
#include "core/base/telemetry/time_series.hpp"

namespace crema::http {

namespace {

using telemetry::time_series;

constexpr auto steps_of_window = static_cast<std::size_t>(condition_monitor::window / time_series::step);

// A rule that reports a health condition (a problem) while a counter has risen by more than `tolerated` in the last five minutes.
struct counter_rule {
  std::string_view metric, subject_label;
  double tolerated;
  condition_type type;
  const char* counts;
};
constexpr std::array<counter_rule, 3> counter_rules{{{"crema_restarts_total", "context", 5, condition_type::context_restarting, "restart"},
                                                     {"crema_webhooks_total", "service", 0, condition_type::webhooks_unreadable, "webhook"},
                                                     {"crema_cluster_rebuilds_total", {}, 0, condition_type::replica_rebuilt, "replica"}}};

constexpr std::string_view outbox_depth = "crema_outbox_depth", free_bytes = "crema_disk_free_bytes",
                           file_bytes = "crema_disk_data_file_bytes", file_limit = "crema_disk_data_file_limit_bytes",
                           duplicate_names = "crema_cluster_duplicate_names";

const std::vector<condition_key> causes_of_failing_requests{
    {condition_type::microservice_down},  {condition_type::no_leader},        {condition_type::journal_blocked},
    {condition_type::disk_full},          {condition_type::recovering},       {condition_type::context_stopped},
    {condition_type::shard_unresponsive}, {condition_type::calls_blocked},    {condition_type::circuit_open},
    {condition_type::outbox_full},        {condition_type::circuit_half_open}};

std::string whole(double number) { return std::to_string(std::llround(number)); }

}  // namespace

void condition_monitor::add_to(totals& all, const telemetry::reading& r) const {
  if (r.name == "crema_http_requests_total") {
    if (!r.label("route").starts_with(prefix_ + "/") || !telemetry::is_customer_route(r.label("route"))) return;
    all[{"requests", {}}] += r.value;
    all[{"failures", {}}] += r.label("status").starts_with('5') ? r.value : 0;
  } else if (r.name == "crema_disk_sync_seconds") {
    constexpr double slow_s = 0.1;
    const auto fast = std::ranges::find(r.buckets, slow_s, &telemetry::reading::bucket::bound);
    all[{"syncs", {}}] += static_cast<double>(r.count);
    if (fast != r.buckets.end()) all[{"slow syncs", {}}] += static_cast<double>(r.count - fast->cumulative_samples);
  } else if (r.label("system") != std::string_view(prefix_).substr(prefix_.empty() ? 0 : 1)) {
    return;
  } else if (const auto rule = std::ranges::find(counter_rules, std::string_view(r.name), &counter_rule::metric);
             rule != counter_rules.end()) {
    if (r.label("result").empty() || r.label("result") == "unreadable") all[{r.name, std::string(r.label(rule->subject_label))}] += r.value;
  } else if (std::ranges::count(std::array{outbox_depth, free_bytes, file_bytes, file_limit, duplicate_names}, std::string_view(r.name)) >
             0) {
    all[{r.name, std::string(r.label("context"))}] += r.value;
  }
}

void condition_monitor::sample(const std::vector<telemetry::reading>& readings) {
  totals now;
  for (const auto& r : readings) add_to(now, r);
  const lock_guard lock(mutex_);
  samples_.push_back(std::move(now));
  if (samples_.size() > steps_of_window + 1) samples_.pop_front();
  ++samples_without_cause_;
}

// Returns how much the counter has risen during the last `steps` samples. A counter that is absent from a sample counts as 0.
double condition_monitor::increase(const totals::key_type& series, std::size_t steps) const {
  const auto in = [&](const totals& sample) { return sample.contains(series) ? sample.at(series) : 0; };
  return in(samples_.back()) - in(samples_[samples_.size() - 1 - std::min(steps, samples_.size() - 1)]);
}

// A series is growing if every value in the last third of the window is above every value in the first third.
bool condition_monitor::is_growing(const totals::key_type& series) const {
  constexpr auto third = static_cast<std::ptrdiff_t>(steps_of_window / 3);
  const auto in = [&](const totals& sample) { return sample.contains(series) ? sample.at(series) : 0; };
  return samples_.size() > steps_of_window && in(*std::ranges::min_element(samples_.end() - third, samples_.end(), {}, in)) >
                                                  in(*std::ranges::max_element(samples_.begin(), samples_.begin() + third, {}, in));
}

// Reports a health condition if a high share of recent requests has failed. Failures during a known problem, such as a full disk, are not
// counted once that problem has ended.
//
// If only another node knew of the problem, this node cannot tell which failures to leave out. So the condition also requires at least one
// failure in the last 15 seconds. The condition then disappears soon after such a problem ends.
void condition_monitor::add_requests_failing(std::vector<condition>& to) const {
  constexpr double failures_min = 10, share_max = 0.05;
  constexpr auto recent_steps = static_cast<std::size_t>(std::chrono::seconds(15) / time_series::step);
  if (samples_without_cause_ < 2 || increase({"failures", {}}, recent_steps) == 0) return;
  const auto steps = std::min(samples_without_cause_ - 1, static_cast<std::size_t>(requests_window / time_series::step));
  const auto failures = increase({"failures", {}}, steps), requests = increase({"requests", {}}, steps);
  if (failures >= failures_min && failures > share_max * requests)
    to.push_back({condition_type::requests_failing,
                  {},
                  whole(failures) + " of " + whole(requests) + " requests" + (node_.empty() ? "" : " at " + node_) +
                      " have failed in the last minute.",
                  causes_of_failing_requests});
}

std::vector<condition> condition_monitor::from_metrics() const {
  constexpr double messages_few = 100, free_bytes_few = 1U << 30U, file_share_max = 0.8, slow_syncs_min = 10, slow_share_max = 0.01;
  std::vector<condition> all;
  if (samples_.empty()) return all;
  const auto& now = samples_.back();
  const auto gauge = [&](std::string_view name) { return now.contains({std::string(name), {}}) ? now.at({std::string(name), {}}) : 0; };
  for (const auto& [series, value] : now) {
    const auto& [metric, subject] = series;
    const auto rule = std::ranges::find(counter_rules, std::string_view(metric), &counter_rule::metric);
    if (const auto rise = increase(series, steps_of_window); rule != counter_rules.end() && rise > rule->tolerated)
      all.push_back({rule->type, subject, count_of(static_cast<std::uint64_t>(rise), rule->counts) + " in the last five minutes."});
    if (metric == outbox_depth && value > messages_few && is_growing(series)) {
      auto& growing = all.emplace_back(condition{condition_type::outbox_growing, subject});
      growing.causes = outages_of(system_, system_.find_context(subject)->index);
      for (const auto cause : {condition_type::calls_blocked, condition_type::calls_paused, condition_type::circuit_open,
                               condition_type::circuit_half_open, condition_type::notifications_failing, condition_type::outbox_full})
        growing.causes.push_back({cause, subject});
    }
    if (metric == free_bytes && value < std::max(free_bytes_few, gauge(file_bytes)))
      all.push_back(
          {condition_type::disk_filling, {}, whole(value / (1U << 20U)) + " MiB of disk space are left.", {{condition_type::disk_full}}});
    if (metric == file_limit && gauge(file_bytes) > file_share_max * value)
      all.push_back({condition_type::disk_filling,
                     {},
                     "A data file has reached " + whole(100 * gauge(file_bytes) / value) + " % of data.mapBytesMax.",
                     {{condition_type::disk_full}}});
    if (metric == duplicate_names && value > 0) all.push_back({condition_type::duplicate_name});
  }
  if (const auto slow_syncs = increase({"slow syncs", {}}, steps_of_window);
      slow_syncs >= slow_syncs_min && slow_syncs > slow_share_max * increase({"syncs", {}}, steps_of_window))
    all.push_back({condition_type::disk_slow,
                   {},
                   whole(slow_syncs) + " disk syncs took over 100 ms in the last five minutes.",
                   {{condition_type::journal_blocked}, {condition_type::node_degraded}}});
  add_requests_failing(all);
  return all;
}

std::function<void(std::vector<condition>)> condition_monitor::receiver_of_others() const {
  return [others = others_](std::vector<condition> conditions) { others->set(std::move(conditions)); };
}

// Exports this node's health conditions (current problems) as metrics. The new series are created before the old series are removed, so a
// scrape never misses a condition that continues.
void condition_monitor::publish(std::vector<condition> known) {
  std::ranges::move(others_->get(), std::back_inserter(known));
  std::vector<std::shared_ptr<const telemetry::gauge>> current;
  for (const auto& c : without_symptoms(merge_conditions(std::move(known)))) {
    const auto since = since_.find({c.type, c.subject});
    if (since == since_.end()) continue;
    current.push_back(
        metrics_->make_scoped_gauge("crema_condition_since_timestamp_seconds",
                                    "The Unix time at which a condition began; the series exists only while the condition lasts",
                                    {{"type", std::string(c.kind().name)},
                                     {"subject", c.subject},
                                     {"severity", std::string(name_of(c.severity))},
                                     {"summary", c.summary()}}));
    current.back()->set(static_cast<double>(since->second.ms) / 1000);
  }
  series_ = std::move(current);
}

std::vector<condition> condition_monitor::complete(std::vector<condition> found, timestamp now) {
  const lock_guard lock(mutex_);
  const auto explains_failures = [](const condition& c) {
    return std::ranges::count(causes_of_failing_requests, condition_key{c.type}) > 0;
  };
  if (std::ranges::any_of(found, explains_failures)) samples_without_cause_ = 0;
  std::ranges::move(from_metrics(), std::back_inserter(found));
  set_reporting_node(found, node_);
  auto all = merge_conditions(std::move(found));
  const auto before = std::exchange(since_, {});
  for (auto& c : all) {
    const condition_key key{c.type, c.subject};
    c.since = since_[key] = before.contains(key) ? before.at(key) : c.since.value_or(now);
  }
  if (metrics_ != nullptr) publish(all);
  return all;
}

}  // namespace crema::http
