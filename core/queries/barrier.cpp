#include "core/queries/barrier.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

namespace crema {

using nlohmann::json;

void to_json(json& to, const barrier_probe& probe) { to = json::array({probe.since, probe.timers_due_by_ms, probe.goal}); }

void from_json(const json& from, barrier_probe& probe) { probe = {from.at(0), from.at(1), from.at(2)}; }

void to_json(json& to, const barrier_report& report) {
  auto pending = json::array();
  for (const auto& e : report.pending) pending.push_back(json::array({e.kind, e.name, e.state, e.error, e.is_blocked}));
  to = json::array({pending, report.end, report.timers_due_by_ms, report.waiting, report.sent, report.lists_all_traces});
}

void from_json(const json& from, barrier_report& report) {
  report = {{}, from.at(1), from.at(2), from.at(3), from.at(4), from.at(5)};
  for (const auto& e : from.at(0)) report.pending.insert({e.at(0), e.at(1), e.at(2), e.at(3), e.at(4)});
}

barrier_report report_of_unavailable_shard(std::string name, std::string error) {
  return {.pending = {{"shard", std::move(name), "unavailable", std::move(error)}}};
}

barrier_probe barrier::probe_for(std::size_t shard) const { return {previous_[shard].end, previous_[shard].timers_due_by_ms, goal_}; }

void barrier::complete_round(const std::vector<barrier_report>& reports) {
  in_progress_.clear();
  goal_.empty() ? follow_messages(reports) : await_followers(reports);
}

pending_effects barrier::pending() const {
  auto all = blocked_;
  all.insert(in_progress_.begin(), in_progress_.end());
  return all;
}

void barrier::follow_messages(const std::vector<barrier_report>& reports) {
  // The end position of a journal is always at least 1. So a report whose `end` is 0 is the placeholder for an unavailable shard.
  const auto is_answer = [](const barrier_report& r) { return r.end > 0; };
  pending_effects blocked;
  for (const auto& r : reports)
    for (const auto& e : r.pending) (e.is_blocked ? blocked : in_progress_).insert(e);
  if (!std::ranges::all_of(reports, is_answer)) return blocked_.merge(blocked);

  // The barrier tracks unfinished messages by their trace ids, but the shards' reports omit the trace ids of blocked messages. So once an
  // operator has unblocked those messages, `unfinished_` lacks their trace ids, and the barrier must begin again.
  const bool were_released = !std::exchange(blocked_, blocked).empty() && blocked.empty();
  const auto before = std::exchange(previous_, reports);
  if (were_released) return unfinished_.reset();
  if (!std::ranges::all_of(before, is_answer)) return;

  std::set<std::uint64_t> live;
  bool knows_all = true;
  for (std::size_t shard = 0; shard < reports.size(); ++shard) {
    knows_all = knows_all && before[shard].lists_all_traces && reports[shard].lists_all_traces;
    for (const auto* const traces : {&before[shard].waiting, &reports[shard].sent})
      for (const auto trace : *traces)
        if (!unfinished_ || unfinished_->contains(trace)) live.insert(trace);
  }
  if (knows_all) unfinished_ = std::move(live);
  if (!unfinished_ || !unfinished_->empty()) {
    if (in_progress_.empty()) in_progress_.insert({"message", {}, "in transit"});  // the message moved between the probes of two shards
    return;
  }
  in_progress_.clear();  // the remaining work belongs to later requests
  for (const auto& r : reports) goal_.push_back(r.end);
}

void barrier::await_followers(const std::vector<barrier_report>& reports) {
  for (std::size_t shard = 0; shard < reports.size(); ++shard) {
    if (is_caught_up_[shard]) continue;
    const auto& pending = reports[shard].pending;
    is_caught_up_[shard] = std::ranges::all_of(pending, &pending_effect::is_blocked);
    (is_caught_up_[shard] ? blocked_ : in_progress_).insert(pending.begin(), pending.end());
  }
  has_ended_ = in_progress_.empty();
}

}  // namespace crema
