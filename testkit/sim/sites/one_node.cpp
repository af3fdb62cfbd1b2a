#include <algorithm>
#include <array>
#include <deque>
#include <utility>

#include "cluster/facade/shard_router.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "testkit/sim/checks.hpp"
#include "testkit/sim/sites/disk.hpp"
#include "testkit/sim/sites/node_steps.hpp"
#include "testkit/sim/sites/site.hpp"

namespace crema::sim {

namespace {

using std::chrono::milliseconds;

// Any record. Or, half of the time, one that releases a call, so that the restore loses what came of that call.
std::optional<std::uint64_t> restore_point(const testing::virtual_node& n, std::uint64_t pick) {
  const auto changes_service = [](const auto& m) { return m.call && m.call->request.method == "POST"; };
  auto records = read_journal(*n.disk(), n.system());
  if (pick % 2 == 0) std::erase_if(records, [&](const auto& r) { return std::ranges::none_of(r.messages, changes_service); });
  return records.empty() ? std::nullopt : std::optional(records[pick / 6 % records.size()].sequence);
}

// Its shards are in one process, so they die together. Each has a disk of its own.
class one_node final : public site {
 public:
  one_node(const site_plan& plan, std::vector<std::unique_ptr<simulated_disk>> disks, testing::rng& schedule)
      : plan_(plan), schedule_(schedule), disks_(std::move(disks)), disk_ready_at_ms_(disks_.size()) {
    const auto count = static_cast<shard_id>(disks_.size());
    const auto system = std::make_shared<const system_declaration>(plan.declare());
    for (shard_id shard = 0; shard < count; ++shard) {
      auto settings = plan.actors;
      settings.place = {shard, count};
      auto& n = shards_.emplace_back(system, std::move(settings), nullptr);
      n.transport = plan.transport_of(n, shard);
    }
    if (count > 1) connect_shards();
    start();
  }
  ~one_node() override { stop_serving(); }

  void restart() override {
    die();
    start();
  }
  std::int64_t now_ms() override { return shards_.front().clock().steady_ms(); }
  void pass_time(milliseconds d) override {
    for (auto& n : shards_) n.pass_time(d);
  }
  void take_step(milliseconds pause) override {
    if (!transport_) {
      pass_time(milliseconds(1));
      if (now_ms() >= born_again_at_ms_) start();
      return;
    }
    if (!under_way_.empty() && schedule_.one_in(4)) carry();
    const auto first = shards_.size() > 1 ? schedule_.below(shards_.size()) : 0;
    bool has_worked = false;
    for (std::size_t i = 0; i < shards_.size() && !has_worked; ++i) has_worked = work((first + i) % shards_.size());
    if (!has_worked) pass_time(pause);
    if (std::ranges::any_of(shards_, [](const auto& n) { return !n.failed_with.empty(); }) ||
        std::ranges::any_of(disks_, [](const auto& d) { return !d->is_usable(); }))
      die();
  }

  std::vector<transport*> facades() override { return transport_ ? std::vector{transport_.get()} : std::vector<transport*>(); }
  std::vector<testing::virtual_node*> acting() override {
    std::vector<testing::virtual_node*> all;
    if (transport_)
      for (auto& n : shards_) all.push_back(&n);
    return all;
  }
  system_facade& facade() override { return sharded_ ? static_cast<system_facade&>(*sharded_) : shards_.front().node(); }

  bool fire_fault(const fault& f) override {
    using storage::failed_commit, storage::storage_errc, storage::write_operation;
    if (!transport_) return false;
    const auto shard = f.pick % disks_.size();
    auto& disk = *disks_[shard];
    const auto fail_commit = [&](failed_commit what) { disk.plan().fail_nth(write_operation::commit, 1, storage_errc::io, what); };
    switch (f.kind) {
      case fault_kind::crash: die(); return true;
      case fault_kind::restore: return shards_.size() == 1 && restore(f.pick);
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
  bool works() override { return !transport_ || !under_way_.empty() || std::ranges::any_of(shards_, has_work); }
  std::string why_not_converged() override {
    if (!transport_) return "it does not start: " + does_not_start_;
    if (works()) return "somebody still works";
    std::string timers;
    for (auto& n : shards_) {
      auto lacks = sim::why_not_converged(n);
      if (lacks.ends_with(timers_wait))
        timers = std::move(lacks);
      else if (!lacks.empty())
        return lacks;
    }
    return timers;
  }
  std::uint64_t lives() const override { return lives_; }

 private:
  void connect_shards() {
    const auto& system = shards_.front().system();
    const auto count = static_cast<shard_id>(shards_.size());
    shard_map_.emplace([this](shard_id shard) -> const storage::store& { return *shards_[shard].disk(); }, count, system);
    shard_map_->learn({});
    for (auto& n : shards_) connect(n);
  }
  void connect(testing::virtual_node& n) {
    n.shard_map = &*shard_map_;
    n.read = [this](collection_ref from, std::uint64_t id, auto done) {
      if (transport_) facade().fetch(from, id, std::move(done));  // not while the shards start or stop
    };
    n.send_to_shard = [this](const actors::message_batch& b) {
      under_way_.emplace_back([this, b] {
        shards_[b.to].node().receive_batch(b, [this](const actors::batch_receipt& r) {
          under_way_.emplace_back([this, r] { shards_[r.from].node().receive_receipt(r); });
        });
      });
    };
  }
  void carry() {
    for (const auto& arrive : std::exchange(under_way_, {})) arrive();
  }

  // A process starts, and may find that its disk is still broken, or breaks.
  void start() {
    std::vector<shard_facade*> facades;
    try {
      ++lives_;
      for (std::size_t shard = 0; shard < shards_.size(); ++shard) {
        shards_[shard].crash_and_replace_store(disks_[shard]->mount());
        facades.push_back(&shards_[shard].node());
      }
    } catch (const storage::storage_error& e) {
      does_not_start_ = e.what();
      die();
      return;
    }
    does_not_start_.clear();
    if (facades.size() > 1)
      sharded_.emplace(cluster::shard_router::parts{facades, plan_.actors.sort_rows_max, plan_.transport_seed + lives_, &*shard_map_});
    transport_ =
        std::make_unique<transport>(facade(), shards_.front().clock(), plan_.transport_seed + lives_, plan_.webhooks, plan_.server);
  }
  void stop_serving() {
    transport_.reset();
    under_way_.clear();
  }
  void die() {
    stop_serving();
    for (auto& disk : disks_) disk->begin_crash();
    for (auto& n : shards_) n.die();
    for (auto& disk : disks_) disk->end_crash();
    under_way_.clear();
    sharded_.reset();
    born_again_at_ms_ = now_ms() + 5;
  }
  // The node is down for a moment, for an hour or for two days.
  bool restore(std::uint64_t pick) {
    auto& n = shards_.front();
    const storage::restore_target target{restore_point(n, pick), std::nullopt};
    if (!target.sequence) return false;
    auto restored = make_disk_in_memory(plan_.disk_seed + lives_, plan_.broken);
    const auto quiet = [](const std::string&, std::uint64_t) {};
    storage::restore(*n.disk(), *restored->mount(), n.system(), plan_.disk_seed + lives_, target, quiet, n.clock().wall());
    die();
    disks_.front() = std::move(restored);
    pass_time(std::chrono::hours(std::array{0, 1, 48}[pick % 3]));
    return true;
  }
  // False: the shard has nothing to do at this time.
  bool work(std::size_t shard) {
    auto& n = shards_[shard];
    if (!schedule_.one_in(plan_.commit_one_in) && run_random_actor(n, schedule_)) return true;
    return (now_ms() >= disk_ready_at_ms_[shard] && n.commit()) || !n.coordinator().jobs.empty();
  }

  const site_plan plan_;
  testing::rng& schedule_;
  std::vector<std::unique_ptr<simulated_disk>> disks_;
  std::vector<std::int64_t> disk_ready_at_ms_;
  std::vector<std::function<void()>> under_way_;  // between shards
  std::optional<storage::shard_map> shard_map_;
  std::optional<cluster::shard_router> sharded_;
  std::unique_ptr<transport> transport_;  // null: the process is down
  std::deque<testing::virtual_node> shards_;
  std::uint64_t lives_ = 0;
  std::int64_t born_again_at_ms_ = 0;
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
