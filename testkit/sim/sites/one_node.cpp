#include <algorithm>
#include <array>
#include <caf/scheduler/test_coordinator.hpp>
#include <map>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "recovery/restore/restore.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "testkit/sim/checks.hpp"
#include "testkit/sim/cluster/standalone_node.hpp"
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

// A standalone node. All its shards are in one process and on one disk, so they crash together.
class one_node final : public site {
 public:
  one_node(const site_plan& plan, std::unique_ptr<simulated_disk> disk, shard_id shards, testing::rng& schedule, violations& found)
      : plan_(plan),
        schedule_(schedule),
        found_(found),
        disk_(std::move(disk)),
        stores_(shards),
        node_(plan.declare(), plan.actors, shards) {
    for (shard_id shard = 0; shard < shards; ++shard) node_[shard].transport = plan.transport_of(node_[shard], shard);
    node_.wrap_store = std::bind_front(&one_node::wrap_store, this);
    start();
  }

  void restart() override {
    die();
    start();
  }
  std::int64_t now_ms() override { return node_.clock().steady_ms(); }
  void pass_time(milliseconds d) override { node_.pass_time(d); }
  void take_step(milliseconds pause) override {
    if (!transport_) {
      pass_time(milliseconds(1));
      if (now_ms() >= restarts_at_ms_) start();
      return;
    }
    const auto first = node_.count() > 1 ? schedule_.below(node_.count()) : 0;
    bool has_worked = false;
    for (shard_id i = 0; i < node_.count() && !has_worked; ++i) has_worked = work(static_cast<shard_id>((first + i) % node_.count()));
    if (!has_worked || schedule_.one_in(4)) has_worked = node_.run_loops() || has_worked;
    if (!has_worked) pass_time(pause);
    if (node_.fatal_error().empty() && disk_->is_usable()) return;
    expect_no_failed_assertion(node_.fatal_error());
    die();
  }

  std::vector<transport*> facades() override { return transport_ ? std::vector{transport_.get()} : std::vector<transport*>(); }
  std::vector<testing::virtual_node*> running_shards() override { return transport_ ? node_.all() : std::vector<testing::virtual_node*>(); }
  system_facade& facade() override { return node_.facade(); }

  bool fire_fault(const fault& f) override {
    using storage::failed_commit, storage::storage_errc, storage::write_operation;
    if (!transport_) return false;
    if (disk_->fire_fault(f)) {
      if (f.kind == fault_kind::flip_bit) die();
      return true;
    }
    auto& store = stores_[f.pick % stores_.size()];
    const auto fail_commit = [&](failed_commit what) { store.faults->fail_nth(write_operation::commit, 1, storage_errc::io, what); };
    switch (f.kind) {
      case fault_kind::crash: die(); return true;
      case fault_kind::restore: return node_.count() == 1 && restore(f.pick);
      case fault_kind::commit_lost: fail_commit(failed_commit::lost); return true;
      case fault_kind::commit_kept: fail_commit(failed_commit::kept); return true;
      case fault_kind::disk_full: store.faults->fail_all(storage_errc::full); return true;
      case fault_kind::disk_slow: store.ready_at_ms = now_ms() + 1 + static_cast<std::int64_t>(f.pick % 400); return true;
      case fault_kind::clock_forward:
      case fault_kind::clock_back:
        for (auto& n : node_) jump_clock(n.clock(), f, plan_.clock_error_max);
        return true;
      default: return false;
    }
  }
  void heal() override {
    disk_->heal();
    for (auto& store : stores_) store.faults->clear();
    if (plan_.clock_error_max)
      for (auto& n : node_) n.clock().reset_wall_clock();
    does_not_start_.clear();
  }

  std::string does_not_start() const override { return does_not_start_; }
  bool works() override { return !transport_ || std::ranges::any_of(node_, has_work) || !facade().ready(); }
  std::string why_not_converged() override {
    if (!transport_) return "the node does not start: " + does_not_start_;
    return works() ? "an actor or a journal still has work" : sim::why_not_converged(node_.all());
  }
  std::uint64_t process_starts() const override { return process_starts_; }
  void add_cross_shard_asks(std::map<std::string, std::uint64_t>& to) override {
    for (const auto& n : node_) n.add_cross_shard_asks(to);
  }

 private:
  // The faults of the store that a shard's actors use.
  struct faulty_commits {
    std::shared_ptr<storage::fault_plan> faults = std::make_shared<storage::fault_plan>();
    std::int64_t ready_at_ms = 0;
    std::weak_ptr<canary_disk> canary;
    canary_disk::damage of_last_crash;
  };

  std::shared_ptr<storage::store> wrap_store(shard_id shard, std::shared_ptr<storage::store> data) {
    auto& store = stores_[shard];
    if (store.of_last_crash) std::exchange(store.of_last_crash, {})(*data);
    if (plan_.broken) {
      const auto broken = make_canary_disk(std::move(data), *plan_.broken);
      store.canary = broken;
      data = broken;
    }
    return storage::make_faulty_store(std::move(data), store.faults);
  }
  void expect_no_failed_assertion(const std::string& failure) {
    found_.expect(!failure.starts_with(assertion_failed_prefix), "the node stops: ", failure);
  }
  // Starts the process. The start fails if the disk is still faulty, or if a disk fault fires during the start.
  void start() {
    const auto seed = plan_.transport_seed + ++process_starts_;
    try {
      disk_->mount([&](const auto& directory, const auto& options) { node_.start(directory, options, seed); });
    } catch (const std::runtime_error& e) {
      does_not_start_ = e.what();
      expect_no_failed_assertion(does_not_start_);
      die();
      return;
    }
    does_not_start_.clear();
    transport_ = std::make_unique<transport>(facade(), node_.clock(), seed, plan_.webhooks, plan_.server);
  }
  void die() {
    transport_.reset();
    for (auto& store : stores_)
      if (const auto canary = store.canary.lock()) store.of_last_crash = canary->crash();
    disk_->begin_crash() ? node_.kill() : node_.exit();
    disk_->end_crash();
    restarts_at_ms_ = now_ms() + 5;
  }
  // Restores the node to an earlier record. The node then stays down for a moment, for an hour or for two days.
  bool restore(std::uint64_t pick) {
    auto& n = node_[0];
    const recovery::restore_target target{restore_point(n, plan_.costly_event, pick), std::nullopt};
    if (!target.sequence) return false;
    auto restored = make_disk_in_memory();
    restored->mount([&](const auto& directory, auto options) {
      options.filter_bytes = 0;
      options.log.skips_log = true;
      const auto quiet = [](const std::string&, std::uint64_t) {};
      recovery::restore(*n.disk(), *storage::open_node_store(directory / storage::name_of_shard(0), options), n.system(),
                        plan_.disk_seed + process_starts_, target, quiet, n.clock().wall());
    });
    die();
    disk_ = std::move(restored);
    pass_time(std::chrono::hours(std::array{0, 1, 48}[pick % 3]));
    return true;
  }
  // Runs one actor or the journal of the shard. Returns false if the shard has nothing to do at this time. One commit in four stays in
  // flight, so that actors run and faults fire between its proposal, its sync and its acknowledgement.
  bool work(shard_id shard) {
    auto& n = node_[shard];
    if (!schedule_.one_in(plan_.commit_one_in) && run_random_actor(n, schedule_)) return true;
    if (now_ms() < stores_[shard].ready_at_ms || !node_.step_journal(shard)) return !n.coordinator().jobs.empty();
    if (n.shared().journal.is_committing() && !schedule_.one_in(4) && node_.run_loops()) node_.step_journal(shard);
    return true;
  }

  const site_plan plan_;
  testing::rng& schedule_;
  violations& found_;
  std::unique_ptr<simulated_disk> disk_;
  std::vector<faulty_commits> stores_;  // by shard
  testing::standalone_node node_;
  std::unique_ptr<transport> transport_;  // null: the process is down
  std::uint64_t process_starts_ = 0;
  std::int64_t restarts_at_ms_ = 0;
  std::string does_not_start_;  // why the last start failed; empty if it succeeded
};

}  // namespace

std::unique_ptr<site> make_one_node(const site_plan& plan, bool on_files, shard_id shards, testing::rng& schedule, violations& found) {
  auto disk = on_files ? make_disk_of_files(plan.disk_seed, plan.broken, found) : make_disk_in_memory();
  return std::make_unique<one_node>(plan, std::move(disk), shards, schedule, found);
}

}  // namespace crema::sim
