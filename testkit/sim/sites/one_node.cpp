#include <algorithm>
#include <array>
#include <caf/scheduler/test_coordinator.hpp>
#include <map>
#include <utility>

#include "recovery/restore/restore.hpp"
#include "testkit/local_shards.hpp"
#include "testkit/sim/checks.hpp"
#include "testkit/sim/node_steps.hpp"
#include "testkit/sim/sites/disk.hpp"
#include "testkit/sim/sites/site.hpp"

namespace crema::sim {

namespace {

using std::chrono::milliseconds;

// Picks the sequence to restore to. One time in four, this is any record. Otherwise it is a record that sends a call, so that the restore
// loses the call's consequences. Calls that led to a costly event (workload::costly_event) are preferred.
std::optional<std::uint64_t> restore_point(const testing::virtual_node& n, const record_type* costly_event, std::uint64_t pick) {
  const auto changes_service = [](const auto& m) { return m.call && m.call->request.method == "POST"; };
  const auto is_costly = [&](const value& e) { return &e.type() == costly_event; };
  std::vector<std::uint64_t> any, calls, costly_calls;
  std::map<std::uint64_t, std::uint64_t> first_call_of;  // by id: a call has the same id as the aggregates that it concerns
  for (const auto& r : read_journal(*n.disk(), n.system())) {
    any.push_back(r.sequence);
    if (const auto first = first_call_of.find(r.subject.id); first != first_call_of.end() && std::ranges::any_of(r.events, is_costly))
      costly_calls.push_back(first->second);
    if (const auto call = std::ranges::find_if(r.messages, changes_service); call != r.messages.end())
      first_call_of.emplace(call->to.id, calls.emplace_back(r.sequence));
  }
  const auto& points = pick % 4 == 0 ? any : costly_calls.empty() || pick % 8 == 1 ? calls : costly_calls;
  return points.empty() ? std::nullopt : std::optional(points[pick / 24 % points.size()]);
}

// A single node. All its shards are in one process, so they crash together. Each shard has its own disk.
class one_node final : public site {
 public:
  one_node(const site_plan& plan, std::vector<std::unique_ptr<simulated_disk>> disks, testing::rng& schedule)
      : plan_(plan),
        schedule_(schedule),
        disks_(std::move(disks)),
        disk_ready_at_ms_(disks_.size()),
        shards_(plan.declare(), plan.actors, static_cast<shard_id>(disks_.size())) {
    for (shard_id shard = 0; shard < shards_.count(); ++shard) shards_[shard].transport = plan.transport_of(shards_[shard], shard);
    start();
  }

  void restart() override {
    die();
    start();
  }
  std::int64_t now_ms() override { return shards_.clock().steady_ms(); }
  void pass_time(milliseconds d) override { shards_.pass_time(d); }
  void take_step(milliseconds pause) override {
    if (!transport_) {
      pass_time(milliseconds(1));
      if (now_ms() >= restarts_at_ms_) start();
      return;
    }
    if (shards_.has_messages_in_flight() && schedule_.one_in(4)) shards_.deliver_messages();
    const auto first = shards_.count() > 1 ? schedule_.below(shards_.count()) : 0;
    bool has_worked = false;
    for (std::size_t i = 0; i < shards_.count() && !has_worked; ++i) has_worked = work((first + i) % shards_.count());
    if (!has_worked) pass_time(pause);
    if (std::ranges::any_of(shards_, [](const auto& n) { return !n.failed_with.empty(); }) ||
        std::ranges::any_of(disks_, [](const auto& d) { return !d->is_usable(); }))
      die();
  }

  std::vector<transport*> facades() override { return transport_ ? std::vector{transport_.get()} : std::vector<transport*>(); }
  std::vector<testing::virtual_node*> running_shards() override {
    return transport_ ? shards_.all() : std::vector<testing::virtual_node*>();
  }
  system_facade& facade() override { return shards_.facade(); }

  bool fire_fault(const fault& f) override {
    using storage::failed_commit, storage::storage_errc, storage::write_operation;
    if (!transport_) return false;
    const auto shard = f.pick % disks_.size();
    auto& disk = *disks_[shard];
    const auto fail_commit = [&](failed_commit what) { disk.plan().fail_nth(write_operation::commit, 1, storage_errc::io, what); };
    switch (f.kind) {
      case fault_kind::crash: die(); return true;
      case fault_kind::restore: return shards_.count() == 1 && restore(f.pick);
      case fault_kind::commit_lost: fail_commit(failed_commit::lost); return true;
      case fault_kind::commit_kept: fail_commit(failed_commit::kept); return true;
      case fault_kind::disk_full: disk.fill_up(f.pick); return true;
      case fault_kind::disk_slow: disk_ready_at_ms_[shard] = now_ms() + 1 + static_cast<std::int64_t>(f.pick % 400); return true;
      case fault_kind::clock_forward:
      case fault_kind::clock_back:
        for (auto& n : shards_) jump_clock(n.clock(), f, plan_.clock_error_max);
        return true;
      default: break;
    }
    if (!disk.fire_fault(f)) return false;
    if (f.kind == fault_kind::flip_bit) die();
    return true;
  }
  void heal() override {
    for (auto& disk : disks_) disk->heal();
    if (plan_.clock_error_max)
      for (auto& n : shards_) n.clock().reset_wall_clock();
    does_not_start_.clear();
  }

  std::string does_not_start() const override { return does_not_start_; }
  bool works() override { return !transport_ || shards_.has_messages_in_flight() || std::ranges::any_of(shards_, has_work); }
  std::string why_not_converged() override {
    if (!transport_) return "the node does not start: " + does_not_start_;
    return works() ? "an actor or a journal still has work" : sim::why_not_converged(shards_.all());
  }
  std::uint64_t process_starts() const override { return process_starts_; }
  void add_cross_shard_asks(std::map<std::string, std::uint64_t>& to) override {
    for (const auto& n : shards_) n.add_cross_shard_asks(to);
  }

 private:
  // Starts the process. The start fails if a disk is still faulty, or if a disk fault fires during the start.
  void start() {
    try {
      std::vector<std::shared_ptr<storage::store>> stores;
      ++process_starts_;
      for (const auto& disk : disks_) stores.push_back(disk->mount());
      shards_.start(stores, plan_.transport_seed + process_starts_);
      shards_.load_shard_map();
    } catch (const storage::storage_error& e) {
      does_not_start_ = e.what();
      die();
      return;
    }
    does_not_start_.clear();
    transport_ =
        std::make_unique<transport>(facade(), shards_.clock(), plan_.transport_seed + process_starts_, plan_.webhooks, plan_.server);
  }
  void die() {
    transport_.reset();
    for (auto& disk : disks_) disk->begin_crash();
    shards_.stop();
    for (auto& n : shards_) n.die();
    for (auto& disk : disks_) disk->end_crash();
    restarts_at_ms_ = now_ms() + 5;
  }
  // Restores the node to an earlier record. The node then stays down for a moment, for an hour or for two days.
  bool restore(std::uint64_t pick) {
    auto& n = shards_[0];
    const recovery::restore_target target{restore_point(n, plan_.costly_event, pick), std::nullopt};
    if (!target.sequence) return false;
    auto restored = make_disk_in_memory(plan_.disk_seed + process_starts_, plan_.broken);
    const auto quiet = [](const std::string&, std::uint64_t) {};
    recovery::restore(*n.disk(), *restored->mount(), n.system(), plan_.disk_seed + process_starts_, target, quiet, n.clock().wall());
    die();
    disks_.front() = std::move(restored);
    pass_time(std::chrono::hours(std::array{0, 1, 48}[pick % 3]));
    return true;
  }
  // Runs one actor or one commit of the shard. Returns false if the shard has nothing to do at this time.
  bool work(std::size_t shard) {
    auto& n = shards_[shard];
    if (!schedule_.one_in(plan_.commit_one_in) && run_random_actor(n, schedule_)) return true;
    return (now_ms() >= disk_ready_at_ms_[shard] && n.commit()) || !n.coordinator().jobs.empty();
  }

  const site_plan plan_;
  testing::rng& schedule_;
  std::vector<std::unique_ptr<simulated_disk>> disks_;
  std::vector<std::int64_t> disk_ready_at_ms_;
  testing::local_shards shards_;
  std::unique_ptr<transport> transport_;  // null: the process is down
  std::uint64_t process_starts_ = 0;
  std::int64_t restarts_at_ms_ = 0;
  std::string does_not_start_;  // why the last start failed; empty if it succeeded
};

}  // namespace

std::unique_ptr<site> make_one_node(const site_plan& plan, bool on_files, shard_id shards, testing::rng& schedule, violations& found) {
  std::vector<std::unique_ptr<simulated_disk>> disks;
  if (on_files) disks.push_back(make_disk_of_files(plan.disk_seed, plan.broken, found));
  while (disks.size() < shards) disks.push_back(make_disk_in_memory(plan.disk_seed + disks.size(), plan.broken));
  return std::make_unique<one_node>(plan, std::move(disks), schedule);
}

}  // namespace crema::sim
