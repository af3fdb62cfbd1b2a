#include "cluster/facade/shard_levelling.hpp"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

namespace crema::cluster {

namespace {

using namespace std::chrono_literals;

constexpr auto follow_furthest_within = 20ms, raise_interval_min = 10ms, ask_leader_again_after = 100ms;
constexpr auto raise_awaited_for = 500ms;
constexpr auto raise_wanted_for = 10s;  // longer than a failover

}  // namespace

shard_levelling::shard_levelling(std::shared_ptr<environment> env)
    : env_(std::move(env)), loop_(env_->make_loop(loop_kind::replica, [this] { return step(); })) {}

void shard_levelling::add(shard s) {
  shards_.push_back({std::move(s)});
  const lock_guard lock(mutex_);
  promises_.emplace_back();
}

std::vector<shard_facade*> shard_levelling::facades() const {
  std::vector<shard_facade*> all;
  for (const auto& s : shards_) all.push_back(&s.facade);
  return all;
}

void shard_levelling::start() {
  for (const auto& s : shards_) subscriptions_.push_back(s.subscribe([this] { step_within(follow_furthest_within); }));
  step_within(0ms);
}

void shard_levelling::stop() {
  loop_->stop();
  subscriptions_.clear();
}

std::uint64_t shard_levelling::watermark(shard_id of) const {
  const auto end = shards_[of].facade.next_offset();
  const lock_guard lock(mutex_);
  auto& p = promises_[of];
  if (end >= p.latest.first) p.watermark = std::max(p.watermark, p.latest.end);
  return std::max(end, p.watermark);
}

void shard_levelling::receive(shard_id from, actors::journal_gap promised) {
  unique_lock lock(mutex_);
  if (auto& latest = promises_[from].latest; promised.end > latest.end) latest = promised;
  const bool is_awaited = !raises_.empty();
  lock.unlock();
  listeners_.wake();
  if (is_awaited) step_within(0ms);
}

void shard_levelling::raise_watermarks(shard_range of, std::function<void()> go) {
  const auto is_same = [&](const raise& r) { return r.goal == 0 && r.of.first == of.first && r.of.count == of.count; };
  unique_lock lock(mutex_);
  if (!go && std::ranges::any_of(raises_, is_same)) return;
  const auto delay = go ? 0ms : std::chrono::ceil<std::chrono::milliseconds>(raised_at_ + raise_interval_min - env_->now());
  raises_.push_back({of, std::move(go)});
  lock.unlock();
  step_within(delay);
}

void shard_levelling::step_within(std::chrono::milliseconds delay) {
  const auto at = env_->now() + delay;
  unique_lock lock(mutex_);
  if (steps_at_ <= at) return;
  steps_at_ = at;
  lock.unlock();
  loop_->wake();
}

instant shard_levelling::step() {
  const auto now = env_->now();
  unique_lock lock(mutex_);
  if (now < steps_at_) return steps_at_;
  steps_at_ = event_loop::when_woken;
  auto raises = std::exchange(raises_, {});
  if (!raises.empty()) raised_at_ = now;
  lock.unlock();
  std::vector<raise> waiting;
  try {
    std::vector<std::uint64_t> offsets;
    for (auto& s : shards_) offsets.push_back(s.facade.next_offset());
    for (auto& s : shards_)
      if (const auto node = s.actors()) node->advance_to(std::ranges::max(offsets));
    for (auto& r : raises) {
      if (r.goal != 0) continue;
      r.goal = std::ranges::max(std::span(offsets).subspan(r.of.first, r.of.count));
      r.deadline = now + raise_awaited_for;
      for (auto& s : std::span(shards_).subspan(r.of.first, r.of.count)) {
        s.goal = std::max(s.goal, r.goal);
        s.wanted_until = now + raise_wanted_for;
      }
    }
    ask_leaders(now);
    for (auto& r : raises)
      if (r.go && now < r.deadline && !is_reached(r)) waiting.push_back(std::exchange(r, {}));
  } catch (const storage::storage_error&) {}  // the shard's host reports it, and stops the node or rebuilds the replica
  for (const auto& r : raises)
    if (r.go) r.go();
  lock.lock();
  std::ranges::move(waiting, std::back_inserter(raises_));
  lock.unlock();
  if (!waiting.empty()) step_within(follow_furthest_within);
  return event_loop::when_woken;
}

void shard_levelling::ask_leaders(instant now) {
  for (shard_id number = 0; number < shards_.size(); ++number) {
    auto& s = shards_[number];
    if (now >= s.wanted_until || watermark(number) >= s.goal) continue;
    step_within(ask_leader_again_after);
    if (s.asked_for == s.goal && now - s.asked_at < ask_leader_again_after) continue;
    s.asked_for = s.goal;
    s.asked_at = now;
    if (const auto node = s.actors())
      node->advance_to(s.goal, std::bind_front(&shard_levelling::receive, this, number));
    else if (s.ask_leader)
      s.ask_leader(s.goal);
  }
}

bool shard_levelling::is_reached(const raise& r) const {
  for (auto shard = r.of.first; shard < r.of.end(); ++shard)
    if (watermark(shard) < r.goal) return false;
  return true;
}

}  // namespace crema::cluster
