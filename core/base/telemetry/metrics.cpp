#include "core/base/telemetry/metrics.hpp"

#include <prometheus/counter.h>
#include <prometheus/family.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include <map>
#include <sstream>
#include <utility>

#include "core/base/process/mutex.hpp"

namespace crema::telemetry {

namespace {

prometheus::Labels to_labels(const labels& own, const labels& always) {
  prometheus::Labels all(own.begin(), own.end());
  all.insert(always.begin(), always.end());
  return all;
}

template <class T>
using families = std::map<std::string, prometheus::Family<T>*, std::less<>>;

}  // namespace

std::string_view reading::label(std::string_view named) const noexcept {
  for (const auto& [key, text] : of)
    if (key == named) return text;
  return {};
}

void counter::add(double n) const noexcept {
  if (impl_ != nullptr) static_cast<prometheus::Counter*>(impl_)->Increment(n);
}

void gauge::set(double v) const noexcept {
  if (impl_ != nullptr) static_cast<prometheus::Gauge*>(impl_)->Set(v);
}

void gauge::add(double n) const noexcept {
  if (impl_ != nullptr) static_cast<prometheus::Gauge*>(impl_)->Increment(n);
}

void histogram::observe(double v) const noexcept {
  if (impl_ != nullptr) static_cast<prometheus::Histogram*>(impl_)->Observe(v);
}

// There are two locks, so that a refresh function may create a handle: refresh functions run under `refreshes_lock`, but never under
// `families_lock`.
struct metrics::impl {
  prometheus::Registry registry;

  mutex families_lock;
  families<prometheus::Counter> counters GUARDED_BY(families_lock);
  families<prometheus::Gauge> gauges GUARDED_BY(families_lock);
  families<prometheus::Histogram> histograms GUARDED_BY(families_lock);
  std::map<const prometheus::Gauge*, std::size_t> scoped_handles GUARDED_BY(families_lock);  // the number of handles of each scoped series

  mutex refreshes_lock;
  std::map<int, std::function<void()>> refreshes GUARDED_BY(refreshes_lock);
  int next_refresh GUARDED_BY(refreshes_lock) = 1;

  // Only the first help text for a name is used. Prometheus allows one help text, and a second family with the same name would make the
  // output invalid.
  template <class T, class Builder>
  prometheus::Family<T>& family(families<T>& known, Builder builder, const std::string& name, const std::string& help) {
    auto& at = known[name];
    if (at == nullptr) at = &builder.Name(name).Help(help).Register(registry);
    return *at;
  }

  std::vector<prometheus::MetricFamily> collect() {
    {
      const lock_guard lock(refreshes_lock);
      for (const auto& [id, refresh] : refreshes) refresh();
    }
    return registry.Collect();
  }
};

metrics::metrics() : impl_(std::make_shared<impl>()) {}
metrics::metrics(const metrics& whole, labels always) : impl_(whole.impl_), always_(std::move(always)) {}

counter metrics::make_counter(const std::string& name, const std::string& help, const labels& l) {
  const lock_guard lock(impl_->families_lock);
  counter handle;
  handle.impl_ = &impl_->family(impl_->counters, prometheus::BuildCounter(), name, help).Add(to_labels(l, always_));
  return handle;
}

gauge metrics::make_gauge(const std::string& name, const std::string& help, const labels& l) {
  const lock_guard lock(impl_->families_lock);
  gauge handle;
  handle.impl_ = &impl_->family(impl_->gauges, prometheus::BuildGauge(), name, help).Add(to_labels(l, always_));
  return handle;
}

std::shared_ptr<const gauge> metrics::make_scoped_gauge(const std::string& name, const std::string& help, const labels& l) {
  auto handle = std::make_unique<gauge>();
  unique_lock lock(impl_->families_lock);
  auto* const family = &impl_->family(impl_->gauges, prometheus::BuildGauge(), name, help);
  auto* const series = &family->Add(to_labels(l, always_));
  ++impl_->scoped_handles[series];
  lock.unlock();
  handle->impl_ = series;
  // The deleter holds only a weak pointer to `impl_`. A strong pointer could form a cycle, because `impl_` owns the refresh functions, and
  // they may own this handle.
  const auto release = [owner = std::weak_ptr(impl_), family, series](const gauge* last) {
    delete last;
    const auto all = owner.lock();
    if (!all) return;
    const lock_guard removing(all->families_lock);
    if (--all->scoped_handles[series] > 0) return;
    all->scoped_handles.erase(series);
    family->Remove(series);
  };
  return {handle.release(), release};
}

histogram metrics::make_histogram(const std::string& name, const std::string& help, const std::vector<double>& bounds, const labels& l) {
  const lock_guard lock(impl_->families_lock);
  histogram handle;
  handle.impl_ = &impl_->family(impl_->histograms, prometheus::BuildHistogram(), name, help).Add(to_labels(l, always_), bounds);
  return handle;
}

int metrics::add_refresh(std::function<void()> refresh) {
  const lock_guard lock(impl_->refreshes_lock);
  impl_->refreshes.emplace(impl_->next_refresh, std::move(refresh));
  return impl_->next_refresh++;
}

void metrics::remove_refresh(int id) {
  const lock_guard lock(impl_->refreshes_lock);
  impl_->refreshes.erase(id);
}

std::string metrics::text() const {
  std::ostringstream out;
  prometheus::TextSerializer().Serialize(out, impl_->collect());
  return std::move(out).str();
}

std::vector<reading> metrics::read() const {
  std::vector<reading> all;
  for (const auto& family : impl_->collect())
    for (const auto& m : family.metric) {
      reading r{family.name, {}, m.counter.value + m.gauge.value + m.histogram.sample_sum, m.histogram.sample_count};
      for (const auto& label : m.label) r.of.emplace_back(label.name, label.value);
      for (const auto& b : m.histogram.bucket) r.buckets.push_back({b.upper_bound, b.cumulative_count});
      all.push_back(std::move(r));
    }
  return all;
}

const std::vector<double>& latency_bounds() {
  static const std::vector<double> bounds{0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10};
  return bounds;
}

}  // namespace crema::telemetry
