#include "cluster/facade/watermark_advancer.hpp"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "cluster/byte_layout.hpp"
#include "core/base/process/assertion.hpp"

namespace crema::cluster {

namespace {

using namespace std::chrono_literals;

constexpr auto follow_furthest_within = 20ms, raise_interval_min = 10ms;
constexpr auto raise_awaited_for = 500ms;

struct watermark_promise {
  actors::journal_gap gap;

  std::string encode() const { return cluster::encode(gap.first, gap.end); }
  static watermark_promise decode(std::string_view bytes) {
    wire::reader in(bytes);
    return {{in.varint(), in.varint()}};
  }
};

// Asks a shard's leader to promise that it will append no further record below the sequence `wanted`.
struct watermark_request {
  static constexpr auto kind = actors::message_kind::watermark;
  using response = watermark_promise;

  std::uint64_t wanted = 0;

  std::string encode() const { return cluster::encode(wanted); }
  static watermark_request decode(std::string_view bytes) { return {wire::reader(bytes).varint()}; }
};

}  // namespace

watermark_advancer::watermark_advancer(std::shared_ptr<environment> env, actors::request_layer& layer)
    : env_(std::move(env)), layer_(layer), loop_(env_->make_loop(loop_kind::replica, [this] { return step(); })) {}

void watermark_advancer::add(shard s) {
  assert_that(subscriptions_.empty(), "all shards are added before the advancer starts");
  auto endpoint = std::make_unique<actors::request_endpoint>(layer_, static_cast<shard_id>(shards_.size()));
  endpoint->handle<watermark_request>(
      [running = s.actors](shard_id, const watermark_request& r, const actors::responder<watermark_promise>& respond) {
        const auto here = running();
        here ? here->advance_to(r.wanted, [respond](actors::journal_gap gap) { respond({gap}); }) : respond.decline();
      });
  shards_.push_back({std::move(s), std::move(endpoint)});
  const lock_guard lock(mutex_);
  promises_.emplace_back();
}

std::vector<shard_facade*> watermark_advancer::facades() const {
  std::vector<shard_facade*> all;
  for (const auto& s : shards_) all.push_back(&s.facade);
  return all;
}

void watermark_advancer::start() {
  assert_that(subscriptions_.empty(), "the advancer watches each shard once");
  for (const auto& s : shards_) subscriptions_.push_back(s.subscribe([this] { step_within(follow_furthest_within); }));
  step_within(0ms);
}

void watermark_advancer::stop() {
  loop_->stop();
  for (auto& s : shards_) s.endpoint->close();
  subscriptions_.clear();
}

std::uint64_t watermark_advancer::watermark(shard_id of) const {
  const auto end = shards_[of].facade.next_offset();
  const lock_guard lock(mutex_);
  auto& p = promises_[of];
  if (end >= p.latest.first) p.watermark = std::max(p.watermark, p.latest.end);
  assert_that(p.watermark <= p.latest.end, "a watermark passes the end of a journal only as far as the leader has promised");
  return std::max(end, p.watermark);
}

void watermark_advancer::receive(shard_id from, actors::journal_gap promised) {
  unique_lock lock(mutex_);
  auto& p = promises_[from];
  assert_that(p.is_requested, "each promise answers the one open request to its shard");
  if (promised.end > p.latest.end) p.latest = promised;
  p.is_requested = false;
  const bool is_awaited = !raises_.empty() || p.goal > p.latest.end;
  lock.unlock();
  listeners_.wake();
  if (is_awaited) step_within(0ms);
}

void watermark_advancer::raise_watermarks(shard_range of, std::function<void()> resume) {
  assert_that(of.count > 0 && of.end() <= shards_.size(), "only the watermarks of the system's shards are raised");
  const auto is_same = [&](const raise& r) { return r.goal == 0 && r.of.first == of.first && r.of.count == of.count; };
  unique_lock lock(mutex_);
  if (!resume && std::ranges::any_of(raises_, is_same)) return;
  const auto delay = resume ? 0ms : std::chrono::ceil<std::chrono::milliseconds>(raised_at_ + raise_interval_min - env_->now());
  raises_.push_back({of, std::move(resume)});
  lock.unlock();
  step_within(delay);
}

void watermark_advancer::step_within(std::chrono::milliseconds delay) {
  const auto at = env_->now() + delay;
  unique_lock lock(mutex_);
  if (steps_at_ <= at) return;
  steps_at_ = at;
  lock.unlock();
  loop_->wake();
}

instant watermark_advancer::step() {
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
      const lock_guard raising(mutex_);
      for (auto& p : std::span(promises_).subspan(r.of.first, r.of.count)) p.goal = std::max(p.goal, r.goal);
    }
    for (shard_id number = 0; number < shards_.size(); ++number) ask_leader(number);
    for (auto& r : raises)
      if (r.resume && now < r.deadline && !is_reached(r)) waiting.push_back(std::exchange(r, {}));
  } catch (const storage::storage_error&) {}  // the shard's host reports the error, and stops the node or rebuilds the replica
  for (const auto& r : raises)
    if (r.resume) r.resume();
  lock.lock();
  std::ranges::move(waiting, std::back_inserter(raises_));
  lock.unlock();
  if (!waiting.empty()) step_within(follow_furthest_within);
  return event_loop::when_woken;
}

// Asks a shard's leader for a higher watermark, unless an earlier request is still unanswered. The unanswered request is kept even if a
// still higher watermark is wanted by now. Replacing a request discards its response, and under load the wanted watermark rises faster than
// responses arrive, so no response would ever be used.
void watermark_advancer::ask_leader(shard_id of) {
  unique_lock lock(mutex_);
  const auto known = promises_[of];
  lock.unlock();
  if (known.is_requested || known.latest.end >= known.goal || watermark(of) >= known.goal) return;
  lock.lock();
  assert_that(!promises_[of].is_requested, "a shard has at most one open request for a watermark");
  promises_[of].is_requested = true;
  lock.unlock();
  shards_[of].pending_request = shards_[of].endpoint->request(of, watermark_request{known.goal}, "the merged events",
                                                              [this, of](const watermark_promise& p) { receive(of, p.gap); });
}

bool watermark_advancer::is_reached(const raise& r) const {
  for (auto shard = r.of.first; shard < r.of.end(); ++shard)
    if (watermark(shard) < r.goal) return false;
  return true;
}

}  // namespace crema::cluster
