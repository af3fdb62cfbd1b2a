#include "testkit/sim/node_steps.hpp"

#include <algorithm>
#include <caf/scheduler/test_coordinator.hpp>
#include <utility>

#include "actors/dispatch/inbox.hpp"
#include "actors/supervision/services.hpp"
#include "storage/layout/layout.hpp"

namespace crema::sim {

bool run_random_actor(testing::virtual_node& n, testing::rng& schedule) {
  auto& jobs = n.coordinator().jobs;
  if (jobs.empty()) return false;
  std::swap(jobs.front(), jobs[schedule.below(jobs.size())]);
  n.coordinator().run_once();
  return true;
}

bool has_work(testing::virtual_node& n) {
  const auto& journal = n.shared().journal;
  return !n.coordinator().jobs.empty() || journal.depth() > 0 || journal.is_committing();
}

std::string why_not_converged(testing::virtual_node& n) {
  if (!n.node().ready()) return "the node is not ready";
  auto& s = n.shared();
  const auto now = n.disk()->read();
  if (const auto left = now->count(storage::table::outbox); left > 0) return std::to_string(left) + " messages in the outbox";
  if (const auto left = now->count(storage::table::timers); left > 0) return std::to_string(left).append(timers_wait);
  if (const auto left = s.transactions.held_locks().size(); left > 0) return std::to_string(left) + " locks";
  if (s.requests.in_flight != 0) return std::to_string(s.requests.in_flight) + " requests in flight";
  for (const auto& c : n.system().contexts) {
    const auto& at = s.contexts[c.index];
    const auto in = [&](auto what) { return c.name + ": " + what; };
    if (!at.running) return in("not running");
    if (at.outbox != 0) return in("messages in the outbox " + std::to_string(at.outbox));
    if (at.timers != 0) return in("pending timers " + std::to_string(at.timers));
    if (at.mailbox != 0) return in("messages in mailboxes " + std::to_string(at.mailbox));
    if (at.partitions_closed != 0) return in("partitions closed " + std::to_string(at.partitions_closed));
    if (at.bulkhead.in_flight != 0) return in("asks in flight " + std::to_string(at.bulkhead.in_flight));
    if (at.bulkhead.queued != 0) return in("asks queued " + std::to_string(at.bulkhead.queued));
  }
  return {};
}

static std::string why_followers_lag(const std::vector<testing::virtual_node*>& shards) {
  if (shards.size() == 1) return {};
  for (const auto& view : shards.front()->system().views) {
    if (!view.is_global()) continue;
    const auto status = shards[view.first_shard(static_cast<shard_id>(shards.size()))]->shared().global_views[view.index].get();
    for (std::size_t shard = 0; shard < shards.size(); ++shard)
      if (status.positions.empty() || status.behind > 0 || status.positions[shard] < shards[shard]->shared().journal.durable())
        return "the view '" + view.name + "' is behind shard " + std::to_string(shard);
  }
  for (auto* const n : shards)
    for (auto& s = n->shared(); const auto& invariant : s.invariants.snapshot_sums(s.time.wall(), {}).invariants)
      if (!invariant.is_up_to_date) return "the shards are still exchanging the amounts of their invariants";
  return {};
}

std::string why_not_converged(const std::vector<testing::virtual_node*>& shards) {
  std::string timers;
  for (auto* const n : shards) {
    auto lacks = why_not_converged(*n);
    if (lacks.ends_with(timers_wait))
      timers = std::move(lacks);
    else if (!lacks.empty())
      return lacks;
  }
  const auto lag = why_followers_lag(shards);
  return lag.empty() ? timers : lag;
}

std::optional<std::chrono::milliseconds> until_next_timer(testing::virtual_node& n) {
  const auto now = n.disk()->read();
  const auto first = now->open(storage::table::timers);
  if (!first->seek({})) return std::nullopt;
  return std::chrono::milliseconds(actors::decode_waiting(first->value(), n.shared().types).due_ms - n.shared().time.wall().ms);
}

std::optional<std::chrono::milliseconds> until_next_timer(const std::vector<testing::virtual_node*>& shards) {
  std::optional<std::chrono::milliseconds> first;
  for (auto* n : shards)
    if (const auto left = until_next_timer(*n); left && (!first || *left < *first)) first = left;
  return first;
}

std::optional<std::chrono::milliseconds> until_next_try(const std::vector<testing::virtual_node*>& shards) {
  std::optional<std::chrono::milliseconds> first;
  for (auto* n : shards) {
    auto& s = n->shared();
    const auto now = n->disk()->read();
    const auto at = now->open(storage::table::outbox);
    for (bool there = at->seek({}); there; there = at->next()) {
      const auto ref = storage::parse_outbox_key(at->key(), s.types);
      const auto& receiver = s.contexts[ref.where.context];
      if (!ref.is_call() || std::cmp_not_equal(receiver.waiting_for_receivers.load(), receiver.outbox.load())) return std::nullopt;
      if (const auto failed = s.failed.find(ref)) {
        const std::chrono::milliseconds left(failed->next_attempt_ms - s.time.steady_ms());
        first = std::min(left, first.value_or(left));
      }
    }
  }
  return first;
}

void jump_clock(testing::virtual_clock& clock, const fault& f, std::optional<std::chrono::milliseconds> error_max) {
  const std::chrono::milliseconds by(1 + f.pick * 200);
  clock.jump(f.kind == fault_kind::clock_back ? -by : by);
  if (error_max) clock.jump(std::clamp(clock.error(), -*error_max, *error_max) - clock.error());
}

}  // namespace crema::sim
