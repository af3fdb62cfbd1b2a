#include "cluster/health/defect_detector.hpp"

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <utility>

#include "core/base/text/program_name.hpp"

namespace crema::cluster {

namespace {

using namespace std::chrono_literals;

struct debounce_times {
  std::chrono::milliseconds counts_after, clears_after;
};

// A disk may be slow only under a leader's load, and look healthy as soon as the node stops leading. To keep leadership from moving back
// and forth, each new period of slowness doubles the time until the defect is cleared.
debounce_times debounce_times_of(defect d, int slow_periods) {
  constexpr int doublings_max = 7;
  const auto doublings = std::clamp(slow_periods - 1, 0, doublings_max);
  switch (d) {
    // A slow disk is reported only after a delay, because nodes that share a disk notice its slowness at different times.
    case defect::slow_disk: return {2s, 10s * (1 << doublings)};
    case defect::stalled:
      return {500ms, 0s};  // a process that was frozen looks stalled until its threads have run again
    // A wrong clock is reported without delay, so that leadership moves before the actors adopt the wrong time (after
    // runtime.clockSettleMs).
    case defect::wrong_clock:
    case defect::full_disk: return {0s, 2s};
    default: return {0s, 0s};
  }
}

std::string rounded(std::chrono::milliseconds d) {
  if (d >= 48h) return std::to_string(std::chrono::round<std::chrono::days>(d).count()) + " days";
  if (d >= 2h) return std::to_string(std::chrono::round<std::chrono::hours>(d).count()) + " h";
  return std::to_string(std::chrono::round<std::chrono::seconds>(d).count()) + " s";
}

std::string names_of(shard_bits shards) {
  std::string names = std::has_single_bit(shards) ? "shard " : "shards ";
  for (; shards != 0; shards &= shards - 1) names += std::to_string(std::countr_zero(shards)) + (std::has_single_bit(shards) ? "" : ", ");
  return names;
}

std::vector<finding> findings_in_replicas(const defect_detector::observation& seen) {
  std::vector<finding> all;
  if (seen.stalled != 0)
    all.push_back({defect::stalled, seen.stalled | seen.awaits_snapshot,
                   "a replica has been blocked for more than " + std::to_string(report_age_max.count()) + " s. Check the node's disk."});
  else if (seen.awaits_snapshot != 0)
    all.push_back({defect::stalled, seen.awaits_snapshot,
                   "a replica needs a snapshot, but its leader is damaged (" + names_of(seen.awaits_snapshot) +
                       "). The replica catches up once an intact node is the leader."});
  if (seen.full != 0) all.push_back({defect::full_disk, seen.full, "its disk is full. Free disk space."});
  if (seen.damaged != 0) {
    const auto prospect = seen.unrepairable == 0 ? "Crema repairs it automatically from the other replicas."
                                                 : "It cannot be repaired from the leader of " + names_of(seen.unrepairable) +
                                                       ", which has the same damage, or damaged pages.";
    all.push_back({defect::damaged, seen.damaged,
                   "a replica is damaged (" + names_of(seen.damaged) + "). " + prospect +
                       with_program_name(" If all replicas stay damaged, run 'crema recover': docs/how-to/recover-a-shard.md.")});
  }
  return all;
}

}  // namespace

void defect_detector::receive(const std::string& node, node_health_report report, std::int64_t wall_ms, instant now) {
  const auto ahead_ms = report.wall_ms - wall_ms;
  peers_[node] = {std::move(report), ahead_ms, now};
}

node_health_view defect_detector::step(const observation& seen, instant now) {
  std::erase_if(peers_, [&](const auto& p) {
    return now - p.second.received_at >= report_age_max || std::ranges::count(seen.reachable, p.first) == 0;
  });
  node_health_view view{node_, {}, std::max(seen.nodes, peers_.size() + 1), limits_.clock_offset_max};
  node_health_report own{seen.wall_ms, {}, update_syncs(seen.sync, now), {}, seen.leads, seen.is_ready, seen.warnings};
  const auto offsets = clock_offsets();
  if (!offsets.empty()) view.clock_offset_ms = offsets[(offsets.size() - 1) / 2];
  auto present = findings_in_replicas(seen);
  for (const auto& found : {check_disk(own.sync_us), check_clock(offsets, view.nodes)})
    if (found) present.push_back(*found);
  own.findings = debounce(present, now);
  if (!has_defect(defect::wrong_clock) && view.clock_offset_ms > limits_.clock_offset_max.count())
    own.warnings.push_back("The clock of " + node_ +
                           " is ahead of another node's clock. Too few nodes are running to tell which clock is wrong, so check both.");
  for (const auto& [name, p] : peers_) {
    own.clocks.push_back({name, p.ahead_ms});
    view.reports[name] = p.report;
  }
  view.reports[node_] = std::move(own);
  return view;
}

// Adds a sample, and returns the median duration of the recent disk syncs in microseconds, or 0 if there are too few samples. Samples
// normally expire after `window`. If only a few are left, they are kept for the longer `idle_window`, because an idle replica syncs only
// every two seconds.
std::uint64_t defect_detector::update_syncs(std::optional<std::chrono::microseconds> sync, instant now) {
  constexpr std::size_t samples_min = 5;
  constexpr auto window = 4s, idle_window = 30s;
  if (sync) syncs_.push_back({static_cast<std::uint64_t>(std::max(*sync, 1us).count()), now});
  while (!syncs_.empty() && now - syncs_.front().at > (syncs_.size() > samples_min ? window : idle_window)) syncs_.pop_front();
  if (syncs_.size() < samples_min) return 0;
  auto sorted = syncs_;
  std::ranges::sort(sorted, {}, &sync_sample::us);
  return sorted[(sorted.size() - 1) / 2].us;
}

// Returns one offset for each peer that has reported a reading of this node's clock. The offset is the amount by which this node's clock is
// proven to be ahead of the peer's clock (positive) or behind it (negative). The result is sorted by absolute value.
std::vector<std::int64_t> defect_detector::clock_offsets() const {
  std::vector<std::int64_t> all;
  for (const auto& [name, p] : peers_)
    if (const auto reading = std::ranges::find(p.report.clocks, node_, &clock_reading::node); reading != p.report.clocks.end())
      all.push_back(std::max<std::int64_t>(reading->ahead_ms, 0) - std::max<std::int64_t>(p.ahead_ms, 0));
  std::ranges::sort(all, {}, [](std::int64_t ms) { return std::abs(ms); });
  return all;
}

// Reports a slow disk if this node's sync time is far above the baseline. The baseline is the time within which a majority of the cluster
// could sync without this node. For example, with five nodes it is the sync time of the third fastest of the four other nodes. That is a
// fair comparison, because a commit must wait for a majority in any case.
std::optional<finding> defect_detector::check_disk(std::uint64_t sync_us) const {
  constexpr std::uint64_t slower_by = 4;
  std::vector<std::uint64_t> others;
  for (const auto& [name, p] : peers_)
    if (p.report.sync_us != 0) others.push_back(p.report.sync_us);
  if (others.empty()) return std::nullopt;
  std::ranges::sort(others);
  const auto usual_us = others[std::min((others.size() + 1) / 2, others.size() - 1)];
  const auto limit_us = std::max(static_cast<std::uint64_t>(limits_.slow_sync / 1us), slower_by * usual_us);
  if (sync_us <= (has_defect(defect::slow_disk) ? limit_us / 2 : limit_us)) return std::nullopt;
  return finding{defect::slow_disk, every_shard, "its disk is slow. Syncs take much longer than on the other nodes."};
}

// A clock is wrong if it differs from the clocks of a majority. Once it has been found wrong, it stays wrong until a majority agrees with
// it, or until no reachable node disagrees.
std::optional<finding> defect_detector::check_clock(const std::vector<std::int64_t>& offsets, std::size_t nodes) const {
  const bool was_wrong = has_defect(defect::wrong_clock);
  const auto limit_ms = limits_.clock_offset_max.count() / (was_wrong ? 2 : 1);
  const auto differing = static_cast<std::size_t>(std::ranges::count_if(offsets, [&](auto ms) { return std::abs(ms) > limit_ms; }));
  const auto agreeing = 1 + offsets.size() - differing;
  if (was_wrong ? differing == 0 || 2 * agreeing > nodes : 2 * differing <= nodes) return std::nullopt;
  const auto by_ms = offsets[agreeing - 1];
  return finding{defect::wrong_clock, every_shard,
                 "its clock is about " + rounded(std::abs(by_ms) * 1ms) + (by_ms > 0 ? " ahead of" : " behind") +
                     " the other nodes. Correct the node's clock."};
}

std::vector<finding> defect_detector::debounce(const std::vector<finding>& present, instant now) {
  constexpr auto forgiven_after = 1h;
  const bool was_slow = has_defect(defect::slow_disk);
  for (const auto& f : present) {
    auto& s = symptoms_.try_emplace(f.is, symptom{f, now, now}).first->second;
    s = {f, s.first_seen, now, now - s.first_seen >= debounce_times_of(f.is, slow_periods_).counts_after};
  }
  std::erase_if(symptoms_, [&](const auto& s) {
    return now - s.second.last_seen > (s.second.counts ? debounce_times_of(s.first, slow_periods_).clears_after : 0ms);
  });
  if (now - last_slow_at_ > forgiven_after) slow_periods_ = 0;
  if (!was_slow && has_defect(defect::slow_disk)) ++slow_periods_;
  if (has_defect(defect::slow_disk)) last_slow_at_ = now;
  std::vector<finding> counted;
  for (const auto& [kind, s] : symptoms_)
    if (s.counts) counted.push_back(s.latest);
  return counted;
}

}  // namespace crema::cluster
