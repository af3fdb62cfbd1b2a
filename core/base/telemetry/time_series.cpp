#include "core/base/telemetry/time_series.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

namespace crema::telemetry {

namespace {

constexpr double unknown = std::numeric_limits<double>::quiet_NaN();

double& at(time_series::point& p, time_series::series_id f) { return p[static_cast<std::size_t>(f)]; }

void add_buckets(std::vector<reading::bucket>& to, const std::vector<reading::bucket>& more) {
  if (to.empty()) to.resize(more.size());
  for (std::size_t i = 0; i < more.size(); ++i) to[i] = {more[i].bound, to[i].cumulative_samples + more[i].cumulative_samples};
}

// Estimates a quantile as Prometheus' histogram_quantile does: samples are assumed to be spread evenly within a bucket. If the quantile is
// in the last bucket, which has no upper bound, the result is that bucket's lower bound.
double quantile(double q, const std::vector<reading::bucket>& now, const std::vector<reading::bucket>& before) {
  const auto since = [&](std::size_t i) {
    return static_cast<double>(now[i].cumulative_samples - (i < before.size() ? before[i].cumulative_samples : 0));
  };
  if (now.empty() || since(now.size() - 1) <= 0) return unknown;
  const double wanted = q * since(now.size() - 1);
  double lower = 0, below = 0;
  for (std::size_t i = 0; i + 1 < now.size(); ++i) {
    if (since(i) >= wanted) return lower + (now[i].bound - lower) * (wanted - below) / (since(i) - below);
    lower = now[i].bound;
    below = since(i);
  }
  return lower;
}

}  // namespace

bool is_customer_route(std::string_view route) noexcept {
  return route != "unmatched" && !route.ends_with("/events") && route.find("/actuator/") == std::string_view::npos &&
         route.find("/ui/") == std::string_view::npos;
}

time_series::point time_series::unknown_point() noexcept {
  point p;
  p.fill(unknown);
  return p;
}

void time_series::window::add(const window& other) {
  if (other.points.size() > points.size()) points.insert(points.begin(), other.points.size() - points.size(), unknown_point());
  auto to = points.end() - std::ssize(other.points);
  for (const auto& p : other.points) {
    for (std::size_t i = 0; i < p.size(); ++i) {
      const auto id = static_cast<series_id>(i);
      const bool is_duration = id == series_id::p50_ms || id == series_id::p99_ms || id == series_id::commit_ms;
      auto& own = (*to)[i];
      own = is_duration || std::isnan(own) || std::isnan(p[i]) ? std::fmax(own, p[i]) : own + p[i];
    }
    ++to;
  }
}

void time_series::accumulate_request(const reading& r, std::string_view route, totals& t) const {
  const bool is_ours = system_.empty() || (route.starts_with("/" + system_ + "/"));
  if (!is_ours || !is_customer_route(route)) return;
  if (r.name == "crema_http_request_seconds") return add_buckets(t.request_seconds, r.buckets);
  t.requests += r.value;
  if (r.label("status").starts_with('5')) t.failures += r.value;
}

void time_series::accumulate(const reading& r, totals& t, point& p) const {
  if (r.name == "crema_http_requests_total" || r.name == "crema_http_request_seconds") return accumulate_request(r, r.label("route"), t);
  if (r.label("system") != system_) return;
  if (r.name == "crema_journal_commit_seconds") {
    t.commits += static_cast<double>(r.count);
    t.commit_seconds += r.value;
  }
  if (r.name == "crema_journal_events_total") t.events += r.value;
  if (r.name == "crema_restarts_total") t.restarts += r.value;
  if (r.name == "crema_dead_letters_total") t.dead_letters += r.value;
  if (r.name == "crema_active_aggregates") at(p, series_id::active) += r.value;
  if (r.name == "crema_journal_queue") at(p, series_id::queue) += r.value;
  // A message that is being delivered counts in both the mailbox depth and the outbox depth, so only the larger depth is used.
  if (r.name == "crema_mailbox_depth" || r.name == "crema_outbox_depth") {
    auto& counted = t.messages[r.of];
    at(p, series_id::queue) += std::max(0.0, r.value - counted);
    counted = std::max(counted, r.value);
  }
}

void time_series::compare(const totals& now, const totals& before, double seconds, point& p) {
  const auto rate = [&](double totals::*total) { return std::max(0.0, now.*total - before.*total) / seconds; };
  at(p, series_id::requests) = rate(&totals::requests);
  at(p, series_id::failures) = rate(&totals::failures);
  at(p, series_id::events) = rate(&totals::events);
  at(p, series_id::restarts) = rate(&totals::restarts);
  at(p, series_id::dead_letters) = rate(&totals::dead_letters);
  at(p, series_id::cpu_percent) = 100 * rate(&totals::cpu_seconds);
  at(p, series_id::p50_ms) = 1000 * quantile(0.5, now.request_seconds, before.request_seconds);
  at(p, series_id::p99_ms) = 1000 * quantile(0.99, now.request_seconds, before.request_seconds);
  if (now.commits > before.commits)
    at(p, series_id::commit_ms) = 1000 * (now.commit_seconds - before.commit_seconds) / (now.commits - before.commits);
}

void time_series::add(const std::vector<reading>& all, const process_usage& process, moment now) {
  totals t;
  auto p = unknown_point();
  at(p, series_id::queue) = at(p, series_id::active) = 0;
  for (const auto& r : all) accumulate(r, t, p);
  at(p, series_id::memory_mb) = process.memory_bytes / 1e6;
  t.cpu_seconds = process.cpu_seconds;

  const lock_guard lock(mutex_);
  if (!points_.empty()) {
    const auto passed_ms = std::max<std::int64_t>(1, now.steady_ms - at_.steady_ms);
    compare(t, before_, static_cast<double>(passed_ms) / 1000, p);
    constexpr auto step_ms = std::chrono::milliseconds(step).count();
    for (auto missed = std::min<std::int64_t>((passed_ms + step_ms / 2) / step_ms - 1, points_max); missed > 0; --missed)
      points_.push_back(unknown_point());
  }
  points_.push_back(p);
  while (points_.size() > points_max) points_.pop_front();
  before_ = std::move(t);
  at_ = now;
}

time_series::window time_series::last(std::size_t points) const {
  const lock_guard lock(mutex_);
  const auto n = static_cast<std::ptrdiff_t>(std::min(points, points_.size()));
  return {at_.wall_ms, {points_.end() - n, points_.end()}};
}

}  // namespace crema::telemetry
